/**
 * The wait queue of a lock or election. Each waiter has a key `NAME/LEASE`; the oldest key wins.
 *
 * Each waiter watches only its predecessor, so one release wakes one client. A wait ends early if
 * the waiter's own key is deleted because its lease expired. A call that fails, or whose client
 * disconnects, removes what it wrote.
 */
import {
  NO_LEASE,
  KvError,
  type Compare,
  type Key,
  type KeyValue,
  type LeaseId,
  type Login,
  type OpResult,
  type RangeRequest,
  type RequestOp,
  type Revision,
  rangeDefaults,
} from '../../kv/types';
import { NotServed } from '../../member/notServed';
import type { ServiceContext } from './serviceContext';
import { InternalWatch, type WatchedRange } from './innerWatch';
import { checkKeys, renewedLogin } from './logins';
import { proposeCommand } from './proposing';
import type { Caller } from './waitingCalls';

/** The default session TTL of etcd's client. */
const SESSION_TTL_SECONDS = 60;

/** One client's key in the wait queue of a lock or election. */
export interface QueueEntry {
  readonly name: Key;
  readonly key: Key;
  /** Revision at which the key was created. */
  readonly since: Revision;
  readonly lease: LeaseId;
  /** Whether the lease was granted for this call, so that no other client knows it. */
  readonly ownsLease: boolean;
  /** The existing value, if the same lease already had a key in the queue. */
  readonly existing: Uint8Array | undefined;
  readonly isFirst: boolean;
  /** Store revision after the key was put. */
  readonly revision: Revision;
}

export interface LeaseSession {
  readonly lease: LeaseId;
  readonly ownsLease: boolean;
}

export class KeyQueue {
  constructor(private readonly context: ServiceContext) {}

  /** Adds the lease's key to the queue unless it exists. Throws KvError or NotServed. */
  async enter(
    name: Key,
    lease: LeaseId,
    value: Uint8Array,
    { login }: Caller,
  ): Promise<QueueEntry> {
    const session = await this.session(lease, login);
    const key = `${name}/${session.lease.toString(16)}`;
    const first = rangeOp({ ...oldestKey, ...rangeOfQueue(name) });
    const request = {
      compare: [isCreatedAt(key, 0)],
      success: [putOp(key, value, session.lease), first],
      failure: [rangeOp({ ...rangeDefaults, key }), first],
    };
    const bytes = key.length + value.length;
    const applied = await this.revokeOnFailure(session, login, () =>
      proposeCommand(this.context, { kind: 'txn', request }, bytes, login),
    );
    const [ownKv, holder] = applied.result.responses.map(firstOf);
    const since = ownKv?.createRevision ?? applied.revision;
    const isFirst = holder === undefined || holder.createRevision === since;
    const { revision } = applied;
    return { name, key, since, ...session, existing: ownKv?.value, isFirst, revision };
  }

  /**
   * Waits until no older key is left, and returns the store revision at that point. Throws
   * `lostError()` if the entry's own key is deleted first. Removes the key after a failure.
   */
  async untilFirst(entry: QueueEntry, caller: Caller, lostError: () => KvError): Promise<Revision> {
    const { signal, login } = caller;
    // If the client held the lock before this call, it keeps the lock even if it disconnected.
    if (entry.isFirst && (entry.existing !== undefined || !signal.aborted)) return entry.revision;
    try {
      signal.throwIfAborted();
      for (;;) {
        const predecessor = this.predecessor(entry, login, lostError);
        if (predecessor === undefined) break;
        await this.untilDeleted([entry.key, predecessor], signal);
      }
      // This member may lag, and the lease may already have expired on the others.
      await this.context.backend.linearizableRead();
      this.predecessor(entry, login, lostError);
      signal.throwIfAborted();
      return this.context.backend.view.revision;
    } catch (error) {
      // A stopping member leaves the key in place, so the client can resume on another member.
      const isStopped = error instanceof NotServed && error.reason === 'stopped';
      if (!isStopped) await this.leave(entry, login);
      throw error;
    }
  }

  /** Leaves the queue, best effort: a key that cannot be deleted now expires with its lease. */
  async leave(
    { key, since, lease, ownsLease }: QueueEntry,
    login: Login | undefined,
  ): Promise<void> {
    const request = { compare: [isCreatedAt(key, since)], success: [deleteOp(key)], failure: [] };
    const command = ownsLease
      ? ({ kind: 'leaseRevoke', id: lease } as const)
      : ({ kind: 'txn', request } as const);
    await this.ignoreRejection(() =>
      proposeCommand(this.context, command, 0, renewedLogin(this.context, login)),
    );
  }

  /** Returns the request's lease, or grants a new one if `lease` is 0. */
  async session(lease: LeaseId, login: Login | undefined): Promise<LeaseSession> {
    if (lease !== NO_LEASE) return { lease, ownsLease: false };
    const { leases } = this.context.backend;
    const ttlSeconds = Math.max(SESSION_TTL_SECONDS, leases.ttlSecondsMin);
    const command = { kind: 'leaseGrant', id: leases.newId(), ttlSeconds } as const;
    const { result } = await proposeCommand(this.context, command, 0, login);
    return { lease: result.id, ownsLease: true };
  }

  /** Runs `run`. On failure, revokes the session's lease if it was granted for this call. */
  async revokeOnFailure<T>(
    { lease, ownsLease }: LeaseSession,
    login: Login | undefined,
    run: () => Promise<T>,
  ): Promise<T> {
    try {
      return await run();
    } catch (error) {
      const revoke = { kind: 'leaseRevoke', id: lease } as const;
      if (ownsLease)
        await this.ignoreRejection(() => proposeCommand(this.context, revoke, 0, login));
      throw error;
    }
  }

  /** Returns the oldest key of a queue from the local state. May throw KvError. */
  first(name: Key, login: Login | undefined): KeyValue | undefined {
    return this.read(name, login, [{ ...oldestKey, ...rangeOfQueue(name) }])[0];
  }

  /** Returns the key that directly precedes an entry in its queue. */
  private predecessor(
    { name, key, since }: QueueEntry,
    login: Login | undefined,
    lostError: () => KvError,
  ): Key | undefined {
    const olderKeys = { ...newestKey, ...rangeOfQueue(name), maxCreateRevision: since - 1 };
    const [ownKv, previousKv] = this.read(name, login, [{ ...rangeDefaults, key }, olderKeys]);
    if (ownKv?.createRevision !== since) throw lostError();
    return previousKv?.key;
  }

  private read(
    name: Key,
    login: Login | undefined,
    ranges: readonly RangeRequest[],
  ): readonly (KeyValue | undefined)[] {
    const queue = { kind: 'range', ...rangeOfQueue(name) } as const;
    checkKeys(this.context, renewedLogin(this.context, login), queue);
    const request = { compare: [], success: ranges.map(rangeOp), failure: [] };
    return this.context.backend.view.readTxn(request).responses.map(firstOf);
  }

  private async untilDeleted(keys: readonly Key[], signal: AbortSignal): Promise<void> {
    const ranges = keys.map((key) => ({ key, rangeEnd: '' }));
    const watch = new InternalWatch(this.context.backend.watches, ranges, signal, { noPut: true });
    try {
      await watch.next();
    } finally {
      watch.close();
    }
  }

  private async ignoreRejection(run: () => Promise<unknown>): Promise<void> {
    try {
      await run();
    } catch (error) {
      if (!(error instanceof KvError || error instanceof NotServed)) throw error;
    }
  }
}

/** Returns the range of all keys under `name/`; `0` is the character after `/`. */
export function rangeOfQueue(name: Key): WatchedRange {
  return { key: `${name}/`, rangeEnd: `${name}0` };
}

export function isCreatedAt(key: Key, revision: Revision): Compare {
  return { target: 'create', result: 'equal', key, rangeEnd: '', operand: revision };
}

export function putOp(key: Key, value: Uint8Array, lease: LeaseId): RequestOp {
  const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
  return { kind: 'put', request: { key, value, lease, ...flags } };
}

export function deleteOp(key: Key): RequestOp {
  return { kind: 'deleteRange', request: { key, rangeEnd: '', prevKv: false } };
}

function rangeOp(request: RangeRequest): RequestOp {
  return { kind: 'range', request };
}

function firstOf(result: OpResult): KeyValue | undefined {
  return result.kind === 'range' ? result.kvs[0] : undefined;
}

const oldestKey = {
  ...rangeDefaults,
  limit: 1,
  sortTarget: 'create',
  sortOrder: 'ascend',
} as const;
const newestKey = { ...oldestKey, sortOrder: 'descend' } as const;
