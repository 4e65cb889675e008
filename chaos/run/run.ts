/** The one runner of `verify`, `chaos` and `replay`. */
import { join } from 'node:path';

import type { KnownFailure, RunReport, TargetReport } from '../../reports';
import type { Replay } from '../../reports/result/changes';
import { checkIdOf } from '../../reports/result/checkNames';
import { listedDefectOf, savedPlansOf } from '../../reports/defects/listedDefects';
import {
  isCurrent,
  isFitting,
  matchesIn,
  type Match,
} from '../../reports/verdict/known/knownFailures';
import { today } from '../../reports/verdict/known/knownLines';
import { hasVerdict } from '../../reports/result/runReport';
import { openComparison, type Baseline, type MarkAccepted } from './baseline/comparison';
import { announcer } from '../time/schedule/announcer';
import { startClock } from '../time/budget';
import { collect } from './collect';
import { withMeasuredTriggers } from './triggers';
import { situationsTest } from './kinds/situations';
import type { Suite } from './select';
import { runTests, silence, type SessionOptions, type Tested } from './test';

export interface RunOptions extends Omit<
  SessionOptions,
  'other' | 'announce' | 'runsScripts' | 'isAccepted'
> {
  /** The command that repeats the run. */
  readonly command: string;
  readonly baseline?: Baseline | undefined;
  /** The entries of known.yaml, if the run has that file. */
  readonly known?: readonly KnownFailure[] | undefined;
}

/** @throws the error that keeps the store from being tested, or the baseline from starting. */
export async function run(suite: Suite, options: RunOptions): Promise<RunReport> {
  const { baseline, known, command, progress } = options;
  const timeLeft = startClock(options.deadlineSeconds);
  const { session, seen, markAccepted } = observed(options);

  // Open both builds, so that each failure can be tried on the baseline as soon as it shows.
  await using comparison =
    baseline && (await openComparison({ suite, session, baseline, timeLeft, markAccepted }));
  // Compare their records. Then schedule the tests, and the saved plans of the listed defects that
  // could excuse a failure.
  const tested = await runTests(suite, (await comparison?.begin()) ?? session);
  const late = { ...session, deadlineSeconds: timeLeft() };
  const fixes = known && seen.store ? await provenFixes(tested, seen.store, late) : [];
  // Collect their outcomes, and finish the trials. The caller decides what they mean for the run.
  progress.update('writing the report');
  const all = [...tested, ...fixes];
  const report = { ...withReplays(collect(suite, all, session), seen.replays), command };
  const compared = (await comparison?.finish(report, all)) ?? report;
  return withMeasuredTriggers(compared, { ...session, deadlineSeconds: timeLeft() });
}

/** Returns the session of the target, and what its tests say beside their outcomes. */
function observed(options: RunOptions) {
  const { settings, progress, known, baseline } = options;
  const seen: { store?: TargetReport; replays: Replay[] } = { replays: [] };
  const markAccepted: MarkAccepted = (properties, replays = []) => {
    const target = seen.store ?? { name: options.build.choice.kind, how: '', memberCount: 0 };
    const matches = matchesIn({ properties, replays, target, notes: [] }, known ?? []);
    const applies = (match: Match): boolean => isFitting(match) && isCurrent(match.entry, today());
    return properties.map((one) => ({ ...one, isAccepted: matches.get(one)!.some(applies) }));
  };
  const announce = announcer(progress.line);
  const accepted = new Set<string | undefined>();
  const session: SessionOptions = {
    ...options,
    announce: (test, results) => {
      const marked = markAccepted(results);
      for (const one of marked) if (one.isAccepted) accepted.add(one.finding?.signature);
      announce(
        test,
        marked.filter(({ isAccepted }) => !isAccepted),
      );
    },
    isAccepted: known?.length ? (signature) => accepted.has(signature) : undefined,
    runsScripts: known === undefined && baseline === undefined,
    settings: {
      ...settings,
      earlier: { plans: [], ...settings.earlier, onReplays: (all) => seen.replays.push(...all) },
      onTarget: (target) => {
        if (target.version !== undefined) seen.store ??= target;
        settings.onTarget?.(target);
      },
    },
  };
  return { session, seen, markAccepted };
}

/** Returns the passes of the saved plans of each listed defect that a failure only resembles. */
async function provenFixes(
  tested: readonly Tested[],
  store: TargetReport,
  { build, machine, settings, deadlineSeconds }: SessionOptions,
): Promise<readonly Tested[]> {
  const results = tested.flatMap((one) => one.results);
  const decided = results.filter(hasVerdict).map(checkIdOf);
  const ids = results.flatMap(
    (one) => (one.finding && listedDefectOf(checkIdOf(one), one.finding, store)) ?? [],
  );
  const tests = [...new Set(ids)]
    .map(savedPlansOf)
    .filter((names) => names.length > 0 && !names.some((name) => decided.includes(name)))
    .map((names) => situationsTest(names));
  const own = { ...settings, directory: join(settings.directory, 'listed') };
  const all = await runTests(
    { tests },
    { build, machine, deadlineSeconds, settings: own, progress: silence },
  );
  return all.filter((one) => one.results.every(({ verdict }) => verdict === 'ok'));
}

/** Adds what became of the stored plans. Another test may show a defect whose plan passes. */
function withReplays(report: RunReport, replays: readonly Replay[]): RunReport {
  const seen = report.properties.map(({ finding }) => finding?.signature);
  const checked = replays.map(({ reason, ...replay }): Replay =>
    seen.includes(replay.signature)
      ? { ...replay, outcome: 'present' }
      : { ...replay, ...(reason && { reason }) },
  );
  return replays.length === 0 ? report : { ...report, replays: checked };
}
