/** Runs the built-in round trips on a cluster, and says what they have covered. */
import { listed } from '../../../src/base/helpers/words';
import { launchProxy, type RunningProxy } from '../../cluster/targets/grpcProxy';
import { goProfiling } from '../../cluster/targets/profiling';
import { isNotCapable, type Member } from '../../cluster/targets/target';
import { Unsupported, type Stage } from '../../stage';
import type { Call } from '../sampleCalls/allCalls';
import { ClusterSampler, type SamplerOptions } from './clusterSampler';
import { describeForm } from './fatalForms';
import { outcomeOf, type LeakOutcome } from './outcome';
import { Phases, type Breadth } from './phases';
import type { Phase, RoundTrip } from './roundTrip';
import type { SearchLimits } from './search';
import { Port } from './trips/port';
import type { Script } from './trips/script';
import { sequences } from './trips/sequences';
import { leftWhileCompacted, streamScripts, unreadStreams } from './trips/streams';

export interface LeakScope extends SearchLimits {
  readonly scripts: readonly Script[];
  readonly breadth: Breadth;
  /** The requests that are left out, because they have crashed a member. Default none. */
  readonly fatalForms?: readonly Call[];
  /** Returns what runs in place of a round trip at some processes. Default: itself. */
  readonly adapt?: (trip: RoundTrip, processes: readonly Member[]) => readonly RoundTrip[];
}

/** One thread and fewer collections make each request cheaper. */
const proxyEnvironment = { ...goProfiling, GOMAXPROCS: '1', GOGC: '400' };

export const generalScope: LeakScope = {
  scripts: [...sequences, ...streamScripts],
  breadth: 'all',
  proofsMax: 12,
};

export const wholeScope: LeakScope = {
  ...generalScope,
  scripts: [...generalScope.scripts, leftWhileCompacted, unreadStreams],
};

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
  { scripts, breadth, fatalForms = [], adapt = (trip) => [trip], ...limits }: LeakScope,
  options: SamplerOptions,
): Promise<LeakOutcome> {
  if (stage.cluster.description.target === 'endpoints')
    throw new Unsupported('the leak check replaces all data, so it must start its own cluster');
  if (stage.cluster.access.login)
    throw new Unsupported('the leak check needs a store without users');
  using sampler = await ClusterSampler.open(stage, options);
  const [member] = sampler.processes.values();
  await using proxy = breadth === 'all' ? await proxyFor(stage, member!) : undefined;
  if (proxy)
    await sampler.add('proxy', () => ({ ...member!, clientUrl: proxy.url, pid: proxy.unit.pid }));
  using admin = new Port(stage, member!.clientUrl);
  const phases = await Phases.prepare(admin, sampler, scripts, breadth, fatalForms);
  const processes = [...sampler.processes.values()];
  async function* adapted(): AsyncGenerator<Phase> {
    for await (const { trips, share } of phases)
      yield { trips: trips.flatMap((trip) => adapt(trip, processes)), share };
  }
  const outcome = await outcomeOf(sampler, adapted(), limits);
  return {
    ...outcome,
    ...coverageOf(phases, outcome, fatalForms),
    doubt: outcome.doubt ?? doubtOf(phases, sampler),
  };
}

/** An ending that never occurred has no count, so that the report does not claim it. */
function coverageOf(
  { endings, peers, unsupported }: Phases,
  { counts, limits }: LeakOutcome,
  fatalForms: readonly Call[],
): Pick<LeakOutcome, 'counts' | 'limits'> {
  const ofEndings = [...endings.counts].map(
    ([ending, count]) => [`${ending} requests`, count] as const,
  );
  const { interruptedCount } = peers;
  const omission = unsupported.size > 0 ? `; the store lacks ${listed([...unsupported])}` : '';
  const fatal = listed(fatalForms.map(describeForm));
  const avoidance = fatalForms.length > 0 ? `; after a crash, it left out ${fatal}` : '';
  return {
    counts: {
      ...counts,
      ...Object.fromEntries(ofEndings),
      ...(interruptedCount > 0 && { 'interrupted snapshots': interruptedCount }),
    },
    limits: limits + omission + avoidance,
  };
}

function doubtOf({ endings, silent }: Phases, sampler: ClusterSampler): string | undefined {
  const unanswered = [...endings.calls.unanswered];
  if (unanswered.length > 0)
    return `some requests of ${listed(unanswered)} got no response, so they were not checked`;
  if (sampler.proxyFailure !== undefined || silent.size === 0) return sampler.proxyFailure;
  return `a stream got no event in ${listed([...silent])}, so its queue was not checked`;
}
