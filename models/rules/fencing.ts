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

import { groupBy, firstResult } from '../../src/basics/lists';
import type { Operation } from '../../src/history';
import { defineRule, opName, precedes, ruleResult, responseEvidence } from './rule';
import type { RuleResult, Violation } from './rule';
import type { FindingKind } from '../check';

export interface FencingOptions {
  /** Lease TTL for acquires that return no `ttlSeconds`. Without either, locks never expire. */
  readonly ttlMs?: number;
}

/** Fraction by which the store's clock may run faster than the clients'. */
const CLOCK_DRIFT = 0.01;

const exclusive = defineRule(
  {
    id: 'lock-exclusive',
    title: 'Two clients never hold a lock at once',
    kind: 'twoHolders',
    category: 'locks',
    failureTitle: 'Two clients held the same lock at the same time',
    effect: 'Work that the lock protects runs twice.',
    ...responseEvidence,
  },
  { needs: 'acquire', onLoss: 'consequence' },
);
const fencingFailure: FindingKind = {
  kind: 'fences',
  category: 'locks',
  failureTitle: 'Fencing tokens did not keep out a former holder of a lock',
};
const rising = defineRule(
  {
    id: 'lock-fence-rises',
    title: 'A later holder of a lock gets a higher fencing token',
    ...fencingFailure,
    ...responseEvidence,
  },
  { needs: 'acquire', onLoss: 'consequence' },
);
const fenced = defineRule(
  {
    id: 'lock-fenced',
    title: 'Writes with an outdated fencing token are rejected',
    ...fencingFailure,
    ...responseEvidence,
  },
  { needs: 'acquire', onLoss: 'consequence' },
);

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
  const acquired = [...locks.values()].map((list) => list.filter(isAcquired));
  const count = acquired.reduce((sum, list) => sum + list.length, 0);
  const writes = [...guarded.values()].reduce((sum, list) => sum + list.length, 0);
  const overlap = firstResult([...locks.values()], (list) => findOverlap(list, options));
  return [
    ruleResult(exclusive, count, overlap, 'no lock was acquired'),
    ruleResult(
      rising,
      count,
      firstResult(acquired, findDecrease('acquired')),
      'no lock was acquired',
    ),
    ruleResult(
      fenced,
      writes,
      firstResult([...guarded.values()], findDecrease('wrote')),
      'no write with a fencing token was accepted',
    ),
  ];
}

function isAcquired({ f, outcome }: Operation): boolean {
  return f === 'acquire' && outcome === 'ok';
}

function byKey(operations: readonly Operation[]): ReadonlyMap<string, readonly Operation[]> {
  return groupBy(operations, ({ key = '' }) => key);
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
      return {
        message,
        operations: [a, b, ...(longest.release ? [longest.release] : [])],
        culprit: b,
      };
    }
    if (longest === undefined || hold.to > longest.to) longest = hold;
  }
  return undefined;
}

function seconds(nanoseconds: number): string {
  return nanoseconds === Infinity ? 'the end' : `${(nanoseconds / 1e9).toFixed(6)} s`;
}

/** Returns an operation's fencing token; undefined for 0, which means a missing header revision. */
function fenceOf({ f, input, output }: Operation): number | undefined {
  const holder = f === 'acquire' ? output : input;
  const fence = (holder as { readonly fence?: number } | null | undefined)?.fence;
  return fence === 0 ? undefined : fence;
}

/** Returns a function that finds a fencing token lower than that of an earlier operation. */
function findDecrease(verb: string): (operations: readonly Operation[]) => Violation | undefined {
  const participle = verb === 'wrote' ? 'written' : verb;
  return (operations) => {
    const list = operations.filter((operation) => fenceOf(operation) !== undefined);
    const byReturn = [...list].sort((a, b) => a.return - b.return);
    const byCall = [...list].sort((a, b) => a.call - b.call);
    let next = 0;
    let highest: Operation | undefined;
    for (const later of byCall) {
      while (next < byReturn.length && precedes(byReturn[next]!, later)) {
        const ended = byReturn[next++]!;
        if (highest === undefined || fenceOf(ended)! > fenceOf(highest)!) highest = ended;
      }
      const isAcquire = later.f === 'acquire';
      if (highest === undefined) continue;
      const isDecrease = isAcquire
        ? fenceOf(later)! <= fenceOf(highest)!
        : fenceOf(later)! < fenceOf(highest)!;
      if (!isDecrease) continue;
      const message =
        `process ${later.process} ${verb} ${later.key ?? 'the lock'} with fencing token ` +
        `${fenceOf(later)} after process ${highest.process} had ${participle} ` +
        `with token ${fenceOf(highest)}`;
      return { message, operations: [highest, later], culprit: later };
    }
    return undefined;
  };
}
