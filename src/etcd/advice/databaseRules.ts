/** Advice rules about the database file of a member: its quota, free pages and old revisions. */
import { MIB } from '../../base/helpers/sizes';
import {
  autoCompaction,
  compactionCommands,
  defragmentation,
  fewerKeys,
  higherQuota,
  liveKeysText,
} from './maintenance';
import { revisionsKept } from './memory';
import { commandRemedy, smallerWrites, type Remedy } from './remedies';
import {
  culpritText,
  liveDataText,
  severityOf,
  share,
  type AdviceInput,
  type AdviceLevel,
  type Rule,
} from './ruleInput';
import { numberIn } from './scrape';
import { amountText, bytesText, countText, durationText } from './text';

const HOUR = 3_600;
/** A quota that fills sooner than this fails at once. Slower growth must first be confirmed. */
export const QUOTA_URGENT_SECONDS = 900;
/** The `--auto-compaction-retention` to recommend; etcd keeps up to twice this much history. */
const RETENTION_SECONDS = 300;

const lessHistory = autoCompaction('to keep less history', `${RETENTION_SECONDS / 60}m`);

/** Returns the steps that compact, unless there is nothing to compact, which etcd rejects. */
function compaction(input: AdviceInput): readonly Remedy[] {
  const revision = numberIn(input.last, 'etcd_debugging_mvcc_current_revision');
  if (revision === undefined || revisionsKept(input.last) === 0) return [];
  const [backup, compact] = compactionCommands(input, String(revision));
  return [
    commandRemedy(backup, 'take a backup'),
    commandRemedy(compact, 'discard the old revisions; watches that still need them will fail'),
  ];
}

/** The one rule for how full a database may be, for a live member and for its backup. */
export function quotaLevelOf(databaseBytes: number, quotaBytes: number): AdviceLevel | undefined {
  return severityOf(databaseBytes / quotaBytes, 0.8, 0.95);
}

export const quota: Rule = (input) => {
  const { last, memory, growth, retention, isFull = false } = input;
  const size = numberIn(last, 'etcd_mvcc_db_total_size_in_bytes') ?? 0;
  const quotaBytes = numberIn(last, 'etcd_server_quota_backend_bytes') ?? 0;
  const forecast = growth?.isSustained ? growth.forecast : memory.quota;
  if (quotaBytes === 0 || isFull) return undefined;
  const isSoon = growth?.isSustained || (forecast?.fullSeconds ?? Infinity) < QUOTA_URGENT_SECONDS;
  const coming = forecast === undefined ? undefined : isSoon ? 'limit' : 'warning';
  const currentLevel = quotaLevelOf(size, quotaBytes);
  const level = [currentLevel, coming].find((value) => value === 'limit') ?? currentLevel ?? coming;
  if (level === undefined) return undefined;
  const usageText = `the database is ${bytesText(size)}, ${share(size, quotaBytes)} of its quota`;
  // New keys may take the last of a quota whose larger part old revisions have filled.
  const isHistory = size > quotaBytes / 2 && (retention.liveBytes ?? size) < size / 4;
  const newKeys = isHistory ? undefined : growth?.liveKeys;
  const liveKeys = forecast === undefined ? retention.liveKeys : newKeys;
  const causeText = liveKeys && `${liveKeysText(liveKeys)} fill it`;
  const ofLiveKeys = (what: string) => ({
    level,
    what: `${what}; ${causeText}`,
    remedies: [fewerKeys, higherQuota],
  });
  if (forecast === undefined) {
    const what = `${usageText}; at 100% all writes are rejected`;
    if (liveKeys) return ofLiveKeys(what);
    const remedies = [...compaction(input), ...defragmentation(input), higherQuota];
    return { level, what, remedies, inOrder: true };
  }
  const growthText = `grows by ${bytesText(60 * forecast.bytesPerSecond)} a minute`;
  const endText = `at this rate all writes are rejected in ${durationText(forecast.fullSeconds)}`;
  const what = `${usageText}, and ${growthText}: ${endText}`;
  if (liveKeys) return ofLiveKeys(what);
  const quotaSeconds = quotaBytes / forecast.bytesPerSecond;
  const lastingRemedy =
    quotaSeconds > 2 * RETENTION_SECONDS
      ? lessHistory
      : { what: `write less: writes fill an empty quota in ${durationText(quotaSeconds)}` };
  const remedies = [...compaction(input), lastingRemedy, higherQuota];
  return { level, what, remedies, inOrder: true };
};

export const freePages: Rule = (input) => {
  const size = numberIn(input.last, 'etcd_mvcc_db_total_size_in_bytes') ?? 0;
  const used = numberIn(input.last, 'etcd_mvcc_db_total_size_in_use_in_bytes') ?? size;
  if (size <= 100 * MIB || used >= size / 2) return undefined;
  const what = `${bytesText(size - used)} of the ${bytesText(size)} database are free pages`;
  return { level: 'warning', what, remedies: defragmentation(input) };
};

/** Describes a database that is large for its live data, and where further growth ends. */
function excessText({ last, retention }: AdviceInput): string | undefined {
  if (retention.database !== 'excessive') return undefined;
  const size = numberIn(last, 'etcd_mvcc_db_total_size_in_bytes') ?? 0;
  const sizeText = `the database takes ${bytesText(size)}${liveDataText(retention)}`;
  const stateText = `${sizeText}; ${culpritText(retention)}`;
  const quotaBytes = numberIn(last, 'etcd_server_quota_backend_bytes') ?? 0;
  const freeBytes = quotaBytes - (numberIn(last, 'etcd_mvcc_db_total_size_in_use_in_bytes') ?? 0);
  if (freeBytes <= 0) return stateText;
  const { culprit } = retention;
  const writeCount = Number((freeBytes / (culprit?.valueBytes ?? 1)).toPrecision(2));
  const writesText =
    culprit === undefined
      ? `${bytesText(freeBytes)} more of writes`
      : `about ${countText(writeCount)} more such writes`;
  const quotaText = `fill the quota of ${bytesText(quotaBytes)}, and etcd then rejects all writes`;
  return `${stateText}. Without a compaction, ${writesText} ${quotaText}`;
}

/** Describes millions of old revisions, which are a problem even if their values are small. */
function revisionsText({ last }: AdviceInput): string | undefined {
  const revisions = revisionsKept(last);
  const keys = numberIn(last, 'etcd_debugging_mvcc_keys_total') ?? 0;
  if (revisions <= 1_000_000 || revisions < 20 * keys) return undefined;
  const at = numberIn(last, 'etcd_debugging_mvcc_db_compaction_last') ?? 0;
  const ago = at > 0 && last.serverSeconds !== undefined ? last.serverSeconds - at : undefined;
  if (ago !== undefined && ago < HOUR) return undefined;
  const since = ago === undefined ? '' : `; the last compaction was ${durationText(ago)} ago`;
  return `${countText(revisions)} old revisions of ${amountText(keys, 'key')} are kept${since}`;
}

export const history: Rule = (input) => {
  const what = excessText(input) ?? revisionsText(input);
  if (what === undefined) return undefined;
  const { culprit, log } = input.retention;
  // The warning about an excessive log already says what to ask of the application.
  const request = culprit === undefined || log === 'excessive' ? [] : [smallerWrites(culprit.key)];
  const remedies = [...compaction(input), ...defragmentation(input), lessHistory, ...request];
  return { level: 'warning', what, remedies, inOrder: true };
};
