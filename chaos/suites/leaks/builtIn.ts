/** Runs the built-in round trips on a cluster: each script at each process, and then the faults. */
import { launchProxy, type RunningProxy } from '../../cluster/targets/grpcProxy';
import { goProfiling } from '../../cluster/targets/profiling';
import { isNotCapable, type Member } from '../../cluster/targets/target';
import { inParallel, unlessUnsupported, Unsupported, type Stage } from '../../stage';
import { CallTrips } from './callTrips';
import { ClusterSampler, CONCURRENCY, RETAINED_REVISIONS } from './clusterSampler';
import { FaultTrips } from './faultTrips';
import type { Role } from './meters';
import { outcomeOf, type LeakOutcome } from './outcome';
import { newKey, Port } from './port';
import { clientScripts, createAndDelete, type Script } from './scripts';
import type { RoundTrip } from './search';
import { leftWhileCompacted, unreadStreams, watchScripts } from './watchScripts';

export interface LeakScope {
  readonly scripts: readonly Script[];
  /** Whether it also has the record's calls, the faults and the proxy. */
  readonly isBroad: boolean;
  /** Whether it has the quick calls of the record, even if it is not broad. Default false. */
  readonly hasCalls?: boolean;
  /** Returns what runs in place of a round trip at some processes. Default: itself. */
  readonly adapt?: (trip: RoundTrip, processes: readonly Member[]) => readonly RoundTrip[];
  /** A leak on a common path shows in every round trip, and each proof takes many seconds. */
  readonly leaksMax: number;
}

/** One thread and fewer collections make each request cheaper. */
const proxyEnvironment = { ...goProfiling, GOMAXPROCS: '1', GOGC: '400' };

export const generalScope: LeakScope = {
  scripts: [...clientScripts, ...watchScripts],
  isBroad: true,
  leaksMax: 8,
};

export const wholeScope: LeakScope = {
  ...generalScope,
  scripts: [...generalScope.scripts, leftWhileCompacted, unreadStreams],
};

/** Some scripts need a compacted revision, and some stores compact only old ones. */
function ageRevisions(port: Port): Promise<void> {
  return inParallel(RETAINED_REVISIONS / 2, CONCURRENCY, () => createAndDelete(port, newKey()));
}

/** A store that keeps a key, as kine does when its lease is revoked, would seem to leak. */
async function isRoundTrip(script: Script, { stage, url }: Port): Promise<boolean> {
  using port = new Port(stage, url);
  const keysBefore = await port.countNewKeys();
  await script.repeat(port, 2);
  return (await port.countNewKeys()) <= keysBefore;
}

/** Another store may take etcd's flags, and still lack its proxy. */
async function proxyFor(
  { cluster, signal }: Stage,
  member: Member,
): Promise<RunningProxy | undefined> {
  if (!cluster.capabilities.has('grpcProxy')) return undefined;
  const options = { signal, member, flags: ['--enable-pprof'], environment: proxyEnvironment };
  return launchProxy(cluster, { ...cluster.program!(member.name), ...options }).catch(
    (error: Error) => (isNotCapable(error) ? undefined : Promise.reject(error)),
  );
}

/** It replaces all keys, leases and users of the cluster. */
export async function findLeaks(
  stage: Stage,
  { scripts, isBroad, hasCalls = isBroad, leaksMax, adapt = (trip) => [trip] }: LeakScope,
  hasShortLog: boolean,
): Promise<LeakOutcome> {
  if (stage.cluster.description.target === 'endpoints')
    throw new Unsupported('the leak check replaces all data, so it must start its own cluster');
  if (stage.cluster.access.login)
    throw new Unsupported('the leak check needs a store without users');
  const sampler = await ClusterSampler.open(stage, hasShortLog);
  const [firstRole, member] = [...sampler.processes][0]!;
  await using proxy = isBroad ? await proxyFor(stage, member) : undefined;
  if (proxy)
    await sampler.add('proxy', () => ({ ...member, clientUrl: proxy.url, pid: proxy.unit.pid }));
  using admin = new Port(stage, member.clientUrl);
  const ports = new Map(
    [...sampler.processes].map(([role, { clientUrl }]) => [role, new Port(stage, clientUrl)]),
  );
  try {
    await ageRevisions(admin).catch(unlessUnsupported);
    const calls = await CallTrips.create(admin);
    const ofCalls = hasCalls ? await calls.scripts() : [];
    const supported = ofCalls.filter(({ proofCount }) => !proofCount);
    for (const script of scripts)
      if (await isRoundTrip(script, admin).catch(unlessUnsupported)) supported.push(script);
    if (supported.length === 0) throw new Unsupported('the store rejects these requests');
    const orFirst = (way: Role): Role => (ports.has(way) ? way : firstRole);
    let proxyFailure: string | undefined;
    // A proxy that crashes or hangs leaves the check incomplete, but the members are still checked.
    const repeatAt = (way: Role, script: Script, count: number): Promise<unknown> =>
      way !== 'proxy' || proxyFailure
        ? script.repeat(ports.get(way === 'proxy' ? firstRole : way)!, count)
        : script.repeat(ports.get(way)!, count).catch((error: Error) => {
            proxyFailure = `the gRPC proxy failed in the round trip ${script.id}: ${error.message}`;
            sampler.givenUp.add('proxy');
            return repeatAt(way, script, count);
          });
    const tripsOf = (script: Script): readonly RoundTrip[] =>
      [...new Set(script.ways.map(orFirst))].map((way): RoundTrip => {
        return { ...script, way, repeat: (count) => repeatAt(way, script, count) };
      });
    // A store may hold on to its log after a slow call, so no round trip with many writes follows.
    const slowCalls = ofCalls.filter(({ proofCount }) => proofCount).flatMap(tripsOf);
    const slow = isBroad ? new FaultTrips(stage, sampler, ports).around(slowCalls) : [];
    const trips = [...supported.flatMap(tripsOf), ...slow].flatMap((trip) =>
      adapt(trip, [...sampler.processes.values()]),
    );
    const leftOut = scripts.filter((script) => !supported.includes(script)).map(({ id }) => id);
    const outcome = await outcomeOf(sampler, trips, leaksMax, leftOut);
    return { ...outcome, doubt: outcome.doubt ?? proxyFailure };
  } finally {
    for (const port of ports.values()) port[Symbol.dispose]();
  }
}
