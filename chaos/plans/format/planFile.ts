/**
 * Stores a plan as JSON. In the message of a raw call, `{ "$bytes": "..." }` holds bytes as Latin-1
 * and `{ "$int": "..." }` a 64-bit number. docs/reference/plans.md describes the format.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { findingKinds } from '../../../models';
import { categories } from '../../../models/check';
import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { readText } from '../../../src/base/runtime/textFile';
import { capabilities } from '../../cluster/targets/target';
import { rpcs } from '../calls/rpcs';
import { kinds } from './kinds';
import { ledgerSteps } from './ledgerSteps';
import { amountsOfJson, assertWithinLimits, planLimits, workOf, type Amounts } from './limits';
import { clusterShape, label, stepShape, type Plan, type Step } from './plan';
import { expanded, expandedAmounts } from './repeats';
import {
  anyObject,
  count,
  each,
  encode,
  few,
  flag,
  listOf,
  oneOf,
  record,
  shape,
  text,
} from './shapes';
import { symptomNamed, type Symptom } from './symptoms';

const FORMAT = 'raft-crucible plan 1';

export const SAVED_FOLDER = join(packageDirectory(), 'chaos', 'plans', 'saved');

/** A plan file that cannot be used. The message names the file and the field. */
export class PlanFileError extends Error {}

const symptomShape = shape<Symptom>(
  'the id of a symptom, such as "no-space:put"',
  (name) => typeof name === 'string' && symptomNamed(name) !== undefined,
);

/** The field `shows` of a plan file: the defect that a later run looks for when it replays it. */
export type Shown = ReturnType<typeof shownShape>;
const shownShape = record(
  /** The plan failed in `failures` of `runs` replays. */
  { signature: text, title: text, runs: count, failures: count },
  {
    /** Missing if another runner found the defect. It then shows in the plan's last step. */
    symptom: symptomShape,
    crash: record({}, each(['function', 'caller', 'reason', 'digest'], text)),
    /** The harm that the failure does. */
    category: label.category,
    /** The conditions without which the plan passes, if they were measured. */
    trigger: listOf(text),
    /** Hashes of the smaller plans that passed, while the plan is unfinished. */
    tried: listOf(text),
    /** The situation that has this plan, and runs it. */
    situation: text,
    /** Unused. The plans of earlier releases have it. */
    needs: listOf(text),
    phase: oneOf('steps', 'checks', 'probes'),
    /** Whether the plan always fails, and nothing can be removed from it. */
    isMinimal: flag,
  },
);

export function planText({ steps, ...settings }: Plan, shows?: Shown): string {
  const lines = steps.map((step) => `    ${JSON.stringify(step, encode)}`).join(',\n');
  const head = Object.entries({ format: FORMAT, ...(shows && { shows }), ...settings })
    .map(([name, value]) => `  "${name}": ${JSON.stringify(value)},\n`)
    .join('');
  return `{\n${head}  "steps": [\n${lines}\n  ]\n}\n`;
}

/** An earlier version masked the words of the format, if they were the value of a variable. */
export function withFormatRepaired(text: string): string {
  return text.replace(/(?<="format": ")[^"]*REDACTED[^"]*/, FORMAT);
}

export function writePlan(file: string, plan: Plan): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, planText(plan));
}

function decode(_: string, value: unknown): unknown {
  const { $bytes, $int } = Object(value) as Readonly<Record<string, unknown>>;
  if (typeof $bytes === 'string') return Buffer.from($bytes, 'latin1');
  return typeof $int === 'string' ? BigInt($int) : value;
}

interface ParsedPlan {
  readonly plan: Plan;
  readonly shows: Shown | undefined;
  readonly amounts: Amounts;
}

let blocksOfAllPlans: object | undefined;

/** Returns the lists of steps that several saved plans have in common. */
function sharedBlocks(): object {
  const file = join(SAVED_FOLDER, 'shared', 'blocks.json');
  return (blocksOfAllPlans ??= (
    JSON.parse(readText(file, planLimits.characters)) as { blocks: object }
  ).blocks);
}

/** @throws Error that names the field which is wrong, or the limit which is exceeded. */
export function parsePlan(content: string): ParsedPlan {
  assertWithinLimits(amountsOfJson(JSON.parse(content)));
  const written = Object(JSON.parse(content, decode)) as Record<string, unknown>;
  const { format } = written;
  if (format !== FORMAT) throw new Error(`not a plan: "format" must be "${FORMAT}"`);
  const blocks = { ...sharedBlocks(), ...(Object(written['blocks']) as object) };
  const size = expandedAmounts(written['steps'], blocks);
  assertWithinLimits(size, 'the plan expands to');
  const fields = { ...written, steps: expanded(written['steps'], blocks) };
  const { cluster, steps, shows, ignores, isUnfinished } = planShape(fields, '');
  // Earlier releases stored plans with any number of keys. Those open, and `fitted` limits them.
  const work = { ...workOf({ cluster, steps }), 'initial keys': 0 };
  assertWithinLimits(work);
  steps.forEach(assertEncodable);
  assertOneOracle({ cluster, steps });
  const symptom = shows?.symptom && symptomNamed(shows.symptom);
  return {
    plan: {
      cluster,
      steps,
      ...(ignores && { ignores: ignores.map((name) => symptomNamed(name)!) }),
      ...(isUnfinished && { isUnfinished }),
    },
    shows: symptom ? { ...shows, symptom } : shows,
    amounts: { ...size, ...work },
  };
}

/** @throws PlanFileError */
export function readPlan(file: string): Plan {
  try {
    return parsePlan(readText(file, planLimits.characters)).plan;
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw new PlanFileError(`${file}: ${isMissing ? 'no such file' : (error as Error).message}`);
  }
}

/** The model and the ledger each have their own steps, and share only `damage` and `recover`. */
function assertOneOracle({ cluster, steps }: Plan): void {
  const hasLedger = cluster.ledger !== undefined;
  const at = steps.findIndex(
    ({ f }) => f !== 'damage' && f !== 'recover' && f in ledgerSteps !== hasLedger,
  );
  if (at < 0) return;
  const problem = hasLedger ? 'cannot run on a cluster with' : 'needs a cluster with';
  throw new Error(`steps[${at}] is "${steps[at]!.f}", which ${problem} a "ledger"`);
}

function assertEncodable(step: Step, index: number): void {
  if (step.f !== 'call') return;
  try {
    rpcs[step.rpc]!.encode(step.request as never);
  } catch (cause) {
    const message = `steps[${index}].request is not a message of ${step.rpc} with all its fields`;
    throw new Error(message, { cause });
  }
}

const groupsOfSymptoms: readonly string[] = [
  ...[...Object.values(findingKinds), ...Object.values(kinds)].map(({ kind }) => kind),
  ...categories,
];

/** The labels of a situation's failures, by symptom, by kind of finding or by category. */
function symptoms(value: unknown, path: string): object {
  const names = Object.keys(anyObject(value, path));
  const unknown = names.find((name) => !groupsOfSymptoms.includes(name) && !symptomNamed(name));
  if (unknown !== undefined)
    throw new Error(`${path.slice(1)} has "${unknown}", which is no symptom, kind or category`);
  return record(each(names, record({}, label)))(value, path);
}

const situation = record(
  {
    ...each(['promise', 'failureTitle'], text),
    category: label.category,
    trigger: oneOf('client', 'administrator', 'fault'),
    needs: listOf(oneOf(...Object.keys(capabilities))),
    seconds: few,
  },
  {
    effect: text,
    /** Unused. The plans of earlier releases have it. */
    isSentByKubernetes: flag,
    tags: listOf(oneOf('kubernetes', 'permissions', 'basic')),
    runs: few,
    symptoms,
    evidence: listOf(oneOf('events', 'notifications', 'denied', 'keys')),
    event: oneOf('fragmented', 'leaderless', 'behind'),
    ...each(['checksLeaks', 'hasProxyVariant', 'mayCompact'], flag),
  },
);
const planShape = record(
  { format: text, cluster: clusterShape, steps: listOf(stepShape) },
  {
    situation,
    blocks: anyObject,
    shows: shownShape,
    ignores: listOf(symptomShape),
    isUnfinished: flag,
  },
);
