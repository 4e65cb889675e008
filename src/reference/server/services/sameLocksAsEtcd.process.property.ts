/**
 * Differential test: the same lock and election calls, including blocked and canceled ones, go to a
 * member and a real etcd. After each call the responses and all keys must be equal. Waiting calls
 * whose own key is deleted are excluded, because etcd versions differ there.
 */
import * as fc from 'fast-check';
import { ElectionService, LockService } from '../../../api';
import { FROM_KEY, type EtcdClient, type RequestOutcome } from '../../../etcd/client';
import { etcdVersion } from '../../../etcd/client/testing/etcdProcess';
import { withProgram } from '../../../etcd/client/testing/withProgram';
import { untilOk } from '../testing/memberCluster';
import { EtcdPair } from './testing/etcdPair';
import { WaitingClient, type PendingCall } from './testing/lockClient';

const leases = [1n, 2n, 0xabcn] as const;

interface LockStep {
  readonly call: 'lock' | 'campaign' | 'hangUp' | 'unlock' | 'leader' | 'proclaim' | 'resign';
  readonly name: string;
  readonly lease: bigint;
  readonly value: string;
  /** Offset added to the key's create revision; 0 gives the correct revision. */
  readonly revisionOffset: number;
}

const step: fc.Arbitrary<LockStep> = fc.record({
  call: fc.constantFrom(
    ...(['lock', 'lock', 'lock', 'campaign', 'campaign'] as const),
    ...(['hangUp', 'unlock', 'unlock', 'leader', 'proclaim', 'resign'] as const),
  ),
  name: fc.constantFrom('a', 'a', 'a', 'a/b', ''),
  lease: fc.constantFrom(...leases, ...leases, ...leases, 77n),
  value: fc.constantFrom('', 'x', 'y'),
  revisionOffset: fc.constantFrom(0, 0, 0, 1),
});

const keyOf = ({ name, lease }: LockStep) => `${name}/${lease.toString(16)}`;

const serialize = (response: unknown) =>
  JSON.stringify(response, (name, field: unknown) => {
    if (name === 'header') return `at ${(field as { revision: bigint }).revision}`;
    return typeof field === 'bigint' ? `${field}` : field;
  });

/** One of the two compared servers (etcd or the reference member), with its clients. */
class ServerUnderTest {
  private readonly waiting = new Map<string, PendingCall<unknown>>();
  private readonly clients: WaitingClient;

  constructor(private readonly client: EtcdClient) {
    this.clients = new WaitingClient(client.endpoints[0]!);
  }

  async begin(): Promise<void> {
    for (const id of leases)
      await untilOk(() => this.client.leaseGrant({ lease: String(id), ttlSeconds: 600 }));
  }

  /** Runs a step, and returns the responses and keys that are visible afterwards. */
  async run(step: LockStep): Promise<string> {
    const response = await this.send(step);
    const responses = [serialize(response), ...(await this.settle())];
    const keys = (await this.keys()).map((kv) => serialize(kv));
    return [...responses, ...keys].join('\n');
  }

  /** Cancels all waiting calls, and waits until their keys are gone. */
  async close(): Promise<void> {
    for (const [key, call] of this.waiting) {
      call.hangUp();
      await this.until(async () => !(await this.has(key)));
    }
    this.clients.close();
  }

  private async send(step: LockStep): Promise<unknown> {
    const { call, name, lease, value } = step;
    const key = keyOf(step);
    const waiting = this.waiting.get(key);
    if (call === 'hangUp') {
      waiting?.hangUp();
      if (waiting !== undefined) await this.until(async () => !(await this.has(key)));
      this.waiting.delete(key);
      return undefined;
    }
    if (call === 'leader') {
      return this.resultOf(this.client.call(ElectionService.leader, { name: Buffer.from(name) }));
    }
    // Skip the step if its key has a waiting call: etcd versions differ if that key is deleted.
    if (waiting !== undefined) return undefined;
    if (call === 'lock') {
      this.waiting.set(key, this.clients.lock(name, lease));
      return undefined;
    }
    if (call === 'campaign') {
      this.waiting.set(key, this.clients.campaign(name, lease, value));
      return undefined;
    }
    const bytes = Buffer.from(key);
    if (call === 'unlock')
      return this.resultOf(this.client.call(LockService.unlock, { key: bytes }));
    const createRevision = (await this.keys()).find((kv) => kv.key === key)?.create ?? 5;
    const rev = BigInt(createRevision + step.revisionOffset);
    const leader = { name: Buffer.from(name), key: bytes, rev, lease };
    return this.resultOf(
      call === 'resign'
        ? this.client.call(ElectionService.resign, { leader })
        : this.client.call(ElectionService.proclaim, { leader, value: Buffer.from(value) }),
    );
  }

  /** Waits until each call has either completed or is queued behind an older key. */
  private async settle(): Promise<readonly string[]> {
    const responses: string[] = [];
    for (const [key, call] of this.waiting) {
      const queuePrefix = key.slice(0, key.lastIndexOf('/') + 1);
      await this.until(async () => {
        if (call.isSettled) return true;
        const keys = (await this.keys()).filter((kv) => kv.key.startsWith(queuePrefix));
        const ownKv = keys.find((kv) => kv.key === key);
        return ownKv !== undefined && keys.some((kv) => kv.create! < ownKv.create!);
      });
      if (!call.isSettled) continue;
      this.waiting.delete(key);
      responses.push(`${key}: ${serialize(await call.result)}`);
    }
    return responses;
  }

  private async keys() {
    const { value } = await untilOk(() => this.client.range({ key: '\0', end: FROM_KEY }));
    return value.kvs;
  }

  private async has(key: string): Promise<boolean> {
    return (await this.keys()).some((kv) => kv.key === key);
  }

  private async until(isTrue: () => Promise<boolean>): Promise<void> {
    while (!(await isTrue())) await new Promise((resolve) => setImmediate(resolve));
  }

  private async resultOf<T extends object>(call: Promise<RequestOutcome<T>>): Promise<unknown> {
    const outcome = await call;
    return outcome.type === 'ok' ? outcome.value : outcome.error;
  }
}

const withEtcd = withProgram(describe, 'etcd', ['--version']);

withEtcd(`locks and elections of a member and of etcd ${etcdVersion()}`, () => {
  let pair: EtcdPair | undefined;

  afterAll(() => pair?.close());

  async function run(steps: readonly LockStep[]): Promise<void> {
    pair ??= await EtcdPair.start();
    try {
      await pair.reset();
      const servers = pair.clients.map((client) => new ServerUnderTest(client));
      await Promise.all(servers.map((server) => server.begin()));
      for (const step of steps) {
        const [etcdResult, ours] = await Promise.all(servers.map((server) => server.run(step)));
        expect(ours).toBe(etcdResult);
      }
      await Promise.all(servers.map((server) => server.close()));
    } catch (error) {
      // The states may have diverged, so the next (shrunk) run starts with fresh servers.
      await pair.close();
      pair = undefined;
      throw error;
    }
  }

  test('the reference member and etcd grant locks to clients in the same order', async () => {
    const steps = fc.array(step, { minLength: 5, maxLength: 20 });
    const numRuns = Number(process.env['SAME_AS_ETCD_RUNS'] ?? 8);
    await fc.assert(fc.asyncProperty(steps, run), { numRuns });
  });
});
