/** `crucible simulate --node`: runs the property test of a Go node, and saves its failure. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { escapeTerminalLines } from '../../basics/escapes';
import { shellWord } from '../../basics/shell';
import { counted } from '../../basics/words';
import { NoEvidence, PropertyFailure, type GoNodeOptions, type Reached } from '../../property';
import { checkMeasuredNode, PLANS_DEFAULT, prepareNode } from '../../property/go/checkGoNode';
import { TestMistake } from '../../property/testMistake';
import { exitCodeOf } from '../../runtime/command/exitCodes';
import { ProgressLine } from '../../runtime/command/progress';
import { UsageError } from '../../runtime/command/usageError';
import { positiveInteger, atMost } from '../numbers';
import { duration } from '../units';
import type { Flags, OptionsOf } from '../flags';
import { credentialsIn } from '../../basics/credentials';
import { withoutSecrets } from '../../runtime/secrets';
import { entryOf } from '../secretOptions';

export const SEEDS_DEFAULT = 100;
/** The largest cluster to simulate: more than real clusters have. Cost grows quadratically. */
const MEMBERS_MAX = 31;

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
    help: 'cluster size (default: chosen by the seed)',
    parse: atMost(MEMBERS_MAX),
  },
  '--shrink-seconds <time>': {
    help: 'time for shrinking a failure',
    parse: duration('seconds'),
    default: 60,
  },
  '--out <dir>': { help: 'directory of stored runs', default: 'reports/runs' },
  '--node <path>': 'test this Maelstrom node: a Go main package, or its .wasm file',
  '--faults <list>': 'faults to turn on or off, as in tornWrites,no-doubled',
  '--plan <file>': 'replay the plan.json of a failure',
  '--json': 'print one JSON record per seed, then a summary',
  '--env <name=value...>': {
    help: 'environment variables of the node',
    parse: (word: string, earlier: readonly string[] = []) => [...earlier, word],
  },
} satisfies Flags;

type NodeFlags = OptionsOf<typeof nodeFlags>;

function readPlan(file: string): string {
  const text = statSync(file, { throwIfNoEntry: false })?.isFile() && readFileSync(file, 'utf8');
  if (text && text.startsWith('{')) return text;
  throw new UsageError(`--plan needs the plan.json of a failure, got ${file}`);
}

function optionsOf({ members = 3, env = [], faults, ...flags }: NodeFlags): GoNodeOptions {
  const seed = Number(flags.seed ?? flags.from);
  if (!Number.isInteger(seed)) throw new UsageError('with --node, --seed must be an integer');
  if (!env.every((word) => /^\w+=/.test(word) || process.env[word] !== undefined))
    throw new UsageError('--env needs NAME=VALUE, or the NAME of a variable that is set');
  const switches = faults?.split(',').map((f) => [f.replace(/^no-/, ''), !f.startsWith('no-')]);
  return {
    seed,
    count: members,
    env: Object.fromEntries(env.map(entryOf)),
    faults: Object.fromEntries((switches ?? []) as [string, boolean][]),
    numRuns: flags.seeds ?? (flags.minutes === undefined ? PLANS_DEFAULT : Infinity),
    timeLimitMs: flags.minutes && flags.minutes * 60_000,
    path: flags.plan && readPlan(flags.plan),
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
  writeFileSync(trace, `${withoutSecrets(failure.story)}\n`);
  const words = ['--node', flags.node!, ...(flags.env ?? []).flatMap(shownVariable)];
  if (flags.members !== undefined) words.push('--members', String(flags.members));
  const replay = `crucible simulate ${[...words, '--plan', plan].map(shellWord).join(' ')}`;
  const summary = withoutSecrets(failure.summary);
  return `${summary}\nFull trace, with the nodes' logs: ${trace}\nReplay: ${replay}`;
}

export async function simulateNode(path: string, flags: NodeFlags): Promise<number> {
  const progress = new ProgressLine(process.stderr);
  const options = optionsOf(flags);
  const folder = join(flags.out, `simulate-node-${flags.plan ? 'replay' : options.seed}`);
  let reached: Reached | undefined;
  const end = (verdict: 'ok' | 'fail' | 'unknown', text: string): number => {
    const json = JSON.stringify({ summary: true, verdict, ...reached, text });
    const lines = escapeTerminalLines(`${counted(reached!.runs, 'plan')}: ${text}`);
    process.stdout.write(`${flags.json === true ? json : lines}\n`);
    return exitCodeOf(verdict);
  };
  try {
    progress.line(`Building and measuring ${path} ...`);
    const node = await prepareNode(path, options);
    const { electionMs, hasDisk } = node.profile;
    progress.line(`An election takes ${electionMs} ms.`);
    if (!hasDisk) progress.line('The node keeps no data in files, so crashes are off by default.');
    const diagram = join(folder, 'diagram.html');
    const report = (coverage: Reached): unknown => (reached = coverage);
    let shrinkEndMs: number | undefined;
    await checkMeasuredNode(node, { ...options, diagram, report }, (plans, shrinkRuns) => {
      progress.update(shrinkRuns > 0 ? `plan ${plans} failed; shrinking` : counted(plans, 'plan'));
      if (shrinkRuns > 0)
        shrinkEndMs ??= Date.now() + (flags.plan ? 0 : flags.shrinkSeconds * 1000);
      return Date.now() < (shrinkEndMs ?? Infinity);
    }).finally(() => progress.clear());
    return end('ok', `passed\nFaults: ${Object.keys(reached!.faults).sort().join(', ') || 'none'}`);
  } catch (error) {
    if (error instanceof PropertyFailure)
      return end('fail', `FAILED\n${save(error, folder, flags)}`);
    if (error instanceof NoEvidence) return end('unknown', `inconclusive\n${error.message}`);
    throw error instanceof TestMistake ? new UsageError(error.message) : error;
  }
}
