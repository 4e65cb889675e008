/** Runs plans on real members: each general check can fail. */

import { beyondSample, sampled } from '../../../../properties/setup/sample';
import { op } from '../../../../src/history';
import type { PlantedDefect } from '../../fixed/testing/plants';
import { featureNames } from '../../../plans/draw/features';
import { offeredFlags } from '../../../plans/format/flags';
import type { Plan } from '../../../plans/format/plan';
import { access } from '../../../plans/draw/requests';
import type { Failure } from '../../../plans/execute/failure';
import { runControls } from '../../../plans/search/controls';
import { executorOf, plantedWith, reference, run, signal } from './testing/runPlans';

jest.setTimeout(600_000);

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

sampled(3, it.concurrent).each<[RegExp, number, Plan['steps'], PlantedDefect]>([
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

beyondSample(it)(
  'a loss is reported as one, even if the wrong response that shows it is known',
  async () => {
    const forgetful = "if (given[0].key === 'a') given[0] = { ...given[0], key: 'z' };";
    const executor = executorOf(plantedWith({ ...applying(forgetful), method: 'startRange' }));
    const plan: Plan = { cluster: { members: 1 }, steps: [put, op.range('a')] };
    for (const isKnown of [false, true]) {
      const { failure } = await executor.run(plan, { isKnown: () => isKnown, lastPhase: 'checks' });
      expect(failure?.kind.category).toBe('data');
    }
  },
);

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

beyondSample(it)(
  'control runs show what a crash does to three members, and who can cause it',
  async () => {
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
  },
);

it('a counterexample marks only the steps that were concurrent', async () => {
  const steps = [{ ...put, afterMs: 0 }, put, { ...op.range('b'), afterMs: 0 }];
  const { lines } = await run({ cluster: { members: 1 }, steps }, reference);
  expect(lines.slice(1).map((line) => line.includes('concurrently'))).toEqual([false, true, true]);
});
