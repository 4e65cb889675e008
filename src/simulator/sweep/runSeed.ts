/** Simulates and checks one seed. On failure or request, reruns it to verify determinism. */
import {
  addMarks,
  drawCompanionSeed,
  simulate,
  swarmPlan,
  describeRecord,
  type MarkCounts,
  type SimOutcome,
  type SwarmOptions,
  type SimViolation,
  type SimPlan,
  type TraceRecord,
} from '..';
import { judgeHistory } from './judge';

export interface SeedRecord {
  readonly seed: string;
  readonly verdict: SimOutcome['verdict'];
  /** Hash of the run's trace. */
  readonly hash: string;
  readonly members: number;
  readonly faults: number;
  readonly operations: number;
  readonly events: number;
  readonly simulatedMs: number;
  /** Wall clock time, including the history check. */
  readonly ms: number;
  /** Whether the seed was run twice, to check that both runs have the same trace hash. */
  readonly repeated: boolean;
  readonly violation?: SimViolation;
  /** Why the verdict is `undecided`, if it is. */
  readonly reason?: string;
}

export interface SeedResult {
  readonly record: SeedRecord;
  readonly marks: MarkCounts;
}

export interface SeedJob {
  readonly seed: string;
  readonly swarm: SwarmOptions | undefined;
  readonly repeat: boolean;
}

const determinismInvariant = {
  invariant: 'determinism',
  sentence: 'The same plan gives the same run, event by event.',
};

/** Runs a seed, and then its companion plan, if any. A failed companion takes the seed's place. */
export function runSeed(job: SeedJob): SeedResult {
  const result = runPlan(job);
  const seed = drawCompanionSeed(job.seed, job.swarm);
  if (seed === undefined || result.record.verdict !== 'ok') return result;
  const companion = runPlan({ ...job, seed });
  const { record } = companion.record.verdict === 'ok' ? result : companion;
  return { record, marks: addMarks(result.marks, companion.marks) };
}

function runPlan({ seed, swarm, repeat }: SeedJob): SeedResult {
  const plan = swarmPlan(seed, swarm);
  const startMs = performance.now();
  const outcome = simulate(plan, { judge: judgeHistory });
  const ms = performance.now() - startMs;
  const repeated = repeat || outcome.verdict === 'violation';
  let { verdict, violation } = outcome;
  if (repeated && simulate(plan).hash !== outcome.hash) {
    verdict = 'violation';
    const timeMs = outcome.simulatedMs;
    violation = {
      ...determinismInvariant,
      details: divergenceOf(plan),
      timeMs,
      event: outcome.events,
    };
  }
  const record: SeedRecord = {
    seed,
    verdict,
    hash: outcome.hash,
    members: plan.members,
    faults: plan.faults.length,
    operations: outcome.history.operations.length,
    events: outcome.events,
    simulatedMs: outcome.simulatedMs,
    ms,
    repeated,
    ...(violation !== undefined && { violation }),
    ...(outcome.reason !== undefined && { reason: outcome.reason }),
  };
  return { record, marks: outcome.marks };
}

/** Number of trace records to keep: more than any terminating run produces. */
const RECORDS_MAX = 1 << 20;

/** Runs the plan twice more and describes where the two runs diverge. */
function divergenceOf(plan: SimPlan): string {
  const first = simulate(plan, { recordsMax: RECORDS_MAX });
  const second = simulate(plan, { recordsMax: RECORDS_MAX });
  const difference = firstDifference(first.records(), second.records());
  if (difference !== undefined) return difference;
  const isSameHash = first.hash === second.hash;
  return isSameHash
    ? `two reruns were identical (${first.hash}), so earlier runs caused the nondeterminism`
    : `only unrecorded events differ: ${first.hash}, then ${second.hash}`;
}

/** Describes the first trace record that differs between two runs; undefined if none does. */
export function firstDifference(
  left: readonly TraceRecord[],
  right: readonly TraceRecord[],
): string | undefined {
  const count = Math.max(left.length, right.length);
  for (let i = 0; i < count; i++) {
    const a = describe(left[i]);
    const b = describe(right[i]);
    if (a !== b) return `record ${i + 1} is '${a}' in one run and '${b}' in the other`;
  }
  return undefined;
}

function describe(record: TraceRecord | undefined): string {
  if (record === undefined) return 'the end';
  const { timeUs, event, kind, member, a, b, c, d, e, f, g } = record;
  const numbers = [a, b, c, d, e, f, g].join(' ');
  const text = describeRecord(record) ?? `kind ${kind} at n${member}`;
  return `${timeUs} us, event ${event}: ${text} (${numbers})`;
}
