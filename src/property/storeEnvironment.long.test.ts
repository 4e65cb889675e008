/** Tests the simulated environment of a store: links, global clock and timers, and disks. */

import fc from 'fast-check';

import { kv, register } from '../../models';
import { linearizable, type Environment, type Self } from '.';
import { SyncedDisk } from './disk';
import { propertyFailureOf } from './testing';

const key = fc.constantFrom('x', 'y');
const common = { model: kv(), operations: { get: key, put: key }, seed: 1 };

/** A primary that streams writes to a failover backup. Correct only if messages stay in order. */
class BackedUpStore {
  private readonly primary = new Map<string, string>();
  private readonly backup = new Map<string, string>();
  private hasFailedOver = false;

  constructor(private readonly copy: (text: string, done: () => void) => void) {}

  put(name: string, value: string): Promise<void> {
    if (this.hasFailedOver) return Promise.reject(new Error('read only'));
    this.primary.set(name, value);
    return new Promise((resolve) => {
      this.copy(`copy: ${name} = ${value}`, () => {
        this.backup.set(name, value);
        resolve();
      });
    });
  }

  get(name: string): Promise<string | undefined> {
    // Respond only after a round trip to the backup, so that it has every write that was read.
    if (this.hasFailedOver) return Promise.resolve(this.backup.get(name));
    const value = this.primary.get(name);
    return new Promise((resolve) => this.copy('copy: nothing', () => resolve(value)));
  }

  failover = () => {
    this.hasFailedOver = true;
  };
}

describe('simulated network links', () => {
  const faults = { failover: (store: BackedUpStore) => store.failover() };
  const startWithHops =
    (label?: string) =>
    ({ hop }: Environment) =>
      new BackedUpStore((_, done) => void hop(label).then(done));

  it('deliver messages in order through send, hop and call', async () => {
    await linearizable({
      ...common,
      numRuns: 500,
      faults,
      start: ({ send }) => new BackedUpStore(send),
    });
    await linearizable({ ...common, numRuns: 500, faults, start: startWithHops('to the backup') });
    const start = ({ members }: Environment) => {
      const [first] = members(2, (self: Self<unknown>) => self);
      return new BackedUpStore((label, done) => {
        void first!.current.call(1, label, () => undefined).then(done);
      });
    };
    const allFaults = { ...faults, partition: true, pause: true, oneWayPartition: true };
    await linearizable({ ...common, numRuns: 500, faults: allFaults, start });
  });

  it('reorder messages when links are "unordered" or messages have no label', async () => {
    const start = ({ send }: Environment) => new BackedUpStore(send);
    await propertyFailureOf(linearizable({ ...common, faults, start, links: 'unordered' }));
    const { message } = await propertyFailureOf(
      linearizable({ ...common, faults, start: startWithHops() }),
    );
    expect(message).toContain('Unlabelled messages were reordered');
  });
});

describe('the global clock, timers and Math.random', () => {
  it('are simulated during a run, deterministic for a plan, and restored afterwards', async () => {
    const runs: unknown[][] = [];
    const realGlobals = [Date, setTimeout, setImmediate];
    const start = ({ now }: Environment) => {
      const seen: unknown[] = [new Date().toISOString(), Math.random(), Date.now(), now()];
      runs.push(seen);
      const interval = setInterval(() => seen.push(now()), 10);
      return {
        get: () => null,
        put: async () => {
          await new Promise((resolve) => setTimeout(resolve, 25, 'given'));
          clearInterval(interval);
          seen.push(Date.now() - (seen[2] as number), performance.now(), now());
        },
      };
    };
    const examples = [{ operations: [{ f: 'put', argument: 'x' }, { f: 'get' }], seed: 7 }];
    await linearizable({ ...common, start, numRuns: 2, examples: [...examples, ...examples] });
    expect(runs[0]).toEqual(['2020-01-01T00:00:00.000Z', expect.any(Number), ...runs[0]!.slice(2)]);
    expect(runs[0]!.slice(4)).toEqual([10, 20, 25, 25, 25]);
    expect(runs[1]).toEqual(runs[0]);
    expect([Date, setTimeout, setImmediate]).toEqual(realGlobals);
  });

  it('expose the bug in a store that uses Date.now() as a version', async () => {
    const start = () => {
      let latest = { value: null as unknown, version: 0 };
      return {
        write: (_: string, value: unknown) => {
          const version = Date.now();
          if (version > latest.version) latest = { value, version };
        },
        read: () => latest.value,
      };
    };
    const operations = { read: fc.constant('x'), write: fc.constant('x') };
    const failure = await propertyFailureOf(
      linearizable({ ...common, model: register(), operations, start }),
    );
    expect(failure.plan.operations.length).toBeLessThanOrEqual(3);
  });

  it('follow the clock of the member whose code is running', async () => {
    const differences = new Set<number>();
    const start = ({ members, now }: Environment) => {
      const boot = () => {
        const offset = Date.now() - now();
        setInterval(() => differences.add(Date.now() - now() - offset), 5);
        return {};
      };
      members(2, boot);
      return { get: () => new Promise<void>((done) => setTimeout(done, 20)) };
    };
    const operations = { get: key };
    const faults = { clockJump: true, slowClock: true };
    await linearizable({ ...common, operations, start, faults, numRuns: 300 });
    expect([...differences].some((ms) => ms > 0)).toBe(true);
    expect([...differences].some((ms) => ms < 0)).toBe(true);
  });
});

describe('a simulated disk', () => {
  it('keeps all synced data and any prefix of unsynced data after a crash', () => {
    const outcomes = new Set<string>();
    const crashAndCheck = (synced: string, written: string, random: () => number): void => {
      const disk = new SyncedDisk();
      disk.write('log', synced);
      disk.startSync()();
      disk.write('log', synced + written);
      disk.write('term', 5);
      disk.crash(random);
      const log = disk.read('log') as string;
      expect((synced + written).startsWith(log) && log.startsWith(synced)).toBe(true);
      outcomes.add(`${log.length - synced.length} ${String(disk.read('term'))}`);
      disk.crash();
      expect(disk.read('log')).toBe(log);
    };
    const number = fc.nat(999).map((thousandths) => thousandths / 1000);
    fc.assert(
      fc.property(fc.string(), fc.infiniteStream(number), (synced, numbers) =>
        crashAndCheck(synced, 'abcd', () => numbers.next().value as number),
      ),
      { numRuns: 300 },
    );
    for (const end of ['0 undefined', '4 5', '2 5', '2 undefined']) expect(outcomes).toContain(end);
  });
});
