/**
 * Checks mutual exclusion and fencing tokens of locks.
 *
 * `acquire` returns `{fence}` (in etcd the create revision of the lock's key), and `guarded` is a
 * write that presents that token to the protected resource.
 *
 * - exclusive: two processes never hold a lock at once. A holder certainly holds it from the
 *   return of its acquire to the call of its release, and with a lease no longer than the TTL
 *   after the call of the acquire: later it may have lost it without knowing;
 * - fences rise: a later acquire has the greater fence;
 * - fenced: after a guarded write with a fence was accepted, none with a smaller one is.
 *
 * A lock that can expire does not guarantee fencing by itself, so each is a separate rule.
 */

import { firstResult } from '../../src/base/helpers/lists';
import type { Operation } from '../../src/history';
import { CLOCK_DRIFT } from '../etcd/lease';
import {
  blame,
  defineRule,
  opName,
  precedes,
  ruleResult,
  type RuleResult,
  type Violation,
} from './rule';
import type { FindingKind } from '../check';
import { seconds } from './watchLines';

export interface FencingOptions {
  /** Lease TTL for acquires that return no `ttlSeconds`. Without either, locks never expire. */
  readonly ttlMs?: number;
}

const aboutLocks = { needs: 'acquire', onLoss: 'consequence' } as const;

const exclusive = defineRule({
  id: 'lock-exclusive',
  title: 'Two clients never hold a lock at once',
  kind: 'twoHolders',
  category: 'locks',
  failureTitle: 'Two clients held the same lock at the same time',
  effect: 'Work that the lock protects runs twice.',
  ...aboutLocks,
});
const fencingFailure: FindingKind = {
  kind: 'fences',
  category: 'locks',
  failureTitle: 'Fencing tokens did not keep out a former holder of a lock',
};
const rising = defineRule({
  id: 'lock-fence-rises',
  title: 'A later holder of a lock gets a higher fencing token',
  ...fencingFailure,
  ...aboutLocks,
});
const fenced = defineRule({
  id: 'lock-fenced',
  title: 'Writes with an outdated fencing token are rejected',
  ...fencingFailure,
  ...aboutLocks,
});

const NO_WRITES = 'no write with a fencing token was accepted';

interface Hold {
  readonly acquire: Operation;
  /** Start of the interval in which the lock was certainly held, in nanoseconds. */
  readonly from: number;
  readonly to: number;
  /** The release, if it was called before the lease could have expired. */
  readonly release: Operation | undefined;
}

export function checkFencing(
  operations: readonly Operation[],
  options: FencingOptions = {},
): readonly RuleResult[] {
  const locks = byKey(operations.filter(({ f }) => f === 'acquire' || f === 'release'));
  const guarded = byKey(operations.filter(({ f, outcome }) => f === 'guarded' && outcome === 'ok'));
  const acquired = locks.map((list) => list.filter(isAcquired));
  const count = acquired.flat().length;
  const overlap = firstResult(locks, (list) => findOverlap(list, options));
  const outdated = firstResult(guarded, findDecrease);
  return [
    ruleResult(exclusive, count, overlap, 'no lock was acquired'),
    ruleResult(rising, count, firstResult(acquired, findDecrease), 'no lock was acquired'),
    ruleResult(fenced, guarded.flat().length, outdated, NO_WRITES),
  ];
}

function isAcquired({ f, outcome }: Operation): boolean {
  return f === 'acquire' && outcome === 'ok';
}

function byKey(operations: readonly Operation[]): readonly (readonly Operation[])[] {
  return [...Map.groupBy(operations, ({ key = '' }) => key).values()];
}

/** Returns the interval in which each acquired lock was certainly held. */
function lockHolds(operations: readonly Operation[], { ttlMs }: FencingOptions): readonly Hold[] {
  return operations.filter(isAcquired).map((acquire) => {
    const releases = operations.filter(
      ({ f, process, call }) =>
        f === 'release' && process === acquire.process && call >= acquire.return,
    );
    const releasedAt = Math.min(Infinity, ...releases.map(({ call }) => call));
    const release = releases.find(({ call }) => call === releasedAt);
    const { ttlSeconds } = (acquire.output ?? {}) as { readonly ttlSeconds?: number };
    const grantedMs = ttlSeconds === undefined ? ttlMs : ttlSeconds * 1_000 * (1 - CLOCK_DRIFT);
    const expiresAt = grantedMs === undefined ? Infinity : acquire.call + grantedMs * 1e6;
    const to = Math.min(releasedAt, expiresAt);
    return { acquire, from: acquire.return, to, release: to === releasedAt ? release : undefined };
  });
}

function findOverlap(
  operations: readonly Operation[],
  options: FencingOptions,
): Violation | undefined {
  const holds = [...lockHolds(operations, options)].sort((a, b) => a.from - b.from);
  let longest: Hold | undefined;
  for (const hold of holds) {
    if (hold.to <= hold.from) continue;
    if (longest !== undefined && hold.from < longest.to) {
      const [a, b] = [longest.acquire, hold.acquire];
      const message =
        `${opName(b)} succeeded while process ${a.process} held the lock ` +
        `(since ${seconds(longest.from)}, until at least ${seconds(longest.to)})`;
      return { ...blame(message, a, b, longest.release), culprit: b };
    }
    if (longest === undefined || hold.to > longest.to) longest = hold;
  }
  return undefined;
}

/** Returns an operation's fencing token; undefined for 0, which means a missing header revision. */
function fenceOf({ f, input, output }: Operation): number | undefined {
  const holder = f === 'acquire' ? output : input;
  const fence = (holder as { readonly fence?: number } | null | undefined)?.fence;
  return fence === 0 ? undefined : fence;
}

/** Finds a fencing token below that of an earlier operation, or one that was handed out twice. */
function findDecrease(operations: readonly Operation[]): Violation | undefined {
  const list = operations.filter((operation) => fenceOf(operation) !== undefined);
  const byReturn = list.toSorted((a, b) => a.return - b.return);
  let next = 0;
  let highest: Operation | undefined;
  for (const later of list.sort((a, b) => a.call - b.call)) {
    while (next < byReturn.length && precedes(byReturn[next]!, later)) {
      const ended = byReturn[next++]!;
      if (highest === undefined || fenceOf(ended)! > fenceOf(highest)!) highest = ended;
    }
    if (highest === undefined) continue;
    const [fence, top] = [fenceOf(later)!, fenceOf(highest)!];
    if (!(later.f === 'acquire' ? fence <= top : fence < top)) continue;
    const [did, done] = later.f === 'acquire' ? ['acquired', 'acquired'] : ['wrote', 'written'];
    const message =
      `process ${later.process} ${did} ${later.key ?? 'the lock'} with fencing token ${fence} ` +
      `after process ${highest.process} had ${done} with token ${top}`;
    return blame(message, highest, later);
  }
  return undefined;
}
