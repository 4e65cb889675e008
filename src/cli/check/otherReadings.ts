/** Withholds a verdict that depends on a guess about what the file means. */

import { modelNamed, type Judgement } from '../../../models';
import { mapAliasesForModel } from '../../../models/judge/aliases';
import { shellWord } from '../../basics/shell';
import { inferInitialState, missingTextOf, neverWrittenIn, valueSeenBy } from '../../history';
import { formatValue, HistoryError, withInitial, withMissingValues } from '../../history';
import { canonicalName, hiddenStructureIn, type History } from '../../history';
import {
  checkHistoryFile,
  withKnownNames,
  type CheckerIo,
  type CheckRequest,
} from './judgeHistory';
import { UsageError } from '../../runtime/command/usageError';
import type { CheckFlags } from './resolveOptions';

/** Another way to read a history, with the options that select it and that rule it out. */
interface Reading {
  readonly history: History;
  readonly option: string;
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
const WORD_LENGTH_MAX = 60;
const WORDS_MAX = 3;
/** The models whose reads return what was written, unlike the sums of a counter. */
const STORE_MODEL = /^(?:(?:cas-|etcd-)?register|kv|map|queue)$/;
/** One wrong value is an ordinary failure, even if it is the only value that was read. */
const UNWRITTEN_MIN = 2;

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
  await requireKey(request.file, original, judgement.verdict, judge);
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
  if (readings === undefined) return requireExplained(request.file, original, judgement);
  const all = (part: 'meaning' | 'option' | 'asRead', separator: string): string =>
    readings.map((reading) => reading[part]).join(separator);
  throw new UsageError(
    `${request.file}: no verdict: the history fails as it was read, but passes if ` +
      `${all('meaning', ', and ')}. If that is wrong, add ${all('asRead', ' ')} to the command; ` +
      `if it is right, add ${all('option', ' ')}`,
  );
}

/** Throws UsageError if a failure may only show that the results were not understood. */
function requireExplained(file: string, original: History, { decisive, history }: Judgement): void {
  const { guessedFields } = original;
  const { name = '', guarantee, module } = decisive?.model ?? {};
  const returnsWrites = guarantee !== undefined || STORE_MODEL.test(name);
  if (guessedFields === undefined || module !== undefined || !returnsWrites) return;
  const doubt = hiddenStructureIn(history.operations) ?? unwrittenResultsIn(history);
  if (doubt === undefined) return;
  throw new UsageError(
    `${file}: no verdict: ${doubt}. Name the fields with --fields; see ` +
      'docs/reference/formats.md. If the store really returned this, add ' +
      `--fields ${shellWord(guessedFields)} to see the failure`,
  );
}

function unwrittenResultsIn({ operations }: History): string | undefined {
  const results = operations
    .filter(({ f }) => /^(?:get|read|dequeue)$/.test(canonicalName(f)))
    .map((read) => valueSeenBy(read) ?? null)
    .filter((result) => result !== null);
  const unwritten = results.filter(neverWrittenIn(operations));
  if (unwritten.length < UNWRITTEN_MIN || unwritten.length * 2 <= results.length) return undefined;
  return (
    `nothing wrote ${unwritten.length} of the ${results.length} values that were read, such as ` +
    `${formatValue(unwritten[0])} (use --initial if the store did not start empty)`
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

async function requireKey(
  file: string,
  original: History,
  verdict: string,
  judge: Judge,
): Promise<void> {
  if (original.otherKeys === undefined) return;
  const { field, operations, told = '' } = original.otherKeys;
  const { verdict: other } = await judge({ ...original, operations });
  if (other === verdict) return;
  throw new UsageError(
    `${file}: the verdict is ${verdict} with no key field, but ${other} with ` +
      `"${field}" as the key. If "${field}" is not the key, use --fields ${told}key= ; ` +
      'otherwise add this to the command, or as the first line of the file: ' +
      `--fields ${told}key=${field}`,
  );
}

/** Yields one reading at a time, because each holds a copy of all operations. */
function* fieldReadings(history: History): Iterable<Reading> {
  for (const { fields, asRead, operations } of history.otherReadings ?? []) {
    yield {
      history: { ...history, operations },
      meaning: 'its fields have other roles',
      option: `--fields ${shellWord(fields)}`,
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
    const isWord = text.length <= WORD_LENGTH_MAX && !/\d/.test(text) && !Array.isArray(value);
    if ((isWord || ZERO_TEXT.test(text)) && isNeverWritten(value)) words.set(text, value);
  }
  const readings = [...words].map(([text, value]) => ({
    history: withMissingValues(history, text),
    meaning: `the result ${formatValue(value)} means "not found"`,
    option: `--missing=${shellWord(text)}`,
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
  const option = `--initial ${shellWord(formatValue(zero))}`;
  return [{ history: withInitial(history, zero), meaning, option, asRead: '--initial null' }];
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
  const options = { option: '--model register', asRead: '--model map' };
  return [{ history: mapAliasesForModel(model, history), model, meaning, ...options }];
}
