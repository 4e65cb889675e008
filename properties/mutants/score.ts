/**
 * Hunts many mutants on several threads and keeps the score. Order of the results is the order
 * of the mutants, whichever ends first.
 */
import { quantile } from '../../models/memory';
import { describeCatch, hunt } from './kill';
import { assertApplies } from './loader';
import type { Mutant, MutantKind } from './mutant';
import { plansFor } from './storedPlans';

/** One row of the table. */
export interface Score {
  readonly id: string;
  readonly kind: MutantKind;
  readonly title: string;
  /** `absent`: the reference has nothing to break there. `error`: it could not be hunted. */
  readonly outcome: 'killed' | 'survived' | 'absent' | 'error';
  /** The check that caught it. */
  readonly killedBy?: string;
  readonly expectedKillers: readonly string[];
  /** Whether a check caught it that should. */
  readonly expected?: boolean;
  /** The stored plan in which it did; without one, a seed was enough. */
  readonly storedPlan?: string;
  /** Seeds that were run, the one that caught it included; none when a stored plan did. */
  readonly seeds: number;
  readonly seconds: number;
  /** Of its thread, however busy the machine was; undefined where the system does not tell. */
  readonly cpuSeconds?: number;
  /** Size of the shrunk schedule, when the simulator caught it. */
  readonly faults?: number;
  readonly operations?: number;
  /** The counterexample, the error, or why it is absent. */
  readonly details?: string;
}

export interface ScoreSummary {
  readonly killed: number;
  /** Those of them that a stored plan killed, not a seed. */
  readonly killedByPlan: number;
  /** Mutants that were hunted; benign changes, canaries and absent ones do not count. */
  readonly total: number;
  readonly survivors: readonly string[];
  readonly absent: readonly string[];
  readonly errors: readonly string[];
  readonly benignKilled: number;
  readonly benign: number;
  readonly canariesMissed: readonly string[];
  /** Bugs that no check is known to catch, and those of them that one has caught. */
  readonly gaps: number;
  readonly gapsClosed: readonly string[];
  /** Of those that a seed killed. */
  readonly medianSeedsToKill: number | null;
  /** Of all that were killed and have the figure. */
  readonly medianCpuSecondsToKill: number | null;
}

export interface ScoreOptions {
  readonly seedsMax: number;
  readonly workers: number;
  readonly shrinkRunsMax?: number;
  /** Scores of an earlier run, by id: these are taken as they are. */
  readonly known?: ReadonlyMap<string, Score>;
  /** No other hunt begins after this time; what was not hunted has no score. Default: no limit. */
  readonly budgetMs?: number;
  /** Told of each new score. */
  readonly onScore?: (score: Score) => void;
  readonly signal?: AbortSignal;
}

/** What should not be caught gets this share of the seeds: it has to run all of them. */
const QUIET_SHARE = 10;

export async function scoreAll(
  mutants: readonly Mutant[],
  options: ScoreOptions,
): Promise<readonly Score[]> {
  const scores = new Array<Score | undefined>(mutants.length).fill(undefined);
  const { known, budgetMs = Infinity, signal } = options;
  const startMs = performance.now();
  mutants.forEach(({ id }, at) => (scores[at] = known?.get(id)));
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < mutants.length && signal?.aborted !== true) {
      const at = next++;
      if (scores[at] !== undefined) continue;
      if (performance.now() - startMs >= budgetMs) return;
      const score = await scoreOne(mutants[at]!, options);
      if (score === undefined) return;
      scores[at] = score;
      options.onScore?.(score);
    }
  };
  await Promise.all(Array.from({ length: options.workers }, work));
  return scores.filter((score) => score !== undefined);
}

/** Undefined: interrupted, so there is nothing to say about it. */
async function scoreOne(mutant: Mutant, options: ScoreOptions): Promise<Score | undefined> {
  const { id, kind, title, expectedKillers, absent, swarm } = mutant;
  const base = { id, kind, title, expectedKillers };
  if (absent !== undefined) {
    return { ...base, outcome: 'absent', seeds: 0, seconds: 0, details: absent };
  }
  const { shrinkRunsMax = 0, signal } = options;
  const isQuiet = kind === 'benign' || kind === 'known gap';
  const seedsMax = isQuiet ? Math.ceil(options.seedsMax / QUIET_SHARE) : options.seedsMax;
  const startMs = performance.now();
  const seconds = (): number => Math.round((performance.now() - startMs) / 10) / 100;
  try {
    assertApplies(mutant);
    const plans = plansFor(mutant);
    const limits = { seedsMax, shrinkRunsMax, signal };
    const { seeds, caught, cpuSeconds } = await hunt(mutant, { ...limits, plans, swarm });
    const cost = {
      seeds,
      seconds: seconds(),
      ...(cpuSeconds !== undefined && { cpuSeconds: Math.round(cpuSeconds * 100) / 100 }),
    };
    if (caught === undefined) return { ...base, outcome: 'survived', ...cost };
    const killedBy = caught.finding.check;
    const { trial, simulated } = caught;
    const plan = simulated?.plan;
    return {
      ...base,
      outcome: 'killed',
      killedBy,
      expected: expectedKillers.includes(killedBy),
      ...('storedPlan' in trial && trial),
      ...cost,
      ...(plan && { faults: plan.faults.length, operations: plan.operations.length }),
      details: describeCatch(caught),
    };
  } catch (error) {
    if (signal?.aborted === true) return undefined;
    const details = error instanceof Error ? error.message : String(error);
    return { ...base, outcome: 'error', seeds: 0, seconds: seconds(), details };
  }
}

export function summarize(scores: readonly Score[]): ScoreSummary {
  const hunted = scores.filter(({ kind, outcome }) => kind === 'mutant' && outcome !== 'absent');
  const killed = hunted.filter(({ outcome }) => outcome === 'killed');
  const killedBySeed = killed.filter(({ storedPlan }) => storedPlan === undefined);
  const ids = (list: readonly Score[]) => list.map(({ id }) => id);
  const benign = scores.filter(({ kind }) => kind === 'benign');
  const gaps = scores.filter(({ kind }) => kind === 'known gap');
  return {
    killed: killed.length,
    killedByPlan: killed.length - killedBySeed.length,
    total: hunted.length,
    survivors: ids(hunted.filter(({ outcome }) => outcome === 'survived')),
    absent: ids(scores.filter(({ outcome }) => outcome === 'absent')),
    errors: ids(scores.filter(({ outcome }) => outcome === 'error')),
    benignKilled: benign.filter(({ outcome }) => outcome === 'killed').length,
    benign: benign.length,
    canariesMissed: ids(
      scores.filter(
        ({ kind, outcome, seeds }) => kind === 'canary' && (outcome !== 'killed' || seeds > 1),
      ),
    ),
    gaps: gaps.length,
    gapsClosed: ids(gaps.filter(({ outcome }) => outcome === 'killed')),
    medianSeedsToKill: median(killedBySeed.map(({ seeds }) => seeds)),
    medianCpuSecondsToKill: median(killed.flatMap(({ cpuSeconds = [] }) => cpuSeconds)),
  };
}

function median(values: readonly number[]): number | null {
  return values.length === 0 ? null : quantile(values, 0.5);
}

/** What the hunt says about one source file. */
export interface FileScore {
  readonly file: string;
  readonly mutants: number;
  readonly killed: number;
}

/** The files that have mutants: what none of them touches is not shown to be tested by the hunt. */
export function scoreFiles(
  mutants: readonly Mutant[],
  scores: readonly Score[],
): readonly FileScore[] {
  const killed = new Set(scores.filter(({ outcome }) => outcome === 'killed').map(({ id }) => id));
  const files = new Map<string, FileScore>();
  for (const { id, kind, edits } of mutants) {
    if (kind !== 'mutant') continue;
    for (const file of new Set(edits.map((edit) => edit.file))) {
      const before = files.get(file) ?? { file, mutants: 0, killed: 0 };
      const killedHere = before.killed + (killed.has(id) ? 1 : 0);
      files.set(file, { file, mutants: before.mutants + 1, killed: killedHere });
    }
  }
  return [...files.values()].sort((a, b) => (a.file < b.file ? -1 : 1));
}

/** The same as Markdown. */
export function fileTable(files: readonly FileScore[]): string {
  const rows = files.map(({ file, mutants, killed }) => `| ${file} | ${mutants} | ${killed} |`);
  return ['| file | mutants | killed |', '|---|---|---|', ...rows].join('\n');
}

/** The table as Markdown. Where a stored plan did it, its name takes the place of the seeds. */
export function scoreTable(scores: readonly Score[]): string {
  const rows = scores.map((score) => {
    const { id, title, outcome, killedBy, expectedKillers, storedPlan } = score;
    const by = outcome === 'killed' ? killedBy! : outcome === 'survived' ? '-' : outcome;
    const expected = expectedKillers.join(', ') || '-';
    const seeds = storedPlan === undefined ? score.seeds : `plan ${storedPlan}`;
    const cpu = score.cpuSeconds?.toFixed(1) ?? '-';
    return `| ${id} | ${title} | ${by} | ${expected} | ${seeds} | ${cpu} |`;
  });
  return [
    '| mutant | what is broken | killed by | expected killer | seeds, or stored plan | CPU s |',
    '|---|---|---|---|---|---|',
    ...rows,
  ].join('\n');
}
