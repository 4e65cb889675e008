/** What a recovery drill measures, and how reports word it. */
import { quotaLevelOf } from '../../src/etcd/advice/databaseRules';
import { RETAINED_BYTES_MIN, type LiveKeys } from '../../src/etcd/advice/retention';
import type { AdviceLevel } from '../../src/etcd/advice/ruleInput';
import { amountText, bytesText, countText, durationText } from '../../src/etcd/advice/text';
import type { CliInvocation } from './invocation';

export const timedSteps = [
  'restore',
  'failover',
  'catch-up',
  'replace',
  'defragment',
  'restart',
] as const;
export type TimedStep = (typeof timedSteps)[number];

/** The objects that no healthy Kubernetes cluster loses all at once, unlike its pods or jobs. */
export const kubernetesKinds: readonly string[] = [
  'secrets',
  'configmaps',
  'deployments',
  'statefulsets',
  'daemonsets',
  'services',
  'ingress',
  'namespaces',
  'serviceaccounts',
  'persistentvolumes',
  'persistentvolumeclaims',
  'clusterroles',
  'clusterrolebindings',
];

/** A daily job may miss one day. */
export const AGE_HOURS_DEFAULT = 48;

/** The file that a drill has taken as the backup. Its age is that at the time of the drill. */
export interface BackupFile {
  readonly path: string;
  readonly modifiedAt: string;
  readonly ageSeconds: number;
  /** Set by `--max-age`. */
  readonly ageSecondsMax?: number | undefined;
}

export interface DrillFigures {
  readonly revision: number;
  readonly keys: number;
  /** Older versions did not store this count, nor that of the objects by their kind. */
  readonly unleasedKeys?: number;
  readonly objects?: Readonly<Record<string, number>>;
  /** Set by `--min-keys`. */
  readonly keysMin?: number | undefined;
  /** The large value that fills the Raft log most, and the entries that etcd keeps in memory. */
  readonly rewritten?:
    | Readonly<Record<'valueBytes' | 'writes' | 'share' | 'logEntries', number>>
    | undefined;
  /** What all large, rewritten values add to an average entry. Older versions did not store it. */
  readonly entryBytes?: number | undefined;
  readonly databaseBytes: number;
  /** Set if live keys fill the database. Only the prefix of a kind of Kubernetes is stored. */
  readonly liveKeys?: LiveKeys | undefined;
  /** What the choice of the file and the comparison with the live cluster have noticed. */
  readonly warnings?: readonly string[] | undefined;
  /** Undefined if the flags disable the quota. */
  readonly quotaBytes?: number | undefined;
  /** The peak of any member's anonymous memory, where that can be measured. */
  readonly memoryBytes?: number | undefined;
  /** The time of each step that has finished. */
  readonly seconds: Readonly<Partial<Record<TimedStep, number>>>;
}

export const DRILL_TARGET = 'backup';

/** A drill that ends early has no figures, so its command identifies it. */
export function isDrill({ invocation }: { readonly invocation?: CliInvocation }): boolean {
  return invocation?.name === 'rehearse';
}

/** Whether a run is about the operator's backup or live cluster, and not about a build. */
export function isOfOwnData(run: { readonly invocation?: CliInvocation }): boolean {
  return isDrill(run) || run.invocation?.name === 'advise';
}

export function backupLine({ path, ageSeconds }: BackupFile): string {
  return `The backup is ${path}, which is ${durationText(ageSeconds)} old.`;
}

export function drillLines(figures: DrillFigures): readonly string[] {
  const { keys, unleasedKeys = keys, revision, databaseBytes, memoryBytes, seconds } = figures;
  const unleased = unleasedKeys === keys ? '' : `, ${countText(unleasedKeys)} without a lease`;
  const times = Object.entries(seconds).map(
    ([step, time]) => `${step} ${time.toFixed(time < 1 ? 2 : 1)} s`,
  );
  return [
    `The backup has ${amountText(keys, 'key')} at revision ${countText(revision)}${unleased}. ` +
      `Its database has ${bytesText(databaseBytes)}, ${quotaShareText(figures)}.`,
    `Times on this machine, which may differ from your cluster's: ${times.join(', ')}.`,
    ...(memoryBytes === undefined
      ? []
      : [`A member used up to ${bytesText(memoryBytes)} of memory, besides the page cache.`]),
  ];
}

function quotaShareText({ databaseBytes, quotaBytes }: DrillFigures): string {
  if (quotaBytes === undefined) return 'and no quota';
  const percent = ((100 * databaseBytes) / quotaBytes).toFixed(1);
  return `${percent}% of the quota of ${bytesText(quotaBytes)}`;
}

/** Says what is wrong with the age of a backup, if anything is. */
export function ageProblemOf(file: BackupFile): string | undefined {
  const { ageSeconds, ageSecondsMax = AGE_HOURS_DEFAULT * 3_600 } = file;
  if (ageSeconds <= ageSecondsMax) return undefined;
  return (
    `the backup is ${durationText(ageSeconds)} old, and --max-age is ` +
    `${durationText(ageSecondsMax)}; check the job that takes the backups`
  );
}

export function quotaRemedyOf({ liveKeys }: DrillFigures): string {
  if (liveKeys === undefined) return 'compact and defragment, or raise --quota-backend-bytes';
  const cause =
    liveKeys.prefix === undefined
      ? 'live keys fill it ("crucible advise" on the live cluster names their prefix)'
      : `live keys under ${liveKeys.prefix} fill it`;
  return `${cause}, so delete unneeded ones, or raise --quota-backend-bytes`;
}

export function quotaProblemOf(figures: DrillFigures, level: AdviceLevel): string | undefined {
  const { databaseBytes, quotaBytes = Infinity } = figures;
  // A database that is at its quota fails the drill itself.
  if (quotaLevelOf(databaseBytes, quotaBytes) !== level || databaseBytes >= quotaBytes)
    return undefined;
  return (
    `the database takes ${quotaShareText(figures)}, and at 100% etcd rejects all writes; ` +
    quotaRemedyOf(figures)
  );
}

/** A restored member starts with an empty Raft log, so its memory says nothing about this. */
export function logProblemOf(
  { rewritten, entryBytes }: DrillFigures,
  limitBytes: number = RETAINED_BYTES_MIN,
): string | undefined {
  if (rewritten === undefined) return undefined;
  const { valueBytes, writes, share, logEntries } = rewritten;
  const logBytes = logEntries * (entryBytes ?? share * valueBytes);
  if (logBytes < limitBytes) return undefined;
  return (
    `a large value of ${bytesText(valueBytes)} was written ${amountText(writes, 'time')}, in ` +
    `${Number((100 * share).toPrecision(2))}% of the revisions since its creation. etcd keeps up ` +
    `to ${countText(logEntries)} entries in memory, so the Raft log of a live member would hold ` +
    `${bytesText(logBytes)} of such values. "crucible advise" on the live cluster names the key ` +
    'and a remedy'
  );
}

/** Returns the warnings that fail no night. */
export function drillWarnings(figures: DrillFigures): readonly string[] {
  const { warnings = [] } = figures;
  const problems = [quotaProblemOf(figures, 'warning'), logProblemOf(figures), ...warnings];
  return problems.flatMap((problem) => (problem ? `Warning: ${problem}.` : []));
}

/** Returns the warnings of a single drill for which a night fails. */
export function nightWarnings(figures: DrillFigures, file: BackupFile): readonly string[] {
  const { unleasedKeys = 0, keysMin = 0 } = figures;
  const tooFew =
    unleasedKeys < keysMin &&
    `the backup has fewer keys without a lease than --min-keys ${countText(keysMin)}`;
  const problems = [ageProblemOf(file), quotaProblemOf(figures, 'limit'), tooFew];
  return problems.flatMap((problem) => (problem ? `Warning: ${problem}. This fails a night.` : []));
}
