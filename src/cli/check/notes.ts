/** The lines below a verdict that say how the history was read, and what was not checked. */
import { plainDescription } from '../../../models';
import type { Judgement, ModelResult, RegisteredModel } from '../../../models';
import { timeScaleOf } from '../../../reports/clock';
import { shortened } from '../../basics/words';
import type { History, Operation } from '../../history';
import { failedHint, initialHint, secondRunHint } from './readings';

interface NoteOptions {
  /** The model that the user chose, if any; it can point out likely mistakes. */
  readonly model: RegisteredModel | undefined;
  /** The value of `--initial`, if it was given. */
  readonly initial?: string | undefined;
  readonly now: () => number;
}

/** Notes below a verdict: how values were interpreted, what was not checked, and hints. */
export function notesOn(
  history: History,
  modelResult: Judgement['decisive'],
  { model, initial, now }: NoteOptions,
): readonly string[] {
  const { readings = [], meta } = history;
  // raft-crucible's own runs record fields that models ignore on purpose, so do not note those.
  const isOwnRun = meta['judge'] !== undefined;
  const unchecked = isOwnRun ? [] : (modelResult?.model.unjudged(history) ?? []);
  const mistakes = model?.mistakesIn?.(history) ?? [];
  const scope = model?.guarantee ? [`${model.name} was checked per key, not across keys`] : [];
  const notes = [...scope, ...readings, ...unchecked, ...mistakes];
  if (modelResult?.verdict.verdict !== 'fail') return notes;
  const { tooStrict } = modelResult.model;
  const hints = [...hintsOn(history, modelResult, initial, now), secondRunHint(history), tooStrict];
  return [...notes, ...hints.filter((hint) => hint !== undefined)];
}

/** Returns hints that would explain the whole failure as a recording or setup mistake. */
function hintsOn(
  history: History,
  { model, verdict, counterexamples }: ModelResult,
  initial: string | undefined,
  now: () => number,
): readonly (string | undefined)[] {
  if (initial !== undefined) return [];
  const hint = initialHint(history, model, now);
  const { explanation } = verdict;
  // Skip the hint about failed writes that took effect if the counterexample already shows one.
  const namesFailedWrite = counterexamples[0]?.context.some(({ outcome }) => outcome === 'fail');
  if (hint !== undefined || namesFailedWrite) return [hint];
  return [failedHint(history, model, explanation?.operation, now)];
}

/** Examples are chosen from this many leading operations; later ones rarely add a new type. */
const OPERATIONS_READ = 1000;
const OPERATIONS_SHOWN = 4;
/** Significant digits for a time in unknown units. */
const DIGITS_SHOWN = 9;
/** Maximum length of one operation's description, since a value can be megabytes long. */
const CHARACTERS_MAX = 80;

/** Returns example operations in the notation of `model`, and the ignored fields. */
export function readAs(history: History, model: RegisteredModel | undefined): string {
  const { operations, unread = [] } = history;
  const timeOf = timesOf(operations);
  const texts = examplesIn(operations).map((operation) => {
    const text = model?.describeOperation(operation) ?? plainDescription(operation);
    return (
      `${shortened(text, CHARACTERS_MAX)} by client ` + `${operation.process}, ${timeOf(operation)}`
    );
  });
  const ellipsis = operations.length > texts.length ? ', ...' : '';
  const ignoredText = unread.length === 0 ? '' : `; ignored fields: ${unread.join(', ')}`;
  return `${texts.join('; ')}${ellipsis}${ignoredText}`;
}

/** Picks the first operation of each type, preferring one that returned a value. */
function examplesIn(operations: readonly Operation[]): readonly Operation[] {
  const best = new Map<string, Operation>();
  for (const operation of operations.slice(0, OPERATIONS_READ)) {
    const current = best.get(operation.f);
    if (current === undefined || rank(operation) > rank(current)) best.set(operation.f, operation);
  }
  return [...best.values()].slice(0, OPERATIONS_SHOWN).sort((a, b) => a.call - b.call);
}

function rank({ outcome, output }: Operation): number {
  if (outcome !== 'ok') return 0;
  return output === null || output === undefined ? 1 : 2;
}

const units = [
  ['s', 1e9],
  ['ms', 1e6],
  ['µs', 1e3],
  ['ns', 1],
] as const;

/** Returns a formatter for an operation's time span, relative to the first call. */
function timesOf(operations: readonly Operation[]): (operation: Operation) => string {
  const isClock = timeScaleOf(operations).unit === 's';
  const start = operations.reduce((least, { call }) => Math.min(least, call), Infinity);
  return ({ call, return: end }) => {
    const [from, to] = [call - start, end - start];
    const last = end === Infinity ? from : to;
    const [name, size] = units.find(([, one]) => last >= one) ?? units[3];
    const shown = (time: number): string =>
      String(Number(isClock ? (time / size).toFixed(3) : time.toPrecision(DIGITS_SHOWN)));
    const unit = isClock ? ` ${name}` : '';
    return end === Infinity ? `from ${shown(from)}${unit}` : `${shown(from)}-${shown(to)}${unit}`;
  };
}
