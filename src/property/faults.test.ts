/** Built-in faults follow a hand-written plan, and disabled faults never fire. */

import fc from 'fast-check';

import { kv } from '../../models';
import {
  linearizable,
  type Environment,
  type MemberChange,
  type NodeStart,
  type Self,
  type WrittenFault,
  type WrittenPlan,
} from '.';
import { propertyFailureOf } from './testing';

const common = { model: kv(), operations: { get: fc.constant('x') }, seed: 1 };
const get = { f: 'get', argument: 'x' };

function planOf(...faults: readonly WrittenFault[]) {
  const operations = [get, { ...get, client: 1, at: 10 }, { ...get, client: 2, at: 20 }];
  return { ...common, examples: [{ operations, faults }], numRuns: 1 };
}

/** Nodes that respond to every request and send a message to each peer. */
function cluster(log: string[]) {
  const start = ({ id, peers }: NodeStart<never>) => {
    log.push(`start ${id}`);
    return {
      ticks: 0,
      tick(): undefined {
        this.ticks++;
      },
      step: (_: string, from: number) => void log.push(`${from} to ${id}`),
      request: (_: unknown, request: number) => ({
        answers: [{ id: request }],
        messages: peers.map((to) => ({ to, message: 'hello' })),
      }),
      reconfigure: (change: MemberChange) => void log.push(`${id} ${JSON.stringify(change)}`),
    };
  };
  return { count: 3, start };
}

async function eventsWithFault(fault: WrittenFault): Promise<readonly string[]> {
  const log: string[] = [];
  await linearizable({ ...planOf(fault), nodes: cluster(log) });
  return log.slice(3);
}

describe('faults on sans-I/O nodes', () => {
  it('a one-way partition still delivers messages sent by the isolated node', async () => {
    const log = await eventsWithFault({ fault: 'oneWayPartition', argument: [0], for: 99 });
    expect(log).toEqual(['0 to 1', '0 to 2', '1 to 2', '2 to 1']);
  });

  it('the leaderLoss fault disables each new leader and restores the previous one', async () => {
    const argument = [{ how: 'crashed' }, { how: 'cut off', followers: 1, leaves: 1 }];
    const log = await eventsWithFault({ fault: 'leaderLoss', argument, for: 99 });
    expect(log).toEqual(['0 to 1', '0 to 2', 'start 0', '1 to 2', '1 {"leaves":0}', '2 to 1']);
  });

  it('no node crashes when the crash fault is disabled', async () => {
    const log: string[] = [];
    await linearizable({ ...common, nodes: cluster(log), faults: { crash: false }, numRuns: 100 });
    expect(log.filter((event) => event.startsWith('start'))).toHaveLength(300);
  });

  it('the "eventually" condition receives the nodes created by the last restart', async () => {
    const start = () => ({
      ticks: 0,
      tick() {
        return { messages: ++this.ticks === 30 ? [{ to: 0, message: 'hello' }] : [] };
      },
      step: () => undefined,
      request: (_: unknown, id: number) => ({ answers: [{ id }] }),
    });
    await linearizable({
      ...planOf({ fault: 'crash', at: 5, argument: { afterMessageOf: 0 } }),
      nodes: { count: 3, start },
      eventually: (nodes) => nodes.every(({ ticks }) => ticks > 40),
    });
  });
});

describe('simulated members', () => {
  it('serve requests on their own clock, reject while down, and throw on a crash', async () => {
    const log: unknown[] = [];
    const start = ({ members }: Environment) => {
      const [member] = members(1, (self: Self<unknown>) => self);
      const startMs = Date.now();
      const read = (self: Self<unknown>) => {
        log.push(Date.now() - startMs);
        return self.sleep(5);
      };
      const logError = (error: unknown) => void log.push(String(error));
      return { get: () => member!.ask('get', read).catch(logError) };
    };
    const jump = { fault: 'clockJump', argument: { member: 0, ms: 500 } };
    await linearizable({
      ...planOf(jump, { fault: 'crash', argument: 0, at: 12, for: 99 }),
      start,
    });
    expect(log).toEqual([501, 511, 'Error: member 0 crashed', 'Refused: member 0 is down']);
  });

  it('crash in a leader loss only if the crash fault is on', async () => {
    const start = ({ members }: Environment) => {
      const [leader] = members<Self<unknown>>(3, (self) => {
        if (self.storage('starts', () => [] as number[]).push(1) > 1) throw new Error('restarted');
        return self;
      });
      const broadcast = (self: Self<unknown>) =>
        self.peers.forEach((to) => void self.call(to, 'heartbeat', () => undefined));
      return { get: () => leader!.ask('get', broadcast) };
    };
    await linearizable({ ...common, start, faults: { leaderLoss: true }, numRuns: 300 });
    const faults = { leaderLoss: true, crash: true };
    await expect(linearizable({ ...common, start, faults })).rejects.toThrow('restarted');
  });

  it('find a partial record on disk after a torn write, but not after a plain crash', async () => {
    const start = ({ members }: Environment) => {
      const [member] = members<Self<unknown>['disk']>(1, ({ disk }) => {
        const { length = 0 } = (disk.read('log') ?? {}) as Partial<Uint8Array>;
        if (length % 8 !== 0) throw new Error('half a record');
        return disk;
      });
      const write = (disk: Self<unknown>['disk']) => {
        disk.write('log', new Uint8Array(8));
        return disk.sync();
      };
      return { get: () => member!.ask('get', write) };
    };
    await linearizable({ ...common, start, faults: { crash: true }, numRuns: 100 });
    const torn = await propertyFailureOf(
      linearizable({ ...common, start, faults: { tornWrites: true } }),
    );
    expect(torn.message).toContain('member 0 crashes while writing "log"');
  });
});

it.each([
  [{ faults: [{ fault: 'partition' }] }, 'needs an argument such as [0, 1]'],
  [{ faults: [{ fault: 'partition', argument: [7] }] }, 'targets member 7, but ids are 0 to 2'],
  [{ faults: [{ fault: 'leaderLoss', argument: [{ how: 'shot' }] }] }, 'needs an argument such'],
  [{ faults: [{ fault: 'fire' }] }, 'unknown fault "fire" in a plan'],
  [{ operations: [{ f: 'get', key: 'x' }] }, 'unknown field "key" in a plan'],
  [{ operations: [{ ...get, client: -1 }] }, '"client" in a plan must be a number >= 0, got -1'],
])('linearizable() rejects an invalid hand-written plan: %j', async (fields, message) => {
  const examples: WrittenPlan[] = [{ operations: [get], ...fields }];
  const run = linearizable({ ...common, nodes: cluster([]), examples });
  await expect(run).rejects.toThrow(message);
  await expect(run).rejects.toThrow(TypeError);
});
