/**
 * Tracks and removes the keys and leases of a run in a live cluster.
 *
 * All keys are under `crucible/run-ID/`, and lease ids come from a block derived from ID. A
 * heartbeat key, `alive`, is attached to a lease that the run renews, so the next run can detect
 * and remove what a killed run left. A marker key protects application keys with similar names.
 */
import { EtcdClient, prefixEnd, type EtcdClientOptions } from '../../../../src/etcd/client';
import { op, type EtcdKeyValue, type EtcdRequest, type OutputOf } from '../../../../src/history';
import { ResponsiveTime } from '../../../time/clock';
import { pause } from '../../../time/wait';
import { RunLeases } from './runLeases';

/** Prefix of the keys of all runs, and the only range that a user needs permission for. */
export const COMMON_PREFIX = 'crucible/';
const RUNS_PREFIX = `${COMMON_PREFIX}run-`;
const RUN_ID_PATTERN = /^crucible\/run-([0-9a-z]+)\//;
const ALIVE_KEY = 'alive';
/** Key that marks a prefix as ours. It sorts after the run's other keys, so it is deleted last. */
const MARKER_KEY = '~maker';
const MARKER_VALUE = 'raft-crucible';
/** Marker key: the run's API servers also wrote keys under `/` followed by the run's prefix. */
export const ROOTED_KEY = 'rooted';
const ALIVE_SECONDS = 30;
const RENEW_MS = 7_500;
/** On a store without leases, heartbeat keys never expire, so a day-old one means a dead run. */
const PRESUMED_DEAD_MS = 24 * 60 * 60 * 1_000;
const REQUEST_MS = 3_000;
/** How long to retry an unresponsive store. Kept short, since this also runs after Ctrl-C. */
const RETRY_LIMIT_MS = 10_000;
const RETRY_MS = 250;
/** Keys to delete per request, since one large delete would block all other clients. */
const DELETE_BATCH_SIZE = 500;

export class Footprint {
  readonly prefix: string;
  readonly leases: RunLeases;
  private readonly client: EtcdClient;
  private lease = '0';
  private renewTimer: NodeJS.Timeout | undefined;

  /** `block` is a number that identifies the run and determines its key prefix and lease ids. */
  constructor(block: number, access: Omit<EtcdClientOptions, 'gate'>) {
    this.prefix = `${RUNS_PREFIX}${block.toString(36)}/`;
    this.leases = new RunLeases(block);
    this.client = new EtcdClient({ ...access, timeoutMs: REQUEST_MS });
  }

  /**
   * Removes the leftovers of dead runs and starts the heartbeat. Throws if it may not write.
   * @param isAlone whether the run needs exclusive use. It then waits to see which runs are dead,
   * since their expiring leases would create unexplained revisions.
   */
  async begin(isAlone = false): Promise<void> {
    await this.removeDead(isAlone);
    await this.writeHeartbeat();
    this.renewTimer = setInterval(() => void this.renew(), RENEW_MS);
    this.renewTimer.unref();
  }

  /** Removes this run's keys and leases. Resolves with a message if that failed. */
  async end(): Promise<string | undefined> {
    clearInterval(this.renewTimer);
    try {
      await this.remove(this.prefix, this.leases);
      return undefined;
    } catch (error) {
      return (
        `keys below ${this.prefix} could not be removed: ${(error as Error).message}; ` +
        'the next run removes them'
      );
    } finally {
      this.client.close();
    }
  }

  private async writeHeartbeat(grantedAt = 0): Promise<void> {
    const grantRequest = { ttlSeconds: ALIVE_SECONDS, lease: String(this.leases.next()) };
    const granted = await this.client.leaseGrant(grantRequest, { endpoint: grantedAt });
    if (granted.type === 'ok') {
      this.lease = granted.value.lease;
      this.leases.recordGranted(BigInt(this.lease), granted.value.ttlSeconds);
    }
    const value = new Date().toISOString();
    await this.retry(op.put(`${this.prefix}${ALIVE_KEY}`, value, { lease: this.lease }));
    await this.retry(op.put(`${this.prefix}${MARKER_KEY}`, MARKER_VALUE));
  }

  /**
   * Renews the heartbeat lease, or rewrites the key if the lease is lost or cannot be renewed.
   * Tries every member, since an expiry would create a revision that no history explains.
   */
  private async renew(): Promise<void> {
    if (this.lease === '0') return;
    for (const endpoint of this.client.endpoints.keys()) {
      const renewal = await this.client.leaseKeepAlive(this.lease, { endpoint });
      if (renewal.type !== 'ok' && renewal.code !== 'unimplemented') continue;
      const isLeaseAlive = renewal.type === 'ok' && renewal.value.ttlSeconds > 0;
      if (!isLeaseAlive) await this.writeHeartbeat(endpoint).catch(() => undefined);
      return;
    }
  }

  private async removeDead(isAlone: boolean): Promise<void> {
    for (const { prefix, block } of await this.otherRuns()) {
      const marker = await this.read(`${prefix}${MARKER_KEY}`);
      if (marker?.value !== MARKER_VALUE) continue;
      if (await this.isAlive(prefix, isAlone)) continue;
      await this.remove(prefix, new RunLeases(block));
    }
  }

  private async isAlive(prefix: string, shouldWait: boolean): Promise<boolean> {
    const alive = await this.read(`${prefix}${ALIVE_KEY}`);
    if (alive === undefined) return false;
    if (alive.lease === undefined) return Date.now() - Date.parse(alive.value) < PRESUMED_DEAD_MS;
    return !shouldWait || !(await this.missesRenewals(alive.lease));
  }

  /** Whether a lease misses two renewals in a row. False if the store does not report its TTL. */
  private async missesRenewals(lease: string): Promise<boolean> {
    const silentSeconds = (2 * RENEW_MS) / 1_000;
    let lastTtl = Infinity;
    for (let waitedSeconds = 0; waitedSeconds <= silentSeconds + 2; waitedSeconds += 1) {
      const ttl = await this.client.leaseTimeToLive({ lease });
      if (ttl.type !== 'ok' || ttl.value.ttlSeconds > lastTtl) return false;
      lastTtl = ttl.value.ttlSeconds;
      if (lastTtl < ALIVE_SECONDS - silentSeconds) return true;
      await pause(1_000);
    }
    return false;
  }

  private async read(key: string) {
    return (await this.retry(op.range(key))).kvs[0];
  }

  /** Lists the other runs, with one request per run however many keys it has. */
  private async otherRuns() {
    const runs: { readonly prefix: string; readonly block: number }[] = [];
    const rangeEnd = prefixEnd(RUNS_PREFIX);
    for (let key = RUNS_PREFIX; ;) {
      const { kvs } = await this.retry(op.range(key, { end: rangeEnd, limit: 1, keysOnly: true }));
      const name = kvs[0]?.key;
      if (name === undefined) return runs;
      const id = RUN_ID_PATTERN.exec(name)?.[1];
      if (id === undefined) {
        // An application key that merely looks like ours, so skip it.
        key = `${name}\0`;
        continue;
      }
      const prefix = `${RUNS_PREFIX}${id}/`;
      runs.push({ prefix, block: parseInt(id, 36) });
      key = prefixEnd(prefix);
    }
  }

  /** Deletes a run's keys, then its leases: revoking a lease with keys would add a revision. */
  private async remove(prefix: string, leases: RunLeases): Promise<void> {
    if ((await this.read(`${prefix}${ROOTED_KEY}`)) !== undefined)
      await this.removeKeys(`/${prefix}`);
    await this.removeKeys(prefix);
    // If the user may not list leases, a killed run's leases are left to expire.
    const response = await this.client.leaseLeases();
    const listedIds = response.type === 'ok' ? response.value.leases.map(BigInt) : [];
    const ownIds = new Set([...listedIds.filter((id) => leases.isOurs(id)), ...leases.liveIds]);
    for (const id of ownIds) await this.client.leaseRevoke(String(id));
  }

  private async removeKeys(prefix: string): Promise<void> {
    const rangeEnd = prefixEnd(prefix);
    for (;;) {
      const page = { end: rangeEnd, limit: DELETE_BATCH_SIZE, keysOnly: true };
      const { kvs, more } = await this.retry(op.range(prefix, page));
      const lastKey = kvs.at(-1)?.key;
      if (lastKey === undefined) break;
      const end = more ? `${lastKey}\0` : rangeEnd;
      const deletion = await this.client.deleteRange({ key: prefix, end });
      if (deletion.type !== 'ok' && deletion.code === 'unimplemented') await this.removeEach(kvs);
      else if (deletion.type !== 'ok') await this.retry(op.delete(prefix, { end }));
      if (!more) break;
    }
  }

  /** Deletes keys one by one with Kubernetes-style transactions, for stores without DeleteRange. */
  private async removeEach(kvs: readonly EtcdKeyValue[]): Promise<void> {
    for (const { key, mod } of kvs) {
      const compare = [op.compare(key, 'mod', mod)];
      await this.retry(op.txn({ compare, success: [op.delete(key)], failure: [op.range(key)] }));
    }
  }

  /** Tries the endpoints in turn until one succeeds. Authorization errors are not retried. */
  private async retry<R extends EtcdRequest>(request: R): Promise<OutputOf<R['f']>> {
    using time = new ResponsiveTime();
    for (let attempt = 0; ; attempt += 1) {
      const endpoint = attempt % this.client.endpoints.length;
      const outcome = await this.client.send(request, { endpoint });
      if (outcome.type === 'ok') return outcome.value;
      const { code, error } = outcome;
      const isFinal = code === 'permissionDenied' || code === 'unauthenticated';
      if (isFinal || time.hasReached(RETRY_LIMIT_MS)) throw new Error(`${code}: ${error}`);
      await pause(RETRY_MS);
    }
  }
}
