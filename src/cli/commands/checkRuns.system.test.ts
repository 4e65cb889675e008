/**
 * `crucible check` gives a stored history the same verdicts as its run did. Checks that need the
 * live cluster (agreement, recovery, crashes) are not compared.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endpoints, runChaos, workloads } from '../../../chaos';
import { checkRules } from '../../../chaos/stage/checks/testing';
import { finalJudgeOptions } from '../../../chaos/stage/checks/judgeOptions';
import { leaseCheckOptions } from '../../../chaos/suites/fixed/leases/manyLeases';
import { Stage } from '../../../chaos/stage';
import type { PropertyResult } from '../../../reports';
import { EtcdClient } from '../../etcd/client';
import { HistoryRecorder, type HistoryMeta } from '../../history';
import { FaultyStore } from '../../../chaos/testing/faultyStores/faultyStore';
import { runCheck } from './check';

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-check-runs-'));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

interface Checked {
  readonly verdict: string;
  readonly rules?: readonly { readonly rule: string; readonly verdict: string }[];
}

async function recheck(path: string): Promise<Checked> {
  let out = '';
  const io = { out: (text: string) => (out += text), err: (text: string) => (out += text) };
  await runCheck([path], { json: true }, { ...io, now: () => performance.now() });
  return JSON.parse(out) as Checked;
}

interface RunAndCheck {
  readonly ran: ReadonlyMap<string, PropertyResult>;
  readonly checked: Checked;
}

async function runAndCheck(name: string, isOwn = true): Promise<RunAndCheck> {
  const store = await FaultyStore.start({}, {}, {});
  const path = mkdtempSync(join(directory, `${name}-`));
  const otherClient = isOwn ? undefined : new EtcdClient({ endpoints: store.urls });
  const writeTimer = setInterval(() => void otherClient?.put({ key: 'of others', value: 'x' }), 50);
  try {
    const { properties } = await runChaos({
      target: endpoints({ urls: store.urls, isOwn }),
      workload: workloads[name]!(),
      faults: [],
      seconds: 1,
      seed: 'both ways',
      directory: path,
      clients: 4,
    });
    const ran = new Map(properties.map((property) => [property.id, property]));
    return { ran, checked: await recheck(path) };
  } finally {
    clearInterval(writeTimer);
    otherClient?.close();
    await store.close();
  }
}

/** Asserts that `crucible check` and the run agree; returns how many checks were compared. */
function expectSameVerdicts({ ran, checked }: RunAndCheck): number {
  const { rules = [], verdict } = checked;
  const expected = rules.map(({ rule }) => `${rule}: ${ran.get(rule)?.verdict}`);
  expect(rules.map((check) => `${check.rule}: ${check.verdict}`)).toEqual(expected);
  const failed = [...ran.values()].filter((other) => other.verdict === 'fail').map(({ id }) => id);
  const models = failed.filter((id) => id.startsWith('linearizable'));
  const names = rules.map(({ rule }) => rule);
  expect(verdict === 'fail').toBe(models.length > 0 || failed.some((id) => names.includes(id)));
  return rules.length;
}

it.each(Object.keys(workloads))(
  'rechecking a saved history gives the same verdicts as the live run, for workload %s',
  async (name) => {
    const results = await runAndCheck(name);
    // Fewer rules apply to the Kubernetes workload.
    expect(expectSameVerdicts(results)).toBeGreaterThan(name === 'kubernetes' ? 5 : 10);
    expect(results.checked.verdict).toBe('ok');
  },
);

/** Builds a history in which a key is read `seenAfterSeconds` after its 2 s lease was granted. */
function lateKey(seenAfterSeconds: number, meta: HistoryMeta) {
  const lease = { lease: '7' };
  const kv = { key: 'leased0', value: 'a', mod: 2, create: 2, version: 1, ...lease };
  const shown = { kvs: [kv], count: 1 };
  const requests = [
    { f: 'leaseGrant', value: { ttlSeconds: 2 }, output: { ...lease, ttlSeconds: 2 }, at: 0 },
    { f: 'put', key: 'leased0', value: { value: 'a', ...lease }, output: {}, at: 1 },
    { f: 'range', key: 'leased', value: { end: 'leasee' }, output: shown, at: seenAfterSeconds },
  ];
  let seconds = 0;
  const lines: string[] = [];
  const sink = { write: (line: string) => lines.push(line) };
  const recorder = new HistoryRecorder({ clock: () => seconds * 1e9, sink, meta });
  for (const { output, at, ...request } of requests) {
    seconds = at;
    const id = recorder.invoke({ process: 0, member: 'm1', ...request });
    recorder.complete(id, { type: 'ok', rev: at === 0 ? 1 : 2, value: output });
  }
  return { history: recorder.history(), text: lines.join('') };
}

const end = { firstFinalProcess: 0, faults: 0, revisionGaps: undefined, revision: 2 };
const endOfRun = { ...end, hasWholePast: true, openWatches: [] };
const coordination = finalJudgeOptions(workloads['coordination']!(), 0, endOfRun);

// The verdict depends on how late the run allows a lease to expire.
it.each([
  ['the workload coordination', coordination, { seconds: 7.1, verdict: 'fail', otherwise: 'ok' }],
  ['the scenario leases', leaseCheckOptions, { seconds: 30, verdict: 'ok', otherwise: 'fail' }],
])('crucible check uses the recorded lease expiry tolerance: %s', async (_, judge, expected) => {
  const isExpiry = ({ rule }: { readonly rule: string }): boolean => rule === 'lease-expires';
  const checked = async (text: string): Promise<string | undefined> => {
    const file = join(directory, 'late.jsonl');
    writeFileSync(file, text);
    return (await recheck(file)).rules?.find(isExpiry)?.verdict;
  };
  const { history, text } = lateKey(expected.seconds, { judge });
  const ran = checkRules(history, 'h').find(({ id }) => id === 'lease-expires');
  expect(ran?.verdict).toBe(expected.verdict);
  expect(await checked(text)).toBe(expected.verdict);
  // A history saved by an older version has no expiry tolerance, so the default applies.
  expect(await checked(lateKey(expected.seconds, {}).text)).toBe(expected.otherwise);
});

it('revision gaps on a shared cluster pass both in the live run and in a recheck', async () => {
  const results = await runAndCheck('register', false);
  expectSameVerdicts(results);
  expect(results.ran.get('linearizable-revisions')?.verdict).toBe('skipped');
  expect(results.checked.verdict).toBe('ok');
});

it('crucible check agrees with a live run whose history has only the sizes of values', async () => {
  const store = await FaultyStore.start({}, {}, {});
  const target = endpoints({ urls: store.urls, isOwn: true });
  try {
    await using stage = await Stage.open(target, {
      name: 'script',
      seed: 's',
      directory: join(directory, 'script'),
    });
    await stage.write({ count: 50, valueBytes: 100, key: (i) => `k${i % 5}` });
    await stage.done(stage.client.range({ key: stage.storeKey('k'), end: stage.storeKey('l') }));
    await stage.done(stage.client.status());
    const properties = stage.scriptProperties();
    const ran = new Map(properties.map((property) => [property.id, property]));
    const checked = await recheck(join(directory, 'script'));
    expect(expectSameVerdicts({ ran, checked })).toBe(2);
    expect(checked.verdict).toBe('ok');
  } finally {
    await store.close();
  }
});
