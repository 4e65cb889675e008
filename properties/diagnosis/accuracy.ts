/**
 * Measures how often the diagnosis names an injected defect, and nothing else. fast-check draws the
 * recorded run, the defects and their positions from one seed.
 */
import fc from 'fast-check';

import { diagnose } from '../../reports';
import { habits } from './habits';
import { NotApplicable, type Injection, type Chooser } from './injection';
import { recordedRuns, resultsOf, type RecordedRun } from './recordedRuns';
import { responseDefects } from './responseDefects';
import { streamDefects } from './streamDefects';
import { writeDefects } from './writeDefects';

export const injections = [...writeDefects, ...responseDefects, ...streamDefects];

export interface Trial {
  readonly injected: readonly Injection[];
  readonly run: RecordedRun;
  /** The run before any defect was injected. */
  readonly clean: RecordedRun;
}

function pickBy(choices: readonly number[]): Chooser {
  let choiceIndex = 0;
  return (candidates) => {
    if (candidates.length === 0) throw new NotApplicable();
    return candidates[choices[choiceIndex++ % choices.length]! % candidates.length]!;
  };
}

/** Injects the defects into the first recorded run that they all apply to, trying from `start`. */
function injectInto(
  runs: readonly RecordedRun[],
  start: number,
  injected: readonly Injection[],
  choices: readonly number[],
): Trial | undefined {
  const applicableRuns = runs.filter(({ workload }) =>
    injected.every(({ workloads }) => workloads?.includes(workload) ?? true),
  );
  for (const i of applicableRuns.keys()) {
    const pick = pickBy(choices);
    try {
      const clean = applicableRuns[(start + i) % applicableRuns.length]!;
      const run = injected.reduce((earlier, defect) => defect.inject(earlier, pick), clean);
      return { injected, run, clean };
    } catch (error) {
      if (!(error instanceof NotApplicable)) throw error;
    }
  }
  return undefined;
}

/** Generates runs with `count` defects of different kinds. */
export function trials(count: number, pool = injections): fc.Arbitrary<Trial> {
  const runs = recordedRuns();
  const defects = fc.uniqueArray(fc.constantFrom(...pool), {
    minLength: count,
    maxLength: count,
    selector: ({ kind }) => kind,
  });
  return fc
    .noBias(fc.tuple(defects, fc.nat(), fc.array(fc.nat(), { minLength: 8, maxLength: 8 })))
    .map(([injected, start, choices]) => injectInto(runs, start, injected, choices))
    .filter((trial) => trial !== undefined);
}

export interface Miss {
  readonly workload: string;
  readonly injected: readonly string[];
  readonly found: readonly string[];
}

export interface Accuracy {
  readonly trials: number;
  /** Number of trials whose diagnosis reports every injected defect and nothing else. */
  readonly exact: number;
  /** Number of trials whose diagnosis reports every injected defect, and maybe others. */
  readonly complete: number;
  /** Number of trials that report a loss although no write was lost. */
  readonly falseLosses: number;
  readonly misses: readonly Miss[];
}

export function measureAccuracy(defects: number, numRuns: number, seed: number): Accuracy {
  const counts = { trials: numRuns, exact: 0, complete: 0, falseLosses: 0 };
  const misses: Miss[] = [];
  for (const { injected, run } of fc.sample(trials(defects), { numRuns, seed })) {
    const findings = diagnose({ properties: resultsOf(run) });
    const found = findings.map(({ finding }) => finding.kind);
    const isComplete = injected.every(({ kind }) => found.includes(kind));
    const isExact = isComplete && found.length === defects;
    counts.complete += Number(isComplete);
    counts.exact += Number(isExact);
    counts.falseLosses += Number(
      found.includes('lost') && injected.every(({ kind }) => kind !== 'lost'),
    );
    if (isExact) continue;
    misses.push({
      workload: run.workload,
      injected: injected.map(({ name }) => name),
      found: findings.map(
        ({ finding, witness }) => `${finding.kind} (${witness.id}): ${finding.observed}`,
      ),
    });
  }
  return { ...counts, misses };
}

/** The kinds of finding that say that the store no longer has some data. */
const lossKinds = ['lost', 'missing', 'rolledBack'];

export interface LossClaims {
  /** Each claim of a loss, all of which are false. */
  readonly claims: readonly Miss[];
  /** In the runs without a habit: how many defects were injected, and how many were reported. */
  readonly injected: number;
  readonly reported: number;
}

/** Diagnoses stores that lose nothing: with three to six defects, with a habit, or with both. */
export function measureLossClaims(numRuns: number, seed: number): LossClaims {
  const pool = injections.filter(({ kind }) => kind !== 'lost');
  const faulty = fc.oneof(...[3, 4, 5, 6].map((count) => trials(count, pool)));
  const anyHabit = fc.constantFrom(...Object.keys(habits));
  const stores = fc.oneof(
    fc.tuple(faulty, fc.constant(undefined), fc.nat()),
    fc.tuple(faulty, anyHabit, fc.nat()),
    fc.tuple(trials(0), anyHabit, fc.nat()),
  );
  const result = { claims: [] as Miss[], injected: 0, reported: 0 };
  for (const [{ injected, run }, habit, choice] of fc.sample(fc.noBias(stores), {
    numRuns,
    seed,
  })) {
    // Wrong revisions can make a search hard, and no claim of a loss comes from a search.
    const properties = resultsOf(habit ? habits[habit]!(run, pickBy([choice])) : run, {
      checkLimitMs: 2_000,
    });
    const findings = diagnose({ properties }).map(({ finding }) => finding);
    for (const { kind } of habit ? [] : injected) {
      result.injected += 1;
      result.reported += Number(findings.some((finding) => finding.kind === kind));
    }
    const found = findings.flatMap((one) =>
      lossKinds.includes(one.kind) ? `${one.kind}: ${one.observed}` : [],
    );
    const names = [...injected.map(({ name }) => name), ...(habit ? [habit] : [])];
    if (found.length > 0) result.claims.push({ workload: run.workload, injected: names, found });
  }
  return result;
}
