/**
 * Determines which operations created and observed each revision, and checks that no revision is
 * created twice and that revisions respect real time.
 */

import { addTo } from '../../src/base/helpers/lists';
import { sameValue, type WatchedChange } from '../../src/history';
import type { Partition } from '../checker/decider';
import { namesIn } from '../deciders';
import {
  NONE,
  type KeyChange,
  type RevisionConflict,
  type RevisionedStore,
  type RevisionRole,
} from './revisionedStore';

export interface RevisionPlan {
  /** The highest revision in any response. */
  readonly last: number;
  /** The operation that created each revision; NONE where it is unknown. */
  readonly writers: Int32Array;
  /** Reads sorted by revision; those of revision r are at indexes starts[r] to starts[r + 1]. */
  readonly observers: Int32Array;
  readonly starts: Int32Array;
  readonly roles: readonly RevisionRole[];
  /** For revisions without a known writer: the changes that watches or reads observed. */
  readonly traces: ReadonlyMap<number, readonly KeyChange[]>;
  /** The watch history covers all changes up to this revision. */
  readonly watchedRev: number;
  readonly unknown: readonly number[];
  /** Number of possible assignments of writers to revisions, of which this plan is one. */
  readonly variants: number;
}

/** Above this initial revision, arrays indexed by revision cost more than a general search. */
const INITIAL_REVISION_MAX = 10_000_000;

/** Maps each revision to its writer and readers; undefined if revisions are absent or too large. */
export function makePlan(
  part: Partition,
  store: RevisionedStore,
  watch: readonly WatchedChange[],
  variant: number,
): RevisionPlan | RevisionConflict | undefined {
  if (store.initialRevision > INITIAL_REVISION_MAX) return undefined;
  const { operations } = part;
  const count = operations.length;
  // A single pass over the operations fills the arrays that the rest of the plan uses.
  const roles = new Array<RevisionRole>(count);
  const revs = new Int32Array(count);
  const mods = new Int32Array(count).fill(NONE);
  const unknown: number[] = [];
  let last = store.initialRevision;
  let lastOperation = NONE;
  for (let i = 0; i < count; i++) {
    const operation = operations[i]!;
    const role = store.role(operation);
    if (role === 'unplaced') return undefined;
    roles[i] = role;
    if (role === 'unknown') unknown.push(i);
    if (!hasRevision(role)) continue;
    revs[i] = operation.rev!;
    mods[i] = store.readModRevision?.(operation) ?? NONE;
    if (operation.rev! > last) {
      last = operation.rev!;
      lastOperation = i;
    }
  }
  if (last - store.initialRevision > 4 * count + watch.length) {
    const why = `it carries revision ${last}, but ${count} operations cannot create that many`;
    return { culprit: lastOperation, involved: [], why };
  }
  const writers = new Int32Array(last + 1).fill(NONE);
  const conflict = recordWriters(part, store, roles, writers);
  if (conflict !== undefined) return conflict;
  const variants = chooseWriters({ part, store, watch, roles, revs, writers, unknown }, variant);
  const { observers, starts } = sortObservers(roles, revs, last);
  const watchedRev = watch.reduce((max, { rev }) => Math.max(max, rev), 0);
  const traces = collectTraces(part, store, writers, mods, watch);
  return { last, writers, observers, starts, roles, traces, watchedRev, unknown, variants };
}

function hasRevision(role: RevisionRole): boolean {
  return role === 'change' || role === 'observe' || role === 'either' || role === 'stale';
}

function recordWriters(
  { operations }: Partition,
  store: RevisionedStore,
  roles: readonly RevisionRole[],
  writers: Int32Array,
): RevisionConflict | undefined {
  for (let i = 0; i < operations.length; i++) {
    if (!hasRevision(roles[i]!)) continue;
    // Read the revision from the operation: a very negative one overflows the Int32Array `revs`.
    const rev = operations[i]!.rev!;
    const lowest = store.initialRevision + (roles[i] === 'change' ? 1 : 0);
    if (rev < lowest) {
      return { culprit: i, involved: [], why: `its revision ${rev} is below ${lowest}` };
    }
    if (roles[i] !== 'change') continue;
    const writer = writers[rev]!;
    if (writer !== NONE) {
      const other = operations[writer]!;
      const name = `${store.describe(other)} by process ${other.process}`;
      return { culprit: i, involved: [writer], why: `revision ${rev} was created by ${name}` };
    }
    writers[rev] = i;
  }
  return undefined;
}

/** Sorts the reads by revision with a counting sort, which preserves their call order. */
function sortObservers(
  roles: readonly RevisionRole[],
  revs: Int32Array,
  last: number,
): Pick<RevisionPlan, 'observers' | 'starts'> {
  const starts = new Int32Array(last + 2);
  const isObserver = (i: number): boolean => roles[i] === 'observe' || roles[i] === 'stale';
  for (let i = 0; i < roles.length; i++) {
    if (isObserver(i)) starts[revs[i]! + 1]!++;
  }
  for (let rev = 0; rev <= last; rev++) starts[rev + 1]! += starts[rev]!;
  const observers = new Int32Array(starts[last + 1]!);
  const next = starts.slice();
  for (let i = 0; i < roles.length; i++) {
    if (isObserver(i)) observers[next[revs[i]!]!++] = i;
  }
  return { observers, starts };
}

function collectTraces(
  part: Partition,
  store: RevisionedStore,
  writers: Int32Array,
  mods: Int32Array,
  watch: readonly WatchedChange[],
): Map<number, KeyChange[]> {
  const traces = new Map<number, KeyChange[]>();
  if (writers.indexOf(NONE, store.initialRevision + 1) === -1) return traces;
  const addTrace = (rev: number, { key, value }: KeyChange): void => {
    if (rev <= store.initialRevision || rev >= writers.length || writers[rev] !== NONE) return;
    const trace = traces.get(rev);
    if (trace === undefined) traces.set(rev, [{ key, value }]);
    else if (!trace.some((change) => change.key === key && sameValue(change.value, value))) {
      trace.push({ key, value });
    }
  };
  for (const { rev, key, value } of watch) addTrace(rev, { key, value: value ?? undefined });
  for (let i = 0; i < mods.length; i++) {
    // Fast path: a single-key read adds nothing if the writer of its mod revision is known.
    const mod = mods[i]!;
    if (mod !== NONE && (mod === 0 || writers[mod] !== NONE)) continue;
    const operation = part.operations[i]!;
    if (operation.outcome !== 'ok') continue;
    for (const observation of store.observations(operation)) addTrace(observation.mod, observation);
  }
  return traces;
}

/** Yields the operations that have a revision, in revision order. */
export function* inRevisionOrder({
  last,
  writers,
  observers,
  starts,
}: RevisionPlan): Generator<number> {
  for (let rev = 0; rev <= last; rev++) {
    if (writers[rev] !== NONE) yield writers[rev]!;
    for (let at = starts[rev]!; at < starts[rev + 1]!; at++) yield observers[at]!;
  }
}

/**
 * Checks that revision order respects real time. Reads of one revision may be in any order, and a
 * serializable read only has to follow the creation of its revision.
 */
export function realTimeConflict(
  part: Partition,
  store: RevisionedStore,
  plan: RevisionPlan,
): RevisionConflict | undefined {
  const { call, ret, operations } = part;
  const { writers, observers, starts, roles, last } = plan;
  const describe = namesIn(part, (operation) => store.describe(operation));
  const conflictOf = (i: number, before: number): RevisionConflict => ({
    culprit: before,
    involved: [i],
    why:
      `its response has revision ${operations[before]!.rev}, but ${describe(i)}, which has ` +
      `revision ${operations[i]!.rev}, had returned before it was called`,
  });
  const later = (a: number, b: number): number => (a === NONE || call[b]! > call[a]! ? b : a);
  let latest = NONE;
  let latestWriter = NONE;
  for (let rev = 0; rev <= last; rev++) {
    const writer = writers[rev]!;
    if (writer !== NONE) {
      if (latest !== NONE && ret[writer]! < call[latest]!) return conflictOf(writer, latest);
      latest = later(latest, writer);
      latestWriter = later(latestWriter, writer);
    }
    const before = latest;
    for (let at = starts[rev]!; at < starts[rev + 1]!; at++) {
      const observer = observers[at]!;
      const bound = roles[observer] === 'stale' ? latestWriter : before;
      if (bound !== NONE && ret[observer]! < call[bound]!) return conflictOf(observer, bound);
      if (roles[observer] !== 'stale') latest = later(latest, observer);
    }
  }
  return undefined;
}

/** Returns, per revision, the earliest time at which a response proved that it existed. */
export function deadlinesOf({ ret }: Partition, plan: RevisionPlan): Float64Array {
  const { writers, observers, starts, last } = plan;
  const deadlines = new Float64Array(last + 2).fill(Infinity);
  for (let rev = last; rev >= 0; rev--) {
    let earliest = deadlines[rev + 1]!;
    if (writers[rev] !== NONE) earliest = Math.min(earliest, ret[writers[rev]!]!);
    for (let at = starts[rev]!; at < starts[rev + 1]!; at++) {
      earliest = Math.min(earliest, ret[observers[at]!]!);
    }
    deadlines[rev] = earliest;
  }
  return deadlines;
}

export interface WriterChoice {
  readonly part: Partition;
  readonly store: RevisionedStore;
  readonly watch: readonly WatchedChange[];
  /** Whether each operation created or only read its revision; `chooseWriters` resolves ties. */
  readonly roles: RevisionRole[];
  readonly revs: Int32Array;
  /** The operation that created each revision; `chooseWriters` adds its choices here. */
  readonly writers: Int32Array;
  /** The indeterminate operations. */
  readonly unknown: readonly number[];
}

/**
 * Chooses which operation created a revision if responses are ambiguous, as for revocations. Picks
 * the `variant`th way to do so, and returns the number of ways, or Infinity.
 */
function chooseWriters(choice: WriterChoice, variant: number): number {
  const { part, roles, revs, writers, store, unknown } = choice;
  const first = roles.indexOf('either');
  if (first === -1) return 1;
  const deleted = deletionsOf(choice);
  const mayDelete = (i: number, keys: readonly string[] = []): boolean =>
    keys.every((key) => store.mayDelete?.(part.operations[i]!, key) ?? true);
  const canBeWriter = (i: number, keys: readonly string[] | undefined): boolean => {
    if (keys !== undefined) return keys.length > 0 && mayDelete(i, keys);
    return !store.mayDelete || store.possibleChanges(part.operations[i]!).length > 0;
  };
  const candidates = new Map<number, number[]>();
  for (let i = first; i < roles.length; i++) {
    if (roles[i] !== 'either') continue;
    roles[i] = 'observe';
    const rev = revs[i]!;
    const hasNoWriter = rev > store.initialRevision && writers[rev] === NONE;
    if (!hasNoWriter || !canBeWriter(i, deleted(rev))) continue;
    addTo(candidates, rev, i);
  }
  let variantCount = 1;
  for (const [rev, eligible] of candidates) {
    if (unknown.some((i) => mayDelete(i, deleted(rev)))) eligible.push(NONE);
    const chosen = eligible[Math.floor(variant / variantCount) % eligible.length]!;
    variantCount *= eligible.length;
    if (chosen === NONE) continue;
    roles[chosen] = 'change';
    writers[rev] = chosen;
  }
  return store.mayDelete === undefined ? Infinity : variantCount;
}

/** Returns a lookup of the keys that a revision deleted: none for a put, undefined if unknown. */
function deletionsOf({
  part,
  store,
  watch,
}: WriterChoice): (rev: number) => readonly string[] | undefined {
  const byRevision = new Map<number, string[]>();
  const puts = new Set<number>();
  for (const operation of part.operations) {
    if (operation.outcome !== 'ok') continue;
    for (const { mod, value } of store.observations(operation))
      if (value !== undefined) puts.add(mod);
  }
  for (const { rev, key, value } of watch) {
    if (value !== null && value !== undefined) puts.add(rev);
    addTo(byRevision, rev, key);
  }
  const last = watch.at(-1)?.rev ?? 0;
  return (rev) => {
    if (puts.has(rev)) return [];
    return rev > last ? undefined : (byRevision.get(rev) ?? []);
  };
}
