import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import { isSentByKubernetes } from '../../../models';
import { leavesOf, op } from '../../../src/history';
import { rpcs } from '../calls/rpcs';
import { isEtcdRequest } from '../format/requestShapes';
import { Coverage } from '../search/coverage';
import { derivedPlans } from './derive';
import { plans, type Scope } from './drawPlan';
import { featureNames, features } from './features';
import { limitsOf, offeredFlags, respelled, settable } from '../format/flags';
import { isRequest, type Plan } from '../format/plan';
import { readPlan, writePlan } from '../format/planFile';
import { writesAndReadsThePast } from './sequences';
import { trafficPlans } from './traffic';
import { featuresOfCluster, featuresOfStep } from '../format/features';
import { withoutPadding } from '../format/describe';

const help = `
  --snapshot-count '100'
  --experimental-snapshot-catchup-entries
  --max-txn-ops '128'
  --max-request-bytes '1'
  --quota-backend-bytes '0'
  --log-level 'info'
    Also see --pre-vote for elections.
    AllAlpha=true|false (ALPHA - default=false)
    Check=true|false (ALPHA - default=false)
    CheckMore=true|false (ALPHA - default=false)
`;
const flags = offeredFlags({ helpTexts: [help], listed: [], fixed: [] });
const scopeOf = (names = [...featureNames], changes: Partial<Scope> = {}): Scope => ({
  features: new Map([[3, names]]),
  flags,
  isKubernetes: false,
  isLive: false,
  ...changes,
});
const sample = (scope: Scope, numRuns: number) => fc.sample(plans(scope), { seed: 1, numRuns });
const featuresOf = ({ cluster, steps }: Plan) => [
  ...featuresOfCluster(cluster),
  ...steps.flatMap(featuresOfStep),
];

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-plans-'));
afterAll(() => rmSync(SCRATCH, { recursive: true }));
const file = join(SCRATCH, 'plan.json');
const drawn = sample(scopeOf(), 120);

describe('generated plans', () => {
  it('are the same for the same seed', () => {
    expect(sample(scopeOf(), 3)).toEqual(drawn.slice(0, 3));
  });

  it.each(['power', 'pause', 'partition'])('are the same without %s, less its steps', (name) => {
    const expected = drawn.map((plan) => ({
      ...plan,
      steps: plan.steps
        .filter(({ f }) => f !== name)
        .map((step) =>
          'fault' in step && step.fault?.f === name ? { ...step, fault: undefined } : step,
        ),
    }));
    expect(expected).not.toEqual(drawn);
    expect(sample(scopeOf(featureNames.filter((other) => other !== name)), 30)).toEqual(
      expected.slice(0, 30),
    );
  });

  it('use every feature and every RPC', () => {
    const steps = drawn.flatMap((plan) => plan.steps);
    const snapshots = steps.some((step) => 'bySnapshot' in step) ? ['snapshot'] : [];
    const names = featureNames.filter((name) => features[name].isForKubernetes !== 'only');
    const withTraffic = fc.sample(trafficPlans(scopeOf())!, { seed: 1, numRuns: 30 });
    const used = [...drawn, ...withTraffic].flatMap(featuresOf);
    expect(new Set([...used, ...snapshots])).toEqual(new Set(names));
    const called = steps.flatMap((step) => (step.f === 'call' ? step.rpc : []));
    expect(new Set(called)).toEqual(new Set(Object.keys(rpcs)));
  });

  it('often restart a member after a change of the membership', () => {
    const coverage = new Coverage();
    for (const plan of drawn) coverage.add(plan.steps, new Set(featuresOf(plan)));
    const [names, ...rows] = coverage
      .table()
      .split('\n')
      .map((line) => line.split('\t'));
    const row = rows.find(([name]) => name === 'membership')!;
    const [before, all] = ['kill', 'membership'].map((name) => Number(row[names!.indexOf(name)]));
    expect(before).toBeGreaterThan(all! / 2);
  });

  it('are derived from an accepted plan by adding steps, and never on a live cluster', () => {
    const steps = ['x', 'y'].map((key) => op.put(key, 'accepted'));
    const accepted = [{ cluster: { members: 3 }, steps }];
    const derived = fc.sample(derivedPlans(accepted, scopeOf())!, { seed: 1, numRuns: 12 });
    const own = derived.filter((plan) =>
      plan.steps.some((step) => 'key' in step && step.key === 'x'),
    );
    expect([own.length > 0, own.length < derived.length]).toEqual([true, true]);
    for (const plan of own) expect(plan.steps).toEqual(expect.arrayContaining(steps));
    expect(Math.min(...own.map((plan) => plan.steps.length))).toBeGreaterThan(steps.length);
    expect(derivedPlans(accepted, scopeOf([], { isLive: true }))).toBeUndefined();
  });

  it('have no fault and no user if the store has neither', () => {
    const none = offeredFlags({ helpTexts: [], listed: [], fixed: [] });
    const scope = scopeOf(['leases', 'watches', 'transactions'], { flags: none });
    const used = sample(scope, 20).flatMap(featuresOf);
    expect(new Set(used)).toEqual(new Set(['leases', 'watches', 'transactions']));
  });

  it('on a live cluster have only bounded requests that are known to be harmless', () => {
    const safe = featureNames.filter((name) => features[name].isSafe);
    const steps = sample(scopeOf(safe, { isLive: true }), 60).flatMap((plan) => plan.steps);
    const others = steps.filter((step) => !isEtcdRequest(step)).map(({ f }) => f);
    expect(new Set(others)).toEqual(new Set(['watch', 'progress', 'unwatch']));
    expect(
      steps.filter(
        (step) => 'cancelMs' in step || (step.f === 'txn' && writesAndReadsThePast(step)),
      ),
    ).toEqual([]);
    expect(steps.map(({ f }) => f)).not.toContain('leaseLeases');
    const leaves = steps.flatMap((step) => (isEtcdRequest(step) ? leavesOf(step) : []));
    expect(
      leaves.filter(({ f, value }) => f === 'compact' || ('end' in value && value.end === '\0')),
    ).toEqual([]);
  });

  it('for Kubernetes have only the requests of an API server', () => {
    const names = featureNames.filter((name) => features[name].isForKubernetes);
    const steps = sample(scopeOf(names, { isKubernetes: true }), 30).flatMap((plan) => plan.steps);
    // A claim becomes a transaction when it is sent; `shapes.process.test.ts` checks that one.
    const requests = steps.filter(isRequest).filter(({ f }) => f !== 'claimCompaction');
    expect(
      requests.filter((step) => !isSentByKubernetes(step.f, 'value' in step && step.value)),
    ).toEqual([]);
    expect(requests.length).toBeGreaterThan(300);
  });
});

describe('the flags of a plan', () => {
  it.each([
    [
      '--experimental-enable-lease-checkpoint=true',
      '--feature-gates=LeaseCheckpoint=true,LeaseCheckpointPersist=true',
      [],
    ],
    [
      '--experimental-stop-grpc-service-on-defrag=true',
      '--feature-gates=StopGRPCServiceOnDefrag=true',
      [],
    ],
    ['--fast', '--safe', [['--fast', '--safe']]],
  ])('include %s or %s, but never both', (one, other, exclusiveFlags) => {
    const offered = offeredFlags({ helpTexts: [], listed: [one, other, '--a', '--b'], fixed: [] });
    const drawn = sample(scopeOf(['flags'], { flags: offered, exclusiveFlags }), 200);
    const counts = drawn.map(({ cluster }) =>
      [one, other].filter((flag) => cluster.flags?.includes(flag)),
    );
    expect(new Set(counts.map(String))).toEqual(new Set(['', one, other]));
  });

  it('are those that the help lists, in its spelling', () => {
    expect(flags.shortLog).toEqual(['--experimental-snapshot-catchup-entries=1']);
    expect(flags.tuning).toEqual([
      '--snapshot-count=5',
      '--log-level=debug',
      '--feature-gates=Check=true',
      '--feature-gates=Check=true,CheckMore=true',
    ]);
  });

  it('include those that the help omits, if the store accepts them', () => {
    const accepts = (flag: string) => flag === '--experimental-downgrade-check-time=200ms';
    const { tuning } = offeredFlags({ helpTexts: [help], accepts, listed: [], fixed: [] });
    expect(tuning.filter((flag) => !flags.tuning.includes(flag))).toEqual([
      '--experimental-downgrade-check-time=200ms',
    ]);
  });

  it("never override the user's, and include those of a cluster file", () => {
    const own = offeredFlags({
      helpTexts: [help],
      listed: ['--x 1'],
      fixed: ['--log-level', 'warn'],
    });
    expect(own.tuning).toContain('--x 1');
    expect(own.tuning).not.toContain('--log-level=debug');
  });

  it.each([
    ['--snapshot-catchup-entries=7', '--experimental-snapshot-catchup-entries=7'],
    ['--log-level=debug', '--log-level=debug'],
    ['--log-level=debug; rm x', undefined],
    ['--listen-client-urls=http://0.0.0.0:1', undefined],
  ])('in a stored plan: %s becomes %s', (flag, expected) => {
    expect(respelled(flag, flags)).toBe(expected);
  });

  it.each([
    ['--log-level=warn', '--log-level=warn'],
    ['--unsafe-no-fsync', '--unsafe-no-fsync=true'],
    ['--unknown=1', undefined],
    ['--wal-dir=x', undefined],
    ['--log-outputs=x', undefined],
    ['--log-level=/etc/x', undefined],
    ['--log-level=warn --wal-dir=x', undefined],
  ])('that no search draws: %s becomes %s', (flag, expected) => {
    const more = '\n  --unsafe-no-fsync \n  --wal-dir \n  --log-outputs ';
    expect(settable(flag, [help + more])).toBe(expected);
  });

  it('tell the model its limits', () => {
    expect(limitsOf(['--max-txn-ops', '9', '--max-txn-ops=4'])).toMatchObject({
      txnOps: 4,
      hasSmallQuota: false,
    });
    expect(limitsOf(['--quota-backend-bytes=1000'])).toMatchObject({
      txnOps: 128,
      hasSmallQuota: true,
    });
  });
});

describe('a plan file', () => {
  it('gives back any plan that was written', () => {
    for (const plan of drawn) {
      writePlan(file, plan);
      expect(readPlan(file)).toEqual(plan);
    }
  });

  const withStep = (step: object) =>
    JSON.stringify({ format: 'raft-crucible plan 1', cluster: { members: 1 }, steps: [step] });

  it('has its repeats expanded and its notes dropped', () => {
    const inner = { f: 'repeat', times: 2, steps: [{ f: 'until', key: '{}/{i}' }] };
    writeFileSync(
      file,
      withStep({ f: 'repeat', each: [7], steps: [{ f: 'note' }, { f: 'wait', ms: '{}' }, inner] }),
    );
    expect(readPlan(file).steps).toEqual([
      { f: 'wait', ms: 7 },
      { f: 'until', key: '7/0' },
      { f: 'until', key: '7/1' },
    ]);
  });

  it.each([
    ['', 'JSON'],
    [withStep({ f: 'repeat', steps: 'missing' }), 'a repeat has "steps" (a list or a block)'],
    [withStep({ f: 'repeat', times: 1e9, steps: [] }), 'the limit is 20000'],
    [withStep({ f: 'leaseRevoke', value: { lease: String(2n ** 63n) } }), 'a 64-bit lease id'],
    [withStep({ f: 'force', members: [] }), 'must be a list of members'],
    ['[]', 'not a plan'],
    [withStep({ f: 'traffic', ms: 1 }), 'steps[0] is "traffic", which needs a cluster with'],
    [withStep({ f: 'power', state: 'half' }), 'steps[0].state is "half", but must be a crash'],
    [withStep({ f: 'recover', fault: { f: 'kill', call: 'open' } }), 'steps[0].fault.call is'],
    [withStep({ f: 'jump' }), 'steps[0].f is "jump", but must be one of range, put'],
    [withStep({ f: 'put', key: 'a' }), 'steps[0].value is missing, but must be an object'],
    [withStep({ f: 'kill', membr: 1 }), 'steps[0] has the unknown field "membr"'],
    [
      withStep({ f: 'kill', member: -1 }),
      'steps[0].member is -1, but must be a member from 0 to 8',
    ],
    [
      withStep({ f: 'call', rpc: 'put', request: { key: 5 } }),
      'steps[0].request is not a message of put',
    ],
  ])('with %j is rejected, with the cause', (text, message) => {
    writeFileSync(file, text);
    expect(() => readPlan(file)).toThrow(message);
    expect(() => readPlan(file)).toThrow(file);
  });
});

it('the padding of a value is abbreviated, however long it is', () => {
  expect(withoutPadding(`1${'x'.repeat(2e7)}`)).toBe('1<20000000 times x>');
});

it('a case compares the members before it uses their hidden state', () => {
  const endings = sample(scopeOf(), 30).map(({ steps }) =>
    steps
      .slice(steps.findIndex(({ f }) => f === 'compare'))
      .map(({ f }) => f)
      .join(' '),
  );
  for (const ending of endings)
    expect(ending).toMatch(/^compare (leaseRevoke )*compact( defragment kill recover)?$/);
  expect(endings.join()).toContain('leaseRevoke compact defragment kill recover');
});
