/**
 * Finds the fields in which the recordings of two builds differ. No field is known to be noise:
 * one that varies between the baseline's own runs is compared only for its presence.
 */
import { shortened } from '../../src/basics/words';
import { withoutSecrets } from '../../src/runtime/secrets';
import type { Pair } from './openBuild';
import type { Message, Observation, Recording } from './recording';

/** The fields of one response that differ. */
export interface Difference {
  readonly request: string;
  /** Says how each field differs, by a name that is the same in every plan. */
  readonly fields: ReadonlyMap<string, string>;
  /** How many steps of the plan it takes to see it. */
  readonly stepCount: number;
}

interface Field {
  readonly path: readonly string[];
  readonly values: Pair<unknown>;
}

const VALUE_LENGTH_MAX = 120;

/** Returns the differences in the order of the plan, up to one that leaves the stores unequal. */
export function differencesOf(recordings: Pair<readonly Recording[]>): readonly Difference[] {
  const found: Difference[] = [];
  for (const key of recordings.baseline[0]?.observations.keys() ?? []) {
    const at = (all: readonly Recording[]) =>
      all.flatMap(({ observations }) => observations.get(key) ?? []);
    const baseline = at(recordings.baseline);
    const target = at(recordings.target);
    if (baseline.length < recordings.baseline.length || target.length < recordings.target.length)
      continue;
    const old = baseline[0]!;
    const now = target[0]!;
    if (
      isDifferent(
        baseline.map(({ outcome }) => outcome),
        target.map(({ outcome }) => outcome),
      )
    ) {
      found.push(outcomeDifference(old, now));
      if (old.mayWrite && [old.outcome, now.outcome].includes('served')) break;
      continue;
    }
    // A call that timed out in one run says nothing about its fields.
    if ([...baseline, ...target].some(({ outcome }) => outcome !== old.outcome)) continue;
    const fields = fieldsThatDiffer(
      baseline.map((one) => one.fields),
      target.map((one) => one.fields),
      [],
    );
    // Every response has a header, so a change there must not be tied to one of the body.
    const inHeader = fields.filter(({ path }) => path.includes('header'));
    const groups = [
      ...inHeader.map((field) => [field]),
      fields.filter((field) => !inHeader.includes(field)),
    ];
    found.push(
      ...groups.filter((group) => group.length > 0).map((group) => fieldDifference(old, group)),
    );
    const isOfEffect = ({ path }: Field): boolean => path[0] !== 'header' || path[1] === 'revision';
    if (old.mayWrite && old.outcome === 'served' && fields.some(isOfEffect)) break;
  }
  return found;
}

function isDifferent(baseline: readonly unknown[], target: readonly unknown[]): boolean {
  const [first] = baseline;
  if (baseline.every((value) => value === first)) return !target.includes(first);
  return !baseline.includes(undefined) && target.every((value) => value === undefined);
}

function fieldsThatDiffer(
  baseline: readonly unknown[],
  target: readonly unknown[],
  path: readonly string[],
): readonly Field[] {
  const outline = (value: unknown): unknown =>
    Array.isArray(value) ? value.length : typeof value === 'object' ? 'a message' : value;
  const all = [...baseline, ...target];
  if (all.some((value) => typeof value !== 'object' || outline(value) !== outline(all[0]))) {
    const values = { baseline: baseline[0], target: target[0] };
    return isDifferent(baseline.map(outline), target.map(outline)) ? [{ path, values }] : [];
  }
  const names = new Set(all.flatMap((value) => Object.keys(value as Message)));
  return [...names].flatMap((name) => {
    const inner = (value: unknown): unknown => (value as Message)[name];
    const innerPath = Array.isArray(all[0]) ? path : [...path, name];
    return fieldsThatDiffer(baseline.map(inner), target.map(inner), innerPath);
  });
}

function brief(text: string): string {
  return shortened(text, VALUE_LENGTH_MAX);
}

function outcomeDifference(old: Observation, now: Observation): Difference {
  const describe = ({ outcome, fields }: Observation): string =>
    outcome === 'served' ? outcome : `rejected (${outcome}: ${brief(String(fields['error']))})`;
  const text = `was ${describe(old)}, and is now ${describe(now)}`;
  return {
    request: brief(old.request),
    fields: new Map([[nameOfOutcomes(old, now), text]]),
    stepCount: old.stepCount,
  };
}

function nameOfOutcomes(old: Observation, now: Observation): string {
  const outcomes = [old.outcome, now.outcome];
  if (outcomes.includes('unimplemented')) return `${old.rpc}:unimplemented`;
  const [was, is] = [old, now].map(({ outcome, fields }) =>
    outcome === 'served' ? outcome : `${outcome}-${wordsOf(fields['error'])}`,
  );
  // One error gets its new code in every RPC.
  return `${outcomes.includes('served') ? old.rpc : 'error'}:${was}:${is}`;
}

function fieldDifference(
  { rpc, request, stepCount }: Observation,
  fields: readonly Field[],
): Difference {
  const nameOf = ({ path, values }: Field): string => {
    if (path[0] === 'error') return `error:${wordsOf(values.baseline)}:${wordsOf(values.target)}`;
    // A range has the same fields alone, and as `responseRange` in a transaction.
    return [rpc, ...path]
      .slice(-2)
      .join('.')
      .replace(/^response(?=[A-Z])/, '');
  };
  const describe = (value: unknown): string =>
    value === undefined ? 'unset' : brief(JSON.stringify(value));
  const textOf = ({ path, values }: Field): string =>
    `${path.join('.')} was ${describe(values.baseline)}, and is now ${describe(values.target)}`;
  return {
    request: brief(request),
    fields: new Map(fields.map((field) => [nameOf(field), textOf(field)])),
    stepCount,
  };
}

/**
 * Returns an error text without the values that it quotes, and without secrets. A value that is an
 * ordinary word stays, since a harmless variable must not change a signature.
 */
function wordsOf(error: unknown): string {
  const words =
    withoutSecrets(String(error), (spelling) => (/^[a-z]+$/.test(spelling) ? spelling : ''))
      .replaceAll(/"[^"]*"/g, '')
      .match(/\b[a-z]+\b/gi) ?? [];
  return words.slice(0, 8).join('-');
}
