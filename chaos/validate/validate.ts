/** Probes every API call and option, one at a time and without faults, and compares with etcd. */
import type { ApiTableRow, ApiTable } from '../../reports';
import { runTest, type ClusterTest, type Stage } from '../stage';
import { TargetError, unsupportedReason, type Cluster } from '../target';
import {
  probeContextOf,
  RequestFailed,
  type ProbeContext,
  type Probe,
  type Probes,
} from './probeContext';
import { clusterProbes } from './clusterProbes';
import { kvProbes, txnProbes } from './kvProbes';
import { leaseProbes } from './leaseProbes';
import { probeIds } from './probeIds';
import { watchProbes } from './watchProbes';

/** All API probes, in display order. They run in this order too, but destructive ones last. */
export const probesByArea: Readonly<Record<string, Probes>> = {
  'keys and values': kvProbes,
  transactions: txnProbes,
  watches: watchProbes,
  leases: leaseProbes,
  'members, maintenance, users': clusterProbes,
};

export interface ValidateOptions {
  readonly cluster: Cluster;
  readonly signal?: AbortSignal;
  /** The ids of the rows to test. Default: all. */
  readonly only?: readonly string[] | undefined;
  readonly onProgress?: (done: number, total: number, what: string) => void;
}

/** Runs all API probes on a cluster. @throws TargetError when the store cannot be reached. */
export async function validate(options: ValidateOptions): Promise<ApiTable> {
  const { cluster, signal } = options;
  const test: ClusterTest<ApiTable> = {
    name: 'validate',
    promise: 'Every call and option of the API gets the same response as from etcd',
    needs: [],
    seconds: 20,
    run: (stage) => probeAll(stage, options),
  };
  const makeCluster = () => Promise.resolve(cluster);
  const run = await runTest(test, { makeCluster, seed: '', signal, timeoutMs: TIMEOUT_MS });
  if (run.stop !== undefined) throw run.stop.error;
  return run.result;
}

/** Runs all probes on one cluster, each with its own keys. */
async function probeAll(stage: Stage, { only, onProgress }: ValidateOptions): Promise<ApiTable> {
  const { client, signal, target: cluster } = stage;
  const { part } = stage.cluster;
  const all = Object.entries(probesByArea).flatMap(([area, probes]) =>
    Object.entries(probes).map(([what, probe]) => ({ area, what, ...probeOf(probe) })),
  );
  const findings: (ApiTableRow | undefined)[] = all.map(() => undefined);
  const keyPrefix = stage.storeKey('validate/');
  const status = await client.status();
  // A store may reject puts, or accept and ignore them.
  const writing = probeContextOf(client, `${keyPrefix}writing/`, part, all.length);
  const writeMode = (await kvProbes['put and get'](writing).catch(String))
    ? 'transactions'
    : 'puts';
  const ordered = runOrder.flatMap((risk) => all.filter(({ mayDestroy }) => mayDestroy === risk));
  for (const [done, probe] of ordered.entries()) {
    if (signal.aborted) break;
    const { area, what } = probe;
    if (only?.includes(probeIds[what] ?? what) === false) continue;
    const i = all.indexOf(probe);
    onProgress?.(done, all.length, what);
    const ctx = probeContextOf(client, `${keyPrefix}${i}/`, part, i, writeMode);
    const outcome = await runProbe(probe, ctx, cluster);
    findings[i] = { area, what: probeIds[what] ?? what, title: what, ...outcome };
  }
  const version = status.type === 'ok' ? status.value.version : '';
  const asked = findings.filter((finding) => finding !== undefined);
  return { target: cluster.description.target, version, findings: asked };
}

function probeOf(probe: Probes[string]): Probe {
  return typeof probe === 'function' ? { run: probe } : probe;
}

const runOrder = [undefined, 'the past', 'the members'];
const TIMEOUT_MS = 5_000;
const WITHHELD_REASON = 'on a live cluster, requests may touch only the keys of this run';

async function runProbe(
  { run, needs }: Probe,
  ctx: ProbeContext,
  cluster: Cluster,
): Promise<Pick<ApiTableRow, 'answer' | 'how'>> {
  const reason = needs === undefined ? undefined : unsupportedReason([needs], cluster);
  if (reason !== undefined) return { answer: 'notAsked', how: reason };
  try {
    const difference = await run(ctx);
    return difference === undefined ? { answer: 'etcd' } : { answer: 'other', how: difference };
  } catch (error) {
    if (error instanceof RequestFailed && error.isRejection) {
      // Our own client blocked this request to protect a live cluster; the store never saw it.
      return error.reason === 'blocked'
        ? { answer: 'notAsked', how: WITHHELD_REASON }
        : { answer: 'refused', how: error.message };
    }
    if (error instanceof TargetError) throw error;
    return { answer: 'other', how: (error as Error).message };
  }
}
