/**
 * Withholds a verdict that depends on a question that the file's names leave open.
 *
 * Invariant: a reading is considered because of its names and spellings, never because it passes.
 * An option that would pass is printed in full only if a name or a word suggests it.
 */

import { modelNamed, type Judgement } from '../../../models';
import { mapAliasesForModel } from '../../../models/judge/aliases';
import { shellWord } from '../../base/helpers/shell';
import { listed } from '../../base/helpers/words';
import {
  inferInitialState,
  missingTextOf,
  neverWrittenIn,
  valueSeenBy,
  formatValue,
  HistoryError,
  withInitial,
  withMissingValues,
  type History,
} from '../../history';
import {
  checkHistoryFile,
  withKnownNames,
  type CheckerIo,
  type CheckRequest,
} from './judgeHistory';
import { UsageError } from '../../base/runtime/command/usageError';
import type { CheckFlags } from './resolveOptions';

/** Another way to read a history, with the option that rules it out. */
interface Reading {
  readonly history: History;
  /** How to select this reading, as a clause. */
  readonly remedy: string;
  readonly asRead: string;
  /** What this reading assumes, as a clause. */
  readonly meaning: string;
  readonly model?: CheckRequest['model'];
}

/** Returns the other ways to read one aspect of a history that has failed. */
type Doubt = (history: History, failed: Judgement) => Iterable<Reading>;
type Judge = (history: History, model?: CheckRequest['model']) => Promise<Judgement>;

/** The values with which languages without null fill an empty variable. */
const ZERO_TEXT = /^(?:|0|-1|false|\{\}|\[\])$/;
/** Spellings of "not found" that are too unusual to be read as that without asking. */
const MISSING_TEXT =
  /^\W*$|^n\/?a$|no.?(?:ent|such|key|val|data|row)|not.?(?:found|set|exist)|absent|empty|unset/i;
/** Words for a key that is gone, or that a cache does not have. */
const GONE_TEXT = /\b(?:miss|nothing|void|blank|deleted|tombstone|gone|expired|nxdomain)\b/i;
const WORDS_MAX = 3;

/** Throws UsageError if another plausible reading of the file changes the verdict. */
export async function requireOneReading(
  request: CheckRequest,
  original: History,
  judgement: Judgement,
  flags: CheckFlags,
  io: CheckerIo,
): Promise<void> {
  const judge = (history: History, model = request.model): Promise<Judgement> => {
    if (io.monitor?.signal.aborted === true) return Promise.resolve(judgement);
    const other = { ...request, history: withKnownNames(history, model), model, needsModel: false };
    return checkHistoryFile({ ...other, explains: false }, io);
  };
  if (judgement.verdict !== 'fail') await requireKey(request.file, original, judge);
  if (judgement.verdict !== 'fail' || original.meta['judge'] !== undefined) return;
  const doubts: readonly Doubt[] = [
    fieldReadings,
    (history) => (original.otherReadings === undefined ? [] : valueReadings(history, flags)),
    (history, failed) =>
      request.model === undefined && writesReturnIntegers(original)
        ? modelReadings(history, failed)
        : [],
  ];
  const readings = await findPassing(original, judgement, doubts, judge);
  if (readings === undefined) return;
  const all = (part: 'meaning' | 'remedy' | 'asRead', separator: string): string =>
    readings.map((reading) => reading[part]).join(separator);
  throw new UsageError(
    `${request.file}: no verdict: the history fails, unless ${all('meaning', ', and ')}. ` +
      `Add ${all('asRead', ' ')} to see the failure. Only if your recorder means that, ` +
      all('remedy', ', and '),
  );
}

/** Returns readings, at most one for each doubt, that together make a failed history pass. */
async function findPassing(
  history: History,
  failed: Judgement,
  [doubt, ...laterDoubts]: readonly Doubt[],
  judge: Judge,
): Promise<readonly Reading[] | undefined> {
  if (doubt === undefined) return undefined;
  const withoutThis = await findPassing(history, failed, laterDoubts, judge);
  if (withoutThis !== undefined) return withoutThis;
  for (const reading of doubt(history, failed)) {
    if (reading.history.operations.length === 0) continue;
    const other = await judge(reading.history, reading.model).catch((error: unknown) => {
      // No model accepts the operations in this reading, so it is not plausible.
      if (error instanceof UsageError || error instanceof HistoryError) return undefined;
      throw error;
    });
    if (other?.verdict === 'ok') return [reading];
    if (other?.verdict !== 'fail') continue;
    const rest = await findPassing(reading.history, other, laterDoubts, judge);
    if (rest !== undefined) return [reading, ...rest];
  }
  return undefined;
}

/** Throws UsageError if a history that has not failed may only lack its key. */
async function requireKey(file: string, original: History, judge: Judge): Promise<void> {
  if (original.otherKeys === undefined) return;
  const { field, operations, told = '' } = original.otherKeys;
  if ((await judge({ ...original, operations })).verdict !== 'fail') return;
  throw new UsageError(
    `${file}: no verdict: the history fails if "${field}" is the key. If it has no keys, leave ` +
      'the name empty; otherwise add this to the command, or as the first line of the file: ' +
      `--fields ${told}key=${field}`,
  );
}

/** Yields one reading at a time, because each holds a copy of all operations. */
function* fieldReadings(history: History): Iterable<Reading> {
  const ignored = history.unread ? ` (ignored fields: ${listed(history.unread)})` : '';
  for (const { fields, advice = fields, asRead, operations } of history.otherReadings ?? []) {
    yield {
      history: { ...history, operations },
      meaning: `a field has another role${ignored}`,
      remedy: `add --fields ${shellWord(advice)}`,
      asRead: `--fields ${shellWord(asRead)}`,
    };
  }
}

/** Reads a result that nothing wrote as "not found", or a zero as the initial value. */
function valueReadings(history: History, { missing, initial }: CheckFlags): readonly Reading[] {
  if (missing !== undefined || initial !== undefined) return [];
  const isNeverWritten = neverWrittenIn(history.operations);
  const words = new Map<string, unknown>();
  for (const operation of history.operations) {
    const value = valueSeenBy(operation) ?? null;
    if (value === null || words.size >= WORDS_MAX || !/^(?:get|read|dequeue)/i.test(operation.f))
      continue;
    const text = missingTextOf(value);
    const isWord = (MISSING_TEXT.test(text) || GONE_TEXT.test(text)) && !/\d/.test(text);
    if ((isWord || ZERO_TEXT.test(text)) && isNeverWritten(value)) words.set(text, value);
  }
  const readings = [...words].map(([text, value]) => ({
    history: withMissingValues(history, text),
    meaning: `the result ${formatValue(value)} means "not found"`,
    // A zero may as well be a value that the store made up.
    remedy: ZERO_TEXT.test(text)
      ? 'name that result with --missing'
      : `add --missing=${shellWord(text)}`,
    asRead: '--missing null',
  }));
  return [...readings, ...zeroReadings(history)];
}

function zeroReadings(history: History): readonly Reading[] {
  const isRegister = history.operations.some(
    ({ f, input }) => /^(?:write|put)$/.test(f) && typeof input !== 'object',
  );
  const zero = isRegister ? inferInitialState(history) : undefined;
  if (zero !== 0 && zero !== '0' && zero !== '') return [];
  const meaning = `every key started with the value ${formatValue(zero)}`;
  const remedy = 'give that value with --initial';
  return [{ history: withInitial(history, zero), meaning, remedy, asRead: '--initial null' }];
}

/** Writes that never return null may return a count or a version instead of the old value. */
function writesReturnIntegers({ operations }: History): boolean {
  return operations.every(({ f, outcome, output }) => {
    const isWrite = outcome === 'ok' && /^(?:put|write|set|store)$/i.test(f);
    return !isWrite || /^\d+$/.test(missingTextOf(output ?? null));
  });
}

function modelReadings(
  history: History,
  { decisive, history: checked }: Judgement,
): readonly Reading[] {
  if (decisive?.model.name !== 'map' || checked.meta.model !== undefined) return [];
  const model = modelNamed('register')!;
  const meaning = 'writes return a count or a version, not the previous value';
  const options = { remedy: 'name the model register with --model', asRead: '--model map' };
  return [{ history: mapAliasesForModel(model, history), model, meaning, ...options }];
}
