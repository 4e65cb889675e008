/** Recognizes the non-operation parts of a history file: wrapper objects, headers and notes. */

import { hasCommonName, eventTypeOf, parseTimeFieldName } from '../../normalize/fieldNames';
import { isTime } from '../../longTimes';
import { containsOperation } from './flattenRecords';
import { isOperationName } from '../../normalize/operationNames';
import { isFields, type Fields } from '../../values';

const DEPTH_MAX = 3;

/** Whether a record has a timestamp, or is marked as an invocation or a response. */
function looksLikeEvent(value: unknown): boolean {
  if (!isFields(value)) return false;
  return Object.entries(value).some(([name, item]) => {
    return (
      (isTime(item) && parseTimeFieldName(name) !== undefined) || eventTypeOf(item) !== undefined
    );
  });
}

/** Finds the lists of events nested in an object. Lists without times (txn steps) are skipped. */
export function eventListsIn(fields: Fields, depth = 0): readonly (readonly Fields[])[] {
  const lists: (readonly Fields[])[] = [];
  for (const value of Object.values(fields)) {
    if (Array.isArray(value) && value.length > 0 && isFields(value[0])) {
      const records = value as readonly Fields[];
      if (looksLikeEvent(records[0])) lists.push(records);
      else if (depth < DEPTH_MAX) {
        lists.push(
          ...records.flatMap((item) => (isFields(item) ? eventListsIn(item, depth + 1) : [])),
        );
      }
    } else if (isFields(value) && depth < DEPTH_MAX) lists.push(...eventListsIn(value, depth + 1));
  }
  return lists;
}

/** Whether a record is just an annotation: no client, call time, return time or operation name. */
export function isNote(fields: Fields): boolean {
  return !Object.entries(fields).some(([name, value]) => {
    if (hasCommonName(name, 'process', 'id')) return true;
    const role = isTime(value) ? parseTimeFieldName(name)?.role : undefined;
    if (role === 'call' || role === 'return') return true;
    if (typeof value !== 'string') return containsOperation(value);
    return isOperationName(value) || eventTypeOf(value) === 'invoke';
  });
}
