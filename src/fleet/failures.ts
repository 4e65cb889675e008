/**
 * Groups duplicate failures, so that each is investigated only once.
 *
 * Findings on real clusters match if they have the same signature and target. Other failures match
 * if they fail the same check on the same target and one plan's traits (its kinds of faults and
 * operations) are a subset of the other's, since extra ones are noise left by shrinking. Unshrunk
 * failures join the oldest group of their check. Groups bisected to the same build are merged, as
 * one bug can show in unrelated plans. The order of the results does not matter.
 */
import type { FoundFailure, JobRecord } from './record';
import { addTo } from '../basics/lists';

export interface FailureGroup {
  /** Id of the group. It is stable, unless an older failure of the same group arrives later. */
  readonly id: string;
  readonly target: string;
  readonly promise: string;
  readonly title: string;
  /** The names by which known.yaml can refer to this defect; the first is its signature. */
  readonly signatures?: readonly string[];
  /** Kinds of faults and operations that its failing runs share (if merged, the oldest group's). */
  readonly traits: readonly string[];
  readonly firstAt: string;
  readonly lastAt: string;
  /** Number of seeds and runs that failed this way. */
  readonly times: number;
  /** Number of times that the failure was reproduced in a rerun. */
  readonly repeated: number;
  /** The earliest build known to have the failure. */
  readonly since: string;
  /** Whether `since` was found by bisection; otherwise it is the build that first failed. */
  readonly isSearched: boolean;
  /** Machines on which the failure occurred. */
  readonly hosts: readonly string[];
  readonly repeat: string;
  readonly run?: string;
  /** For a known failure: why it is expected, and until when. */
  readonly known?: string;
}

interface Occurrence extends FoundFailure {
  readonly record: JobRecord;
  /** One-based position of the failure in its record. */
  readonly number: number;
}

/** Failures of one check that need the same minimal set of faults and operations. */
interface FailureBucket {
  readonly traits: readonly string[];
  readonly failures: readonly Occurrence[];
}

/** Groups the failures of `records`, which must have one record per job. */
export function groupFailures(records: readonly JobRecord[]): readonly FailureGroup[] {
  const byCheck = new Map<string, Occurrence[]>();
  for (const record of records) {
    // Skip canary jobs: they run a deliberately planted bug, so their failures are expected.
    if (record.failures === undefined || record.kind === 'canary') continue;
    for (const [i, failure] of record.failures.entries()) {
      const name = failure.signatures?.[0] ?? `check ${failure.promise}`;
      const key = `${nameOf(record.target)}\n${name}`;
      addTo(byCheck, key, { ...failure, record, number: i + 1 });
    }
  }
  return [...byCheck.values()]
    .flatMap((failures) => joinByBuild(splitByTraits(failures.sort(byAge))))
    .map(toGroup)
    .sort((a, b) => compare(a.firstAt, b.firstAt) || compare(a.id, b.id));
}

/** Strips the version from a target, so that an upgrade does not make an old failure look new. */
function nameOf(target: string): string {
  return target.split(' ', 1)[0]!;
}

/** Splits the failures of one check (oldest first) by the faults and operations they need. */
function splitByTraits(failures: readonly Occurrence[]): readonly FailureBucket[] {
  if (failures[0]!.signatures !== undefined) {
    // Real-cluster runs are not shrunk, so keep one group: their faults may be unrelated to it.
    const isCommonTrait = (trait: string): boolean =>
      failures.every((occurrence) => occurrence.traits?.includes(trait));
    return [{ traits: (failures[0]!.traits ?? []).filter(isCommonTrait).sort(), failures }];
  }
  const traitSets = new Map<string, ReadonlySet<string>>();
  for (const { traits } of failures) {
    if (traits !== undefined) traitSets.set(keyOf(traits), new Set(traits));
  }
  const allSets = [...traitSets.values()];
  const minimalSets = allSets.filter(
    (set) => !allSets.some((other) => other !== set && isProperSubset(other, set)),
  );
  if (minimalSets.length === 0) return [{ traits: [], failures }];
  const buckets = minimalSets.map((set) => ({
    traits: [...set].sort(),
    failures: [] as Occurrence[],
  }));
  // Sort the largest sets first, so that a failure joins the most specific set it contains.
  buckets.sort(
    (a, b) => b.traits.length - a.traits.length || compare(keyOf(a.traits), keyOf(b.traits)),
  );
  const bucketOf = new Map(
    [...traitSets].map(([key, set]) => [
      key,
      buckets.find(({ traits }) => traits.every((t) => set.has(t)))!,
    ]),
  );
  // Unshrunk failures join the group of the first shrunk one.
  const defaultBucket = bucketOf.get(
    keyOf(failures.find(({ traits }) => traits !== undefined)!.traits!),
  )!;
  for (const failure of failures) {
    const { traits } = failure;
    (traits === undefined ? defaultBucket : bucketOf.get(keyOf(traits))!).failures.push(failure);
  }
  return buckets;
}

/** Merges groups whose failures were bisected to the same build. */
function joinByBuild(buckets: readonly FailureBucket[]): readonly FailureBucket[] {
  const mergedBuckets = new Map<string | FailureBucket, FailureBucket>();
  for (const bucket of buckets) {
    const since = bucket.failures.find((occurrence) => occurrence.since !== undefined)?.since;
    // Do not merge on a build name that ends in "?": an earlier build may have the bug too.
    const key = since === undefined || since.endsWith('?') ? bucket : since;
    const other = mergedBuckets.get(key);
    if (other === undefined) mergedBuckets.set(key, bucket);
    else mergedBuckets.set(key, mergeBuckets(other, bucket));
  }
  return [...mergedBuckets.values()];
}

/** Merges two groups, keeping the faults and operations of the group that was seen first. */
function mergeBuckets(a: FailureBucket, b: FailureBucket): FailureBucket {
  const failures = [...a.failures, ...b.failures].sort(byAge);
  return { traits: a.failures.includes(failures[0]!) ? a.traits : b.traits, failures };
}

function isProperSubset(small: ReadonlySet<string>, large: ReadonlySet<string>): boolean {
  return small.size < large.size && [...small].every((trait) => large.has(trait));
}

function toGroup({ traits, failures }: FailureBucket): FailureGroup {
  const first = failures[0]!;
  // Pick the best example: the failure with the smallest shrunk plan whose files were kept.
  const sizeOf = ({ traits: planTraits, run }: Occurrence): number =>
    (planTraits?.length ?? 1_000) + (run === undefined ? 10_000 : 0);
  const bestExample = failures.reduce((a, b) => (sizeOf(b) < sizeOf(a) ? b : a));
  const bisected = failures.find(({ since }) => since !== undefined);
  // Do not count reruns and bisections, which only repeat failures that were already counted.
  const originals = failures.filter(({ record }) => !isFollowUp(record));
  const { record, promise, title } = first;
  const signatures = [...new Set(failures.flatMap((occurrence) => occurrence.signatures ?? []))];
  return {
    id: `${record.job}#${first.number}`,
    target: nameOf(record.target),
    promise,
    title,
    ...(signatures.length > 0 && { signatures }),
    traits,
    firstAt: record.at,
    lastAt: failures.at(-1)!.record.at,
    times: originals.reduce((sum, { times }) => sum + times, 0),
    repeated: failures.filter(({ record: { isAgain } }) => isAgain === true).length,
    since: bisected?.since ?? record.build,
    isSearched: bisected !== undefined,
    hosts: [...new Set(failures.map((occurrence) => occurrence.record.host))].sort(),
    repeat: bestExample.repeat,
    ...(bestExample.run !== undefined && { run: bestExample.run }),
  };
}

export function isFollowUp({ kind, isAgain }: JobRecord): boolean {
  return kind === 'bisect' || isAgain === true;
}

function byAge(a: Occurrence, b: Occurrence): number {
  return compare(ageSortKey(a), ageSortKey(b));
}

function ageSortKey({ record }: Occurrence): string {
  return `${record.at} ${record.job}`;
}

function keyOf(traits: readonly string[]): string {
  return [...new Set(traits)].sort().join('\n');
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
