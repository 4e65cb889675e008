/** Ways to shrink the in-memory Raft log (smaller or fewer entries), with their savings. */
import { KIB, MIB } from '../../base/helpers/sizes';
import { CATCH_UP_ENTRIES_DEFAULT, isBefore, logWindow } from './logWindow';
import { fullLogOf, type MemoryEstimate } from './memory';
import { LARGE_ENTRY_BYTES, LARGE_VALUE_BYTES } from './retention';
import { bytesText, countText, keyText } from './text';
import type { WriteSummary } from './writes';

export interface Remedy {
  readonly what: string;
  /** How to apply the change, if that takes extra steps. */
  readonly how?: string;
  /** The shell command of this remedy, which is also its `how`, or else its `what`. */
  readonly command?: string;
  /** Memory saved; undefined if it cannot be estimated. */
  readonly lessBytes?: number;
  /** Memory that the Raft log would need after the remedy. `limitBytes` is the member's limit. */
  readonly leftBytes?: number;
  readonly limitBytes?: number | undefined;
}

/** The writes that fill a log, and the memory that the log will need without a remedy. */
export interface LogForecast {
  readonly entryBytes: number;
  readonly writes: WriteSummary | undefined;
  readonly peakBytes: number;
}

/** A change, with the number and size of the entries that the log holds at most after it. */
interface LogChange extends Pick<Remedy, 'what' | 'how'> {
  readonly entries: number;
  readonly entryBytes: number;
}

/** The note on remedies that change a flag or an environment variable. */
export const VIA_RESTART = 'needs a rolling restart';

/**
 * A member loads all entries since its last snapshot when it starts, and a snapshot leaves 5,000
 * entries in memory. So the first restart forces a snapshot, and only the second drops the entries.
 */
export const twoRestarts: Remedy = {
  what:
    'to free the memory now, restart each member twice, one member at a time: first with ' +
    '--snapshot-count=10, then, once it is healthy, without. A single restart loads the log again',
};

/** Large values should be split into parts of this size. */
const PART_BYTES = 2 * KIB;
const PARTS_MAX = 1_000;
/** Recommended writes per transaction; with small values, such entries stay below 32 KiB. */
const TXN_WRITES_MAX = 20;
/** The recommended number of catch-up entries holds about this much, but is at least 100. */
const CATCH_UP_BYTES = 128 * MIB;
/** A remedy is suggested only if it saves at least this much memory. */
const WORTHWHILE_BYTES = 32 * MIB;
/** A remedy is not enough if the log then still needs more than this share of the memory limit. */
const SAFE_SHARE = 0.25;

/** Returns a remedy that is a shell command, with or without an explanation. */
export function commandRemedy(command: string, what?: string): Remedy {
  return what === undefined ? { what: command, command } : { what, how: command, command };
}

export function smallerWrites(key?: string): Remedy {
  const request =
    key === undefined
      ? 'write smaller values, or fewer at once'
      : `split ${keyText(key)} into small keys, and write only those that changed`;
  return { what: `have the application ${request}` };
}

/** Returns the changes that split the writes into more, and so smaller, log entries. */
function applicationChanges(forecast: LogForecast, entries: number): readonly LogChange[] {
  const { writes } = forecast;
  if (writes === undefined) return [];
  const split = (request: string, extraEntries: number): LogChange => {
    const entryBytes = (forecast.entryBytes * writes.entries) / (writes.entries + extraEntries);
    return { what: `have the application ${request}`, entries, entryBytes };
  };
  const changes = writes.keys.slice(0, 3).flatMap(({ key, writes: times, bytes }) => {
    if (bytes / times < LARGE_VALUE_BYTES) return [];
    const parts = Math.min(PARTS_MAX, Math.ceil(bytes / times / PART_BYTES));
    const request = `split ${keyText(key)} into ${countText(parts)} keys, written separately`;
    return [split(request, times * (parts - 1))];
  });
  if (writes.writes / writes.entries <= TXN_WRITES_MAX) return changes;
  const request = `write at most ${TXN_WRITES_MAX} keys in a transaction`;
  return [...changes, split(request, writes.writes / TXN_WRITES_MAX - writes.entries)];
}

/** Returns the flags that bound the log best on this version. */
function flagChange(version: string, entryBytes: number): LogChange {
  const catchUpEntries = 100 * Math.max(1, Math.floor(CATCH_UP_BYTES / entryBytes / 100));
  if (isBefore(version, 3, 5, 14) || catchUpEntries >= CATCH_UP_ENTRIES_DEFAULT) {
    const snapshotCount = entryBytes > LARGE_ENTRY_BYTES ? 1_000 : 10_000;
    const { mostEntries: entries } = logWindow({ version, snapshotCount });
    return { what: `set --snapshot-count=${snapshotCount}`, how: VIA_RESTART, entries, entryBytes };
  }
  // Since 3.6 the snapshot count no longer bounds the log, but it still bounds what a start loads.
  const snapshotCount = catchUpEntries;
  const flag = `--${isBefore(version, 3, 6) ? 'experimental-' : ''}snapshot-catchup-entries`;
  return {
    what: `set ${flag}=${catchUpEntries} --snapshot-count=${snapshotCount}`,
    how: `${VIA_RESTART}; a follower that lags further then needs a snapshot`,
    entries: logWindow({ version, snapshotCount, catchUpEntries }).mostEntries,
    entryBytes,
  };
}

/** Returns the upgrade to 3.6, for versions that have no flag for the catch-up entries. */
function upgradeChanges(version: string, entryBytes: number): readonly LogChange[] {
  if (!isBefore(version, 3, 5, 14)) return [];
  const { entries, what: flags } = flagChange('3.6.0', entryBytes);
  const path = 'via 3.5.32 or later';
  const how = isBefore(version, 3, 5) ? `two upgrades, ${path}` : path;
  return [{ what: `upgrade to etcd 3.6 or newer, and ${flags}`, how, entries, entryBytes }];
}

/** Returns the lasting remedies, the most effective first. One of them is for the application. */
export function logRemedies(
  { window, heapFactor }: MemoryEstimate,
  forecast: LogForecast,
  { version, limitBytes }: { readonly version: string; readonly limitBytes: number | undefined },
): readonly Remedy[] {
  const { entryBytes, peakBytes } = forecast;
  const fullBytes = fullLogOf(window.mostEntries, entryBytes, heapFactor).bytes;
  const worthwhile = (changes: readonly LogChange[]) =>
    changes.flatMap(({ entries, entryBytes: bytes, ...text }) => {
      const leftBytes = fullLogOf(entries, bytes, heapFactor).bytes;
      if (fullBytes - leftBytes < WORTHWHILE_BYTES) return [];
      return [{ ...text, lessBytes: Math.max(0, peakBytes - leftBytes), leftBytes, limitBytes }];
    });
  const requests = worthwhile(applicationChanges(forecast, window.mostEntries));
  const settings = worthwhile([
    flagChange(version, entryBytes),
    ...upgradeChanges(version, entryBytes),
  ]);
  const sorted = [...requests, ...settings].sort((a, b) => a.leftBytes - b.leftBytes);
  return requests.length === 0 ? [...sorted, smallerWrites()] : sorted;
}

/** Formats a remedy: `set --snapshot-count=1000: the log then needs at most 11 GiB`. */
export function remedyText({ what, how, leftBytes, limitBytes }: Remedy): string {
  const action = how === undefined ? what : `${what} (${how})`;
  if (leftBytes === undefined) return action;
  const left = `${action}: the log then needs at most ${bytesText(leftBytes)}`;
  const share = leftBytes / (limitBytes ?? Infinity);
  if (share <= SAFE_SHARE) return left;
  const limitText = `your ${bytesText(limitBytes!)}`;
  return `${left}, still ${share > 1 ? 'above' : `${Math.round(100 * share)}% of`} ${limitText}`;
}
