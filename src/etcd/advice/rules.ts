/** Advice rules for one member. A rule fires only when a metric exceeds its threshold. */
import { MIB } from '../../base/helpers/sizes';
import { freePages, history, quota } from './databaseRules';
import { busyKey, largeEntries, logSize } from './logRules';
import { isBefore } from './logWindow';
import { watchBytes } from './memory';
import { smallerWrites, VIA_RESTART } from './remedies';
import { REQUEST_BYTES_MAX } from './retention';
import {
  limitShareText,
  severityOf,
  warning,
  type Advice,
  type AdviceInput,
  type Rule,
} from './ruleInput';
import { numberIn } from './scrape';
import { amountText, bytesText, countText } from './text';

const raisedLimits: Rule = ({ writes }) => {
  const { bytes, writes: writeCount } = writes?.largestEntry ?? { bytes: 0, writes: 0 };
  if (bytes <= REQUEST_BYTES_MAX && writeCount <= 128) return undefined;
  const largest = `a transaction had ${amountText(writeCount, 'write')} and ${bytesText(bytes)}`;
  const what = `${largest}: the request limits were raised above 128 writes or 1.5 MiB`;
  const removal = { what: 'remove --max-request-bytes and --max-txn-ops', how: VIA_RESTART };
  return { ...warning(what, smallerWrites(), removal), inOrder: true };
};

const watchers: Rule = ({ first, last, memoryLimitBytes: limit }) => {
  const count = numberIn(last, 'etcd_debugging_mvcc_watcher_total') ?? 0;
  const streams = numberIn(last, 'etcd_debugging_mvcc_watch_stream_total') ?? 0;
  const bytes = watchBytes(last);
  const slowCount = Math.min(
    ...[first, last].map((one) => numberIn(one, 'etcd_debugging_mvcc_slow_watcher_total') ?? 0),
  );
  if (bytes > limit / 10) {
    const watchesText = `${countText(count)} watches on ${amountText(streams, 'stream')}`;
    const what = `${watchesText} take ${bytesText(bytes)}`;
    return warning(what, { what: 'share one stream among many watches' });
  }
  if (slowCount === 0) return undefined;
  const lagText = `${countText(slowCount)} watches lag behind`;
  const what = `${lagText}; while they catch up, a member holds their events in memory`;
  return warning(what, { what: 'find clients that read too slowly' });
};

const lag: Rule = ({ last, memory, newestApplied }) => {
  const applied = numberIn(last, 'etcd_server_proposals_applied_total') ?? newestApplied;
  const lagging = newestApplied - applied;
  if (lagging <= memory.window.leastEntries / 2) return undefined;
  const most = countText(memory.window.leastEntries);
  const what = `${countText(lagging)} entries behind its peers; beyond ${most} it needs a snapshot`;
  return warning(what, { what: 'check its disk and network' });
};

const snapshotUnderWay: Rule = ({ first, last }) => {
  const name = 'etcd_network_snapshot_send_inflights_total';
  const count = Math.min(numberIn(first, name) ?? 0, numberIn(last, name) ?? 0);
  if (count === 0) return undefined;
  const what = 'a snapshot is being sent; until it arrives, the in-memory Raft log keeps growing';
  return warning(what, { what: 'check the receiving member' });
};

const MANY_KEYS = 50_000;
const EVENTS_BYTES_MIN = 64 * MIB;

const oldVersion: Rule = ({ last }) => {
  const { version, goVersion } = last;
  if (version === '') return undefined;
  const keepsFreedMemory = /^go1\.1[2-5]\b/.test(goVersion);
  if (keepsFreedMemory) {
    const buildText = `this etcd was built with ${goVersion}`;
    const what = `${buildText}, which releases memory only under memory pressure`;
    return warning(what, { what: 'upgrade etcd, or set GODEBUG=madvdontneed=1', how: VIA_RESTART });
  }
  const keys = numberIn(last, 'etcd_debugging_mvcc_keys_total') ?? 0;
  if (!isBefore(version, 3, 4, 24) || keys < MANY_KEYS) return undefined;
  const what = `etcd ${version} scans all ${amountText(keys, 'key')} for each page of a list`;
  return warning(what, { what: 'upgrade to the newest 3.4 release; 3.4.24 has the fix' });
};

/** etcd 3.6.0 to 3.6.8 retain the events that they last read for a lagging watch (#21355). */
const retainedEvents: Rule = ({ last, memory }) => {
  const { version } = last;
  const watches = numberIn(last, 'etcd_debugging_mvcc_watcher_total') ?? 0;
  if (isBefore(version, 3, 6) || !isBefore(version, 3, 6, 9) || watches === 0) return undefined;
  const { fullLog, parts, heapFactor } = memory;
  if (fullLog === undefined || parts === undefined) return undefined;
  const excess = parts.log.leastBytes * heapFactor - fullLog.mostBytes;
  if (excess < EVENTS_BYTES_MIN) return undefined;
  const problem = `etcd ${version} keeps the events of lagging watches in memory`;
  // The log may still hold earlier entries that were larger than the current ones.
  const what = `${problem}: up to ${bytesText(excess)}, unless its log holds larger, older entries`;
  return warning(what, { what: 'upgrade to the newest 3.6 release; 3.6.9 has the fix' });
};

/** Go reports at least this value when GOMEMLIMIT is not set. */
const NO_GO_LIMIT = 2 ** 62;

const goLimit: Rule = (input) => {
  const { last, memory, memoryLimitBytes: limit, isLimitAssumed = false } = input;
  const goMemLimit = numberIn(last, 'go_gc_gomemlimit_bytes');
  const peak = Math.max(memory.residentBytes ?? 0, memory.comingLog?.bytes ?? 0);
  if (goMemLimit === undefined || goMemLimit < NO_GO_LIMIT || peak < 0.4 * limit) return undefined;
  const what = `GOMEMLIMIT is not set, and the member may need ${limitShareText(peak, input)}`;
  const setting = isLimitAssumed
    ? "set GOMEMLIMIT to 80% of the member's memory"
    : `set GOMEMLIMIT=${Math.round((0.8 * limit) / MIB)}MiB`;
  return warning(what, { what: setting, how: VIA_RESTART });
};

/** Checks the memory that the OS cannot reclaim, which excludes mapped database pages. */
const anonymousMemory: Rule = (input) => {
  const { memory, memoryLimitBytes: limit } = input;
  const used = (memory.residentBytes ?? 0) - (memory.parts?.pages.bytes ?? 0);
  const level = severityOf(used / limit, 0.8, 0.95);
  if (level === undefined) return undefined;
  const usedText = `without database pages, the member uses ${bytesText(used)}`;
  const what = `${usedText}, ${limitShareText(used, input)}`;
  return {
    level,
    what,
    remedies: [{ what: 'add memory, or reduce the largest component in the table' }],
  };
};

/** The advice rules by name, most important first. Each is tested with and without its problem. */
export const rules: Readonly<Record<string, Rule>> = {
  'log-size': logSize,
  quota,
  'large-entries': largeEntries,
  'busy-key': busyKey,
  'raised-limits': raisedLimits,
  'snapshot-under-way': snapshotUnderWay,
  lag,
  watchers,
  history,
  'free-pages': freePages,
  'go-limit': goLimit,
  'old-version': oldVersion,
  'kept-events': retainedEvents,
  memory: anonymousMemory,
};

/** Rules that are omitted when `log-size` fires, because its advice covers them. */
const causesOfLogSize = new Set(['large-entries', 'busy-key', 'memory']);
/** Rules that are not about memory. */
const nonMemoryRules = new Set(['quota', 'lag', 'history', 'free-pages']);

export function isAboutMemory({ rule }: Advice): boolean {
  return rule in rules && !nonMemoryRules.has(rule);
}

export function memberAdviceFor(input: AdviceInput): readonly Advice[] {
  const allAdvice = Object.entries(rules).flatMap(([rule, check]) => {
    const advice = check(input);
    return advice === undefined ? [] : [{ rule, ...advice }];
  });
  const hasLogSize = allAdvice.some(({ rule }) => rule === 'log-size');
  const shownAdvice = allAdvice.filter(({ rule }) => !hasLogSize || !causesOfLogSize.has(rule));
  return shownAdvice.sort((a, b) => Number(a.level !== 'limit') - Number(b.level !== 'limit'));
}
