/**
 * Clients of the lock and election services acquire, cancel, release and lose their leases (the
 * member may notice late). Only the oldest client may hold the lock, and nothing may leak.
 */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import type { CampaignResponse, LeaderKey, LockResponse } from '../../src/api';
import type { Applied, Command } from '../../src/reference/kv';
import { electionHandlers } from '../../src/reference/server/services/electionService';
import { KeyQueue } from '../../src/reference/server/services/keyQueue';
import { lockHandlers } from '../../src/reference/server/services/lockService';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { WaitingCalls } from '../../src/reference/server/services/waitingCalls';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { everything } from '../kv/commands';
import { contextOf, type CallError } from './unaryCalls';

const claim = {
  check: 'locks',
  sentence:
    'A lock is held by one client at a time, in order, and never by a client that has left.',
};
const RUNS = 6;
/** Limit on waiting calls, low enough that runs reach it. */
const WAITING_MAX = 5;
const TOO_MANY = 'etcdserver: too many requests';

/** Selects a client, modulo the number of clients. */
const clientIndex = fc.nat(30);
const lockKinds = fc.constantFrom('lock', 'election');
const actions = fc.oneof(
  weighted(4, 'enter', { kind: lockKinds, hasLease: fc.boolean() }),
  weighted(2, 'cancel', { clientIndex }),
  weighted(2, 'release', { clientIndex }),
  weighted(1, 'proclaim', { clientIndex }),
  weighted(1, 'campaignAgain', { clientIndex }),
  weighted(2, 'expire', { clientIndex }),
  // The leases of the holder and the next waiter expire, but this member has not applied that.
  weighted(1, 'expireUnnoticed', { kind: lockKinds }),
  weighted(2, 'applyNext'),
);

type Action = ValueOf<typeof actions>;

const inputs = listOf(actions, 5, 40);

export const checkLocks = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly Action[]): void {
  const harness = new LockHarness();
  for (const action of list) {
    harness.act(action);
    harness.checkInvariants();
  }
  harness.end();
}

/** A backend with committed commands that this member has not applied yet. */
class LaggingLockBackend extends SoloBackend {
  unapplied: Command[] = [];

  override propose(command: Command): Promise<Applied> {
    this.catchUp();
    return super.propose(command);
  }

  override linearizableRead(): Promise<void> {
    this.catchUp();
    return super.linearizableRead();
  }

  catchUp(commandsMax = Infinity): void {
    for (const command of this.unapplied.splice(0, commandsMax)) void super.propose(command);
  }
}

type Handler = (call: Client, callback: (error: unknown, response?: unknown) => void) => void;

/** A Lock or Campaign call and its current state. */
class Client extends EventEmitter {
  readonly metadata = new Metadata();
  cancelled = false;
  state: 'waits' | 'holds' | 'refused' | 'gone' = 'waits';
  /** The client's key once it holds the lock. In an election, `leader` is set as well. */
  key = '';
  leader: LeaderKey | undefined;

  constructor(
    readonly kind: 'lock' | 'election',
    readonly lease: bigint,
  ) {
    super();
  }

  get request(): object {
    return { name: Buffer.from(this.kind), lease: this.lease, value: Buffer.of(1) };
  }
}

class LockHarness {
  private readonly backend = new LaggingLockBackend();
  private readonly handlers: Readonly<Record<string, Handler>>;
  private readonly clients: Client[] = [];
  private lastLeaseId = 0n;
  private problem: string | undefined;

  constructor() {
    const { backend } = this;
    // Lease ids are never reused.
    Object.assign(backend.leases, { newId: () => ++this.lastLeaseId });
    const context = contextOf(backend, () => Infinity);
    const queue = new KeyQueue(context);
    const waiting = new WaitingCalls(context, WAITING_MAX);
    this.handlers = {
      ...lockHandlers(context, queue, waiting),
      ...electionHandlers(context, queue, waiting),
    } as unknown as Readonly<Record<string, Handler>>;
  }

  act(action: Action): void {
    if (action.do === 'enter') this.enter(action.kind, action.hasLease);
    else if (action.do === 'applyNext') this.backend.catchUp(1);
    else if (action.do === 'expireUnnoticed') this.expireUnnoticed(action.kind);
    else if (this.clients.length > 0) {
      const client = this.clients[action.clientIndex % this.clients.length]!;
      this[action.do](client);
    }
    settlePromises();
  }

  /** Checks that the holder has the oldest key, and that clients wait only if there is a holder. */
  checkInvariants(): void {
    assertTrue(this.problem === undefined, this.problem ?? '');
    assertTrue(this.waiting <= WAITING_MAX, `${this.waiting} waiting calls exceed the limit`);
    const { unapplied, machine } = this.backend;
    for (const kind of ['lock', 'election'] as const) {
      const keys = this.keysOf(kind);
      const contenders = this.clients.filter((client) => client.kind === kind);
      const waiting = contenders.filter(({ state }) => state === 'waits').length;
      // A holder that loses its lock is not notified, so also check that its key still exists.
      const holders = contenders.filter(
        ({ state, key }) => state === 'holds' && keys.includes(key),
      );
      assertTrue(
        holders.length <= 1,
        `${holders.map(({ key }) => key).join(' and ')} are both held`,
      );
      for (const { key } of holders) assertSame(`the oldest ${kind} key`, keys[0], key);
      if (unapplied.length > 0) continue;
      assertSame(`the key count of the ${kind}`, keys.length, waiting + holders.length);
      assertTrue(
        waiting === 0 || holders.length === 1,
        `${waiting} clients wait for a free ${kind}`,
      );
    }
    assertTrue(unapplied.length > 0 || machine.leaseCount <= this.clients.length, 'a lease leaked');
  }

  /** Releases every holder in turn, then checks that no keys or watches remain. */
  end(): void {
    this.backend.catchUp();
    settlePromises();
    for (let turns = this.clients.length; turns > 0; turns--) {
      for (const client of this.clients) if (client.state === 'holds') this.release(client);
      settlePromises();
      this.checkInvariants();
    }
    assertSame('the number of remaining keys', this.backend.machine.keyCount, 0);
    assertSame('the number of remaining watches', this.backend.watches.streamCount, 0);
  }

  private enter(kind: Client['kind'], hasLease: boolean): void {
    const lease = hasLease ? ++this.lastLeaseId : 0n;
    if (hasLease) {
      void this.backend.propose({ kind: 'leaseGrant', id: lease, ttlSeconds: 600 });
      settlePromises();
    }
    const isFull = this.waiting === WAITING_MAX;
    const client = new Client(kind, lease);
    this.clients.push(client);
    const method = kind === 'lock' ? 'lock' : 'campaign';
    this.handlers[method]!(client, (error, response) => {
      if (error !== null) {
        if (client.state !== 'gone') client.state = 'refused';
        const { details } = error as CallError;
        if (details === TOO_MANY && !isFull) this.problem = 'a call was wrongly rate-limited';
        return;
      }
      if (client.state !== 'waits') this.problem = `a '${client.state}' client got the ${kind}`;
      client.state = 'holds';
      client.leader = (response as CampaignResponse).leader;
      client.key = (client.leader ?? (response as LockResponse)).key.toString('latin1');
      const [oldest = 'none'] = this.keysOf(kind);
      const isLost = this.backend.unapplied.some((command) => {
        return command.kind === 'leaseRevoke' && command.id === client.lease;
      });
      // Record the problem and throw it later, because this callback runs inside a promise.
      if (oldest !== client.key) this.problem = `${client.key} was granted before ${oldest}`;
      else if (isLost) this.problem = `${client.key} was granted after its lease expired`;
    });
  }

  private get waiting(): number {
    return this.clients.filter(({ state }) => state === 'waits').length;
  }

  private cancel(client: Client): void {
    if (client.state !== 'waits') return;
    client.state = 'gone';
    client.cancelled = true;
    client.emit('cancelled');
  }

  private release(client: Client): void {
    if (client.state !== 'holds') return;
    client.state = 'gone';
    const { key, leader } = client;
    if (leader === undefined) this.call('unlock', { key: Buffer.from(key, 'latin1') });
    else this.call('resign', { leader });
  }

  /** Proclaim must succeed for the current leader and fail for a former leader. */
  private proclaim({ leader, key }: Client): void {
    if (leader === undefined) return;
    this.backend.catchUp();
    settlePromises();
    const leads = this.keysOf('election').includes(key);
    const succeeded = this.call('proclaim', { leader, value: Buffer.of(2) });
    assertSame(`the success of Proclaim by ${key}`, succeeded, leads);
  }

  /** A leader that campaigns again with another value must proclaim that value. */
  private campaignAgain({ leader, key, lease, state }: Client): void {
    this.backend.catchUp();
    settlePromises();
    if (leader === undefined || state !== 'holds' || lease === 0n) return;
    if (this.waiting === WAITING_MAX) return;
    if (!this.keysOf('election').includes(key)) return;
    const value = Buffer.of(3);
    assertTrue(
      this.call('campaign', { name: leader.name, lease, value }),
      `${key} failed to campaign again`,
    );
    const [kv] = this.backend.machine.range({ ...everything, key, rangeEnd: '' }).kvs;
    assertSame(`the value of ${key}`, kv?.value[0], value[0]);
  }

  private expire({ lease }: Client): void {
    if (lease !== 0n) void this.backend.propose({ kind: 'leaseRevoke', id: lease });
  }

  private expireUnnoticed(kind: Client['kind']): void {
    for (const key of this.keysOf(kind).slice(0, 2)) {
      const id = BigInt(`0x${key.slice(kind.length + 1)}`);
      this.backend.unapplied.push({ kind: 'leaseRevoke', id });
    }
  }

  /** Calls a method and returns whether it succeeded. */
  private call(method: string, request: object): boolean {
    let succeeded = false;
    const call = Object.assign(new EventEmitter(), { request, metadata: new Metadata() });
    this.handlers[method]!(call as unknown as Client, (error) => (succeeded = error === null));
    settlePromises();
    return succeeded;
  }

  /** Returns the keys of the lock or election, oldest first. */
  private keysOf(kind: Client['kind']): readonly string[] {
    const range = { key: `${kind}/`, rangeEnd: `${kind}0`, sortOrder: 'ascend' } as const;
    const sorted = { ...everything, ...range, sortTarget: 'create' } as const;
    return this.backend.machine.range(sorted).kvs.map(({ key }) => key);
  }
}
