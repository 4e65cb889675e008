/**
 * Groups duplicate failures, so that each is investigated only once.
 *
 * Findings on real clusters match if they have the same signature and target. Other failures match
 * if they fail the same check on the same target and one plan's traits (its kinds of faults and
 * operations) are a subset of the other's, since extra ones are noise left by shrinking. Unshrunk
 * failures join the oldest group of their check. Groups bisected to the same build are merged, as
 * one bug can show in unrelated plans. The order of the results does not matter.
 */
import { currentName } from '../../../reports/defects/upstream';
import type { FoundFailure, JobRecord, MeasuredFinding } from './record';
import { addTo } from '../../base/helpers/lists';

export interface FailureGroup {
  /** Id of the group. It is stable, unless an older failure of the same group arrives later. */
  readonly id: string;
  readonly target: string;
  readonly promise: string;
  readonly title: string;
  /** The names by which known.yaml can refer to this defect; the first is its signature. */
  readonly signatures?: readonly string[];
  /** The distinct sizes that its jobs have measured, if it has a size. */
  readonly measured?: readonly MeasuredFinding[];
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
      const name = currentName(failure.signatures?.[0] ?? `check ${failure.promise}`);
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
  const shrunk = failures.flatMap(({ traits }) => (traits ? [[...new Set(traits)].sort()] : []));
  const sets = [...new Map(shrunk.map((traits) => [traits.join('\n'), traits])).values()];
  if (sets.length === 0) return [{ traits: [], failures }];
  const minimalSets = sets
    .filter((set) => !sets.some((other) => other.length < set.length && isSubset(other, set)))
    // Sort the largest sets first, so that a failure joins the most specific set it contains.
    .sort((a, b) => b.length - a.length || compare(a.join('\n'), b.join('\n')));
  // Unshrunk failures join the group of the first shrunk one.
  const groups = Map.groupBy(failures, ({ traits = sets[0]! }) =>
    minimalSets.find((set) => isSubset(set, traits)),
  );
  return minimalSets.map((traits) => ({ traits, failures: groups.get(traits)! }));
}

/** Merges groups whose failures were bisected to the same build. */
function joinByBuild(buckets: readonly FailureBucket[]): readonly FailureBucket[] {
  const byBuild = Map.groupBy(buckets, (bucket) => {
    const since = bucket.failures.find((occurrence) => occurrence.since !== undefined)?.since;
    // Do not merge on a build name that ends in "?": an earlier build may have the bug too.
    return since === undefined || since.endsWith('?') ? bucket : since;
  });
  return [...byBuild.values()].map((same) => same.reduce(mergeBuckets));
}

/** Merges two groups, keeping the faults and operations of the group that was seen first. */
function mergeBuckets(a: FailureBucket, b: FailureBucket): FailureBucket {
  const failures = [...a.failures, ...b.failures].sort(byAge);
  return { traits: a.failures.includes(failures[0]!) ? a.traits : b.traits, failures };
}

function isSubset(small: readonly string[], large: readonly string[]): boolean {
  return small.every((trait) => large.includes(trait));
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
  const sizes = failures.flatMap((occurrence) => occurrence.measured ?? []);
  const measured = [...new Map(sizes.map((one) => [JSON.stringify(one), one])).values()];
  return {
    id: `${record.job}#${first.number}`,
    target: nameOf(record.target),
    promise,
    title,
    ...(signatures.length > 0 && { signatures }),
    ...(measured.length > 0 && { measured }),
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

function byAge({ record: a }: Occurrence, { record: b }: Occurrence): number {
  return compare(`${a.at} ${a.job}`, `${b.at} ${b.job}`);
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
