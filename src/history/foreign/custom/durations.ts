/**
 * Handles operations recorded as a start time and a duration. The two may use different units
 * (`start` in nanoseconds, `latency_ms` in milliseconds), and field names do not always show them.
 */

import { parseTimeFieldName, type FieldRole } from '../../normalize/fieldNames';
import { isTime, type ExactTime } from '../../longTimes';
import type { Fields } from '../../values';
import { parseTime } from './textFields';

/** The usual clock units, in nanoseconds. */
const clockUnits = [1, 1e3, 1e6, 1e9] as const;

export function timeOf(value: unknown): ExactTime | undefined {
  const time = typeof value === 'string' ? parseTime(value) : value;
  return isTime(time) ? time : undefined;
}

function addDuration(start: ExactTime, length: number): ExactTime {
  return typeof start === 'bigint' ? start + BigInt(Math.round(length)) : start + length;
}

export interface CallInterval {
  readonly call: unknown;
  readonly return: unknown;
}

/**
 * Derives the call and return times from one time and a duration. If that time may be either the
 * call or the return, the interval extends both ways: a wider one never fails a correct history.
 */
export function callIntervalOf(
  { call, return: end }: CallInterval,
  timestamp: unknown,
  length: number | undefined,
): CallInterval {
  const knownTime = timeOf(call ?? end ?? timestamp);
  const hasBothEnds = call !== undefined && end !== undefined;
  if (hasBothEnds || length === undefined || knownTime === undefined) return { call, return: end };
  return {
    call: call === undefined ? addDuration(knownTime, -length) : knownTime,
    return: end === undefined ? addDuration(knownTime, length) : knownTime,
  };
}

/**
 * Returns the factor that converts durations to clock units. If the field names do not determine
 * it, uses the largest factor with which no client's operations overlap.
 */
export function durationFactor(
  records: readonly Fields[],
  fields: ReadonlyMap<FieldRole, readonly string[]>,
): number {
  const fieldOf = (role: FieldRole): string | undefined => fields.get(role)?.[0];
  const clock = fieldOf('call') ?? fieldOf('return') ?? fieldOf('time');
  const [duration, process] = [fieldOf('duration'), fieldOf('process')];
  if (clock === undefined || duration === undefined) return 1;
  const [clockUnit, durationUnit] = [clock, duration].map((name) => parseTimeFieldName(name)?.unit);
  if (durationUnit === undefined) return 1;
  const isDate = (value: unknown): boolean => typeof value === 'string' && /\d[T ]\d/.test(value);
  if (records.some((record) => isDate(record[clock]))) return durationUnit;
  if (clockUnit !== undefined) return durationUnit / clockUnit;
  const factorMax =
    process === undefined ? undefined : largestFactor(records, clock, duration, process);
  if (factorMax === undefined) return 1;
  return clockUnits.map((unit) => durationUnit / unit).find((factor) => factor <= factorMax) ?? 1;
}

/** Returns the largest duration multiplier for which no client's operations overlap. */
function largestFactor(
  records: readonly Fields[],
  clock: string,
  duration: string,
  process: string,
): number | undefined {
  const lastByClient = new Map<unknown, readonly [start: number, length: number]>();
  let factorMax: number | undefined;
  for (const record of records) {
    const [start, length] = [Number(timeOf(record[clock])), Number(record[duration])];
    const previous = lastByClient.get(record[process]);
    if (previous !== undefined && previous[1] > 0 && start >= previous[0]) {
      factorMax = Math.min(factorMax ?? Infinity, (start - previous[0]) / previous[1]);
    }
    lastByClient.set(record[process], [start, length]);
  }
  return factorMax;
}
