/** The lines below a verdict that say how the history was read, and what was not checked. */
import {
  plainDescription,
  type Judgement,
  type ModelResult,
  type RegisteredModel,
} from '../../../models';
import { timeScaleOf } from '../../../reports/result/clock';
import { shortened } from '../../base/helpers/words';
import {
  formatValue,
  hiddenStructureIn,
  inferInitialState,
  NO_EFFECT,
  valueText,
  type History,
  type Operation,
} from '../../history';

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
  const mistakeHint = initial === undefined ? hintOn(history, modelResult, now) : undefined;
  const structure = history.guessedFields && hiddenStructureIn(history.operations);
  const hints = [structure, mistakeHint, secondRunHint(history), tooStrict];
  return [...notes, ...hints.filter((hint) => hint !== undefined)];
}

/** Names the anomaly if it may be a mistake in the recording or the setup. */
function hintOn(history: History, result: ModelResult, now: () => number): string | undefined {
  const { model, verdict, counterexamples } = result;
  const hint = initialHint(history, model);
  // Skip the hint about failed writes that took effect if the counterexample already shows one.
  const namesFailedWrite = counterexamples[0]?.context.some(({ outcome }) => outcome === 'fail');
  if (hint !== undefined || namesFailedWrite) return hint;
  return failedHint(history, model, verdict.explanation?.operation, now);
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

/** Time budget for checking the history again to test a hint. */
const HINT_BUDGET_MS = 2000;
/** Larger histories are not checked again for a hint. */
const HINT_OPERATIONS_MAX = 20_000;

/** Points out values that were read before any write. It offers no option that accepts them. */
function initialHint(history: History, model: RegisteredModel): string | undefined {
  // Only built-in models are known to support an initial value, and `etcd` infers its own.
  if (model.module !== undefined || model.name === 'etcd') return undefined;
  const unwritten = inferInitialState(history);
  if (unwritten === undefined) return undefined;
  const shown = shortened(formatValue(unwritten), CHARACTERS_MAX);
  return `${shown} was read before anything wrote it; if it was preloaded, use --initial`;
}

/** How many failed writes `failedHint` tries, starting with those whose value was read. */
const FAILED_WRITES_MAX = 3;

/** Finds a write that was recorded as failed, but would make the history pass if it took effect. */
export function failedHint(
  history: History,
  model: RegisteredModel,
  read: Operation | undefined,
  now: () => number,
): string | undefined {
  if (read === undefined || history.operations.length > HINT_OPERATIONS_MAX) return undefined;
  const valueString = valueText(read.output);
  const wasRead = ({ input, f }: Operation): boolean =>
    (input ?? null) !== null &&
    valueString.includes(valueText(f === 'cas' && Array.isArray(input) ? input[1] : input));
  const writes = history.operations.filter(
    ({ outcome, f, key, call }) =>
      outcome === 'fail' &&
      !/^(?:read|get|range)$/.test(f) &&
      key === read.key &&
      call < read.return,
  );
  // Try the most recent write first, as the most likely cause.
  writes.reverse();
  const tried = [...writes.filter(wasRead), ...writes.filter((operation) => !wasRead(operation))];
  const limits = { now, budgetMs: HINT_BUDGET_MS };
  const culprit = tried.slice(0, FAILED_WRITES_MAX).find((operation) => {
    const unknown = { ...operation, outcome: 'info', output: undefined, return: Infinity } as const;
    const operations = history.operations.map((other) => (other === operation ? unknown : other));
    return model.check({ ...history, operations }, limits).verdict === 'ok';
  });
  if (culprit === undefined) return undefined;
  const line = culprit.line === undefined ? '' : ` (line ${culprit.line})`;
  const name = `${model.describeOperation(culprit)} by process ${culprit.process}${line}`;
  const { error = NO_EFFECT } = culprit;
  const errorText = error === NO_EFFECT || name.includes(error) ? '' : `, rejected with "${error}"`;
  return `a write recorded as failed seems to have taken effect: ${name}${errorText}`;
}

/** Detects operation ids that restart, as when a second run is appended to the file. */
export function secondRunHint({ operations }: History): string | undefined {
  const restarts = operations.filter(({ id }, i) => i > 0 && id <= operations[i - 1]!.id);
  const [first] = restarts;
  const idsAreClients = operations.every(({ id, process }) => id === process);
  if (restarts.length !== 1 || idsAreClients || first!.id !== operations[0]!.id) return undefined;
  const location = first!.line === undefined ? '' : ` in line ${first!.line}`;
  const advice = 'if this is a second run on an emptied store, put it in a separate file';
  return `the ids restart${location}: ${advice}`;
}
