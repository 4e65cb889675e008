/**
 * Tests in which a disruption hits a member during a long operation, such as a kill during a
 * compaction. Each combination is a separate test, so the report lists those that ran. All end with
 * one check: every member has all acknowledged writes, even after the disrupted one restarts.
 *
 * The member is held at one of the operation's file calls until the disruption is under way. Where
 * that is impossible, the disruption follows a delay, and a pass says that it has no proof.
 */
import { findingKinds } from '../../../../models';
import { isUnsupported, type RequestOutcome } from '../../../../src/etcd/client';
import { FileCallTrap } from '../../../cluster/faults/fileCallTrap';
import type { FileCall } from '../../../cluster/targets/intercepted';
import { Undecided, Unsupported, withoutProof, type TestVerdict, type Stage } from '../../../stage';
import { compactedIndex } from '../../../stage/gauges/logWindow';
import { withSnapshotProof } from '../../../stage/gauges/snapshotLog';
import { shortLog, type TargetOptions } from '../../../cluster/targets/makeTarget';
import { pauseResponsively } from '../../../time/wait';
import { fillKeys } from '../filling';
import type { Situation } from '../../harness/situation';
import { leaveBehind, nonLeaders, untilServes } from '../snapshots/leftBehind';
import { createsFile, isLogCall, Phases } from './phases';
import { checkReplicasAgree } from './replicasAgree';

interface Action extends Pick<Situation, 'needs'> {
  readonly description: string;
  readonly clusterOptions?: TargetOptions;
}

/** A long-running operation on a member. */
interface LongOperation extends Action {
  /** The least number of large keys in the store. Default 80. */
  readonly keysMin?: number;
  /** The file call with which it begins, and about how many phases follow. Default: it has none. */
  readonly calls?: { readonly first: (call: FileCall) => boolean; readonly phases: number };
  /** Set if it has no file of its own. A store may then write its result after the response. */
  readonly isInPlace?: true;
  /**
   * Puts the member into the state that the operation needs. Returns a revision that the member
   * reaches only through the operation.
   */
  prepare?(stage: Stage, target: number): Promise<number>;
  /** Runs the operation to completion. If it is a single request, resolves with its outcome. */
  run(stage: Stage, target: number, onChunk: () => void): Promise<RequestOutcome<unknown> | void>;
}

interface Disruption extends Action {
  /** Set if it goes on until the operation ends, and so starts at the first phase. */
  readonly isRepeated?: true;
  /** The request that must have succeeded, as a history names it. */
  readonly request?: string;
  /** Puts the cluster into the state in which the disruption takes effect. */
  prepare?(stage: Stage): Promise<void>;
  /** Injects the disruption and heals it. `isOver` returns whether the operation has ended. */
  run(
    stage: Stage,
    target: number,
    isOver: () => Promise<boolean>,
  ): Promise<RequestOutcome<unknown> | void | 'unproven'>;
}

const TIMEOUT_MS = 60_000;
const CATCH_UP_LIMIT_MS = 20_000;
const RETRY_MS = 300;
const KEYS_MIN_DEFAULT = 80;
const DELAY_MS_PER_KEY = 0.25;
/** A request may need the held call, which therefore proceeds after this time at the latest. */
const HOLD_MS = 200;
/** Longer than the interval at which etcd commits earlier writes. */
const QUIET_MS = 150;
/** How long after its response a store may begin to write the result of an operation. */
const LINGER_MS = 2_000;
const concurrentKeys = { prefix: 'meanwhile', count: 500 };

async function newestRevision(stage: Stage, endpoint: number): Promise<number> {
  const read = () => stage.client.range({ key: 'newest' }, { endpoint });
  return (await stage.retried(read)).revision;
}

/** Whether a member reports at least this revision. Rejects if the member does not respond. */
async function hasRevision(stage: Stage, endpoint: number, revision: number): Promise<boolean> {
  return (await stage.cluster.status(stage.names[endpoint]!, 1_000)).revision >= BigInt(revision);
}

async function compactAll(stage: Stage, endpoint: number): Promise<RequestOutcome<unknown>> {
  const revision = await newestRevision(stage, endpoint);
  return stage.client.compact({ revision, physical: true }, { endpoint, timeoutMs: TIMEOUT_MS });
}

function defragment(stage: Stage, endpoint: number): Promise<RequestOutcome<unknown>> {
  return stage.client.defragment({ endpoint, timeoutMs: TIMEOUT_MS });
}

const operations = {
  compaction: {
    description: 'a compaction runs',
    needs: ['compaction'],
    calls: { first: isLogCall, phases: 12 },
    isInPlace: true,
    run: compactAll,
  },
  defragmentation: {
    description: 'a defragmentation runs',
    needs: ['defragment'],
    calls: { first: createsFile, phases: 16 },
    run: defragment,
  },
  saving: {
    description: 'a client saves a snapshot',
    needs: [],
    run: (stage, endpoint, onChunk) =>
      stage.client.snapshot({ endpoint, timeoutMs: TIMEOUT_MS }, onChunk),
  },
  snapshot: {
    description: 'a snapshot arrives',
    needs: ['partition', 'reset', 'stop', 'leader'],
    clusterOptions: shortLog,
    keysMin: 200,
    calls: { first: createsFile, phases: 10 },
    prepare: leaveBehind,
    run: async (stage, target) => {
      const others = [...stage.names.keys()].filter((endpoint) => endpoint !== target);
      const revision = await newestRevision(stage, others[0]!);
      await stage.cluster.mendAll();
      const what = `${stage.names[target]} to reach revision ${revision}`;
      await stage.until(what, () => hasRevision(stage, target, revision), CATCH_UP_LIMIT_MS);
    },
  },
} as const satisfies Record<string, LongOperation>;

const disruptions = {
  kill: {
    description: 'the member is killed',
    needs: ['kill'],
    run: (stage, target) => stage.restart([stage.names[target]!], 'kill'),
  },
  pause: {
    description: 'the member is paused',
    needs: ['pause'],
    run: async (stage, target) => {
      const name = stage.names[target]!;
      await stage.cluster.pause(name);
      await stage.sleep(2_000);
      await stage.cluster.resume(name);
    },
  },
  defragment: {
    description: 'the member is defragmented',
    request: 'Maintenance.Defragment',
    isRepeated: true,
    needs: ['defragment'],
    run: async (stage, target, isOver) => {
      // Do not defragment again after the operation ends: that would hide a corrupted file.
      for (;;) {
        const outcome = await defragment(stage, target);
        if (outcome.type !== 'ok') await stage.sleep(RETRY_MS);
        if (await isOver()) return outcome;
      }
    },
  },
  compact: {
    description: 'old revisions are compacted',
    request: 'compact',
    needs: ['compaction'],
    run: (stage, target) => compactAll(stage, (target + 1) % stage.names.length),
  },
  truncate: {
    description: 'the log is truncated',
    isRepeated: true,
    needs: [],
    clusterOptions: shortLog,
    // etcd keeps 5,000 entries whatever its settings, and truncates nothing before it has them.
    prepare: async (stage) => {
      if (!stage.isReference) await stage.write({ count: 5_200, valueBytes: 4, concurrency: 32 });
    },
    run: async (stage, target, isOver) => {
      const members = [stage.names[(target + 1) % stage.names.length]!];
      const logStart = () => compactedIndex(stage.cluster, members[0]!);
      const before = await logStart();
      // This many entries make the members snapshot and truncate their logs several times.
      do await stage.write({ count: 200, valueBytes: 4, members });
      while (!(await isOver()));
      return ((await logStart()) ?? 0) > (before ?? Infinity) ? undefined : 'unproven';
    },
  },
} as const satisfies Record<string, Disruption>;

type OperationName = keyof typeof operations;
type DisruptionName = keyof typeof disruptions;

/** The disruptions to test during each operation; none pairs an action with itself. */
const combinations: readonly (readonly [OperationName, readonly DisruptionName[]])[] = [
  ['snapshot', ['defragment', 'kill', 'compact', 'pause', 'truncate']],
  ['compaction', ['kill', 'defragment', 'pause']],
  ['defragmentation', ['kill', 'compact', 'pause']],
  ['saving', ['defragment', 'compact', 'truncate']],
];

function situationOf(operation: OperationName, disruption: DisruptionName): Situation {
  const first: LongOperation = operations[operation];
  const second: Disruption = disruptions[disruption];
  const isFault = operation === 'snapshot' || disruption === 'kill' || disruption === 'pause';
  const isMaintenance =
    operation === 'defragmentation' || operation === 'saving' || disruption === 'defragment';
  return {
    name: `${disruption}-during-${operation}`,
    promise: `Nothing is lost when ${second.description} while ${first.description}`,
    ...findingKinds.diverged,
    failureTitle: `Replicas diverge when ${second.description} while ${first.description}`,
    trigger: isFault ? 'fault' : isMaintenance ? 'administrator' : 'client',
    needs: [...new Set([...first.needs, ...second.needs, 'stop', 'ownStore'] as const)],
    clusterOptions: {
      ...(first.clusterOptions ?? second.clusterOptions),
      ...(!first.needs.includes('partition') && { partitions: false }),
      fileCalls: first.calls !== undefined,
    },
    seconds: operation === 'snapshot' ? 20 : 14,
    run: (stage) => runPair(stage, first, second),
  };
}

interface Pair {
  readonly stage: Stage;
  readonly work: LongOperation;
  readonly fault: Disruption;
  readonly target: number;
  /** Set if the target has not shown that the disruption took effect. */
  isUnproven?: boolean;
}

/** Writes large keys twice, so that the operation takes a while, and has old revisions to drop. */
async function fill({ stage, work, target }: Pair, isHeld: boolean): Promise<void> {
  const { keysMin = KEYS_MIN_DEFAULT } = work;
  const count = keysMin + stage.random.integer(keysMin / 2);
  const endpoint = (target + 1) % stage.names.length;
  const valueBytes = isHeld ? 20_000 : 50_000;
  for (let i = 0; i < 2; i += 1)
    await fillKeys(stage, { prefix: 'big', count, valueBytes, endpoint });
  await untilServes(stage, target);
  if (work.isInPlace) await stage.sleep(QUIET_MS);
}

/**
 * Runs the operation, and disrupts it at a phase, counted from 1. With 0, that happens at its first
 * chunk or after a delay. If the operation ends before that, returns how many phases it had.
 */
async function overlap(pair: Pair, phase: number): Promise<number | undefined> {
  const { stage, work, fault, target } = pair;
  const { cluster, names, random } = stage;
  await fill(pair, phase > 0);
  const goal = await work.prepare?.(stage, target);
  let hasEnded = false;
  // The member is asked directly, because the operation notices its own end a little late.
  const isOver = async (): Promise<boolean> =>
    hasEnded || (goal !== undefined && (await hasRevision(stage, target, goal).catch(() => false)));
  const write = () => fillKeys(stage, { ...concurrentKeys, endpoint: (target + 1) % names.length });

  let begin!: () => void;
  const begun = new Promise<true>((resolve) => (begin = () => resolve(true)));
  const phases = phase > 0 ? new Phases(work.calls!.first) : undefined;
  const trap =
    phases &&
    new FileCallTrap(cluster, names[target]!, {
      fault: 'hold',
      delayMs: Infinity,
      at: (call) => phases.add(call) && (phases.count === phase || hasEnded),
      onHit: ({ call, file }) => {
        stage.note(`${names[target]} is held at a call to ${call} ${file}`);
        begin();
      },
    });
  const working = work.run(stage, target, begin).finally(() => (hasEnded = true));
  const disrupt = async (): Promise<RequestOutcome<unknown> | void | 'unproven' | 'missed'> => {
    const { calls, keysMin = KEYS_MIN_DEFAULT } = work;
    const ended = () =>
      working.then(() => work.isInPlace && pauseResponsively(LINGER_MS, stage.signal));
    if (calls && !trap) await stage.sleep(random.integer(keysMin * DELAY_MS_PER_KEY));
    else if ((await Promise.race([begun, ended()])) !== true) return 'missed';
    const disrupting = Promise.all([fault.run(stage, target, isOver), work.isInPlace && write()]);
    await Promise.race([disrupting, stage.sleep(HOLD_MS)]);
    await trap?.remove();
    return (await disrupting)[0];
  };
  // All three are awaited together, so that an early failure of one is not an unhandled rejection.
  // The calls of other writes would look like those of an operation in place.
  const [workOutcome, faultOutcome] = await Promise.all([
    working,
    disrupt().finally(() => trap?.remove()),
    work.isInPlace ?? write(),
  ]);
  assertAccepted(workOutcome);
  if (faultOutcome === 'missed') return phases?.count ?? 0;
  if (faultOutcome === 'unproven') pair.isUnproven = true;
  else assertAccepted(faultOutcome);
  return undefined;
}

function assertAccepted(outcome: RequestOutcome<unknown> | void): void {
  if (outcome?.type !== 'fail' || outcome.code === 'unavailable') return;
  if (isUnsupported(outcome)) throw new Unsupported(outcome.error);
  throw new Undecided(`the store rejected an operation of the test: ${outcome.error}`);
}

async function runPair(stage: Stage, work: LongOperation, fault: Disruption): Promise<TestVerdict> {
  const { cluster, names, random } = stage;
  const target = random.pick(await nonLeaders(stage));
  const phaseAmong = (count = 0): number =>
    count && (fault.isRepeated ? 1 : 1 + random.integer(count));
  let phase = cluster.capabilities.has('fileCalls') ? phaseAmong(work.calls?.phases) : 0;
  await fault.prepare?.(stage);
  const pair: Pair = { stage, work, fault, target };
  // A store may have fewer phases, or none that can be seen. Each miss leads to an earlier one.
  for (;;) {
    const count = await overlap(pair, phase);
    if (count === undefined) break;
    if (phase === 0) throw new Undecided('the operation ended before the disruption');
    phase = phaseAmong(Math.min(count, phase - 1));
  }
  await stage.untilHealed();
  await stage.restart([names[target]!]);
  await untilServes(stage, target);
  const verdict = await checkReplicasAgree(stage, target, concurrentKeys);
  if (work.calls && phase === 0)
    return withoutProof(
      verdict,
      'the disruption hit the operation, whose file calls cannot be seen',
    );
  const served = stage.recorder.history().operations.filter(({ outcome }) => outcome === 'ok');
  if (pair.isUnproven || (fault.request && !served.some(({ f }) => f === fault.request)))
    return withoutProof(verdict, fault.description);
  // A member that is killed during an install may finish it at its start, and not log that.
  const logsInstall = work === operations.snapshot && fault !== disruptions.kill;
  return logsInstall ? withSnapshotProof(verdict, cluster) : verdict;
}

export const pairSituations: readonly Situation[] = combinations.flatMap(([operation, all]) =>
  all.map((disruption) => situationOf(operation, disruption)),
);
