/** The builds of a nightly job: how two of them differ, and which rerun replaces a run. */
import { isOfOwnData } from '../result/drills';
import { optionValue } from '../result/invocation';
import type { StoredRun } from '../result/storedRuns';

/** The start of the `--baseline` of a nightly job. */
export const ACCEPTED_PREFIX = 'accepted:';

export interface NightlyBuild {
  /** The beginning of the binary's SHA-256. */
  readonly binary: string;
  readonly flags: readonly string[];
}

/** Returns `sinceAccepted`. Stored nights identify a build by it, so its form must not change. */
export function changesBetween(old: NightlyBuild, now: NightlyBuild): readonly string[] {
  return (['binary', 'flags'] as const).flatMap((part) => {
    const [before, after] = [old, now].map((build) => [build[part]].flat().join(' ') || 'none');
    return before === after ? [] : `${part}: ${before} → ${after}`;
  });
}

/** Shortens an entry of `sinceAccepted` to the flags that differ. */
export function describeChange(stored: string): string {
  const sides = /^flags: (.*) → (.*)$/.exec(stored)?.slice(1);
  if (sides === undefined) return stored;
  const [before, after] = sides.map((side) => {
    const flags = side === 'none' ? [] : side.split(' ');
    return new Map(flags.map((flag) => [flag.split('=')[0], flag]));
  });
  const changes = [...new Set([...before!.keys(), ...after!.keys()])].flatMap((name) => {
    const [old, now] = [before!.get(name), after!.get(name)];
    if (old === now) return [];
    if (old === undefined) return `added ${now}`;
    return now === undefined ? `removed ${old}` : `${old} → ${now}`;
  });
  return changes.join(', ') || 'only the order of the flags';
}

/** Whether `nightly` has stored this run for the steps that it could not complete. */
export function isGap({ invocation }: StoredRun): boolean {
  return invocation?.name === 'nightly';
}

/** Whether both check one cluster's own data, or the same tests against one accepted build. */
export function isSameJob(a: StoredRun, b: StoredRun): boolean {
  return jobOf(a) !== undefined && jobOf(a) === jobOf(b);
}

function jobOf(run: StoredRun): string | undefined {
  const { invocation, target, shard } = run;
  if (isOfOwnData(run)) return run.label;
  const baseline = invocation && optionValue(invocation, '--baseline');
  if (!baseline?.startsWith(ACCEPTED_PREFIX)) return undefined;
  return JSON.stringify([
    baseline,
    target.clusterName,
    run.title,
    invocation!.operands,
    shard?.index,
  ]);
}

function hasSameBuild(a: StoredRun, b: StoredRun): boolean {
  const buildOf = ({ baseline, invocation }: StoredRun): string =>
    JSON.stringify([baseline?.sinceAccepted, optionValue(invocation!, '--etcd-flags')]);
  return buildOf(a) === buildOf(b);
}

/** A rerun of the same build replaces nothing, or enough retries would hide any race. */
export function replaces(later: StoredRun, earlier: StoredRun): boolean {
  // `nightly` stores its incomplete steps last, so a later run belongs to a new attempt.
  if (isGap(earlier)) return true;
  if (!isSameJob(later, earlier)) return false;
  if (isOfOwnData(later) || earlier.baseline === undefined) return true;
  // A run that ended before its comparison does not say which build it had.
  return later.baseline !== undefined && !hasSameBuild(later, earlier);
}
