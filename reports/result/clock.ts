/** Detects whether the times in a history are clock readings or only event positions. */

import type { Operation } from '../../src/history';

/** If a history spans less than this, its timestamps are treated as event indexes. */
const CLOCK_SPAN_NS_MIN = 1e6;

export interface TimeScale {
  readonly unit: 's' | 'events';
  readonly place: (time: number) => number;
  readonly seconds: number;
}

/** Returns a time scale that starts at zero. Without a clock, events are one second apart. */
export function timeScaleOf(operations: readonly Operation[]): TimeScale {
  let firstTime = Infinity;
  let lastTime = -Infinity;
  for (const { call, return: end } of operations) {
    firstTime = Math.min(firstTime, call);
    lastTime = Math.max(lastTime, call, end === Infinity ? call : end);
  }
  const span = Math.max(lastTime - firstTime, 1);
  const isClock = span >= CLOCK_SPAN_NS_MIN;
  const factor = isClock ? 1 : 1e9;
  // The clock of our own runs starts at zero; the clocks of other tools can start anywhere.
  const origin = isClock && firstTime >= 0 && firstTime < span ? 0 : firstTime;
  return {
    unit: isClock ? 's' : 'events',
    place: (time) => (time === Infinity ? Infinity : (time - origin) * factor),
    seconds: ((firstTime - origin + span) * factor) / 1e9,
  };
}
