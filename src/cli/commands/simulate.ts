/**
 * `crucible simulate`: runs the reference store in the deterministic simulator for many seeds.
 *
 * Each seed runs one cluster under faults. Invariants are checked after each event, then liveness
 * and the history. The first failures are shrunk and saved for `crucible replay`.
 */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { allMarks, missedMarks, type SimPlan } from '../../simulator';
import { searchScope } from '../../simulator/smallScope/searchScope';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { startTask, type Task } from '../../base/runtime/command/interrupt';
import { positive, positiveInteger } from '../numbers';
import { describeFailure, minimize, saveFailure } from '../../simulator/sweep/failure';
import {
  runSeeds,
  type RunSeedsOptions,
  type SeedRecord,
  type SweepSummary,
} from '../../simulator/sweep/runSeeds';
import { columnsOf, copyable } from '../../base/helpers/wrap';
import { shellWord } from '../../base/helpers/shell';
import { counted } from '../../base/helpers/words';
import { examples, runExitCodes } from '../help/layout';
import { UsageError } from '../../base/runtime/command/usageError';
import { simulateNode, nodeFlags, SEEDS_DEFAULT } from './simulateNode';
import { steerFlag, type Flags, type OptionsOf, newCommand } from '../flags';
import { printJson, printText } from '../output';

/** A run with this many seeds must reach every coverage mark. The rarest has needed 3,400. */
const SEEDS_FOR_ALL_MARKS = 10_000;
/** At most this many failures are shrunk; further ones are usually duplicates. */
const SHRUNK_FAILURES_MAX = 3;

const helpSections = [
  examples(
    ['As many seeds as fit into five minutes', 'crucible simulate --minutes 5'],
    ['One seed again', 'crucible simulate --seed 42'],
    ['Your own Raft code in Go, under 1,000 plans', 'crucible simulate --node ./cmd/node'],
  ),
  runExitCodes,
];

const nodeOnly = ['env', 'vary', 'links', 'faults', 'checks', 'disk', 'plan'];
const referenceOnly = ['rate', 'requireMarks', 'exhaustive'];

const optionGroups = {
  'Common options':
    '--seeds --minutes --seed --from --shard --workers --members --node --out --json',
  Simulation: '--rate --shrink-seconds --require-marks --exhaustive',
  'Go nodes': '--env --vary --links --faults --checks --disk',
};

const simulateFlags = {
  ...nodeFlags,
  ...steerFlag,
  '--rate <n>': { help: 'operations per second (default: chosen by the seed)', parse: positive },
  '--require-marks': 'fail unless every coverage mark (rare state) was reached',
  '--exhaustive <states>': {
    help: 'instead of seeds, explore all message orders and losses, up to this many states',
    parse: positiveInteger,
  },
} satisfies Flags;

type SimulateFlags = OptionsOf<typeof simulateFlags>;

export function simulateCommand(): Command {
  const command = newCommand('simulate', simulateFlags, helpSections, optionGroups);
  return command.action(async (flags: SimulateFlags) => {
    const { node } = flags;
    const misplaced = (node === undefined ? nodeOnly : referenceOnly).find((f) => f in flags);
    const flag = command.options.find((option) => option.attributeName() === misplaced)?.long;
    if (flag) throw new UsageError(`${flag} ${node ? 'does not apply to' : 'needs'} --node`);
    if (node === undefined && flags.members?.[1] !== undefined)
      throw new UsageError('a list of sizes in --members needs --node');
    const { exhaustive: worldsMax } = flags;
    if (node !== undefined) process.exitCode = await simulateNode(node, flags);
    else process.exitCode = worldsMax === undefined ? await sweep(flags) : search(worldsMax, flags);
  });
}

/** Limits for the exhaustive search: two elections, two writes, one lost message, one crash. */
const eventBudget = { campaigns: 2, proposals: 2, losses: 1, doublings: 0, crashes: 1 };

function search(worldsMax: number, { members: sizes, json }: SimulateFlags): number {
  const members = sizes?.[0] ?? 3;
  const startMs = performance.now();
  const result = searchScope({ members, budget: eventBudget, worldsMax });
  const ms = Math.round(performance.now() - startMs);
  const { worlds, known, depth, complete, failure } = result;
  if (json === true) printJson({ summary: true, members, budget: eventBudget, ...result, ms });
  else {
    const budget = Object.entries(eventBudget).map(([name, count]) => `${count} ${name}`);
    printText(
      `${members} members, ${budget.join(', ')}: ${worlds} states within ${depth} moves, ` +
        `${known} duplicate states, ${(ms / 1000).toFixed(1)} s\n` +
        (failure === undefined
          ? `no violation${complete ? ' in the whole scope' : ' in the part that was searched'}\n`
          : `FAILED: ${failure.what}\n${failure.moves.map((move) => `  ${move}\n`).join('')}`),
    );
  }
  if (failure !== undefined) return exitCodes.violated;
  return complete ? exitCodes.ok : exitCodes.undecided;
}

async function sweep(flags: SimulateFlags): Promise<number> {
  using task = startTask();
  const { progress, signal } = task;
  const { rate } = flags;
  const members = flags.members?.[0];
  const failures: { readonly record: SeedRecord; readonly plan: SimPlan }[] = [];
  const goal = seedOptionsOf(flags);
  const startMs = performance.now();
  let seedsDone = 0;
  let events = 0;
  let failed = 0;
  const summary = await runSeeds({
    ...goal,
    ...(flags.shard !== undefined && { shard: flags.shard }),
    threads:
      flags.workers ??
      Math.min(availableParallelism(), goal.names?.length ?? goal.seeds ?? Infinity),
    swarm: { ...(members && { members }), ...(rate && { operationsPerSecond: rate }) },
    signal,
    onSeed: (record, plan, marks) => {
      seedsDone++;
      events += record.events;
      if (flags.json === true) printJson(record);
      if (record.verdict === 'violation' && failed++ < SHRUNK_FAILURES_MAX) {
        failures.push({ record, plan: plan() });
      }
      const seconds = (performance.now() - startMs) / 1000;
      const reachedCount = allMarks.length - missedMarks(marks).length;
      progress.update(
        `${seedsDone} seeds (${Math.round((seedsDone / seconds) * 60)} a minute), ` +
          `${Math.round(events / seconds).toLocaleString('en')} events/s, ` +
          `${reachedCount} of ${allMarks.length} marks, ${failed} failed`,
      );
    },
  });
  progress.clear();
  const replays = failures.map(({ record, plan }) => shrinkAndSave(record, plan, flags, task));
  report(summary, replays, flags);
  return exitCodeOf(summary, flags);
}

/** Shrinks a failure, saves and prints it, and returns the path of the replay file. */
function shrinkAndSave(
  record: SeedRecord,
  plan: SimPlan,
  flags: SimulateFlags,
  { progress, signal }: Task,
): string {
  progress.update(`shrinking seed ${record.seed} (at most ${flags.shrinkSeconds} s) ...`);
  const failure = minimize(plan, record.violation!, {
    budgetMs: flags.shrinkSeconds * 1000,
    signal,
  });
  progress.clear();
  const path = saveFailure(failure, join(flags.out, `simulate-${record.seed}`));
  if (flags.json !== true) {
    printText(`${describeFailure(failure)}\n`);
    const replay = `crucible replay ${shellWord(path)} --log`;
    process.stdout.write(
      `${copyable('replay: ', replay, columnsOf(process.stdout)).join('\n')}\n\n`,
    );
  }
  return path;
}

function report(summary: SweepSummary, replays: readonly string[], flags: SimulateFlags): void {
  if (flags.json === true) {
    const { failed, undecided, ...rest } = summary;
    const ids = (records: readonly SeedRecord[]) => records.map(({ seed }) => seed);
    printJson({
      summary: true,
      ...rest,
      eventsPerSecond: Math.round((summary.events / summary.ms) * 1000),
      simSecondsPerSecond: Math.round(summary.simulatedMs / summary.ms),
      seedsPerMinute: Math.round((summary.seeds / summary.ms) * 60_000),
      failed: ids(failed),
      undecided: ids(undecided),
      replays,
    });
    return;
  }
  const seconds = summary.ms / 1000;
  const simulatedSeconds = summary.simulatedMs / 1000;
  const lines = [
    `${summary.events.toLocaleString('en')} events in ${seconds.toFixed(1)} s ` +
      `(${Math.round(summary.events / seconds).toLocaleString('en')} a second), ` +
      `${Math.round(simulatedSeconds).toLocaleString('en')} simulated seconds ` +
      `(${Math.round(simulatedSeconds / seconds)}x, ` +
      `${(summary.operations / simulatedSeconds).toFixed(0)} operations a simulated second, ` +
      `with all checks enabled)`,
    `${counted(summary.repeated, 'run')} repeated with identical events`,
  ];
  for (const { seed, reason } of summary.undecided)
    lines.push(`inconclusive: seed ${seed}: ${reason}`);
  if (summary.failed.length > SHRUNK_FAILURES_MAX) {
    const seeds = summary.failed.slice(SHRUNK_FAILURES_MAX).map(({ seed }) => seed);
    lines.push(`also failed: seeds ${seeds.join(', ')}`);
  }
  const { missed } = summary;
  // A short run misses many marks, and that does not affect its result.
  const isListed = flags.requireMarks === true || summary.seeds >= SEEDS_FOR_ALL_MARKS;
  if (missed.length > 0) {
    const marks = `${counted(missed.length, 'coverage mark')} (rare states) not reached`;
    lines.push(isListed ? `${marks}: ${missed.join(', ')}` : `${marks}; --json lists them`);
  }
  lines.push(
    `${counted(summary.seeds, 'seed')}${summary.interrupted ? ' (interrupted)' : ''}: ` +
      `${summary.failed.length} failed, ${summary.undecided.length} inconclusive`,
  );
  printText(`${lines.join('\n')}\n`);
}

function exitCodeOf(summary: SweepSummary, flags: SimulateFlags): number {
  if (summary.failed.length > 0) return exitCodes.violated;
  if (summary.interrupted) return exitCodes.interrupted;
  if (flags.requireMarks === true && summary.missed.length > 0) return exitCodes.violated;
  if (summary.undecided.length > 0 || summary.seeds === 0) return exitCodes.undecided;
  // A run with many seeds is inconclusive if it never reached some of the tracked rare states.
  const usesDefaults = flags.members === undefined && flags.rate === undefined;
  const needsMarks = usesDefaults && summary.seeds >= SEEDS_FOR_ALL_MARKS;
  return needsMarks && missedMarks(summary.marks).length > 0 ? exitCodes.undecided : exitCodes.ok;
}

function seedOptionsOf(flags: SimulateFlags): RunSeedsOptions {
  if (flags.seed !== undefined) return { names: [flags.seed] };
  const { from } = flags;
  if (flags.minutes === undefined) return { from, seeds: flags.seeds ?? SEEDS_DEFAULT };
  const budgetMs = flags.minutes * 60_000;
  return flags.seeds === undefined ? { from, budgetMs } : { from, budgetMs, seeds: flags.seeds };
}
