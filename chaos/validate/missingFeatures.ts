/**
 * Finds the features of the `etcd` profile that a store lacks, using some `validate` probes. A
 * Kubernetes run reports them, to show what other etcd clients could not rely on.
 */
import type { EtcdClient } from '../../src/client';
import type { StoreScope } from '../storeScope';
import type { StorePart } from '../target';
import { createRequest } from '../plans/draw/requests';
import { probeContextOf, RequestFailed, type Probe } from './probeContext';
import { kvProbes, txnProbes } from './kvProbes';
import { leaseProbes } from './leaseProbes';

type RunProbe = Probe['run'];

/** Number of attempts to get consecutive revisions, since other clients' writes can cause gaps. */
const GAP_ATTEMPTS = 3;

/** Checks that a create whose comparison fails does not consume a revision. */
const withoutGaps: RunProbe = async (ctx) => {
  const create = async (name: string): Promise<number> =>
    (await ctx.served(ctx.client.send(createRequest(ctx.key + name, '1'), ctx.options))).revision;
  for (let attempt = 0; attempt < GAP_ATTEMPTS; attempt += 1) {
    const first = await create(`a${attempt}`);
    await create(`a${attempt}`);
    if ((await create(`b${attempt}`)) === first + 1) return undefined;
  }
  return 'failed creations consume revisions';
};

/** The API probes to run, keyed by the name of the feature that each one tests. */
const features: Readonly<Record<string, RunProbe>> = {
  'puts outside transactions': kvProbes['put and get'],
  'versions of keys': kvProbes['versions, create and mod revisions'],
  'comparisons of CREATE': txnProbes['compare: create revision'],
  'comparisons of values': txnProbes['compare: value'],
  'transactions with several writes': txnProbes['several writes have one revision'],
  'deletions of ranges': kvProbes['delete: a range, with the previous values'],
  'sorted lists': kvProbes['range: sorted by key'],
  'leases that can be revoked': leaseProbes['the keys of a revoked lease are gone'],
};

/** Error codes that prove a feature is missing; any other error may be temporary. */
const permanentCodes: readonly string[] = ['unimplemented', 'invalidArgument'];

/** Returns the names of the missing features, each with the store's error if there was one. */
export async function missingEtcdFeatures(
  client: EtcdClient,
  { keyPrefix }: StoreScope,
  part: StorePart | undefined,
  isLive: boolean,
): Promise<readonly string[]> {
  const missing: string[] = [];
  const probes = { ...features, ...(isLive ? {} : { 'revisions without gaps': withoutGaps }) };
  for (const [i, [feature, probe]] of Object.entries(probes).entries()) {
    const ctx = probeContextOf(client, `${keyPrefix}lacks/${i}/`, part, i);
    try {
      if ((await probe(ctx)) !== undefined) missing.push(feature);
    } catch (error) {
      if (!(error instanceof RequestFailed)) throw error;
      if (permanentCodes.includes(error.code)) missing.push(`${feature} (${error.message})`);
    }
  }
  return missing;
}
