/** Every wait for a store counts only responsive time, and still ends if the store stays silent. */
import type { RequestOutcome } from '../../src/etcd/client';
import { Testbed } from '../plans/ledger/testbed';
import { Members } from '../plans/execute/members';
import { Execution } from '../plans/execute/execution';
import { Stage } from '../stage';
import { findHangs } from '../stage/hangs';
import { stubCluster, stubStatus } from '../stage/testing';
import { untilServes } from '../suites/fixed/snapshots/leftBehind';
import { untilReady } from '../cluster/targets/clusterStart';
import { VirtualMachine } from '../testing/virtualMachine';
import { pause, waitUntil, withTimeout } from './wait';

const LIMIT_MS = 20_000;
const HOUR_MS = 3_600_000;
const rejection = { type: 'fail', code: 'unavailable', error: 'starting' } as const;

/** A store of one member, which serves once `isUp` is set. */
interface Store {
  isUp: boolean;
  readonly stage: Stage;
  readonly send: () => Promise<RequestOutcome<unknown>>;
}

async function openStore(): Promise<Store> {
  const state = { isUp: true };
  const send = async (): Promise<RequestOutcome<unknown>> => {
    await pause(10);
    return state.isUp ? ({ type: 'ok' } as RequestOutcome<unknown>) : rejection;
  };
  const status = () =>
    state.isUp
      ? Promise.resolve({ ...stubStatus, leaderId: 1n })
      : Promise.reject(new Error('starting'));
  const cluster = stubCluster('http://127.0.0.1:1', {
    status,
    leader: () => Promise.resolve('m1'),
  });
  const stage = await Stage.open(cluster, { name: 'test', seed: 'test', healLimitMs: LIMIT_MS });
  const client = { range: send, reconnect: () => undefined, close: () => undefined };
  jest.spyOn(stage, 'connect').mockReturnValue(client as never);
  return Object.assign(state, { isUp: false, stage, send });
}

function assert(isServing: boolean): void {
  if (!isServing) throw new Error('no service');
}

/** Each of these rejects if it takes the store for unavailable. */
const waits: Readonly<Record<string, (store: Store) => Promise<unknown>>> = {
  'the start of a cluster': ({ stage }) => {
    const running = { ...stage.cluster, assertNoneExited: jest.fn(), assertNotStuck: jest.fn() };
    return untilReady(running as never, { limitMs: LIMIT_MS, signal: undefined });
  },
  'the healing of a fault': ({ stage }) => stage.untilHealed(),
  'a plan': (store) => {
    const sendAs = () => Promise.resolve({ type: store.isUp ? 'served' : 'void', error: '' });
    const sender = { client: {}, sendAs } as never;
    const { cluster, signal } = store.stage;
    return new Members(new Execution(cluster, sender, signal, LIMIT_MS)).settle();
  },
  'a sweep': ({ stage, send }) => {
    const parts = { stage, reconnects: [], ledger: { client: stage.client }, isDown: () => false };
    return Testbed.prototype.served.call(parts, 0, send);
  },
  'a situation': ({ stage }) => untilServes(stage, 0),
  'the supervisor': async ({ stage }) => assert((await findHangs(stage)).length === 0),
  'a retried request': ({ stage, send }) => stage.retried(send),
  'a condition of a stage': async (store) =>
    assert(await store.stage.becomesTrue(LIMIT_MS, () => store.isUp)),
  'any condition': (store) => waitUntil('service', LIMIT_MS, () => store.isUp),
};

describe.each(Object.entries(waits))('the wait of %s', (_, wait) => {
  it.each([0, 300, 19_000])('outlasts a freeze of an hour after %d ms', async (afterMs) => {
    using machine = new VirtualMachine();
    const store = await machine.run(openStore());
    setTimeout(() => machine.freeze(HOUR_MS), afterMs);
    setTimeout(() => (store.isUp = true), afterMs + 500);
    await machine.run(wait(store));
  });

  it('outlasts a stall of the disk that is longer than its limit', async () => {
    using machine = new VirtualMachine();
    const store = await machine.run(openStore());
    machine.diskMs = 45_000;
    setTimeout(() => (store.isUp = true), 48_000);
    await machine.run(wait(store));
  });

  it('ends at its limit if only the store is silent', async () => {
    using machine = new VirtualMachine();
    const store = await machine.run(openStore());
    const startMs = performance.now();
    await expect(machine.run(wait(store))).rejects.not.toThrow('busy');
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(LIMIT_MS);
    expect(performance.now() - startMs).toBeLessThan(1.6 * LIMIT_MS);
  });

  it('ends without blaming the store if the disk stays slow', async () => {
    using machine = new VirtualMachine();
    const store = await machine.run(openStore());
    machine.diskMs = 1_000;
    await expect(machine.run(wait(store))).rejects.toThrow('the machine is too busy');
  });
});

it('a recovery that a busy machine keeps from being measured is no failure', async () => {
  using machine = new VirtualMachine();
  const { stage } = await machine.run(openStore());
  machine.diskMs = 1_000;
  const injector = stage.faults;
  const error = await machine.run(stage.untilHealed()).catch((error: unknown) => error);
  injector.failed('kill', ['m1'], error);
  expect([injector.notHealed, injector.isRecoveryUnverified]).toEqual([[], true]);
});

it('a timeout of any work does not count a freeze', async () => {
  using machine = new VirtualMachine();
  setTimeout(() => machine.freeze(HOUR_MS), 300);
  await machine.run(withTimeout(5_000, 'work', pause(4_000)));
  await expect(machine.run(withTimeout(5_000, 'work', pause(6_000)))).rejects.toThrow('5000 ms');
});
