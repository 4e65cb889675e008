/** Runs plans on real members: each general check passes on the reference, and can fail. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { withProgram } from '../../../../src/etcd/client/testing/withProgram';
import { op } from '../../../../src/history';
import { storedBy, versionsWith } from '../../../../properties/stored/testing/versions';
import type { MakeCluster } from '../../../stage';
import { makeTarget } from '../../../cluster/targets/makeTarget';
import { clusterWithDefect, type PlantedDefect } from '../../fixed/testing/plants';
import { featureNames } from '../../../plans/draw/features';
import { offeredFlags, respelled } from '../../../plans/format/flags';
import type { Plan } from '../../../plans/format/plan';
import { readPlan } from '../../../plans/format/planFile';
import { access } from '../../../plans/draw/requests';
import type { Failure } from '../../../plans/execute/failure';
import { Executor } from '../../../plans/execute/executor';
import { runControls } from '../../../plans/search/controls';

jest.setTimeout(600_000);

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-explore-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));

const { signal } = new AbortController();

function executorOf(makeCluster: MakeCluster): Executor {
  const directory = mkdtempSync(join(SCRATCH, 'run-'));
  const store = { live: undefined, hasOwnKeys: false, fixedFlags: [], isKubernetes: false };
  return new Executor({ ...store, makeCluster, directory, signal });
}

function run(plan: Plan, makeCluster: MakeCluster, patienceMs = 20_000) {
  return executorOf(makeCluster).run(plan, { isKnown: () => false, patienceMs });
}

const plantedWith =
  (defect: PlantedDefect): MakeCluster =>
  (directory, { electionMs = 1_000, memberCount = 3 }) =>
    Promise.resolve(
      clusterWithDefect(defect, directory, memberCount, {
        directory: join(directory, 'cluster'),
        electionMs,
        heartbeatMs: electionMs / 10,
      }),
    );

const reference: MakeCluster = (directory, options) =>
  makeTarget({ kind: 'reference', runtime: 'process' }, directory, options);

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

  it.each([
    [[], 'safeguard:silent periodic corruption check'],
    [['--experimental-corrupt-check-time=1s'], undefined],
  ])('with %j, an altered value ends in the symptom %s', async (flags, symptom) => {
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

  it('may leave a member at an older revision for requests that it serves on its own', async () => {
    const leases = { f: 'leaseLeases', value: {}, clients: 8, times: 200 } as const;
    // Each power failure loses the commit index, which comes back only with an election.
    const round = [op.put('a', '1'), { f: 'power' }, { f: 'recover' }] as const;
    const steps = [leases, ...round, ...round, ...round];
    const { failure, doubt } = await run({ cluster: { members: 1 }, steps }, reference);
    expect({ failure, doubt }).toEqual({});
  });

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

const applying = (first: string): PlantedDefect => ({
  module: 'kv/stateMachine',
  className: 'StateMachine',
  method: 'apply',
  first: `const command = given[0].command ?? given[0]; ${first}`,
});
const ofBackend = (method: string, first: string) => ({
  module: 'server/assembly/memberBackend',
  className: 'MemberBackend',
  method,
  first,
});
const flag = (name: string) => `process.argv[process.argv.indexOf('${name}') + 1]`;
const ifRestarted = `const [fs, file] = [require('node:fs'), ${flag('--data-dir')} + '.pid'];
  if (!fs.existsSync(file)) fs.writeFileSync(file, String(process.pid));
  if (fs.readFileSync(file, 'utf8') !== String(process.pid))`;
const ofHealth = (first: string): PlantedDefect => {
  return { module: 'server/metrics/health', className: '', method: 'checkHealth', first };
};
const noSpace = { f: 'alarmRaise', value: { alarm: 'NOSPACE' } } as const;
const inspect = { f: 'inspect' } as const;
const put = op.put('a', '1');
const grant = { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 600 } } as const;
const permission = { access: 'read', key: 'a', rangeEnd: '' } as const;

it.concurrent.each<[RegExp, number, Plan['steps'], PlantedDefect]>([
  [
    /^crash:/,
    1,
    [put, { f: 'compact', value: { revision: -1 } }],
    applying("if (command.kind === 'compact') process.exit(2);"),
  ],
  [
    /^wrong-mod:range$/,
    1,
    [put, put],
    { ...applying('given[0] = { ...given[0], revision: 0 };'), method: 'startRange' },
  ],
  [
    /^diverged:users-and-roles$/,
    3,
    [access({ change: 'grantPermission', role: 'u1', permission })],
    applying(`if (${flag('--name')} === 'm2' && command.request?.change === 'grantPermission')
      command.request.permission.key = 'b';`),
  ],
  [
    /^changed:leases$/,
    1,
    [grant, { f: 'kill' }],
    ofBackend('leaseBackend', `${ifRestarted} return { ...right.call(this), all: () => [] };`),
  ],
  [
    /^no-reads$/,
    1,
    [{ f: 'kill' }],
    ofBackend('linearizableRead', `${ifRestarted} return new Promise(() => {});`),
  ],
  [
    /^no-expiry$/,
    1,
    [{ f: 'kill' }],
    { module: 'member/leases/leases', className: 'Leases', method: 'tick', first: 'return;' },
  ],
  [
    /^ignored-permissions:put$/,
    1,
    [access({ change: 'enable' }), { ...put, user: 'u1' }],
    applying("if (given[0].kind === 'as') given[0].login.user = 'root';"),
  ],
  [
    /^unrepeatable-read$/,
    1,
    [put, { ...op.range('a'), clients: 2, times: 5 }],
    {
      ...applying(
        "if (given[0].key === 'a' && (this.reads = (this.reads ?? 0) + 1) === 7)\n" +
          "given[0] = { ...given[0], key: 'b' };",
      ),
      method: 'startRange',
    },
  ],
  [
    /^crash:/,
    1,
    [{ ...put, times: 6 }],
    applying("if (command.kind === 'put' && this.revision === 6) process.exit(2);"),
  ],
  [
    /^crash:/,
    1,
    [{ f: 'stop' }],
    ofBackend('stop', "console.error('panic: close of closed channel'); process.exit(2);"),
  ],
  [
    /^crash:/,
    1,
    [],
    ofBackend('leaseBackend', "console.error('panic: runtime error: nil'); process.exit(2);"),
  ],
  [
    /^uneven:defragment$/,
    3,
    [
      { f: 'alarmRaise', value: { alarm: 'CORRUPT' } },
      ...[0, 1, 2].map((member) => ({ f: 'defragment', member }) as const),
    ],
    ofBackend(
      'defragment',
      `if (${flag('--name')} === 'm2')
      throw require(path + '/../../../kv/kvErrors.js').kvErrors.corrupt();`,
    ),
  ],
  [
    /^uneven-change:from-voter-to-removed$/,
    3,
    [{ f: 'remove', member: 1, atFollower: true }],
    ofBackend(
      'members',
      `const { remove } = Object.getPrototypeOf(this.membership);
      this.membership.remove = (id) => {
        if ((this.refuses ??= isFirst())) throw new Error('not here');
        return remove.call(this.membership, id);
      };
      const isFirst = () => require('node:fs').mkdirSync(__filename + '.d', { recursive: true });`,
    ),
  ],
  [
    /^field:Status.errors$/,
    1,
    [noSpace, inspect],
    ofBackend('status', 'return { ...right.call(this), errors: [] };'),
  ],
  [/^safeguard:silent \/health$/, 1, [noSpace, inspect], ofHealth("return { health: 'true' };")],
  [/^safeguard:noisy \/health$/, 1, [inspect], ofHealth("return { health: 'false' };")],
  [
    /^safeguard:silent \/health$/,
    3,
    [{ f: 'kill', member: 1 }, { f: 'kill', member: 2 }, inspect],
    ofHealth("return { health: 'true' };"),
  ],
  [
    /^safeguard:constant hash$/,
    1,
    [put, put, inspect],
    { ...applying('return 1;'), method: 'hashKv' },
  ],
  [
    /^safeguard:promote a voter$/,
    1,
    [{ f: 'unsafeChanges' }],
    {
      module: 'server/assembly/membershipOperations',
      className: 'MembershipOperations',
      method: 'promote',
      first: 'if (given[0] !== 0x1234n) return Promise.resolve([]);',
    },
  ],
  [
    /^hang:put$/,
    1,
    [put],
    ofBackend(
      'propose',
      "if (given[0].kind === 'put' && (this.puts = (this.puts ?? 0) + 1) === 1)" +
        ' return new Promise(() => {});',
    ),
  ],
  [
    /^endless-stop$/,
    1,
    [{ f: 'stop' }],
    ofBackend('stop', 'for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);'),
  ],
  [
    /^wrong-leases$/,
    1,
    [{ f: 'manyLeases', count: 6 }],
    applying("if (command.kind === 'leaseRevoke' && command.id === 1000001n) command.id = 7n;"),
  ],
])('a planted defect fails a plan with the symptom %s', async (symptom, members, steps, defect) => {
  const { failure, doubt } = await run({ cluster: { members }, steps }, plantedWith(defect));
  expect(failure?.symptom ?? doubt).toMatch(symptom);
});

it('a case that outlasts a lease does not fail for its expiry', async () => {
  const grant = { f: 'leaseGrant', value: { lease: '7', ttlSeconds: 2 } } as const;
  const steps = [grant, { f: 'wait', ms: 5_000 }, op.put('a', '1', { lease: '7' })] as const;
  expect((await run({ cluster: { members: 1 }, steps }, reference)).failure).toBeUndefined();
});

it('a loss is reported as one, even if the wrong response that shows it is known', async () => {
  const forgetful = "if (given[0].key === 'a') given[0] = { ...given[0], key: 'z' };";
  const executor = executorOf(plantedWith({ ...applying(forgetful), method: 'startRange' }));
  const plan: Plan = { cluster: { members: 1 }, steps: [put, op.range('a')] };
  for (const isKnown of [false, true]) {
    const { failure } = await executor.run(plan, { isKnown: () => isKnown, lastPhase: 'checks' });
    expect(failure?.kind.category).toBe('data');
  }
});

it('a delete with a wrong response is no loss, even beside other clients', async () => {
  const defect = applying("if (command.kind === 'deleteRange') command.request.prevKv = true;");
  const steps = [{ f: 'kill', isUnderLoad: true }, { f: 'recover' }, put, op.delete('a')] as const;
  const { failure } = await run({ cluster: { members: 1 }, steps }, plantedWith(defect));
  expect(failure).toMatchObject({ kind: { category: 'api' }, step: { f: 'delete' } });
});

it.each([
  ['a past revision', 'given[0] > 0', 'api'],
  ['every revision', 'true', 'outage'],
])('a hash that is rejected as compacted for %s has its category', async (_, when, category) => {
  const first = `if (${when}) throw require(path + '/../../kv/kvErrors.js').kvErrors.compacted();`;
  const defect = plantedWith({ ...applying(first), method: 'hashKv' });
  const { failure } = await run({ cluster: { members: 1 }, steps: [put, inspect] }, defect);
  expect(failure).toMatchObject({ symptom: 'safeguard:no hashKv', kind: { category } });
});

it('a wrong health report must recur, even if its case goes on after it', async () => {
  const executor = executorOf(plantedWith(ofHealth("return { health: 'false' };")));
  const known: Failure[] = [];
  const isKnown = (failure: Failure) => known.push(failure) > 0;
  await executor.run(
    { cluster: { members: 1 }, steps: [inspect] },
    { isKnown, lastPhase: 'steps' },
  );
  expect(known[0]).toMatchObject({ symptom: 'safeguard:noisy /health', needsRepeat: true });
});

it('control runs show what a crash does to three members, and who can cause it', async () => {
  const crashing =
    "if (given[0].key === 'fatal') { console.error('panic: fatal key'); process.exit(2); }";
  const executor = executorOf(plantedWith({ ...applying(crashing), method: 'startRange' }));
  const scope = {
    features: new Map([1, 3].map((size) => [size, featureNames])),
    flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }),
    isKubernetes: false,
    isLive: false,
  };
  const plan = { cluster: { members: 1 }, steps: [op.range('fatal')] };
  const crash = { reason: 'panic: fatal key' };
  const shows = { signature: '', title: '', runs: 3, failures: 3, isMinimal: true, crash };
  expect(await runControls({ plan, shows }, { executor, scope, signal })).toEqual({
    onThreeMembers: true,
    outage: { members: 3, crashed: 1, othersServe: true, afterRestart: 'serves' },
    crashRequest: 'get "fatal"',
    allRequests: { writer: true, reader: true, user: false },
  });
});

it('a counterexample marks only the steps that were concurrent', async () => {
  const steps = [{ ...put, afterMs: 0 }, put, { ...op.range('b'), afterMs: 0 }];
  const { lines } = await run({ cluster: { members: 1 }, steps }, reference);
  expect(lines.slice(1).map((line) => line.includes('concurrently'))).toEqual([false, true, true]);
});
