/**
 * Computes the time window of each fault: from the start of its injection until the cluster was
 * verified to work again.
 *
 * Both ends are conservative: an operation that overlaps the window may have been affected by the
 * fault, and an operation outside the window certainly was not.
 */
import type { FaultRecord, Operation } from '../../src/history';
import type { PrecedingFault } from '../../models/check';

export interface FaultWindow {
  readonly fault: string;
  readonly targets: readonly string[];
  /** When the injection began, in nanoseconds on the history's clock. */
  readonly start: number;
  /** When the cluster worked again; Infinity if the fault was never seen to heal. */
  readonly end: number;
  /** The error, if injecting or healing the fault failed. */
  readonly failure?: string;
}

/** Returns the time window of each fault, sorted by start time. */
export function faultWindows(records: readonly FaultRecord[]): readonly FaultWindow[] {
  const windows: { -readonly [K in keyof FaultWindow]: FaultWindow[K] }[] = [];
  for (const { fault, phase, targets, time, detail } of records) {
    if (phase === 'inject') {
      windows.push({ fault, targets, start: time, end: Infinity });
      continue;
    }
    const window = windows.findLast((window) => window.fault === fault && window.end === Infinity);
    if (phase === 'failed') {
      const failure = typeof detail === 'string' ? detail : 'failed';
      if (window) window.failure = failure;
      else windows.push({ fault, targets, start: time, end: Infinity, failure });
    } else if (phase === 'healed' && window) {
      window.end = time;
    }
  }
  return windows;
}

/** Returns the last fault injected at or before `time` (nanoseconds on the history's clock). */
export function faultBefore(
  records: readonly FaultRecord[],
  time: number,
): PrecedingFault | undefined {
  const lastWindow = faultWindows(records).findLast(({ start }) => start <= time);
  return lastWindow && { name: lastWindow.fault, isActive: time < lastWindow.end };
}

/** Maps a Jepsen nemesis action to the fault that it ends. `stop-x` also ends `start-x`. */
const faultEndedBy: Readonly<Record<string, string>> = { resume: 'pause', start: 'kill' };

/**
 * Returns the windows of a history without fault phases, such as Jepsen's: a fault lasts from the
 * first record with its name until a record that ends it. `start` and `stop` may stand alone or
 * prefix a name, and `heal` ends all active faults.
 */
export function nemesisWindows(records: readonly FaultRecord[]): readonly FaultWindow[] {
  const windows: { -readonly [K in keyof FaultWindow]: FaultWindow[K] }[] = [];
  // Jepsen logs each action twice, so remember the last healing action to skip its second record.
  let lastEndAction = '';
  for (const { fault, targets, time } of records) {
    const openWindows = windows.filter(({ end }) => end === Infinity);
    const endedWindows = openWindows.filter(
      (window) =>
        fault.startsWith('heal') ||
        window.fault === faultEndedBy[fault] ||
        (fault.startsWith('stop') && window.fault === fault.replace('stop', 'start')),
    );
    for (const window of endedWindows) window.end = time;
    if (endedWindows.length > 0) lastEndAction = fault;
    const isCompletion =
      fault === lastEndAction || openWindows.some((window) => window.fault === fault);
    if (endedWindows.length > 0 || isCompletion || /^(?:stop|heal)/.test(fault)) continue;
    lastEndAction = '';
    windows.push({ fault, targets, start: time, end: Infinity });
  }
  return windows;
}

/** Counts the operations that overlap a fault window. */
export function countDuringFaults(
  operations: readonly Operation[],
  windows: readonly Pick<FaultWindow, 'start' | 'end'>[],
): number {
  const overlaps = (operation: Operation): boolean =>
    windows.some(({ start, end }) => operation.call <= end && operation.return >= start);
  return operations.filter(overlaps).length;
}
