/**
 * Keeps a field out of advice if only the data speaks for it. The field that fits best is the one
 * that hides a faulty store's violations, so the user has to name it.
 */

import { hasCommonName, isMetadataField, normalizeFieldName } from '../../normalize/fieldNames';
import { isScalar, isWithin, scalarsIn, type Assignments } from './assignments';
import { isNamespace, mayBeAnnotation, suggests } from './nameHints';
import { PLACEHOLDER, type SpecifiedFields } from './specifiedFields';

const isPartOf = (name: string, role: 'input' | 'output'): boolean =>
  hasCommonName(name.split('.')[0]!, role);

/** The fields that `used` leaves over, without keys and labels, which every call has. */
function spareFields({ names, calls, writes }: Assignments, used: readonly string[]): string[] {
  const isLabel = (name: string): boolean =>
    calls.every((row) => isScalar(row[name]) && row[name] !== '') &&
    (scalarsIn(writes, name).size > 1 || scalarsIn(calls, name).size === 1);
  return names
    .filter((name) => !isMetadataField(name) && !suggests(name, 'key') && !isLabel(name))
    .filter((name) => !mayBeAnnotation(name))
    .filter((name) => !used.some((one) => isWithin(name, one) || isWithin(one, name)));
}

/** Puts a placeholder for each field that neither its name nor its place singles out. */
export function withoutGuesses(fields: SpecifiedFields, file: Assignments): SpecifiedFields {
  const { key, from, to } = fields;
  const input = fields.input ?? file.fieldOf('input') ?? '';
  const result = fields.output ?? file.resultField ?? input;
  const spare = spareFields(file, [input, result, ...Object.values(fields).join('+').split('+')]);
  const mayBeInput = (name: string): boolean =>
    !isPartOf(name, 'output') && file.writes.some((row) => isScalar(row[name]));
  const mayBeResult = (name: string): boolean =>
    normalizeFieldName(name) !== normalizeFieldName(key ?? '') &&
    file.reads.some((row) => row[name] !== undefined && typeof row[name] !== 'boolean');
  const isKey = (name: string): boolean =>
    suggests(name, 'key') || isNamespace(name) || isPartOf(name, 'input');
  const holdsData = result === input || suggests(result, 'input') || isPartOf(result, 'output');
  const hasRival = [input, ...spare].some((name) => name !== result && mayBeResult(name));
  const isNamed = suggests(result, 'output') || hasCommonName(result, 'output');
  const isResult = isNamed || (holdsData && !hasRival);
  const isInput = suggests(input, 'input') || !spare.some(mayBeInput);
  const isOrdered = !from || !to || suggests(from, 'from') || suggests(to, 'to') || to === input;
  const doubtful = Object.entries(fields).filter(([role, name]) => {
    // The old value of a cas is rightly called `expected`.
    return role !== 'from' && role !== 'to' && name?.split('+').some(mayBeAnnotation);
  });
  return {
    ...fields,
    ...Object.fromEntries(doubtful.map(([role]) => [role, PLACEHOLDER])),
    ...(key && !isKey(key.split('+')[0]!) && { key: PLACEHOLDER }),
    ...(fields.input && !isInput && { input: PLACEHOLDER }),
    ...((fields.input ?? fields.output) && !isResult && { output: PLACEHOLDER }),
    ...(!isOrdered && { from: PLACEHOLDER, to: PLACEHOLDER }),
  };
}
