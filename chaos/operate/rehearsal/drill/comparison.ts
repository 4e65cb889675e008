/**
 * Compares a backup with the live cluster that it should protect.
 *
 * The cluster has moved on since the backup, so a difference in counts proves little. Revisions do:
 * a live key that was created up to the backup's revision must be in the backup, and it must have
 * the same value there unless it was modified later.
 *
 * Invariant: no result contains a key. A prefix is shown only if it names a kind of Kubernetes.
 */
import { inconclusive, skipped, type CheckResult } from '../../../../reports';
import { sum } from '../../../../src/base/helpers/lists';
import { listed } from '../../../../src/base/helpers/words';
import { amountText, countText } from '../../../../src/etcd/advice';
import { decided } from '../../../suites/harness/scenario';
import type { BackupKeys, KeyState, KeyStates } from './backupKeys';
import { comparisonChecks as checks } from './checks';
import { isKubernetesKind, isShortLived, kindOf } from './keyKinds';

export interface BackupContents extends BackupKeys {
  readonly revision: number;
  /** The ids of its members, in hex. */
  readonly memberIds: readonly string[];
}

export interface LiveSample {
  readonly memberIds: readonly string[];
  /** This revision is linearizable, and was read after the backup was opened. */
  readonly revision: number;
  /** The keys that were read. In a large cluster, these are only the first of each kind. */
  readonly keys: KeyStates;
  /** The number of keys of each kind that was counted. */
  readonly counts: ReadonlyMap<string, number>;
  /** The number of all keys; undefined if not all were counted. */
  readonly total: number | undefined;
  /** The endpoints that did not respond. */
  readonly silentUrls: readonly string[];
  /** Why not all kinds could be read; undefined if they were. */
  readonly gap?: string | undefined;
}

/** Reads the cluster, including each of these kinds. It returns the reason if that fails. */
export type LiveReader = (kinds: readonly string[]) => Promise<LiveSample | string>;

export interface Comparison {
  readonly results: readonly CheckResult[];
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

type Entry = readonly [key: string, state: KeyState];

/** A kind counts as lost if it had at least this many keys, and under a tenth of them remain. */
const KIND_KEYS_MIN = 10;
/** Each kind costs the cluster two requests. */
const KINDS_MAX = 150;
const KINDS_SHOWN = 3;

const isLost = (had: number, left: number): boolean => had >= KIND_KEYS_MIN && 10 * left < had;

function byKind(entries: Iterable<Entry>): ReadonlyMap<string, readonly Entry[]> {
  return Map.groupBy(entries, ([key]) => kindOf(key) ?? '');
}

/** Keys with a lease come and go, so their number says nothing. */
function lastingKinds(keys: KeyStates): ReadonlyMap<string, readonly Entry[]> {
  const kinds = byKind([...keys].filter(([, { hasLease }]) => !hasLease));
  return new Map([...kinds].filter(([kind]) => !isShortLived(kind)));
}

/** Returns the kinds of the backup that are worth counting in the cluster. */
export function kindsToCount({ keys }: BackupKeys): readonly string[] {
  return [...byKind(keys)]
    .filter(([kind, entries]) => kind !== '' && entries.length >= KIND_KEYS_MIN)
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([kind]) => kind)
    .sort((a, b) => Number(isKubernetesKind(b)) - Number(isKubernetesKind(a)))
    .slice(0, KINDS_MAX);
}

/** A revision lets the operator find a prefix that no report may show. */
function placeText(kind: string, [first]: readonly Entry[]): string {
  if (isKubernetesKind(kind)) return `under ${kind}`;
  return `like the one created at revision ${countText(first![1].createRevision)}`;
}

export function unansweredComparison(reason: string): Comparison {
  const results = Object.values(checks).map((check) => inconclusive(check, {}, reason));
  return { results, notes: [], warnings: [] };
}

export function skippedComparison(reason: string): Comparison {
  return {
    results: Object.values(checks).map((check) => skipped(check, reason)),
    notes: [],
    warnings: [],
  };
}

export function compareWithCluster(backup: BackupContents, live: LiveSample): Comparison {
  const older = [...live.keys].filter(([, state]) => state.createRevision <= backup.revision);
  const missing = older.filter((entry) => !isInBackup(entry, backup));
  const sharesMember = live.memberIds.some((id) => backup.memberIds.includes(id));
  // A restore gives all members new ids, but keeps the keys and their revisions.
  const sharesHistory = older.length > 0 && missing.length === 0;
  const notes = [comparedText(backup, live, older.length)];
  const warnings = live.silentUrls.map((url) => `${url} did not respond, so it was not compared`);
  if (!sharesMember && !sharesHistory) {
    if (live.gap !== undefined && missing.length === 0)
      return unansweredComparison(`the backup has none of the cluster's members, and ${live.gap}`);
    const observed =
      `it has none of the cluster's members, and ${historyText(older.length, missing.length)}; ` +
      'check the endpoint of the job that takes the backups';
    const others = skippedComparison('the backup is from another cluster').results.slice(1);
    return { results: [decided(checks.cluster, {}, { observed }), ...others], notes, warnings };
  }
  if (!sharesMember)
    notes.push('All members have changed since the backup, as in a restore, but the keys match.');
  const ahead =
    `the backup has revision ${countText(backup.revision)}, but the cluster has only reached ` +
    `${countText(live.revision)}, so it was rebuilt or has lost writes; keep this backup`;
  const [ofBackup, ofCluster] = [absentFromBackup(backup, live), absentFromCluster(backup, live)];
  const missingText = missing.length > 0 && missingKeysText(missing);
  const problem = (observed: string | false) => observed !== false && { observed };
  const results = [
    decided(checks.cluster, {}, false),
    decided(checks.revision, {}, problem(backup.revision > live.revision && ahead)),
    decided(checks.keys, {}, problem(missingText || ofBackup.loss), live.gap),
    decided(checks.liveKeys, {}, problem(ofCluster.loss), live.gap),
  ];
  if (ofBackup.warning && !missingText) warnings.push(ofBackup.warning);
  if (ofCluster.warning) warnings.push(ofCluster.warning);
  return { results, notes, warnings };
}

function isInBackup([key, live]: Entry, { keys, revision }: BackupContents): boolean {
  const saved = keys.get(key);
  if (saved?.createRevision !== live.createRevision) return false;
  const isSame = saved.modRevision === live.modRevision && saved.checksum === live.checksum;
  return isSame || live.modRevision > revision;
}

function comparedText(backup: BackupContents, live: LiveSample, compared: number): string {
  const keys = live.total === undefined ? 'is' : `has ${amountText(live.total, 'key')}`;
  return (
    `The observed cluster ${keys} at revision ${countText(live.revision)}, and the backup has ` +
    `${amountText(backup.keys.size, 'key')} at revision ${countText(backup.revision)}. ` +
    `The drill read ${amountText(live.keys.size, 'live key')}, and compared the ` +
    `${countText(compared)} that already existed at the backup's revision.`
  );
}

function historyText(older: number, missing: number): string {
  if (older === 0) return 'no key in common with it';
  return `${countText(missing)} of ${amountText(older, 'compared key')} are missing or differ`;
}

function missingKeysText(missing: readonly Entry[]): string {
  const parts = [...byKind(missing)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([kind, entries]) => `${amountText(entries.length, 'key')} ${placeText(kind, entries)}`);
  return (
    `at the backup's revision, the cluster had at least ${listed(parts, KINDS_SHOWN)} that the ` +
    'backup lacks or has with other contents. The backup is from a member that has lost data, or ' +
    'from an earlier cluster with the same addresses; run "crucible advise" with all endpoints'
  );
}

/** The kinds that one side lacks. A `loss` fails the drill, and a `warning` may be harmless. */
type Absence = Readonly<Record<'loss' | 'warning', string | false>>;

/** The keys of these kinds are newer than the backup. That is a loss only if they were deleted. */
function absentFromBackup(backup: BackupContents, live: LiveSample): Absence {
  const saved = byKind(backup.keys);
  const deleted = Map.groupBy(backup.deleted, kindOf);
  const [lost, added]: [string[], string[]] = [[], []];
  for (const [kind, entries] of lastingKinds(live.keys)) {
    const count = Math.max(entries.length, live.counts.get(kind) ?? 0);
    if (!isLost(count, saved.get(kind)?.length ?? 0)) continue;
    // The cluster has counted all keys with this prefix, which may include other kinds.
    const savedCount = sum(
      [...saved].map(([one, keys]) => (one.startsWith(kind) ? keys.length : 0)),
    );
    if (!isLost(count, savedCount)) continue;
    const wasWiped = isKubernetesKind(kind) && isLost(deleted.get(kind)?.length ?? 0, savedCount);
    // A controller that replaces its objects in batches gives them new names.
    const hasReturned = entries.some(([key]) => backup.deleted.has(key));
    const amount = `${countText(savedCount)} of the cluster's ${amountText(count, 'key')}`;
    (wasWiped && hasReturned ? lost : added).push(`${amount} ${placeText(kind, entries)}`);
  }
  const has = (parts: readonly string[]): string => `the backup has ${listed(parts, KINDS_SHOWN)}`;
  return {
    loss: lost.length > 0 && `${has(lost)}, which had been deleted at that time; take a new backup`,
    warning: added.length > 0 && `${has(added)}; the others were created after its revision`,
  };
}

/** Other applications than Kubernetes may empty a prefix on purpose, as that of a queue. */
function absentFromCluster(backup: BackupContents, live: LiveSample): Absence {
  const kinds = lastingKinds(backup.keys);
  const [lost, emptied]: [string[], string[]] = [[], []];
  for (const [kind, entries] of kinds) {
    const left = live.counts.get(kind);
    if (left === undefined || !isLost(entries.length, left)) continue;
    const amount = `${countText(left)} of the backup's ${amountText(entries.length, 'key')}`;
    (isKubernetesKind(kind) ? lost : emptied).push(`${amount} ${placeText(kind, entries)}`);
  }
  const all = sum([...kinds.values()].map((entries) => entries.length));
  if (live.total !== undefined && isLost(all, live.total))
    lost.unshift(`${amountText(live.total, 'key')} in all`);
  const has = (parts: readonly string[]): string => `the cluster has ${listed(parts, KINDS_SHOWN)}`;
  return {
    loss: lost.length > 0 && `${has(lost)}; keep this backup until you know why`,
    warning: emptied.length > 0 && has(emptied),
  };
}
