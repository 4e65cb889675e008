/** Advice rules about the in-memory Raft log of a member, and the writes that fill it. */
import { KIB, MIB } from '../../base/helpers/sizes';
import { entriesInMemory } from './logWindow';
import { fullLogOf } from './memory';
import { twoRestarts, logRemedies, smallerWrites, type LogForecast } from './remedies';
import { LARGE_ENTRY_BYTES, LARGE_VALUE_BYTES, RETAINED_BYTES_MIN } from './retention';
import {
  culpritText,
  limitShareText,
  liveDataText,
  severityOf,
  warning,
  type AdviceInput,
  type Rule,
} from './ruleInput';
import { numberIn } from './scrape';
import { amountText, bytesText, countText, durationText, keyText } from './text';
import { WriteSample, type KeyWrites } from './writes';

const LARGEST_ENTRY_BYTES = 256 * KIB;
/** On an idle store, a large value counts only if this many of its old versions are kept. */
const REWRITES_MIN = 20;

interface Projection extends LogForecast {
  readonly text: string;
}

/** Returns the key that receives most bytes, if its values are large. */
function largeKeyOf({ writes }: AdviceInput): KeyWrites | undefined {
  const key = writes?.keys[0];
  return key !== undefined && key.bytes / key.writes >= LARGE_VALUE_BYTES ? key : undefined;
}

/** Projects the writes that were observed; undefined unless they make the log grow. */
function observedProjection(input: AdviceInput): Projection | undefined {
  const { memory, writes, last } = input;
  const { comingLog, entryBytes, window, quota, entryRate } = memory;
  const currentBytes = (memory.parts?.log.bytes ?? 0) * memory.heapFactor;
  if (comingLog === undefined || entryBytes === undefined) return undefined;
  if (comingLog.bytes <= 1.1 * currentBytes) return undefined;
  const applied = numberIn(last, 'etcd_server_proposals_applied_total') ?? 0;
  const fillSeconds = (window.mostEntries - entriesInMemory(window, applied)) / entryRate;
  const until =
    quota !== undefined && quota.fullSeconds < fillSeconds
      ? `before the quota stops all writes in ${durationText(quota.fullSeconds)}`
      : `in ${durationText(fillSeconds)}`;
  const rateText = `at the current rate, with entries of ${bytesText(entryBytes)} on average`;
  const text = `${rateText}, it needs ${bytesText(comingLog.bytes)} with GC overhead ${until}`;
  return { text, entryBytes, writes, peakBytes: comingLog.bytes };
}

/** Projects more writes like those that the log holds already. */
function retainedProjection({ memory, retention, last }: AdviceInput): Projection {
  const { culprit, meanEntryBytes } = retention;
  const { window, heapFactor, parts } = memory;
  const entryBytes = Math.max(culprit?.valueBytes ?? 0, meanEntryBytes);
  const peakBytes = fullLogOf(window.mostEntries, entryBytes, heapFactor).bytes;
  const metric = (name: string): number => numberIn(last, name) ?? 0;
  const freeBytes =
    metric('etcd_server_quota_backend_bytes') - metric('etcd_mvcc_db_total_size_in_use_in_bytes');
  const atQuota = ((parts?.log.bytes ?? 0) + freeBytes) * heapFactor;
  const isCompacted = metric('etcd_debugging_mvcc_compact_revision') > 0;
  const quotaText =
    freeBytes > 0 && !isCompacted && atQuota < peakBytes
      ? `, or ${bytesText(atQuota)} if the quota stops them first`
      : '';
  const text = `more such writes take it to ${bytesText(peakBytes)} with GC overhead${quotaText}`;
  if (culprit === undefined) return { text, entryBytes, peakBytes, writes: undefined };
  const sample = new WriteSample();
  sample.add(culprit.key, culprit.valueBytes, culprit.modRevision, culprit.version);
  return { text, entryBytes, peakBytes, writes: sample.summary(0, false) };
}

/** Forecasts a full log for a key that is rewritten too slowly to be seen in a short sample. */
function unobservedForecast({ memory, retention }: AdviceInput): number | undefined {
  const { culprit, meanEntryBytes } = retention;
  const isPattern = (culprit?.version ?? 0) >= REWRITES_MIN && meanEntryBytes > LARGE_ENTRY_BYTES;
  if (memory.entryBytes !== undefined || !isPattern) return undefined;
  const entryBytes = Math.min(meanEntryBytes, culprit!.valueBytes);
  return fullLogOf(memory.window.mostEntries, entryBytes, memory.heapFactor).bytes;
}

function causeText(input: AdviceInput, isExcessive: boolean): string | undefined {
  if (input.retention.culprit !== undefined) return culpritText(input.retention);
  const largeKey = input.writes?.seconds === 0 ? undefined : largeKeyOf(input);
  if (largeKey !== undefined) return `the most written key is ${keyText(largeKey.key)}`;
  return isExcessive ? culpritText(input.retention) : undefined;
}

export const logSize: Rule = (input) => {
  const { memory, retention, last, memoryLimitBytes, isLimitAssumed = false } = input;
  const logBytes = memory.parts?.log.bytes ?? 0;
  // If no key could be read, large entries are evidence enough.
  const isLikely =
    retention.log === 'unknown' &&
    retention.liveBytes === undefined &&
    retention.meanEntryBytes > LARGE_ENTRY_BYTES;
  const isExcessive = retention.log === 'excessive' || isLikely;
  const observed = observedProjection(input);
  const neededBytes = observed?.peakBytes ?? logBytes * memory.heapFactor;
  const limitLevel = severityOf(neededBytes / memoryLimitBytes, 0.25, 0.6);
  // A limit that is only assumed does not make a steady, proportionate log worth a warning.
  const isHarmless = isLimitAssumed && observed === undefined && limitLevel === 'warning';
  const forecastBytes = observed?.peakBytes ?? unobservedForecast(input);
  const willExceed = !isLimitAssumed && (forecastBytes ?? 0) > memoryLimitBytes;
  if (!isExcessive && !willExceed && (limitLevel === undefined || isHarmless)) return undefined;
  const projection = observed ?? retainedProjection(input);
  const shareText = limitShareText(neededBytes, input);
  const liveText = isExcessive ? liveDataText(retention) : '';
  const neededText = `, and ${bytesText(neededBytes)} with GC overhead, ${shareText}`;
  const isNearLimit = limitLevel !== undefined && !isHarmless;
  const entries = countText(memory.window.mostEntries);
  const cause = causeText(input, isExcessive);
  const clauses = [
    `the Raft log takes ${bytesText(logBytes)}${liveText}`,
    isNearLimit && observed === undefined ? neededText : '',
    cause === undefined ? '' : `; ${cause}`,
    `. etcd keeps up to ${entries} entries in memory, whatever their size: ${projection.text}`,
    isNearLimit && observed !== undefined ? `, ${shareText}` : '',
    willExceed && observed === undefined ? `; the limit is ${bytesText(memoryLimitBytes)}` : '',
  ];
  const limitBytes = isLimitAssumed ? undefined : memoryLimitBytes;
  return {
    level: limitLevel ?? 'warning',
    what: clauses.join(''),
    forecastBytes,
    remedies: [
      ...(logBytes >= RETAINED_BYTES_MIN ? [twoRestarts] : []),
      ...logRemedies(memory, projection, { version: last.version, limitBytes }),
    ],
  };
};

export const largeEntries: Rule = (input) => {
  const { memory, writes, retention } = input;
  const meanBytes = memory.entryBytes ?? 0;
  const largeKey = largeKeyOf(input);
  const { culprit } = retention;
  // Large values that were loaded once, or edited now and then, are no pattern of writes.
  const isRewritten = culprit && culprit.historyBytes >= REWRITES_MIN * culprit.valueBytes;
  const largest =
    writes !== undefined && writes.seconds > 0
      ? writes.largestEntry
      : { bytes: isRewritten ? culprit.valueBytes : 0, writes: 1 };
  if (meanBytes <= LARGE_ENTRY_BYTES && largest.bytes <= LARGEST_ENTRY_BYTES) return undefined;
  const txnText = largest.writes > 1 ? ` in a transaction of ${largest.writes} writes` : '';
  const figures = [
    ...(meanBytes === 0 ? [] : [`${bytesText(meanBytes)} on average`]),
    ...(largest.bytes === 0 ? [] : [`up to ${bytesText(largest.bytes)}${txnText}`]),
  ];
  const clauses = [
    `log entries are ${figures.join(', ')}`,
    ...(largeKey === undefined ? [] : [`the most written key is ${keyText(largeKey.key)}`]),
    'etcd keeps a fixed number of entries in memory, whatever their size',
  ];
  return warning(clauses.join('; '), smallerWrites(largeKey?.key));
};

export const busyKey: Rule = (input) => {
  // Small values are cheap, however often they are written.
  const largeKey = largeKeyOf(input);
  const seconds = input.writes?.seconds ?? 0;
  if (largeKey === undefined || seconds < 1) return undefined;
  const { key, bytes, writes } = largeKey;
  const perMinute = (60 * bytes) / seconds;
  if (perMinute <= 10 * MIB) return undefined;
  const times = amountText((60 * writes) / seconds, 'time');
  const rateText = `${keyText(key)} is written ${times} a minute with ${bytesText(bytes / writes)}`;
  return warning(`${rateText}: ${bytesText(perMinute)} a minute`, smallerWrites(key));
};
