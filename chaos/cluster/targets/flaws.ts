/**
 * A flaw is a trait that the conformance table has shown to be broken. Later rows and tests leave
 * it out, so that one defect is one finding, and hides no other.
 */
import type { OperationRequest } from '../../../src/etcd/client';
import { progressRequest } from '../../../src/etcd/client/watchStream';
import {
  leavesOf,
  type Compare,
  type EtcdRequest,
  type TxnInput,
  type WatchRequest,
} from '../../../src/history';
import { traitsOfOp } from '../../../src/history/traits';
import { afterStart, withOverrides } from './clusterStart';
import type { Cluster, Flaw, RunningCluster } from './target';

export type { Flaw };

export const FIELD = 'field ';
export const REPLAY = 'watch with revision';
export const DELETIONS = 'watch of deletions';
export const PROGRESS = progressRequest.f;
/** A shorter lease may expire during a test. */
export const LASTING_SECONDS_MIN = 100;

/** Returns the traits that a row can test. A call's name is one, unless it is in a transaction. */
export function testedTraitsOf({ f, key = '', value = {} }: OperationRequest): readonly string[] {
  const request = { f: f === 'rangeStream' ? 'range' : f, key, value } as EtcdRequest;
  if (f === 'watch') return traitsOfWatch(value as WatchRequest);
  if (request.f === 'leaseGrant') {
    const { ttlSeconds, lease } = request.value;
    const isShort = ttlSeconds < LASTING_SECONDS_MIN;
    return [f, ...namesOf({ 'short lease': isShort, 'leaseGrant with an id': Boolean(lease) })];
  }
  if (request.f !== 'range' && request.f !== 'put' && request.f !== 'delete' && request.f !== 'txn')
    return [f];
  const traits = traitsOfOp(request).map((trait) => trait.replace(/^(?:txn: )+/, ''));
  // A limit does not change the read of a single key.
  const options = traits.filter(
    (trait) =>
      /^nested$| /.test(trait) &&
      (trait !== 'range with limit' || traits.includes('range of many')),
  );
  return [
    f,
    ...options,
    ...(options.some((one) => one.startsWith('range sorted')) ? ['sorted range'] : []),
    ...(request.f === 'txn' ? traitsOfTxn(request.value, options) : []),
  ];
}

function traitsOfTxn(value: TxnInput, options: readonly string[]): readonly string[] {
  const { compare, success, failure } = value;
  const writes = leavesOf({ f: 'txn', value }).filter(({ f }) => f !== 'range');
  return namesOf({
    inequality: compare.some(({ result }) => result !== 'equal'),
    'several comparisons': compare.length > 1,
    'failure branch': failure.length > 0,
    'guard without a failure branch': failure.length === 0 && compare.some(isOfExistingKey),
    'write in a failure branch': failure.some(({ f }) => f !== 'range'),
    'several writes': writes.length > 1 && Math.max(success.length, failure.length) > 1,
    'range option in a txn': options.some((one) => /^range (?:with|sorted)/.test(one)),
  });
}

function isOfExistingKey({ target, value }: Compare): boolean {
  return target === 'mod' && value !== 0;
}

function traitsOfWatch(request: WatchRequest): readonly string[] {
  const options = Object.entries(request).filter(
    ([name, value]) => name !== 'key' && Boolean(value),
  );
  return [
    'watch',
    ...options.map(([name]) => `watch with ${name}`),
    ...(request.revision ? [] : ['watch from now']),
    ...(request.filters?.includes('nodelete') ? [] : [DELETIONS]),
  ];
}

function namesOf(isPresent: Readonly<Record<string, boolean>>): readonly string[] {
  return Object.keys(isPresent).filter((name) => isPresent[name]);
}

/** Says why something with these traits is left out; undefined if it is not. */
export function whyLeftOut(flaws: readonly Flaw[], traits: readonly string[]): string | undefined {
  const flaw = flaws.find(({ feature }) => traits.includes(feature));
  return flaw && `it needs "${flaw.feature}", which fails in the row "${flaw.row}"`;
}

/** Returns the fields and rules that no check may compare. */
export function brokenFields(flaws: readonly Flaw[] = []): readonly string[] {
  return flaws.flatMap(({ feature }) =>
    feature.startsWith(FIELD) ? feature.slice(FIELD.length) : [],
  );
}

/** Every client of this cluster treats a request with a flaw as unsupported by the store. */
export function withFlaws(cluster: Cluster, flaws: readonly Flaw[]): Cluster {
  const filtered = (running: RunningCluster): Promise<RunningCluster> => {
    const leftOut = new Map<string, string>();
    const leavesOut = (request: OperationRequest): string | undefined => {
      const reason = whyLeftOut(flaws, testedTraitsOf(request));
      if (reason !== undefined) leftOut.set(request.f, reason);
      return reason;
    };
    const access = { ...running.access, leavesOut };
    return Promise.resolve(withOverrides(running, { flaws, leftOut, access }));
  };
  return {
    ...afterStart(cluster, filtered),
    ...(cluster.flagChoices && { flagChoices: cluster.flagChoices.bind(cluster) }),
  };
}
