/** Runs plans on real members: each general check passes on a correct store. */

import { beyondSample } from '../../../../properties/setup/sample';
import { withProgram } from '../../../../src/etcd/client/testing/withProgram';
import { op } from '../../../../src/history';
import { storedBy, versionsWith } from '../../../../properties/stored/testing/versions';
import type { MakeCluster } from '../../../stage';
import { makeTarget } from '../../../cluster/targets/makeTarget';
import { offeredFlags, respelled } from '../../../plans/format/flags';
import { readPlan } from '../../../plans/format/planFile';
import type { Failure } from '../../../plans/execute/failure';
import { executorOf, reference, run } from './testing/runPlans';

jest.setTimeout(600_000);

it('the reference passes the shrunk plan of c5da816a', async () => {
  const { failure, doubt, counts } = await run(
    readPlan(storedBy('c5da816a', 'plan.json')),
    reference,
  );
  expect({ failure, doubt }).toEqual({});
  expect(counts.denied).toBeGreaterThan(0);
});

it.each([
  ['7bf058ca', 'plan.json'],
  ['704baa3e', 'plan.json'],
  ['906cbd41', 'plan.json'],
  ['906cbd41', 'plan-optional.json'],
  ['026c7f35', 'plan.json'],
])('the reference passes the stored plan %s/%s', async (version, file) => {
  const { failure, doubt } = await run(readPlan(storedBy(version, file)), reference);
  expect({ failure, doubt }).toEqual({});
});

it.each(['c2548769', '79b3554e'])(
  'the reference passes the plan of %s, with every kind of step',
  async (version) => {
    const { failure, doubt, used, counts } = await run(
      readPlan(storedBy(version, 'plan.json')),
      reference,
    );
    expect({ failure, doubt }).toEqual({});
    expect([...used]).toEqual(expect.arrayContaining(['snapshot', 'membership', 'auth', 'quota']));
    expect(counts.denied).toBeGreaterThan(0);
  },
);

it('the reference passes the plan with the steps that test safeguards', async () => {
  const { failure, doubt, lines } = await run(
    readPlan(storedBy(versionsWith('safeguards.json')[0]!, 'safeguards.json')),
    reference,
  );
  expect({ failure, doubt }).toEqual({});
  expect(lines.join('\n')).toMatch(/alter the value of "marked" at m\d in (?!no file)/);
});

withProgram(describe, 'etcd', ['--version'])('etcd', () => {
  const etcd: MakeCluster = (directory, options) =>
    makeTarget({ kind: 'etcd', runtime: 'process' }, directory, options);

  it('serves the model through its gateway', async () => {
    const requests = [
      op.put('a\udcff', '1', { lease: '1' }),
      op.txn({
        compare: [op.compare('a', 'version', 0)],
        success: [op.txn({ success: [op.range('a', { end: 'b' })] })],
      }),
      op.delete('a', { end: 'b', prevKv: true }),
      op.range('a', { revision: 99 }),
    ];
    const steps = requests.map((request) => ({ ...request, via: 'gateway' }) as const);
    const { failure, doubt, lines } = await run({ cluster: { members: 1 }, steps }, etcd);
    expect({ failure, doubt }).toEqual({});
    expect(lines.at(-1)).toMatch(/via gateway.*rejected.*future revision/);
  });

  beyondSample(
    it.each([
      [[], 'safeguard:silent periodic corruption check'],
      [['--experimental-corrupt-check-time=1s'], undefined],
    ]),
  )('with %j, an altered value ends in the symptom %s', async (flags, symptom) => {
    // The plan expects the check either way, as it would of a store whose check is broken.
    const withFlags: MakeCluster = async (directory, options) => {
      const offered = offeredFlags((await etcd(directory, {})).flagChoices!());
      const own = flags.map((flag) => respelled(flag, offered)!);
      return etcd(directory, { ...options, flags: ['--strict-reconfig-check=false', ...own] });
    };
    const cluster = { members: 3, flags: ['--corrupt-check-time=1s'] };
    const isKnown = (failure: Failure) => failure.kind.category === 'api';
    const plan = { cluster, steps: [{ f: 'tamper', member: 1 }] } as const;
    const { failure, doubt } = await executorOf(withFlags).run(plan, {
      isKnown,
      lastPhase: 'steps',
    });
    expect([failure?.symptom, doubt]).toEqual([symptom, undefined]);
  });
});

describe('faults of steps', () => {
  if (process.platform !== 'linux') return it.todo('skipped: the gate on file calls needs Linux');

  it.each(versionsWith('plan-faults.json'))(
    'of the plan that %s stored leave the reference intact',
    async (version) => {
      const plan = readPlan(storedBy(version, 'plan-faults.json'));
      const { failure, doubt } = await run(plan, reference);
      expect({ failure, doubt }).toEqual({});
    },
  );

  it('leave the reference intact, and each takes effect', async () => {
    const plan = readPlan(storedBy('69e9a6f0', 'faults.json'));
    const { failure, doubt, lines } = await run(plan, reference);
    expect({ failure, doubt }).toEqual({});
    for (const effect of [
      /gets a kill at a call to sync/,
      /gets an I\/O error at a call to write/,
      /drop [1-9]\d* messages?/,
      /kill m\d after the first of/,
      /drop all traffic to/,
      /cut the power of m1, m2 and m3/,
    ])
      expect(lines.join('\n')).toMatch(effect);
  });

  beyondSample(it)(
    'may leave a member at an older revision for requests that it serves on its own',
    async () => {
      const leases = { f: 'leaseLeases', value: {}, clients: 8, times: 200 } as const;
      // Each power failure loses the commit index, which comes back only with an election.
      const round = [op.put('a', '1'), { f: 'power' }, { f: 'recover' }] as const;
      const steps = [leases, ...round, ...round, ...round];
      const { failure, doubt } = await run({ cluster: { members: 1 }, steps }, reference);
      expect({ failure, doubt }).toEqual({});
    },
  );

  it('run in a stored plan of the crash sweep', async () => {
    const plan = readPlan(storedBy('69e9a6f0', 'ledger.json'));
    const { failure, doubt, ledger } = await run(plan, reference);
    expect({ failure, doubt }).toEqual({});
    expect(ledger?.fault).toBeDefined();
  });

  it.each([
    ['power', true],
    ['kill', false],
  ] as const)('show a missing sync only if the power fails: %s', async (f, fails) => {
    const withoutSyncs: MakeCluster = (directory, options) =>
      reference(directory, { ...options, fileCalls: true, disks: 'logged-lying' });
    const steps = [op.put('a', '1'), { ...op.put('a', '2'), fault: { f } }, op.range('a')];
    const { failure, doubt } = await run({ cluster: { members: 1 }, steps }, withoutSyncs, 8_000);
    expect({ fails: failure !== undefined, doubt }).toEqual({ fails });
  });
});

it('the reference passes a raw streamed read of a binary key', async () => {
  const request = { key: Buffer.from([0x61, 0xff]), rangeEnd: Buffer.alloc(0) };
  const steps = [op.put('a\udcff', '1'), { f: 'call', rpc: 'rangeStream', request }] as const;
  const { failure, doubt } = await run({ cluster: { members: 1 }, steps }, reference);
  expect({ failure, doubt }).toEqual({});
});
