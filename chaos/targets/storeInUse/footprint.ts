/**
 * The keys and leases of a run in a store that others use, and their removal.
 *
 * Everything lies below `crucible/run-ID/`, and the leases have ids of a block that belongs to ID.
 * One key, `alive`, hangs on a lease that the run keeps: as long as it is there, the run is active.
 * So the next run knows what a killed one left, and removes that before it begins. Another key says
 * that all of this was made by a run, so that no application loses keys of such a name.
 */
import { EtcdClient, prefixEnd, type EtcdClientOptions, type Outcome } from '../../../src/client';
import { op, type EtcdKeyValue } from '../../../src/history';
import { pause } from '../../wait';
import { RunLeases } from './runLeases';

/** All keys of all runs are below it; the only part of a store that a user has to open for them. */
export const commonPrefix = 'crucible/';
const runsPrefix = `${commonPrefix}run-`;
const idOfRun = /^crucible\/run-([0-9a-z]+)\//;
const aliveKey = 'alive';
/** Behind all other keys of a run, so that it goes last. */
const makerKey = '~maker';
const maker = 'raft-crucible';
/** Says that the run also has keys below a slash and its prefix, where API servers put them. */
export const rootedKey = 'rooted';
const aliveSeconds = 30;
const renewMs = 7_500;
/** Where a store has no leases, `alive` stays, and a run is taken for dead after a day. */
const forgottenMs = 24 * 60 * 60 * 1_000;
const requestMs = 3_000;
/**
 * A store that does not answer is given up after this long; longer waits after Ctrl-C are annoying.
 */
const patienceMs = 10_000;
const retryMs = 250;
/** Removed at a time: one large removal would block all other clients. */
const removedMax = 500;

export class Footprint {
  readonly prefix: string;
  readonly leases: RunLeases;
  private readonly client: EtcdClient;
  private lease = '0';
  private renewing: NodeJS.Timeout | undefined;

  /** @param block names the run: its keys and the ids of its leases follow from it. */
  constructor(block: number, access: Omit<EtcdClientOptions, 'gate'>) {
    this.prefix = `${runsPrefix}${block.toString(36)}/`;
    this.leases = new RunLeases(block);
    this.client = new EtcdClient({ ...access, timeoutMs: requestMs });
  }

  /**
   * Removes what dead runs left, then says that this one is alive; throws when it may not.
   *
   * @param isAlone the run accounts for each revision, so no lease of a dead one may end beside it.
   */
  async begin(isAlone = false): Promise<void> {
    await this.removeDead(isAlone);
    await this.sayAlive();
    this.renewing = setInterval(() => void this.renew(), renewMs);
    this.renewing.unref();
  }

  /** Removes everything of this run. Resolves with what could not be removed, in words. */
  async end(): Promise<string | undefined> {
    clearInterval(this.renewing);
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

  private async sayAlive(grantedAt = 0): Promise<void> {
    const wanted = { ttlSeconds: aliveSeconds, lease: String(this.leases.next()) };
    const granted = await this.client.leaseGrant(wanted, { endpoint: grantedAt });
    if (granted.type === 'ok') {
      this.lease = granted.value.lease;
      this.leases.held(BigInt(this.lease), granted.value.ttlSeconds);
    }
    const value = new Date().toISOString();
    const alive = { key: `${this.prefix}${aliveKey}`, value, lease: this.lease };
    await this.ask((endpoint) => this.client.put(alive, { endpoint }));
    const made = { key: `${this.prefix}${makerKey}`, value: maker };
    await this.ask((endpoint) => this.client.put(made, { endpoint }));
  }

  /**
   * A store that lost the lease, or cannot renew any, gets the key anew. Any member may be down: a
   * lease that ran out meanwhile would make a revision that no history of the run explains.
   */
  private async renew(): Promise<void> {
    if (this.lease === '0') return;
    for (const endpoint of this.client.endpoints.keys()) {
      const renewed = await this.client.leaseKeepAlive(this.lease, { endpoint });
      if (renewed.type !== 'ok' && renewed.code !== 'unimplemented') continue;
      const isKept = renewed.type === 'ok' && renewed.value.ttlSeconds > 0;
      if (!isKept) await this.sayAlive(endpoint).catch(() => undefined);
      return;
    }
  }

  private async removeDead(isAlone: boolean): Promise<void> {
    for (const { prefix, block } of await this.otherRuns()) {
      const made = await this.read(`${prefix}${makerKey}`);
      if (made?.value !== maker) continue;
      if (await this.isAlive(prefix, isAlone)) continue;
      await this.remove(prefix, new RunLeases(block));
    }
  }

  private async isAlive(prefix: string, waits: boolean): Promise<boolean> {
    const alive = await this.read(`${prefix}${aliveKey}`);
    if (alive === undefined) return false;
    if (alive.lease === undefined) return Date.now() - Date.parse(alive.value) < forgottenMs;
    return !waits || !(await this.missesRenewals(alive.lease));
  }

  /** Waits for a renewal until two are missing. False where the store does not tell. */
  private async missesRenewals(lease: string): Promise<boolean> {
    const silentSeconds = (2 * renewMs) / 1_000;
    let before = Infinity;
    for (let waited = 0; waited <= silentSeconds + 2; waited += 1) {
      const left = await this.client.leaseTimeToLive({ lease });
      if (left.type !== 'ok' || left.value.ttlSeconds > before) return false;
      before = left.value.ttlSeconds;
      if (before < aliveSeconds - silentSeconds) return true;
      await pause(1_000);
    }
    return false;
  }

  private async read(key: string) {
    const { kvs } = await this.ask((endpoint) => this.client.range({ key }, { endpoint }));
    return kvs[0];
  }

  /** One request for each run, however many keys it has. */
  private async otherRuns(): Promise<
    readonly { readonly prefix: string; readonly block: number }[]
  > {
    const found: { readonly prefix: string; readonly block: number }[] = [];
    const rangeEnd = prefixEnd(runsPrefix);
    for (let key = runsPrefix; ;) {
      const from = key;
      const { kvs } = await this.ask((endpoint) =>
        this.client.range({ key: from, end: rangeEnd, limit: 1, keysOnly: true }, { endpoint }),
      );
      const name = kvs[0]?.key;
      if (name === undefined) return found;
      const id = idOfRun.exec(name)?.[1];
      if (id === undefined) {
        // A key of an application that looks like ours: it stays.
        key = `${name}\0`;
        continue;
      }
      const prefix = `${runsPrefix}${id}/`;
      found.push({ prefix, block: parseInt(id, 36) });
      key = prefixEnd(prefix);
    }
  }

  /** Keys first: a lease that ends takes its keys along, one revision each. */
  private async remove(prefix: string, leases: RunLeases): Promise<void> {
    if ((await this.read(`${prefix}${rootedKey}`)) !== undefined)
      await this.removeKeys(`/${prefix}`);
    await this.removeKeys(prefix);
    // A user may not list them, or see only some; those of a killed run then run out by themselves.
    const all = await this.client.leaseLeases();
    const listed = all.type === 'ok' ? all.value.leases.map(BigInt) : [];
    const ours = new Set([...listed.filter((id) => leases.isOurs(id)), ...leases.live]);
    for (const id of ours) await this.client.leaseRevoke(String(id));
  }

  private async removeKeys(prefix: string): Promise<void> {
    const rangeEnd = prefixEnd(prefix);
    for (;;) {
      const { kvs, more } = await this.ask((endpoint) =>
        this.client.range(
          { key: prefix, end: rangeEnd, limit: removedMax, keysOnly: true },
          { endpoint },
        ),
      );
      const last = kvs.at(-1)?.key;
      if (last === undefined) break;
      const end = more ? `${last}\0` : rangeEnd;
      const removed = await this.client.deleteRange({ key: prefix, end });
      if (removed.type !== 'ok' && removed.code === 'unimplemented') await this.removeEach(kvs);
      else if (removed.type !== 'ok') {
        await this.ask((endpoint) => this.client.deleteRange({ key: prefix, end }, { endpoint }));
      }
      if (!more) break;
    }
  }

  /** As Kubernetes deletes, for stores that know no other way. */
  private async removeEach(kvs: readonly EtcdKeyValue[]): Promise<void> {
    for (const { key, mod } of kvs) {
      const guard = op.compare(key, 'mod', mod);
      const request = {
        compare: [guard],
        success: [op.delete(key)],
        failure: [op.range(key)],
      };
      await this.ask((endpoint) => this.client.txn(request, { endpoint }));
    }
  }

  /** Asks one endpoint after the other until one answers; a refusal is final. */
  private async ask<Value>(request: (endpoint: number) => Promise<Outcome<Value>>): Promise<Value> {
    const start = performance.now();
    for (let attempt = 0; ; attempt += 1) {
      const outcome = await request(attempt % this.client.endpoints.length);
      if (outcome.type === 'ok') return outcome.value;
      const { code, error } = outcome;
      const isFinal = code === 'permissionDenied' || code === 'unauthenticated';
      if (isFinal || performance.now() - start > patienceMs) throw new Error(`${code}: ${error}`);
      await pause(retryMs);
    }
  }
}
