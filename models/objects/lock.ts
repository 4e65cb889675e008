/**
 * A lock that one process at a time holds: acquire and release.
 *
 * `acquire` succeeds only when the lock is free, `release` only for its holder. The owner is the
 * value of the operation (a session or lease), or else its process. A client that continues under a
 * new process number after a timeout must therefore identify itself by a value.
 *
 * A mutex is a lock that any client may release, as Jepsen's is: its processes get a new number
 * after each timeout, so the one that releases it may well be the client that acquired it.
 */

import { NO_EFFECT, valueText, type Operation } from '../../src/history';
import { explainTwoHolders } from './twoHolders';
import { lockHolders, lockReleases } from './lockHolders';
import type { Model } from '../model';

/** The holder; null when the lock is free. */
export type LockState = string | null;

/** Whether the lock owner is known. An operation that timed out must name it in its input. */
export function hasKnownOwner({ input, outcome }: Operation): boolean {
  return outcome !== 'info' || (input !== null && input !== undefined);
}

/** Whether values name lock owners, that is, some value is used to both acquire and release. */
export function valuesAreOwners(operations: readonly Operation[]): boolean {
  const ownersOf = (name: string): ReadonlySet<string> =>
    new Set(operations.flatMap((operation) => (operation.f === name ? [ownerOf(operation)] : [])));
  const releasing = ownersOf('release');
  return releasing.size === 0 || [...ownersOf('acquire')].some((owner) => releasing.has(owner));
}

function ownerOf({ input, process }: Operation): string {
  return input === null || input === undefined ? `process ${process}` : valueText(input);
}

function step(holder: LockState, operation: Operation): LockState | undefined {
  const owner = ownerOf(operation);
  const isAllowed = operation.f === 'acquire' ? holder === null : holder === owner;
  if (isAllowed) return operation.f === 'acquire' ? owner : null;
  return operation.outcome === 'info' ? holder : undefined;
}

/** Step of a mutex, which any process may release. */
function mutexStep(holder: LockState, operation: Operation): LockState | undefined {
  const isAllowed = (operation.f === 'acquire') === (holder === null);
  if (isAllowed) return holder === null ? 'somebody' : null;
  return operation.outcome === 'info' ? holder : undefined;
}

/** Describes a lock operation without its process, which callers print themselves. */
function describeOperation(operation: Operation): string {
  const { f, key = '', input, outcome, error } = operation;
  const owner = input === null || input === undefined ? '' : ` for ${ownerOf(operation)}`;
  const why = outcome !== 'fail' || error === undefined || error === NO_EFFECT ? '' : ` (${error})`;
  return `${f}(${key})${owner} -> ${outcome}${why}`;
}

export function mutex(): Model<LockState> {
  return {
    ...lock(),
    retell: explainTwoHolders,
    name: 'mutex',
    step: mutexStep,
    label: ({ f, outcome }) => `${f} ${outcome}`,
    deciders: [lockReleases(describeOperation)],
  };
}

export function lock(): Model<LockState> {
  return {
    name: 'lock',
    operations: ['acquire', 'release'],
    init: () => null,
    step,
    partition: (operation) => operation.key ?? '',
    label: (operation) => `${operation.f} ${operation.outcome} ${ownerOf(operation)}`,
    describeState: (holder) => (holder === null ? 'free' : `held by ${holder}`),
    describeOperation,
    deciders: [lockHolders(ownerOf, describeOperation)],
  };
}

export interface HeldLock {
  /** The current owner; null when the lock is free. */
  readonly holder: string | null;
  readonly times: number;
}

const freeLock: HeldLock = { holder: null, times: 0 };

/** A lock counts as reentrant only if at least this fraction of acquires are re-entries. */
const REENTRY_FRACTION_MIN = 0.25;

function holderOf(operation: Operation): string {
  const { output } = operation;
  const hasClient = typeof output === 'object' && output !== null && 'client' in output;
  return hasClient ? String(output.client) : ownerOf(operation);
}

/** Whether owners regularly re-acquire a lock that they hold, and release it as often. */
export function isReentrant(operations: readonly Operation[]): boolean {
  const holdCounts = new Map<string, number>();
  let acquireCount = 0;
  let reentries = 0;
  const succeeded = operations.filter(({ outcome }) => outcome === 'ok');
  for (const operation of succeeded.sort((a, b) => a.return - b.return)) {
    const owner = `${operation.key} ${holderOf(operation)}`;
    const times = holdCounts.get(owner) ?? 0;
    if (operation.f === 'acquire') {
      acquireCount++;
      if (times > 0) reentries++;
    }
    holdCounts.set(owner, Math.max(0, times + (operation.f === 'acquire' ? 1 : -1)));
  }
  const isBalanced = [...holdCounts.values()].filter((times) => times > 0).length <= 1;
  return reentries > 0 && reentries >= REENTRY_FRACTION_MIN * acquireCount && isBalanced;
}

function reentrantStep(state: HeldLock, operation: Operation): HeldLock | undefined {
  const { holder, times } = state;
  const owner = holderOf(operation);
  const isRelease = operation.f === 'release';
  const isAllowed = holder === owner || (holder === null && !isRelease);
  if (!isAllowed) return operation.outcome === 'info' ? state : undefined;
  if (isRelease && times === 1) return freeLock;
  return { holder: owner, times: times + (isRelease ? -1 : 1) };
}

/**
 * A lock that its holder may acquire again, and must release as often.
 *
 * The owner is the `client` field of the response, or else the same as in the `lock` model.
 */
export function reentrantLock(): Model<HeldLock> {
  return {
    name: 'reentrant-lock',
    operations: ['acquire', 'release'],
    init: () => freeLock,
    step: reentrantStep,
    partition: (operation) => operation.key ?? '',
    label: (operation) => `${operation.f} ${operation.outcome} ${holderOf(operation)}`,
    hash: ({ holder, times }) => `${times} ${holder}`,
    describeState: ({ holder, times }) =>
      holder === null ? 'free' : `held by ${holder}${times > 1 ? `, ${times} times` : ''}`,
    describeOperation,
  };
}
