/**
 * `crucible simulate`: runs the reference store in the deterministic simulator for many seeds.
 *
 * Each seed runs one cluster under faults. Invariants are checked after each event, then liveness
 * and the history. The first failures are shrunk and saved for `crucible replay`.
 */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { allMarks, missedMarks, type SimPlan, type SwarmOptions } from '../../simulator';
import { searchScope } from '../../simulator/smallScope/searchScope';
import { exitCodes } from '../../runtime/command/exitCodes';
import { onInterrupt } from '../../runtime/command/interrupt';
import { positive, positiveInteger } from '../numbers';
import { ProgressLine } from '../../runtime/command/progress';
import { parseShard } from '../shard';
import type { Shard } from '../../basics/shard';
import { describeFailure, minimize, saveFailure } from '../../simulator/sweep/failure';
import { runSeeds } from '../../simulator/sweep/runSeeds';
import type { RunSeedsOptions, SeedRecord, SweepSummary } from '../../simulator/sweep/runSeeds';
import { noteSteer, STEER_HELP } from '../steerFlag';
import { columnsOf, copyable, fitLines } from '../../basics/wrap';
import { shellWord } from '../../basics/shell';
import { counted } from '../../basics/words';
import { addHelpSections, examples, paragraph, RUN_EXIT_CODES } from '../help/layout';
import { groupOptions } from '../help/optionGroups';
import { duration } from '../units';
import { UsageError } from '../../runtime/command/usageError';
import { simulateNode, type NodeFlags } from './simulateNode';

interface SimulateFlags extends NodeFlags {
  readonly rate?: number;
  readonly shard?: Shard;
  readonly workers?: number;
  readonly requireMarks?: boolean;
  readonly steer?: boolean;
  readonly exhaustive?: number;
}

/** A run with this many seeds must reach every coverage mark. The rarest has needed 3,400. */
const SEEDS_FOR_ALL_MARKS = 10_000;
/** At most this many failures are shrunk; further ones are usually duplicates. */
const SHRUNK_FAILURES_MAX = 3;
const SEEDS_DEFAULT = 100;
/** The largest cluster to simulate: more than real clusters have. Cost grows quadratically. */
const MEMBERS_MAX = 31;

const helpSections = [
  examples(
    ['As many seeds as fit into five minutes', 'crucible simulate --minutes 5'],
    ['One seed again', 'crucible simulate --seed 42'],
    ['Your own Raft code in Go, under 1,000 plans', 'crucible simulate --node ./cmd/node'],
  ),
  paragraph(RUN_EXIT_CODES),
];

const nodeFlags = ['env', 'faults', 'plan'];
const referenceFlags = ['rate', 'shard', 'workers', 'requireMarks', 'exhaustive'];

const optionGroups = {
  'Common options': '--seeds --minutes --seed --from --shard --workers',
  Simulation: '--members --rate --shrink-seconds --require-marks --exhaustive --steer',
  'Go nodes': '--node --env --faults --plan',
};

export function simulateCommand(): Command {
  const command = new Command('simulate')
    .option('--seeds <n>', `number of seeds (default: ${SEEDS_DEFAULT}) or plans`, positiveInteger)
    .option('--seed <seed>', 'run exactly this seed')
    .option('--from <n>', 'number of the first seed', positiveInteger, 1)
    .option(
      '--minutes <time>',
      'run for this long instead of a fixed number of seeds',
      duration('minutes'),
    )
    .option('--members <n>', 'cluster size (default: chosen by the seed)', parseMemberCount)
    .option('--rate <n>', 'operations per second (default: chosen by the seed)', positive)
    .option('--shrink-seconds <time>', 'time for shrinking a failure', duration('seconds'), 60)
    .option('--out <dir>', 'directory of stored runs', 'reports/runs')
    .option('--shard <i/n>', 'run every n-th seed, starting with the i-th', parseShard)
    .option('--workers <n>', 'number of threads (default: one per CPU)', positiveInteger)
    .option('--steer', STEER_HELP)
    .option('--require-marks', 'fail unless every coverage mark (rare state) was reached')
    .option(
      '--exhaustive <states>',
      'instead of seeds, explore all message orders and losses, up to this many states',
      positiveInteger,
    )
    .option('--node <path>', 'test this Maelstrom node: a Go main package, or its .wasm file')
    .option('--env <name=value...>', 'environment variables of the node')
    .option('--faults <list>', 'faults to turn on or off, as in tornWrites,no-doubled')
    .option('--plan <file>', 'replay the plan.json of a failure')
    .option('--json', 'print one JSON record per seed, then a summary')
    .action(async (flags: SimulateFlags) => {
      const { node } = flags;
      const misplaced = (node === undefined ? nodeFlags : referenceFlags).find((f) => f in flags);
      const flag = command.options.find((option) => option.attributeName() === misplaced)?.long;
      if (flag) throw new UsageError(`${flag} ${node ? 'does not apply to' : 'needs'} --node`);
      noteSteer(flags);
      const { exhaustive: worldsMax } = flags;
      if (node !== undefined) process.exitCode = await simulateNode(node, flags);
      else
        process.exitCode = worldsMax === undefined ? await sweep(flags) : search(worldsMax, flags);
    });
  return groupOptions(addHelpSections(command, ...helpSections), optionGroups);
}

/** Limits for the exhaustive search: two elections, two writes, one lost message, one crash. */
const eventBudget = { campaigns: 2, proposals: 2, losses: 1, doublings: 0, crashes: 1 };

function search(worldsMax: number, { members = 3, json }: SimulateFlags): number {
  const startMs = performance.now();
  const result = searchScope({ members, budget: eventBudget, worldsMax });
  const ms = Math.round(performance.now() - startMs);
  const { worlds, known, depth, complete, failure } = result;
  if (json === true) print({ summary: true, members, budget: eventBudget, ...result, ms });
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
  const progress = new ProgressLine(process.stderr);
  using interrupt = onInterrupt((text) => progress.line(text));
  const failures: { readonly record: SeedRecord; readonly plan: SimPlan }[] = [];
  const goal = seedOptionsOf(flags);
  const startMs = performance.now();
  let seedsDone = 0;
  let events = 0;
  let failed = 0;
  const summary = await runSeeds({
    ...goal,
    ...(flags.shard !== undefined && { shard: flags.shard }),
    threads: flags.workers ?? Math.min(availableParallelism(), seedsOf(goal)),
    swarm: clusterOptionsOf(flags),
    signal: interrupt.signal,
    onSeed: (record, plan, marks) => {
      seedsDone++;
      events += record.events;
      if (flags.json === true) print(record);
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
  const replays = failures.map(({ record, plan }) =>
    shrinkAndSave(record, plan, flags, progress, interrupt.signal),
  );
  report(summary, replays, flags);
  return exitCodeOf(summary, flags);
}

/** Shrinks a failure, saves and prints it, and returns the path of the replay file. */
function shrinkAndSave(
  record: SeedRecord,
  plan: SimPlan,
  flags: SimulateFlags,
  progress: ProgressLine,
  signal: AbortSignal,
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
    print({
      summary: true,
      ...rest,
      ...ratesOf(summary),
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

function ratesOf({ seeds, events, simulatedMs, ms }: SweepSummary) {
  return {
    eventsPerSecond: Math.round((events / ms) * 1000),
    simSecondsPerSecond: Math.round(simulatedMs / ms),
    seedsPerMinute: Math.round((seeds / ms) * 60_000),
  };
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

function seedsOf({ names, seeds }: RunSeedsOptions): number {
  return names?.length ?? seeds ?? Infinity;
}

function clusterOptionsOf({ members, rate }: SimulateFlags): SwarmOptions {
  return {
    ...(members !== undefined && { members }),
    ...(rate !== undefined && { operationsPerSecond: rate }),
  };
}

function parseMemberCount(text: string): number {
  const value = positiveInteger(text);
  if (value <= MEMBERS_MAX) return value;
  throw new InvalidArgumentError(`It must be at most ${MEMBERS_MAX}.`);
}

function printText(text: string): void {
  process.stdout.write(fitLines(text, columnsOf(process.stdout)));
}

function print(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}
