/**
 * Checks linearizability in one pass (a "sweep") for histories whose responses carry revisions.
 *
 * Revisions fix the order of all changes, so the only possible linearization is: changes by
 * revision, each followed by its observers (Gibbons and Korach 1997, section 4). The sweep replays
 * that order and checks responses and real time. Indeterminate writes fill the revision gaps.
 *
 * Only an unobserved gap leaves a choice. If the sweep fails in a way that depends on such a
 * choice, `GapBacktracking` tries the others. The last resort is the general search, with the known
 * order imposed as real time.
 */

import { addTo } from '../../src/base/helpers/lists';
import { sameValue, formatValue, type Operation, type WatchedChange } from '../../src/history';
import type { Budget } from '../checker/budget';
import { NEVER, type Decider, type Decision, type Partition } from '../checker/decider';
import { countWhile } from '../../src/base/helpers/countWhile';
import { failureOf } from '../deciders';
import { GapAssignment } from './revisionAssignment';
import { GapBacktracking } from './revisionBacktracking';
import { GapFiller } from './revisionGaps';
import {
  deadlinesOf,
  inRevisionOrder,
  makePlan,
  realTimeConflict,
  type RevisionPlan,
} from './revisionPlan';
import {
  NONE,
  type KeyChange,
  type RevisionConflict,
  type RevisionedStore,
} from './revisionedStore';

const METHOD = 'revisions';
const INVOLVED_MAX = 4;
/** If writers can be assigned to revisions in more ways than this, only one way is tried. */
const WRITER_CHOICES_MAX = 32;

/** Builds a checker that replays revision order. `watch`: all recorded changes, if any. */
export function revisionsDecider(
  store: RevisionedStore,
  watch: readonly WatchedChange[] = [],
): Decider {
  return (part, budget) => {
    const plan = makePlan(part, store, watch, 0);
    if (plan === undefined) return undefined;
    if ('why' in plan) return failWith({ part, store }, plan);
    const decideBy = (plan: RevisionPlan): Decision | undefined =>
      decidePlan({ part, store, plan, budget, deadlines: deadlinesOf(part, plan) });
    const decision = decideBy(plan);
    if (plan.variants === 1 || decision?.verdict === 'ok') return decision;
    if (plan.variants > WRITER_CHOICES_MAX) return undefined;
    // The writers of ambiguous revisions were a guess, so try the other assignments.
    for (let variant = 1; variant < plan.variants; variant++) {
      const retry = decideBy(makePlan(part, store, watch, variant) as RevisionPlan);
      if (retry?.verdict !== 'fail') return retry;
    }
    return decision;
  };
}

/** One attempt to decide a partition, with one assignment of its ambiguous revisions. */
interface Task {
  readonly part: Partition;
  readonly store: RevisionedStore;
  readonly plan: RevisionPlan;
  readonly budget: Budget;
  readonly deadlines: Float64Array;
}

function decidePlan(task: Task): Decision | undefined {
  const { part, store, plan } = task;
  const conflict = realTimeConflict(part, store, plan) ?? store.extraConflict?.(part);
  if (plan.variants <= WRITER_CHOICES_MAX)
    return conflict ? failWith(task, conflict) : decide(task);
  // The other assignments will not be tried, so only a pass is conclusive.
  const decision = conflict ? undefined : sweep(task);
  return decision?.verdict === 'ok' ? decision : undefined;
}

/** Decides the history: directly if each revision's change is known, else by assigning writers. */
function decide(task: Task): Decision {
  const { part, store, plan, budget, deadlines } = task;
  const isTraced = plan.writers.every(
    (writer, rev) => writer !== NONE || rev <= store.initialRevision || plan.traces.has(rev),
  );
  let decision = isTraced || store.past !== undefined ? sweep(task) : undefined;
  if (store.past === 'partial') decision ??= inconclusive('the order of some writes is unknown');
  // `GapAssignment` needs an initially empty store, so it is not used if the store had keys.
  if (decision === undefined && store.past === undefined) {
    const assignment = new GapAssignment(part, store, plan, deadlines).assign();
    decision = 'why' in assignment ? failWith(task, assignment) : sweep(task, assignment);
  }
  return decision ?? backtrack(task) ?? store.search(revisionOrdered(task), budget);
}

/** Searches for the writers of the gaps. Returns undefined if that takes too much work. */
function backtrack(task: Task): Decision | undefined {
  const { part, store, plan, budget, deadlines } = task;
  const replica = store.createGapReplica?.(part.operations);
  if (replica === undefined) return undefined;
  const pastReads = pastReadsOf(task);
  const result = new GapBacktracking(part, store, plan, replica, deadlines, pastReads).run(budget);
  if (result === undefined) return undefined;
  const { writers, deadEnd } = result;
  if (deadEnd === undefined) return pass(part, plan, [...inRevisionOrder({ ...plan, writers })]);
  const { rev, rejected } = deadEnd;
  const order = [...inRevisionOrder({ ...plan, writers, last: rejected ? rev : rev - 1 })];
  if (rejected && order.includes(rejected.culprit)) order.length = order.indexOf(rejected.culprit);
  const linearized = order.map((i) => part.operations[i]!);
  if (rejected === undefined) {
    return failWith(task, gapConflict(task, rev, order), linearized);
  }
  const involved = lastChanges(task, order, rejected.culprit);
  return failWith(task, { ...rejected, involved }, linearized);
}

/** Replays operations in revision order. Returns undefined if a failure may be due to a guess. */
function sweep(task: Task, assignment?: Int32Array): Decision | undefined {
  const { part, store, plan, budget, deadlines } = task;
  const { operations } = part;
  const replica = store.createReplica();
  const gaps = new GapFiller(part, store, plan, replica, deadlines, assignment);
  const order: number[] = [];
  const fail = (conflict: RevisionConflict, isCertain: boolean): Decision | undefined => {
    if (!isCertain && store.past === 'partial') return inconclusive(conflict.why);
    if (gaps.guessed && !isCertain) return undefined;
    const linearized = order.map((i) => operations[i]!);
    return failWith(task, conflict, linearized, replica.describe());
  };
  let outcome: Decision | undefined;
  /** Applies the next operation. If it is invalid here, sets `outcome` and returns false. */
  const place = (i: number): boolean => {
    const why = replica.apply(operations[i]!);
    if (why === undefined) {
      order.push(i);
      return true;
    }
    const involved = lastChanges(task, order, i);
    const isAmbiguous = gaps.guessed || store.past === 'partial';
    const isCertain = isAmbiguous && contradictsKnown(task, i);
    outcome = fail({ culprit: i, involved, why }, isCertain);
    return false;
  };
  const placeWriter = (rev: number): boolean => {
    const known = plan.writers[rev]!;
    const writer = known === NONE ? gaps.fill(rev) : known;
    if (writer !== undefined) return place(writer);
    outcome = fail(gapConflict(task, rev, order), gaps.isImpossible(rev));
    return false;
  };
  const pastReads = pastReadsOf(task);
  for (let rev = store.initialRevision; rev <= plan.last; rev++) {
    if (!budget.spend()) return { verdict: 'unknown', method: METHOD, reason: budget.exhausted! };
    if (rev > store.initialRevision && !placeWriter(rev)) return outcome;
    for (const i of pastReads.get(rev) ?? []) replica.checkPastRead!(operations[i]!);
    for (let at = plan.starts[rev]!; at < plan.starts[rev + 1]!; at++) {
      if (!place(plan.observers[at]!)) return outcome;
    }
  }
  return pass(part, plan, order);
}

function pass({ operations }: Partition, plan: RevisionPlan, order: readonly number[]): Decision {
  // Return no linearization if it would be incomplete: it omits operations without a revision.
  if (plan.roles.includes('none')) return { verdict: 'ok', method: METHOD };
  return { verdict: 'ok', method: METHOD, order: order.map((i) => operations[i]!) };
}

/** An inconclusive result: unrecorded initial contents may explain the mismatch. */
function inconclusive(why: string): Decision {
  const reason = `the store was not empty at the start, and its contents are not fully recorded`;
  return { verdict: 'unknown', method: METHOD, reason: `${reason}: ${why}` };
}

/** Groups historical reads by revision, so that the replay can check them as it passes it. */
function pastReadsOf({ part: { operations }, store }: Task): Map<number, number[]> {
  const reads = new Map<number, number[]>();
  for (let i = 0; i < operations.length && store.pastRevision !== undefined; i++) {
    const rev = store.pastRevision(operations[i]!);
    if (rev !== undefined) addTo(reads, rev, i);
  }
  return reads;
}

/** Builds the conflict for a required revision that no operation can have created. */
function gapConflict(task: Task, rev: number, order: readonly number[]): RevisionConflict {
  const { part, store, plan, deadlines } = task;
  const { operations, ret } = part;
  const trace = plan.traces.get(rev);
  const revisionText =
    trace === undefined
      ? `revision ${rev}, whose change was never observed`
      : `revision ${rev} (${trace.map(describeChange).join(', ')})`;
  const culprit = ret.indexOf(deadlines[rev]!);
  const why = `it requires ${revisionText}, but no operation called in time can have created it`;
  const writer = trace && onlyWriter(task, trace);
  const { rev: first = rev, process } = operations[writer ?? NONE] ?? {};
  if (writer === undefined || first >= rev) return { culprit, involved: order.slice(-1), why };
  const name = `${store.describe(operations[writer]!)} by process ${process}`;
  return {
    culprit,
    involved: [...new Set([writer, ...order.slice(-1)])],
    why: `${why}; only ${name} writes this, and it had already created revision ${first}`,
    isDoubled: true,
  };
}

/** Returns the operation that wrote these values, if no other (even a rejected one) could have. */
function onlyWriter({ part, store }: Task, trace: readonly KeyChange[]): number | undefined {
  const { operations, refused = [] } = part;
  const isInTrace = ({ key, value }: KeyChange): boolean =>
    value !== undefined &&
    trace.some((other) => other.key === key && sameValue(other.value, value));
  const writes = (other: Operation): boolean => store.possibleChanges(other).some(isInTrace);
  const writers = [...operations.keys()].filter((i) => writes(operations[i]!));
  const mayHaveWritten = (other: Operation): boolean => {
    try {
      return writes(other);
    } catch {
      // A request that was rejected as malformed cannot be parsed by the model either.
      return false;
    }
  };
  return writers.length === 1 && !refused.some(mayHaveWritten) ? writers[0] : undefined;
}

function describeChange({ key, value }: KeyChange): string {
  return value === undefined ? `${key} deleted` : `${key} = ${formatValue(value)}`;
}

/** Returns the latest changes of the keys that an operation touches. */
function lastChanges({ part, store }: Task, order: readonly number[], index: number): number[] {
  const { operations } = part;
  const operation = operations[index]!;
  const keys = new Set(store.observations(operation).map(({ key }) => key));
  if (operation.key !== undefined) keys.add(operation.key);
  const changeIndexes: number[] = [];
  for (let at = order.length - 1; at >= 0 && changeIndexes.length < INVOLVED_MAX; at--) {
    const changes = store.possibleChanges(operations[order[at]!]!);
    if (!changes.some(({ key }) => keys.has(key))) continue;
    changeIndexes.push(order[at]!);
    for (const { key } of changes) keys.delete(key);
    if (keys.size === 0) break;
  }
  return changeIndexes.reverse();
}

/** Whether a read contradicts a known change, however the unknown writers are assigned. */
function contradictsKnown({ part: { operations }, store, plan }: Task, index: number): boolean {
  const isKnownChange = (rev: number, key: string): boolean => {
    const writer = plan.writers[rev] ?? NONE;
    if (writer === NONE) return plan.traces.get(rev)?.some((one) => one.key === key) ?? false;
    const changes = store.definiteChanges(operations[writer]!) ?? [];
    return changes.some((change) => change.key === key && change.value !== undefined);
  };
  if (operations[index]!.outcome !== 'ok') return false;
  return store.observations(operations[index]!).some(({ key, value, mod, at }) => {
    const seenAt = at ?? operations[index]!.rev!;
    const writer = mod < plan.writers.length ? plan.writers[mod]! : NONE;
    if (writer !== NONE) {
      const changes = store.possibleChanges(operations[writer]!);
      const isMade = changes.some((change) => change.key === key && sameValue(change.value, value));
      if (mod > 0 && !isMade) return true;
    }
    for (let rev = Math.min(seenAt, plan.last); rev > Math.max(mod, 0); rev--) {
      if (isKnownChange(rev, key)) return mod > 0 || !store.hasDeletes;
    }
    return false;
  });
}

/**
 * Returns a copy of the partition whose call and return times follow revision order. Each
 * indeterminate operation is called just before the first revision that it can have created.
 */
function revisionOrdered({ part, plan, deadlines }: Task): Partition {
  const count = part.operations.length;
  const call = new Float64Array(count);
  const ret = new Float64Array(count).fill(NEVER);
  let position = 0;
  const firstPosition = new Float64Array(plan.last + 2);
  for (const i of inRevisionOrder(plan)) {
    call[i] = 4 * position;
    ret[i] = 4 * position + 1;
    position++;
  }
  let before = 0;
  for (let rev = 0; rev <= plan.last; rev++) {
    firstPosition[rev] = before;
    if (plan.writers[rev] !== NONE) before++;
    before += plan.starts[rev + 1]! - plan.starts[rev]!;
  }
  firstPosition[plan.last + 1] = before;
  const upToLast = deadlines.subarray(0, plan.last + 1);
  for (const i of plan.unknown) {
    const low = countWhile(upToLast, (deadline) => deadline < part.call[i]!);
    call[i] = 4 * firstPosition[low]! - 2;
  }
  const indexes = [...part.operations.keys()].filter((i) => plan.roles[i] !== 'none');
  indexes.sort((a, b) => call[a]! - call[b]!);
  return {
    key: part.key,
    operations: indexes.map((i) => part.operations[i]!),
    call: Float64Array.from(indexes, (i) => call[i]!),
    ret: Float64Array.from(indexes, (i) => ret[i]!),
  };
}

function failWith(
  { part, store }: Pick<Task, 'part' | 'store'>,
  { isDoubled, ...conflict }: RevisionConflict,
  linearized: readonly Operation[] = [],
  state = '',
): Decision {
  const details = { linearized, state, ...(isDoubled && { isDoubled }) };
  return failureOf(METHOD, part, conflict, (other) => store.describe(other), details);
}
