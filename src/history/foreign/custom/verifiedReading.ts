/**
 * Tests the reading that field names suggest against other assignments of roles to fields.
 *
 * Invariant: another assignment never gives a verdict. It is offered as a value for `--fields`, and
 * only after the file has been read with it. If the suggested reading explains nothing, the offer
 * is an error. Otherwise it goes into `otherReadings`, for a checker to try after a failure. An
 * offer never names a field that was chosen only because it fits the data.
 */

import { listed } from '../../../base/helpers/words';
import { HistoryError } from '../../errors';
import { isMetadataField, type FieldRole } from '../../normalize/fieldNames';
import { withMissingValues } from '../../normalize/missingValues';
import type { History } from '../../types';
import type { Fields } from '../../values';
import { Assignments } from './assignments';
import { UnclearFields } from './fieldErrors';
import { fitOf, gapIn, type Fit } from './fit';
import { withoutGuesses } from './guesses';
import { formatSpecifiedFields, type SpecifiedFields } from './specifiedFields';

/** Each reading costs another pass over the file and another check, if the history fails. */
const READINGS_MAX = 6;
const EXTENDED_MAX = 3;
const searchedRoles = ['input', 'key', 'found', 'from', 'swapped', 'error', 'outcome'] as const;
/** A file that is too large for other readings may have this many times their wrong results. */
const WRONG_RATIO_MAX = 4;

const NO_RESULT = 'no read has a result';

export interface RecordSource {
  readonly file: string;
  readonly records: readonly Fields[];
  /** False if `records` is only the start of a large file. */
  readonly isWhole: boolean;
  /** A file with our own field names always opens. A doubt can only withhold its failure. */
  readonly isNative: boolean;
  /** Whether the model is known to take values of its own shape, as a user's model may. */
  readonly hasFixedModel: boolean;
  /** Reads the records, or only the first `count`. @throws HistoryError if that is impossible. */
  read(fields: SpecifiedFields, count?: number): History;
}

interface Trial extends Fit {
  readonly fields: SpecifiedFields;
  readonly gap: string | undefined;
}

const size = ({ fields }: Trial): number => Object.keys(fields).length;

function attempt<Result>(read: () => Result): Result | HistoryError {
  try {
    return read();
  } catch (error) {
    if (error instanceof HistoryError) return error;
    throw error;
  }
}

/** The user's choice for a role is never questioned. */
const isOpen = (fields: SpecifiedFields, specified: SpecifiedFields): boolean =>
  Object.keys(fields).every((role) => !Object.hasOwn(specified, role));

function trialOf(history: History | HistoryError, fields: SpecifiedFields): Trial {
  if (history instanceof HistoryError) return { ...fitOf([]), fields, gap: history.message };
  const { operations } = withMissingValues({ ...history, otherReadings: [] }, undefined);
  const [fit, gap] = [fitOf(operations), gapIn(history)];
  return { ...fit, fields, gap, score: fit.score - (gap === undefined ? 0 : 1) };
}

/** Whether a step keeps the results that writes explain, instead of discarding awkward ones. */
function keepsEvidence(before: Trial, after: Trial, role: FieldRole, hasKey: boolean): boolean {
  const key = after.fields.key ?? '';
  const isUnlikely = hasKey || (isMetadataField(key) && !/id$/i.test(key));
  if (role === 'key' && isUnlikely) return after.written >= Math.max(before.written, 2);
  // Until the other roles are right, some of the matches are accidental.
  return after.written >= before.written / (role === 'error' || role === 'outcome' ? 1 : 2);
}

/** Only the field for values may have several roles: in writes, reads and a cas. */
function hasDoubleRole({ input, output, from, to, ...rest }: SpecifiedFields): boolean {
  const names = [
    ...new Set([input, output, from, to]),
    ...Object.values(rest).flatMap((name) => name!.split('+')),
  ];
  return new Set(names).size < names.length || (from !== undefined && from === to);
}

/** Varies one role of the best assignments at a time. Returns the usable ones, the best first. */
function search(
  base: Trial,
  assignments: Assignments,
  run: (fields: SpecifiedFields) => Trial | undefined,
): readonly Trial[] {
  const proposalsFor = (role: FieldRole, { fields, gap }: Trial): readonly SpecifiedFields[] => {
    if (role === 'key') return assignments.keys(fields);
    if (role === 'from') return (gap ?? fields.from) ? assignments.comparisons(fields) : [];
    return role === 'input' ? values : assignments.flags(role, fields);
  };
  const values = assignments.values();
  const hasKey = assignments.fieldOf('key') !== undefined;
  const [trials, tried] = [[base], new Set([''])];
  // Later rounds correct choices that were made while other roles were still wrong.
  for (const role of [...searchedRoles, ...searchedRoles, ...searchedRoles]) {
    // Variants of one pair of value fields must not crowd out the other pairs.
    const pairs = Map.groupBy(trials, ({ fields }) => `${fields.input} ${fields.output}`);
    const leaders = [...pairs.values()].slice(0, EXTENDED_MAX).map(([first]) => first!);
    for (const trial of new Set([...trials.slice(0, EXTENDED_MAX), ...leaders])) {
      for (const proposal of proposalsFor(role, trial)) {
        const fields = { ...trial.fields, ...proposal };
        const text = formatSpecifiedFields(fields);
        const next = tried.has(text) || hasDoubleRole(fields) ? undefined : run(fields);
        tried.add(text);
        if (next && !next.isCircular && keepsEvidence(trial, next, role, hasKey)) trials.push(next);
      }
    }
    trials.sort((a, b) => b.score - a.score || a.wrong - b.wrong || size(a) - size(b));
  }
  return trials.filter(({ fields, gap, written, unwritten }) => {
    return gap === undefined && (!(fields.input ?? fields.output) || written > 2 * unwritten);
  });
}

/** Says why a reading is clearly worse than the best one; undefined if it is not. */
function flawOf(base: Trial, best: Trial, isWhole: boolean): string | undefined {
  if (base.written === 0 && best.written > 0)
    return base.unwritten > 0 ? 'no read returns a value that was written' : NO_RESULT;
  const isFarBetter =
    !isWhole && base.wrong >= WRONG_RATIO_MAX * (best.wrong + 1) && best.written >= base.written;
  return isFarBetter ? 'the results may depend on a field that was ignored' : undefined;
}

/** Reads the file with each proposal, and returns the error with the first one that works. */
function withAdvice(
  error: UnclearFields,
  source: RecordSource,
  specified: SpecifiedFields,
  shown = (proposal: SpecifiedFields): SpecifiedFields => proposal,
): Error {
  for (const proposal of error.proposals) {
    if (!isOpen(proposal, specified)) continue;
    const fields = { ...specified, ...proposal };
    const result = attempt(() => verifiedReading(source, fields));
    const advice = result instanceof Error ? (result as Partial<UnclearFields>).advice : fields;
    if (advice !== undefined)
      return new UnclearFields(error.problem, [], { ...advice, ...shown(proposal) });
  }
  return error;
}

/**
 * Returns the result of `read`, with the other readings that fit the data.
 * @throws HistoryError if the reading does not explain the file.
 */
export function verifiedReading(
  source: RecordSource,
  specified: SpecifiedFields,
  read = (): History => source.read(specified),
): History {
  const { file, records, isWhole } = source;
  const history = attempt(read);
  if (history instanceof UnclearFields) throw withAdvice(history, source, specified);
  if (history instanceof HistoryError && history.code !== 'unknownFormat') throw history;
  if (source.hasFixedModel && !(history instanceof Error) && history.unread === undefined)
    return { ...history, otherReadings: [] };
  const reread = (fields: SpecifiedFields, count?: number): History | HistoryError =>
    attempt(() => source.read({ ...specified, ...fields }, count));
  const operations = history instanceof Error ? [] : history.operations;
  const keyed = operations.filter(({ key }) => key !== undefined).length;
  const assignments = new Assignments(records, specified, keyed > 0 && keyed === operations.length);
  const { sampleSize } = assignments;
  const base = trialOf(records.length <= sampleSize ? history : reread({}, sampleSize), {});
  const trials = search(base, assignments, (fields) => {
    return isOpen(fields, specified) ? trialOf(reread(fields, sampleSize), fields) : undefined;
  });
  const [best = base] = trials;
  const lack = assignments.lacksResults ? NO_RESULT : undefined;
  const gap = history instanceof Error ? 'reads do not match writes' : (gapIn(history) ?? lack);
  const flaw = gap ?? flawOf(base, best, isWhole);
  // The more roles an assignment changes, the more easily it fits by chance.
  const explainsMost = best !== base && best.written >= Math.max(1, (best.wrong - 1) * size(best));
  const unread = history instanceof Error ? undefined : history.unread;
  const ignored = unread ? ` (ignored fields: ${listed(unread)})` : '';
  if (flaw !== undefined && explainsMost && !source.isNative) {
    const error = new UnclearFields(`${file}: ${flaw}${ignored}`, [best.fields]);
    throw withAdvice(error, source, specified, (fields) => withoutGuesses(fields, assignments));
  }
  if (history instanceof Error) throw history;
  if (gap !== undefined && !source.isNative) throw new UnclearFields(`${file}: ${gap}${ignored}`);
  const asRead = (roles: readonly string[]): string => {
    const current = roles.map((role) => [role, assignments.fieldOf(role as FieldRole)] as const);
    return formatSpecifiedFields({ ...specified, ...Object.fromEntries(current) });
  };
  const others = trials.filter((trial) => isWhole && trial !== base && trial.wrong <= base.wrong);
  const otherReadings = others.slice(0, READINGS_MAX).map(({ fields }) => ({
    fields: formatSpecifiedFields({ ...specified, ...fields }),
    advice: formatSpecifiedFields({ ...specified, ...withoutGuesses(fields, assignments) }),
    asRead: asRead(Object.keys(fields)),
    // Most histories pass as they were read, so the file is read again only on demand.
    get operations() {
      const other = reread(fields);
      return other instanceof HistoryError ? [] : other.operations;
    },
  }));
  const [other = base] = others;
  const field = size(other) === 1 && other.written > 0 && other.fields.key;
  const told = formatSpecifiedFields(specified).replace(/.$/, '$&,');
  return {
    ...history,
    otherReadings,
    ...(specified.output === undefined && { guessedFields: asRead(['output']) }),
    ...(field &&
      keyed === 0 && { otherKeys: { field, told, operations: otherReadings[0]!.operations } }),
  };
}
