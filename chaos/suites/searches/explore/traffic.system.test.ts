/** Runs plans with traffic and silent parties on real members: each of their checks can fail. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { beyondSample, sampled } from '../../../../properties/setup/sample';
import { op } from '../../../../src/history';
import type { Observer } from '../../../plans/execute/execution';
import type { Failure } from '../../../plans/execute/failure';
import { restart, type Plan } from '../../../plans/format/plan';
import { choreNames, silentClients, trafficKinds } from '../../../plans/format/trafficSteps';
import type { Counterexample } from '../../../plans/triage/defects';
import { observe } from '../../../plans/triage/replay';
import type { PlantedDefect } from '../../fixed/testing/plants';
import { executorOf, plantedWith, reference, run } from './testing/runPlans';

jest.setTimeout(600_000);

const workload = { f: 'workload', kinds: trafficKinds, requests: 300 } as const;
const ofBackend = (method: string, first: string): PlantedDefect => {
  return { module: 'server/assembly/memberBackend', className: 'MemberBackend', method, first };
};
const ofWatches = (first: string): PlantedDefect => {
  return { module: 'kv/watch/watchHub', className: 'WatchHub', method: 'publish', first };
};
/** Even a silence of nobody waits until the watches have caught up. */
const afterCatchingUp = [{ f: 'silence', of: [] }, workload] as const;
const NEVER = 'return new Promise(() => {});';

it('the reference passes under traffic, faults and silences, with nearly all checked', async () => {
  const chores = choreNames.map((f) => ({ f }));
  const steps: Plan['steps'] = [
    workload,
    op.put('a', '1'),
    { f: 'silence', of: silentClients, chores, bytes: 500_000, isUnderLoad: true },
    { f: 'silence', of: ['learner'], member: 1 },
    { f: 'kill', isUnderLoad: true },
    { ...op.put('a', '2'), member: 1 },
    { f: 'recover', isUnderLoad: true },
    { f: 'silence', of: ['peer'], member: 2, first: 'writes' },
    op.range('a'),
  ];
  const cluster = { members: 3, flags: ['--strict-reconfig-check=false'] };
  const { failure, doubt, counts, lines } = await run({ cluster, steps }, reference);
  expect({ failure, doubt }).toEqual({});
  expect(lines.join('\n')).not.toContain('no learner was added');
  expect(counts.compared).toBeGreaterThan(Math.max(100, 0.9 * counts.answered));
});

sampled(3, it.concurrent).each<[RegExp, Plan['steps'], PlantedDefect]>([
  [
    /^wrong-\w+:txn$/,
    [workload],
    // A transaction takes the branch that was right when it arrived.
    ofBackend(
      'propose',
      `const { kind, request } = given[0];
      this.waiting ??= 0;
      if (kind === 'txn' && this.waiting > 0)
        given[0] = { kind, request: { ...request, compare: [] } };
      this.waiting += 1;
      return right.apply(this, given).finally(() => (this.waiting -= 1));`,
    ),
  ],
  [
    /^blocked:writes$/,
    [{ f: 'silence', of: ['snapshot'], bytes: 1e6 }],
    // Small writes hang after the large values that precede the silence.
    ofBackend(
      'propose',
      `if (require('node:v8').serialize(given[0]).length >= 50_000) this.isFull = true;
      else if (this.isFull) ${NEVER}`,
    ),
  ],
  [
    /^no-response:txn$/,
    [...restart.slice(0, 1), { f: 'recover', first: 'writes' }, ...restart],
    // After the first restart, writes hang until a read has come.
    ofBackend(
      'propose',
      `const read = this.linearizableRead;
      this.linearizableRead = () => ((this.hasRead = true), read.call(this));
      if (earlier.filter((one) => one === 'start').length === 1 && !this.hasRead) ${NEVER}`,
    ),
  ],
  [/^watch:missed$/, afterCatchingUp, ofWatches('if (given[0] === 20) given[1] = [];')],
  [/^watch:stalled$/, afterCatchingUp, ofWatches('if (given[0] >= 20) return;')],
])('a planted defect fails a plan with the symptom %s', async (symptom, steps, defect) => {
  const { failure, doubt } = await run({ cluster: { members: 1 }, steps }, plantedWith(defect));
  expect(failure?.symptom ?? doubt).toMatch(symptom);
});

it('each hang of a plan is reported, with the client whose leaving ends it', async () => {
  // After the first large values, small writes wait until a backup has ended, and after the next
  // ones they wait for ever. A hang that began with the backup would race with the check.
  const defect = ofBackend(
    'propose',
    `const { snapshotFile } = this;
    const untilBackupEnds = (release) => {
      this.snapshotFile = async () => {
        const file = await snapshotFile.call(this);
        const close = file.close.bind(file);
        file.close = () => ((this.hasSent = true), release(), close());
        return file;
      };
    };
    if (require('node:v8').serialize(given[0]).length < 50_000)
      return Promise.resolve(this.hang).then(() => right.apply(this, given));
    if (this.hasSent) this.hang = new Promise(() => {});
    else this.hang ??= new Promise(untilBackupEnds);`,
  );
  const silence = { f: 'silence', of: ['watch', 'snapshot', 'preface'], bytes: 1e6 } as const;
  const steps = [silence, { ...silence, chores: [{ f: 'hashKv' }] }] as const;
  const seen: Failure[] = [];
  const options = {
    patienceMs: 15_000,
    onOther: (found: Counterexample) => seen.push(found.failure),
  };
  await observe(executorOf(plantedWith(defect)), { cluster: { members: 1 }, steps }, options);
  const blocked = seen.filter(({ symptom }) => symptom === 'blocked:writes');
  expect(blocked.map(({ step, traits }) => ({ step, traits }))).toEqual([
    { step: steps[0], traits: ['blocked by snapshot'] },
    { step: steps[1] },
  ]);
});

it('a member that takes longer to start than to respond has not failed', async () => {
  const slow =
    'if (isRestarted) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6000);';
  const plan = { cluster: { members: 1 }, steps: restart };
  const executor = executorOf(plantedWith(ofBackend('leaseBackend', slow)));
  const options = { isKnown: () => false, patienceMs: 5_000, lastPhase: 'steps' } as const;
  const { failure, doubt } = await executor.run(plan, options);
  expect({ failure, doubt }).toEqual({});
});

beyondSample(it)('a crash while a cluster is aged is a failure of its plan', async () => {
  const defect = ofBackend(
    'propose',
    'if ((this.count = (this.count ?? 0) + 1) > 20) process.exit(3);',
  );
  const plan = { cluster: { members: 1, aged: true }, steps: [] };
  const { failure, doubt } = await run(plan, plantedWith(defect));
  expect(failure?.kind.kind ?? doubt).toBe('crash');
});

beyondSample(it)('each aged plan starts with a copy of one long past', async () => {
  await using executor = executorOf(reference);
  const seen: { revision: number; logFiles: readonly string[] }[] = [];
  const beforeStep: Observer['beforeStep'] = (index, { cluster, sender }) => {
    const logFiles = readdirSync(join(cluster.dataDirectory!('m1'), 'member', 'wal'));
    if (index === 0) seen.push({ revision: sender.namespace.toStore.revision!(1), logFiles });
    return Promise.resolve();
  };
  const observer = { beforeStep, around: (_, __, send) => send() } as Observer;
  const plan = { cluster: { members: 3, aged: true }, steps: [op.put('a', '1'), ...restart] };
  const runs = [1, 2].map(() => executor.run(plan, { isKnown: () => false, observer }));
  for (const { failure, doubt } of await Promise.all(runs)) expect({ failure, doubt }).toEqual({});
  expect(seen[0]!.revision).toBeGreaterThan(20_000);
  expect(seen[1]!.revision).toBe(seen[0]!.revision);
  expect(seen[0]!.logFiles.filter((name) => /^0+[-.]/.test(name))).toEqual([]);
});
