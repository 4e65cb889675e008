/**
 * Clients that repeatedly acquire and release locks through the Lock and Election services, and
 * record this for checking. Each attempt has its own lease, renewed until the release. An acquire
 * is recorded as called at the last renewal before its response, since the TTL counts from there.
 */
import { checkFencing } from '../../../../models';
import { ElectionService, LockService } from '../../../../src/api';
import type { EtcdClient } from '../../../../src/etcd/client';
import { op, type Operation } from '../../../../src/history';
import type { Random } from '../../../time/random';
import { allOf, violation, pass, noVerdict, type TestVerdict } from '../../../stage';
import { pause } from '../../../time/wait';
import { Background } from '../../../stage/background';
import type { Situation } from '../../harness/situation';

const LOCK_NAME = 'l';
const ELECTION_NAME = 'e';

const TTL_SECONDS = 3;
const RENEW_EVERY_MS = 600;
const ATTEMPT_LIMIT_MS = 5_000;
/** Backoff after a failure, since a killed member does not respond for a while. */
const AFTER_FAILURE_MS = 50;
const REVOKE_LIMIT_MS = 1_000;
const WRITES_MAX = 3;

interface LockAttempt {
  readonly name: string;
  readonly lease: string;
  readonly ttlSeconds: number;
  readonly endpoint: number;
}

interface Holder {
  readonly key: string;
  readonly fence: number;
  readonly release: () => Promise<unknown>;
}

const nowNs = (): number => performance.now() * 1e6;

export class LockUser {
  readonly operations: Operation[] = [];
  isHolding = false;
  /** Send time of the last successful renewal. */
  private renewedAt = 0;

  constructor(
    private readonly client: EtcdClient,
    private readonly random: Random,
    private readonly number: number,
  ) {}

  /** Tries once to acquire a lock, use it and release it. */
  async turn(): Promise<void> {
    const { client, random } = this;
    const endpoint = random.integer(client.endpoints.length);
    const grantedAt = nowNs();
    const granted = await client.leaseGrant({ ttlSeconds: TTL_SECONDS }, { endpoint });
    if (granted.type !== 'ok') return pause(AFTER_FAILURE_MS);
    this.renewedAt = grantedAt;
    const name = random.chance(0.5) ? LOCK_NAME : ELECTION_NAME;
    const turn = { name, ...granted.value, endpoint };
    const renewalStop = new AbortController();
    const renewing = this.renew(turn, renewalStop.signal);
    const holder = await (name === LOCK_NAME ? this.lock(turn) : this.campaign(turn));
    this.isHolding = holder !== undefined;
    if (holder !== undefined) await this.useLock(turn, holder);
    renewalStop.abort();
    await renewing;
    await this.revoke(turn);
    if (holder === undefined) await pause(AFTER_FAILURE_MS);
  }

  /** Revokes the lease, trying other members if necessary, since other clients wait for it. */
  private async revoke({ lease, endpoint }: LockAttempt): Promise<void> {
    const { endpoints } = this.client;
    for (const i of endpoints.keys()) {
      const options = { endpoint: (endpoint + i) % endpoints.length, timeoutMs: REVOKE_LIMIT_MS };
      const revoked = await this.client.leaseRevoke(lease, options);
      if (revoked.type === 'ok' || revoked.code === 'notFound') return;
    }
  }

  private async renew({ lease, endpoint }: LockAttempt, signal: AbortSignal): Promise<void> {
    for (;;) {
      await pause(RENEW_EVERY_MS, signal);
      if (signal.aborted) return;
      const sentAt = nowNs();
      const renewed = await this.client.leaseKeepAlive(lease, { endpoint });
      if (renewed.type === 'ok' && renewed.value.ttlSeconds > 0) this.renewedAt = sentAt;
    }
  }

  /** Acquires the lock; undefined if that failed, or the lock was lost before the client knew. */
  private async lock({ name, lease, endpoint }: LockAttempt): Promise<Holder | undefined> {
    const options = { endpoint, timeoutMs: ATTEMPT_LIMIT_MS };
    const request = { name: Buffer.from(name), lease: BigInt(lease) };
    const locked = await this.client.call(LockService.lock, request, options);
    if (locked.type !== 'ok') return undefined;
    const key = locked.value.key.toString();
    // The response has no fencing token, so read it from the key.
    const read = await this.client.range({ key }, { endpoint });
    const fence = read.type === 'ok' ? read.value.kvs[0]?.create : undefined;
    const release = () => this.client.call(LockService.unlock, locked.value, { endpoint });
    return fence === undefined ? undefined : { key, fence: Number(fence), release };
  }

  private async campaign({ name, lease, endpoint }: LockAttempt): Promise<Holder | undefined> {
    const options = { endpoint, timeoutMs: ATTEMPT_LIMIT_MS };
    const request = {
      name: Buffer.from(name),
      lease: BigInt(lease),
      value: Buffer.from(`${this.number}`),
    };
    const outcome = await this.client.call(ElectionService.campaign, request, options);
    const leader = outcome.type === 'ok' ? outcome.value.leader : undefined;
    const release = () => this.client.call(ElectionService.resign, { leader }, { endpoint });
    return leader && { key: leader.key.toString(), fence: Number(leader.rev), release };
  }

  /** Writes the data that the lock guards, then releases the lock, even if a write failed. */
  private async useLock(turn: LockAttempt, { key, fence, release }: Holder): Promise<void> {
    const { client, random, number: process, operations } = this;
    const { endpoint, name, ttlSeconds } = turn;
    const record = (f: string, call: number, input: object | null, output = {}): void => {
      const request = { id: operations.length, process, f, key: name, input, call };
      operations.push({ ...request, output, return: nowNs(), outcome: 'ok' });
    };
    record('acquire', this.renewedAt, null, { fence, ttlSeconds });
    const compare = [op.compare(key, 'create', fence)];
    const success = [op.put(`data of ${name}`, `${process}`)];
    for (let writesLeft = random.integer(WRITES_MAX + 1); writesLeft > 0; writesLeft -= 1) {
      const call = nowNs();
      const written = await client.txn({ compare, success }, { endpoint });
      if (written.type !== 'ok' || !written.value.succeeded) break;
      record('guarded', call, { fence });
    }
    this.isHolding = false;
    const call = nowNs();
    await release();
    record('release', call, { fence });
  }
}

/** Checks mutual exclusion and fencing tokens over the operations of all lock clients. */
export function checkLockUsers(users: readonly LockUser[], counts = {}): TestVerdict {
  const operations = users.flatMap((user) => user.operations).sort((a, b) => a.call - b.call);
  const results = checkFencing(operations);
  // Wrong fencing tokens are milder than two holders, which the first rule is about.
  const failure = allOf(
    results.map(
      ({ violation: found, promise, rule }, i) =>
        found && violation(found.message, promise, { cause: i > 0 ? rule : undefined }),
    ),
  );
  if (failure !== undefined) return failure;
  const inconclusive = results.find(({ verdict }) => verdict === 'unknown');
  if (inconclusive !== undefined) return noVerdict(inconclusive.reason!);
  return pass({ acquired: results[0]!.looked, writes: results[2]!.looked, ...counts });
}

const USER_COUNT = 6;
const FAULT_COUNT = 4;
const FAULT_EVERY_MS = 2_000;
/** After a kill, the locks may be blocked for an election and the TTL of a lost lease. */
const HOLDER_LIMIT_MS = 10_000;

export const locksUnderKills: Situation = {
  name: 'locks-while-members-end',
  promise: 'Locks and elections have one holder at a time, even while members are killed',
  failureTitle: 'A lock or an election was not safe while members were killed',
  category: 'locks',
  trigger: 'fault',
  needs: ['kill', 'ownStore'],
  seconds: 15,
  run: async (stage) => {
    const { client, cluster, names, random } = stage;
    // Skip the test at once on a store that has no locks.
    await stage.retried(() => client.call(LockService.unlock, { key: Buffer.from('none') }));
    const users = Array.from({ length: USER_COUNT }, (_, i) => new LockUser(client, random, i));
    await using working = new Background(stage, { count: USER_COUNT }, (i) => users[i]!.turn());
    const untilHeld = () =>
      stage.becomesTrue(HOLDER_LIMIT_MS, () => users.some(({ isHolding }) => isHolding));
    let kills = 0;
    for (let i = 0; i < FAULT_COUNT; i += 1) {
      await stage.sleep(FAULT_EVERY_MS);
      const leader = random.chance(0.5) ? await cluster.leader() : undefined;
      const victim = leader ?? random.pick(names);
      // The restart would do this first, and so miss the holder.
      await stage.restartCheck?.compare([victim]);
      if (await untilHeld()) kills += 1;
      await stage.restart([victim], 'kill');
    }
    await stage.untilHealed();
    await stage.sleep(FAULT_EVERY_MS);
    const holders = Number(await untilHeld());
    await working.stop();
    return checkLockUsers(users, {
      'kills while a lock was held': kills,
      'holders afterwards': holders,
    });
  },
};
