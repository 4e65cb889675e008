/** `crucible simulate --node`: runs the property test of a Go node, and saves its failure. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { escapeTerminalLines } from '../../base/helpers/escapes';
import { shellWord } from '../../base/helpers/shell';
import { counted } from '../../base/helpers/words';
import { diskModels } from '../../base/disk/crashState';
import {
  NoEvidence,
  PropertyFailure,
  type GoNodeOptions,
  type Plan,
  type PlannedCluster,
  type Reached,
  type ValueArbitrary,
} from '../../property';
import {
  caveatsOf,
  checkMeasuredNode,
  checksMade,
  crashes,
  decisionsOf,
  PLANS_DEFAULT,
  type Steering,
} from '../../property/go/checkGoNode';
import { checkNames } from '../../property/go/checks';
import { TestMistake } from '../../property/testMistake';
import { exitCodeOf, exitCodes } from '../../base/runtime/command/exitCodes';
import { startTask, type Task } from '../../base/runtime/command/interrupt';
import { orUsageError, UsageError } from '../../base/runtime/command/usageError';
import { positiveInteger, atMost, parseShard } from '../numbers';
import { duration } from '../units';
import type { Flags, OptionsOf } from '../flags';
import { credentialsIn } from '../../base/helpers/credentials';
import { withoutSecrets } from '../../base/runtime/secrets';
import { entryOf } from '../secretOptions';
import { sweepOnThreads, type SweepSetup } from '../goNodes/nodeSweep';
import { prepareNode } from '../../property/go/drawnNodes';
import { linkOrders, oneOf } from '../../property/drawnCluster';

export const SEEDS_DEFAULT = 100;
/** The largest cluster to simulate: more than real clusters have. Cost grows quadratically. */
const MEMBERS_MAX = 31;

const collect = (word: string, earlier: readonly string[] = []): readonly string[] => [
  ...earlier,
  word,
];

/** The flags of `simulate` that apply to a Go node. */
export const nodeFlags = {
  '--seeds <n>': {
    help: `number of seeds (default: ${SEEDS_DEFAULT}) or plans`,
    parse: positiveInteger,
  },
  '--seed <seed>': 'run exactly this seed',
  '--from <n>': { help: 'number of the first seed', parse: positiveInteger, default: 1 },
  '--minutes <time>': {
    help: 'run for this long instead of a fixed number of seeds',
    parse: duration('minutes'),
  },
  '--members <n>': {
    help: 'cluster size (default: chosen by the seed; 3 with --node, which also takes 3,4,5)',
    parse: (list: string): readonly number[] => list.split(',').map(atMost(MEMBERS_MAX)),
  },
  '--links <order>': {
    help: 'order of messages; with "both", each plan draws one (default: unordered)',
    choices: [...linkOrders, 'both'] as const,
  },
  '--shrink-seconds <time>': {
    help: 'time for shrinking a failure',
    parse: duration('seconds'),
    default: 60,
  },
  '--out <dir>': { help: 'directory of stored runs', default: 'reports/runs' },
  '--node <path>': 'test this Maelstrom node: a Go main package, or its .wasm file',
  '--faults <list>': 'faults to turn on or off, as in crash,no-doubled',
  '--checks <list>': 'checks to turn on or off, as in no-failover',
  '--disk <model>': { help: 'crash states (default: journal)', choices: diskModels },
  '--shard <i/n>': {
    help: 'run every n-th seed or plan, starting with the i-th',
    parse: parseShard,
  },
  '--workers <n>': { help: 'number of threads (default: one per CPU)', parse: positiveInteger },
  '--plan <file>': {},
  '--json': 'print one JSON record per seed, then a summary',
  '--env <name=value...>': { help: 'environment variables of the node', parse: collect },
  '--vary <name=list...>': {
    help: 'variables of which each plan draws one value, as in BATCH=1,8',
    parse: collect,
  },
} satisfies Flags;

type NodeFlags = OptionsOf<typeof nodeFlags>;

function readPlan(file: string): string {
  const text = statSync(file, { throwIfNoEntry: false })?.isFile() && readFileSync(file, 'utf8');
  if (text && text.startsWith('{')) return text;
  throw new UsageError(`${file} is not the plan.json of a failure`);
}

/** Parses a list such as `crash,no-doubled`. */
function switchesOf(list: string | undefined): Record<string, boolean> {
  const words = list?.split(',') ?? [];
  return Object.fromEntries(
    words.map((word) => [word.replace(/^no-/, ''), !word.startsWith('no-')]),
  );
}

function variedEntryOf(word: string): readonly [string, ValueArbitrary<string>] {
  if (!/^\w+=/.test(word)) throw new UsageError('--vary needs NAME=VALUE,VALUE');
  const [name, list] = entryOf(word);
  if (credentialsIn(word).length > 0)
    throw new UsageError(`a plan stores the values of --vary, so set ${name} with --env`);
  return [name, oneOf(list.split(','))];
}

/** A replay measures the cluster of its plan, since the node may not start without its settings. */
function clusterOf(plan: string | undefined): PlannedCluster {
  return orUsageError('the plan', () => (JSON.parse(plan ?? '{}') as Plan).cluster ?? {});
}

function optionsOf(flags: NodeFlags): GoNodeOptions {
  const path = flags.plan && readPlan(flags.plan);
  const { count = 3, settings } = clusterOf(path);
  const { members = [count], links, env = [], vary = [] } = flags;
  const seed = Number(flags.seed ?? flags.from);
  if (!Number.isInteger(seed)) throw new UsageError('with --node, --seed must be an integer');
  if (!env.every((word) => /^\w+=/.test(word) || process.env[word] !== undefined))
    throw new UsageError('--env needs NAME=VALUE, or the NAME of a variable that is set');
  const numRuns = flags.seeds ?? (flags.minutes === undefined ? PLANS_DEFAULT : Infinity);
  if ((flags.shard?.index ?? 1) > numRuns)
    throw new UsageError(`this shard has none of the ${counted(numRuns, 'plan')}: raise --seeds`);
  return {
    seed,
    count: members.length === 1 ? members[0]! : oneOf(members.toSorted((a, b) => a - b)),
    // Even a single order is drawn, so that the plan of a failure holds it.
    ...(links && { links: oneOf(links === 'both' ? linkOrders : [links]) }),
    env: {
      ...Object.fromEntries(env.map(entryOf)),
      ...Object.fromEntries(vary.map(variedEntryOf)),
      ...settings,
    },
    faults: switchesOf(flags.faults),
    checks: switchesOf(flags.checks),
    disk: flags.disk ?? 'journal',
    numRuns,
    timeLimitMs: flags.minutes && flags.minutes * 60_000,
    path,
  };
}

/** A replay needs the settings of the nodes, so only a credential is left to the environment. */
function shownVariable(word: string): readonly string[] {
  return ['--env', credentialsIn(word).length > 0 ? entryOf(word)[0] : word];
}

/** Saves a failure, and returns its description. */
function save(failure: PropertyFailure, folder: string, flags: NodeFlags): string {
  const [plan, trace] = [join(folder, 'plan.json'), join(folder, 'trace.txt')];
  mkdirSync(folder, { recursive: true });
  writeFileSync(plan, `${JSON.stringify(failure.plan)}\n`);
  writeFileSync(trace, `${withoutSecrets(failure.foldedStory)}\n`);
  const words = ['--node', flags.node!, ...(flags.env ?? []).flatMap(shownVariable)];
  if (flags.members?.length === 1) words.push('--members', String(flags.members));
  for (const name of ['checks', 'disk'] as const)
    if (flags[name] !== undefined) words.push(`--${name}`, String(flags[name]));
  const replay = `crucible replay ${[plan, ...words].map(shellWord).join(' ')}`;
  const summary = withoutSecrets(failure.summary);
  return `${summary}\nTrace, with the nodes' messages and logs: ${trace}\nReplay: ${replay}`;
}

/** Shows the progress of the search, and ends it at Ctrl-C or when the time for shrinking is up. */
function steeringOf(setup: SweepSetup, flags: NodeFlags, { progress, signal }: Task): Steering {
  let shrinkEndMs: number | undefined;
  let status = '0 plans';
  const onLongRun = (virtualMs: number, plan = 'this run'): void =>
    progress.update(`${status}; ${plan} is at ${Math.round(virtualMs / 1000)} virtual s`);
  return {
    sweep: sweepOnThreads(setup, {
      ...flags,
      signal,
      onLongPlan: (index, ms) => onLongRun(ms, `plan ${index + 1}`),
    }),
    mayRun: (plans, shrinkRuns) => {
      status =
        shrinkRuns > 0 ? `a plan failed; shrinking it, run ${shrinkRuns}` : counted(plans, 'plan');
      progress.update(status);
      if (shrinkRuns === 0) return !signal.aborted;
      shrinkEndMs ??= Date.now() + (flags.plan ? 0 : flags.shrinkSeconds * 1000);
      return Date.now() < shrinkEndMs && !signal.aborted;
    },
    onLongRun: (virtualMs) => {
      // A failure is still reported, which takes a few more runs.
      if (shrinkEndMs === undefined) signal.throwIfAborted();
      onLongRun(virtualMs);
    },
  };
}

/** Says what the plans that passed have covered, and what they have not. */
function coverageOf(reached: Reached, checks: readonly string[]): readonly string[] {
  const off = checkNames.filter((name) => !checks.includes(name));
  return [
    `Faults: ${Object.keys(reached.faults).sort().join(', ') || 'none'}`,
    ...(off.length > 0 ? [`Not checked: ${off.join(', ')}`] : []),
    ...caveatsOf(reached),
  ];
}

export async function simulateNode(path: string, flags: NodeFlags): Promise<number> {
  const options = optionsOf(flags);
  using task = startTask();
  const folder = join(flags.out, `simulate-node-${flags.plan ? 'replay' : options.seed}`);
  let reached: Reached = { runs: 0, operations: {}, faults: {}, marks: {} };
  let setup: { readonly checks: readonly string[]; readonly crashes: boolean } | undefined;
  const end = (verdict: 'ok' | 'fail' | 'unknown', ...lines: readonly string[]): number => {
    const [text, interrupted] = [lines.join('\n'), task.signal.aborted];
    const json = JSON.stringify({
      summary: true,
      verdict,
      ...reached,
      ...setup,
      interrupted,
      text,
    });
    task.progress.clear();
    const shown = escapeTerminalLines(`${counted(reached.runs, 'plan')}: ${text}`);
    process.stdout.write(`${flags.json === true ? json : shown}\n`);
    return interrupted && verdict !== 'fail' ? exitCodes.interrupted : exitCodeOf(verdict);
  };
  try {
    task.print(`Building and measuring ${path} ...`);
    const node = await prepareNode(path, { ...options, signal: task.signal });
    setup = { checks: checksMade(node, options), crashes: crashes(node, options) };
    decisionsOf(node, options).forEach(task.print);
    const steering = steeringOf({ node, options }, flags, task);
    const diagram = join(folder, 'diagram.html');
    const report = (coverage: Reached): unknown => (reached = coverage);
    await checkMeasuredNode(node, { ...options, diagram, report }, steering);
    task.signal.throwIfAborted();
    return end('ok', 'passed', ...coverageOf(reached, setup.checks));
  } catch (error) {
    if (error instanceof PropertyFailure) return end('fail', 'FAILED', save(error, folder, flags));
    if (task.signal.aborted) {
      const coverage = setup && reached.runs > 0 ? coverageOf(reached, setup.checks) : [];
      return end('unknown', 'interrupted; none failed', ...coverage);
    }
    if (error instanceof NoEvidence) return end('unknown', 'inconclusive', error.message);
    throw error instanceof TestMistake ? new UsageError(error.message) : error;
  }
}
