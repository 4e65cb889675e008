/**
 * Tests in which a disruption hits a member during a long operation, such as a kill during a
 * compaction. Each combination is a separate test, so the report lists those that ran. All end with
 * one check: every member has all acknowledged writes, even after the disrupted one restarts.
 */
import { findingKinds } from '../../../models';
import { isUnsupported, type RequestOutcome } from '../../../src/client';
import { noVerdict, Unsupported, type TestVerdict, type Stage } from '../../stage';
import { shortLog, type TargetOptions } from '../../targets/makeTarget';
import { fillKeys } from '../filling';
import type { Situation } from '../../runners/situation';
import { leaveBehind, nonLeaders, untilServes } from '../snapshots/leftBehind';
import { checkReplicasAgree } from './replicasAgree';

interface Action extends Pick<Situation, 'needs'> {
  readonly description: string;
  readonly clusterOptions?: TargetOptions;
}

/** A long-running operation on a member. */
interface LongOperation extends Action {
  /** The least number of large keys in the store. Default 80. */
  readonly keysMin?: number;
  /**
   * Puts the member into the state that the operation needs. Returns a revision that the member
   * reaches only through the operation.
   */
  prepare?(stage: Stage, target: number): Promise<number>;
  /** Runs the operation to completion. If it is a single request, resolves with its outcome. */
  run(stage: Stage, target: number): Promise<RequestOutcome<unknown> | void>;
}

interface Disruption extends Action {
  /** Injects the disruption and heals it. `isOver` returns whether the operation has ended. */
  run(
    stage: Stage,
    target: number,
    isOver: () => Promise<boolean>,
  ): Promise<RequestOutcome<unknown> | void>;
}

const TIMEOUT_MS = 60_000;
const CATCH_UP_LIMIT_MS = 20_000;
const RETRY_MS = 300;
const KEYS_MIN_DEFAULT = 80;
const DELAY_MS_PER_KEY = 0.25;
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
  compaction: { description: 'a compaction runs', needs: ['compaction'], run: compactAll },
  defragmentation: {
    description: 'a defragmentation runs',
    needs: ['defragment'],
    run: defragment,
  },
  saving: {
    description: 'a client saves a snapshot',
    needs: [],
    run: (stage, endpoint) => stage.client.snapshot({ endpoint, timeoutMs: TIMEOUT_MS }),
  },
  snapshot: {
    description: 'a snapshot arrives',
    needs: ['partition', 'reset', 'stop', 'leader'],
    clusterOptions: shortLog,
    keysMin: 200,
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
    needs: ['compaction'],
    run: (stage, target) => compactAll(stage, (target + 1) % stage.names.length),
  },
  truncate: {
    description: 'the log is truncated',
    needs: [],
    clusterOptions: shortLog,
    run: async (stage, target, isOver) => {
      const members = [stage.names[(target + 1) % stage.names.length]!];
      // This many entries make the members snapshot and truncate their logs several times.
      do await stage.write({ count: 200, valueBytes: 4, members });
      while (!(await isOver()));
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
    },
    seconds: operation === 'snapshot' ? 20 : 14,
    run: (stage) => runPair(stage, first, second),
  };
}

async function runPair(stage: Stage, work: LongOperation, fault: Disruption): Promise<TestVerdict> {
  const { names, random } = stage;
  const target = random.pick(await nonLeaders(stage));
  const healthyMember = (target + 1) % names.length;
  // These keys make the operation outlast the delay before the disruption.
  const keysMin = work.keysMin ?? KEYS_MIN_DEFAULT;
  const count = keysMin + random.integer(keysMin / 2);
  // Write the keys twice, so that there are old revisions to compact.
  for (let i = 0; i < 2; i += 1) {
    await fillKeys(stage, { prefix: 'big', count, valueBytes: 50_000, endpoint: healthyMember });
  }
  const goal = await work.prepare?.(stage, target);
  let hasEnded = false;
  const working = work.run(stage, target).finally(() => (hasEnded = true));
  // The member is asked directly, because the operation notices its own end a little late.
  const isOver = async (): Promise<boolean> =>
    hasEnded || (goal !== undefined && (await hasRevision(stage, target, goal).catch(() => false)));
  const writing = fillKeys(stage, { ...concurrentKeys, endpoint: healthyMember });
  const disrupting = stage
    .sleep(random.integer(keysMin * DELAY_MS_PER_KEY))
    .then(() => fault.run(stage, target, isOver));
  // All three are awaited together, so that an early failure of one is not an unhandled rejection.
  const [workOutcome, faultOutcome] = await Promise.all([working, disrupting, writing]);
  for (const outcome of [workOutcome, faultOutcome]) {
    if (outcome?.type !== 'fail' || outcome.code === 'unavailable') continue;
    if (isUnsupported(outcome)) throw new Unsupported(outcome.error);
    return noVerdict(`the store rejected an operation of the test: ${outcome.error}`);
  }
  await stage.untilHealed();
  await stage.restart([names[target]!]);
  await untilServes(stage, target);
  return checkReplicasAgree(stage, target, concurrentKeys);
}

export const pairSituations: readonly Situation[] = combinations.flatMap(([operation, all]) =>
  all.map((disruption) => situationOf(operation, disruption)),
);
