/**
 * Breaks a correct chaos test in random ways. The member only runs `sleep`; the store is in this
 * process, and may forget everything whenever the member is down.
 */
import assert from 'node:assert';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';

import { models } from '../../src';
import { fileGateSkipReason } from '../cluster/targets/fileCalls/fileGate';
import {
  assertHolds,
  faults,
  makeFault,
  withCluster,
  type Fault,
  type OwnFault,
  type OwnWorkload,
  type TestCluster,
} from '.';

const out = mkdtempSync(join(tmpdir(), 'crucible-evidence-'));
afterAll(() => rmSync(out, { recursive: true }));
const store = { command: () => ['sleep', 1_000], ready: () => true, members: 1, out, seed: 1 };

/** The parts of a test. The first choice of each is the correct one. */
const choices = {
  step: ['mixed', 'writes', 'reads', 'reads own write', 'reads other keys'],
  readBack: ['all', 'none', 'other keys', 'nothing', 'rewrites first'],
  record: ['both', 'put', 'get'],
  keys: [8, 1],
  values: ['unique', 'constant', 'empty'],
  model: ['kv', 'sequential', 'custom', 'accepts all'],
  fault: ['kill', 'restart', 'control'] as readonly ('kill' | 'restart' | 'control' | 'pause')[],
  order: [
    'start work fault work check',
    'start fault check',
    'fault start work check',
    'start work check fault check',
    'start work check fault start work check',
    'start work fault work',
    'start work check fault',
  ],
} as const;
type Parts = { readonly [Name in keyof typeof choices]: (typeof choices)[Name][number] };
const correct = Object.fromEntries(
  Object.entries(choices).map(([name, [first]]) => [name, first]),
) as Parts;

const { init, step, partition } = models.kv();
const modelsByName = {
  kv: models.kv(),
  sequential: models.sequential(),
  custom: { name: 'custom', init, step, partition: partition! },
  'accepts all': { name: 'any', init, step: () => null },
};

function workloadOf(cluster: TestCluster, parts: Parts, isLossy: boolean): OwnWorkload {
  const lives = new Map<unknown, Map<string, string>>();
  const data = (method: string): Map<string, string> => {
    const { pid } = cluster.control.members()[0]!;
    // An error of an unrecorded method would fail the test for another reason.
    if (pid === undefined && ['both', method].includes(parts.record)) throw new Error('down');
    const life = isLossy ? pid : 0;
    return lives.get(life) ?? lives.set(life, new Map()).get(life)!;
  };
  const client = {
    get: (key: string) => data('get').get(key),
    put: (key: string, value: string) => void data('put').set(key, value),
  };
  const keys = Array.from({ length: parts.keys }, (_, i) => `k${i}`);
  const readBack = ({ get, put }: typeof client): void => {
    for (const key of parts.readBack === 'nothing' ? [] : keys) {
      if (parts.readBack === 'rewrites first') put(key, 'last');
      get(parts.readBack === 'other keys' ? `/${key}` : key);
    }
  };
  return {
    model: modelsByName[parts.model],
    connect: () => client,
    record: {
      ...(parts.record !== 'put' && { get: (key: string) => ({ key }) }),
      ...(parts.record !== 'get' && { put: (key: string, value: string) => ({ key, value }) }),
    },
    step: ({ get, put }: typeof client, { random, unique }) => {
      const key = random.pick(keys);
      const value = { unique: `v${unique()}`, constant: 'v', empty: '' }[parts.values];
      const isRead = parts.step === 'reads' || (parts.step === 'mixed' && random.chance(0.5));
      if (!isRead) put(key, value);
      if (isRead || parts.step === 'reads own write') get(key);
      if (parts.step === 'reads other keys') get(`/${key}`);
    },
    ...(parts.readBack !== 'none' && { readBack }),
  };
}

/** Returns the failure message, else the warnings, or undefined on a silent pass. */
async function outcomeOf(test: () => Promise<void>): Promise<string | undefined> {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    await test();
    return write.mock.calls.map(([text]) => String(text)).join('') || undefined;
  } catch (error) {
    return `failure: ${(error as Error).message}`;
  } finally {
    write.mockRestore();
  }
}

function runTest(
  changes: Partial<Parts>,
  isLossy: boolean,
  order: string = changes.order ?? correct.order,
) {
  const parts = { ...correct, ...changes };
  // A failure is expected in any case, so it need not wait for members that catch up.
  const test = withCluster({ ...store, ...(isLossy && { healLimitMs: 300 }) }, async (cluster) => {
    const { control } = cluster;
    let clients!: ReturnType<TestCluster['clients']>;
    for (const action of order.split(' ')) {
      if (action === 'start')
        clients = cluster.clients(workloadOf(cluster, parts, isLossy), { clients: 4, pauseMs: 1 });
      else if (action === 'work') await clients.acknowledged(50);
      else if (action === 'check') await assertHolds(clients);
      else if (parts.fault === 'control') await control.kill('m1').then(() => control.start('m1'));
      else await cluster.during(faults[parts.fault](), () => cluster.sleep(30));
    }
  });
  return outcomeOf(test);
}

describe('a chaos test', () => {
  it('never passes silently on a store that loses its data, however it is broken', () => {
    const entries = Object.entries(choices).map(
      ([name, all]) =>
        [name, fc.oneof(fc.constant(all[0]), fc.constantFrom<unknown>(...all))] as const,
    );
    const broken = fc.record(Object.fromEntries(entries)) as fc.Arbitrary<Parts>;
    const property = fc.asyncProperty(broken, async (parts) => {
      const expected = parts.order.endsWith('check') ? /^failure/ : /^(?:failure|warning)/;
      expect(await runTest(parts, true)).toMatch(expected);
    });
    return fc.assert(property, { numRuns: Number(process.env['PROPERTY_RUNS'] ?? 25) });
  });

  it.each<Partial<Parts>>([
    { order: 'start fault check', readBack: 'none' },
    { keys: 1, step: 'writes' },
    { keys: 1, step: 'writes', fault: 'restart' },
    { keys: 1, step: 'writes', fault: 'pause' },
    { step: 'writes', fault: 'pause' },
    { step: 'reads own write', fault: 'pause' },
    { order: 'start work fault work' },
    { keys: 1, model: 'sequential', fault: 'restart' },
    { keys: 1, model: 'custom', fault: 'control' },
  ])('passes on a correct store with %j', async (changes) => {
    expect(await runTest(changes, false)).toBeUndefined();
  });

  it('can use new clients for each fault', async () => {
    expect(await runTest({}, false, 'start fault check start fault check')).toBeUndefined();
  });

  it.each<[Partial<Parts>, string]>([
    [{ record: 'put' }, 'list its method in `record`'],
    [{ step: 'writes', readBack: 'other keys' }, 'every key that `step` writes'],
    [{ step: 'reads' }, 'no write was acknowledged before "kill random"'],
    [{ step: 'reads own write', readBack: 'none' }, 'before they are overwritten'],
    [{ order: 'fault start work check' }, 'Start them before the first fault'],
    [{ order: 'start work check fault check' }, 'Call it after the last fault'],
  ])('with %j is told what to add', async (changes, advice) => {
    expect(await runTest(changes, false)).toContain(advice);
  });

  it('fails for a fault after its last check only if writes were lost', async () => {
    expect(await runTest({}, false, 'start work check fault')).toBeUndefined();
    expect(await runTest({}, true, 'start work check fault')).toContain('writes were lost');
  });

  it.each<[Partial<Parts>, string]>([
    [{ record: 'put' }, 'start work fault'],
    [{ readBack: 'none' }, 'start work check fault'],
  ])('with %j and "%s" only gets a warning', async (changes, order) => {
    expect(await runTest(changes, true, order)).toMatch(/^warning/);
  });

  it('does not count the reads of `readBack` as acknowledged operations', () =>
    withCluster(store, async (cluster) => {
      const workload = workloadOf(cluster, { ...correct, step: 'writes', keys: 8 }, false);
      const clients = cluster.clients(workload, { clients: 1, pauseMs: 200 });
      await cluster.during(faults.kill(), () => undefined);
      const puts = () => clients.history().operations.filter(({ f }) => f === 'put').length;
      const before = puts();
      await clients.acknowledged(2);
      expect(puts()).toBeGreaterThanOrEqual(before + 2);
    })());

  describe('that may prove nothing', () => {
    const idle = () => makeFault({ name: 'idle', inject: async () => {} });
    const withClients =
      (work: (cluster: TestCluster) => unknown) => async (cluster: TestCluster) => {
        const clients = cluster.clients(workloadOf(cluster, correct, false), { pauseMs: 1 });
        await clients.acknowledged(200);
        await work(cluster);
        await expect(clients).toHold();
      };
    const during = (make: () => Fault) => (cluster: TestCluster) =>
      cluster.during(make(), () => cluster.sleep(30));
    const kill = during(() => faults.kill());

    it.each<[string, (cluster: TestCluster) => unknown]>([
      ['failure: the fault "kill all" was never injected', withClients(() => faults.kill('all'))],
      ['warning: the fault "kill all" was never injected', () => assert.ok(faults.kill('all'))],
      [
        'warning: .*compares no data',
        (cluster) => kill(cluster).then(() => expect(cluster).toHold()),
      ],
      [
        'warning: .*no data was checked',
        (cluster) => {
          cluster.clients(workloadOf(cluster, correct, false), { loadOnly: true });
          return kill(cluster);
        },
      ],
      // Only Linux counts the writes of a thread.
      ...(existsSync('/proc/thread-self/io')
        ? [['warning: .*"idle" changed nothing', withClients(during(idle))] as never]
        : []),
    ])('ends with %s', async (pattern, body) => {
      expect(await outcomeOf(withCluster(store, body))).toMatch(new RegExp(`^${pattern}`));
      expect(await outcomeOf(withCluster({ ...store, ownAssertions: true }, body))).toBeUndefined();
    });

    it.each<OwnFault['inject']>([
      (cluster) => cluster.allowExit('m1'),
      () => writeFileSync(join(out, 'flag'), 'on'),
      () => new Promise((resolve) => setTimeout(resolve, 5)),
    ])('is not one whose custom fault is %s', async (inject) => {
      const body = withClients(during(() => makeFault({ name: 'own', inject })));
      expect(await outcomeOf(withCluster(store, body))).toBeUndefined();
    });
  });

  const skipReason = fileGateSkipReason();
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }

  it(
    'passes a power failure only if the store wrote to that disk',
    withCluster({ ...store, fileCalls: true }, async (cluster) => {
      const start = () => cluster.clients(workloadOf(cluster, correct, false), { pauseMs: 1 });
      const onDisk = start();
      writeFileSync(join(cluster.members[0]!.dataDirectory!, 'log'), 'entry');
      const elsewhere = start();
      await cluster.during(faults.powerFailure(), () => cluster.sleep(5));
      await assertHolds(onDisk);
      await expect(assertHolds(elsewhere)).rejects.toThrow('changed no file');
    }),
  );
});
