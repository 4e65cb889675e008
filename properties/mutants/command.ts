/**
 * Implements `crucible mutants`: tests the selected mutants and prints the score. The CLI loads
 * this file by its path, because an installed package does not contain it.
 */
import { resolve } from 'node:path';
import type { MutantsFlags } from '../../src/base/runtime/command/mutantsFlags';
import { exitCodes } from '../../src/base/runtime/command/exitCodes';
import { onInterrupt } from '../../src/base/runtime/command/interrupt';
import { ProgressLine } from '../../src/base/runtime/command/progress';
import { UsageError } from '../../src/base/runtime/command/usageError';
import { readMutants } from './catalogue';
import type { Mutant } from './mutant';
import {
  fileTable,
  scoreAll,
  scoreFiles,
  scoreTable,
  summarize,
  type Score,
  type ScoreSummary,
} from './score';
import { ScoreStore } from './scoreStore';

export async function runMutants(flags: MutantsFlags): Promise<number> {
  const mutants = selectMutants(flags);
  if (flags.list === true) {
    for (const { id, kind, title, absent } of mutants) {
      printLine(
        `${id.padEnd(6)} ${kind.padEnd(9)} ${title}${absent === undefined ? '' : ` (${absent})`}`,
      );
    }
    return exitCodes.ok;
  }
  const progress = new ProgressLine(process.stderr);
  using interrupt = onInterrupt((text) => progress.line(text));
  const store = flags.store === undefined ? undefined : new ScoreStore(flags.store);
  let doneCount = mutants.filter(({ id }) => store?.scores.has(id)).length;
  const scores = await scoreAll(mutants, {
    seedsMax: flags.seeds,
    workers: Math.max(1, flags.workers),
    shrinkRunsMax: flags.shrinkRuns,
    signal: interrupt.signal,
    known: store?.scores ?? new Map(),
    ...(flags.minutes !== undefined && { budgetMs: flags.minutes * 60_000 }),
    onScore: (score) => {
      const count = `${++doneCount} of ${mutants.length}`;
      store?.add(score);
      if (flags.json === true) {
        printLine(JSON.stringify(score));
        progress.update(`${count} mutants`);
      } else progress.line(`${count}: ${describe(score, flags.verbose === true)}`);
    },
  });
  progress.clear();
  const summary = summarize(scores);
  const files = scoreFiles(mutants, scores);
  const untested = mutants.length - scores.length;
  if (flags.json === true)
    printLine(JSON.stringify({ summary: true, ...summary, left: untested, files }));
  else {
    const tables = [scoreTable(scores), fileTable(files)];
    printLine([...tables, describeSummary(summary)].join('\n\n'));
  }
  if (untested > 0) {
    const advice = store === undefined ? 'use --store to resume' : 'resume with the same --store';
    progress.line(`${untested} of ${mutants.length} mutants were not tested; ${advice}`);
  }
  return interrupt.signal.aborted || untested > 0 ? exitCodes.interrupted : exitCodeOf(summary);
}

function selectMutants({ dir, only }: MutantsFlags): readonly Mutant[] {
  let mutants: readonly Mutant[];
  try {
    mutants = readMutants(resolve(dir));
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  if (only === undefined) return mutants;
  const knownIds = new Set(mutants.map(({ id }) => id));
  const unknown = only.filter((id) => !knownIds.has(id));
  if (unknown.length > 0) throw new UsageError(`no mutant ${unknown.join(', ')} in ${dir}`);
  return mutants.filter(({ id }) => only.includes(id));
}

function describe(score: Score, verbose: boolean): string {
  const { id, kind, outcome, killedBy, storedPlan, seconds, details, expected } = score;
  const by = killedBy === undefined ? '' : ` by ${killedBy}${expected ? '' : ' (not expected)'}`;
  const source = storedPlan === undefined ? `seeds: ${score.seeds}` : `stored plan: ${storedPlan}`;
  const line = `${id} ${kind} ${outcome}${by}, ${source}, ${seconds} s`;
  const showsDetails =
    details !== undefined && (verbose || outcome === 'error' || kind === 'benign');
  return showsDetails ? `${line}\n${details}` : line;
}

function describeSummary(summary: ScoreSummary): string {
  const { killed, killedByPlan, total, survivors, benignKilled, benign, absent } = summary;
  const { gaps, gapsClosed, medianCpuSecondsToKill: cpuSeconds } = summary;
  const bySeed = killed - killedByPlan;
  const parts = [
    ...(bySeed > 0 ? [`${bySeed} by random runs (median ${summary.medianSeedsToKill} seeds)`] : []),
    ...(killedByPlan > 0 ? [`${killedByPlan} by saved simulator plans`] : []),
  ];
  return [
    `${killed} of ${total} mutants killed${parts.length > 0 ? `: ${parts.join(', ')}` : ''}`,
    ...(cpuSeconds === null ? [] : [`median CPU time to kill a mutant: ${cpuSeconds} s`]),
    ...(benign > 0 ? [`${benignKilled} of ${benign} harmless changes wrongly failed a check`] : []),
    ...(gaps > 0 ? [`${gapsClosed.length} of ${gaps} expected survivors were killed`] : []),
    ...(gapsClosed.length > 0
      ? [`expected survivors now killed (change their kind to mutant): ${gapsClosed.join(', ')}`]
      : []),
    ...(survivors.length > 0 ? [`survived: ${survivors.join(', ')}`] : []),
    ...(absent.length > 0 ? [`not applicable to the reference store: ${absent.join(', ')}`] : []),
    ...(summary.errors.length > 0 ? [`could not be tested: ${summary.errors.join(', ')}`] : []),
    ...(summary.canariesMissed.length > 0
      ? [`BROKEN TEST SUITE, it missed canary bugs: ${summary.canariesMissed.join(', ')}`]
      : []),
  ].join('\n');
}

/** Fails if a mutant or canary bug survived or was untestable, or a harmless change failed. */
function exitCodeOf(summary: ScoreSummary): number {
  const { survivors, benignKilled, canariesMissed, errors } = summary;
  const failed = survivors.length + benignKilled + canariesMissed.length + errors.length > 0;
  return failed ? exitCodes.violated : exitCodes.ok;
}

function printLine(text: string): void {
  process.stdout.write(`${text}\n`);
}
