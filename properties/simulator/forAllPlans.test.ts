/** Tests the report of a failed property of plans, and the command that it prints. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { WatchHub } from '../../src/reference/kv';
import { calmOptions, type SimOutcome, type SimPlan } from '../../src/simulator';
import { forAllPlans, type PlanProperty } from './forAllPlans';

const out = mkdtempSync(join(tmpdir(), 'crucible-plans-'));
beforeEach(() => {
  jest.replaceProperty(process, 'env', { CRUCIBLE_OUT: out });
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(out, { recursive: true }));

const emptyPlan: SimPlan = {
  seed: '1',
  members: 1,
  options: { ...calmOptions, safetyMs: 1 },
  faults: [],
  operations: [],
  skipped: ['healing'],
};
const property: PlanProperty = {
  file: 'some.property',
  plans: fc.nat().map((seed) => ({ ...emptyPlan, seed: String(seed) })),
  runs: 30,
  reaches: [],
};

function failureOf(run: () => void): string {
  try {
    run();
  } catch (error) {
    return (error as Error).message;
  }
  throw new Error('the property passed');
}

it('the printed command runs only the failed case, even one beyond the default number', () => {
  let names: unknown[] = [];
  let rareName: unknown;
  const check = ({ history }: SimOutcome): void => {
    if (names.push(history.meta['name']) === 40) rareName = names.at(-1);
    if (names.at(-1) === rareName) throw new Error('the rare bug');
  };
  process.env['PROPERTY_RUNS'] = '50';
  const report = failureOf(() => forAllPlans(property, check));
  const command = /^To reproduce: PROPERTY_SEED=(\S+) PROPERTY_CASE=40 npm test -- some.property$/m;
  const seed = Number(command.exec(report)?.[1]);

  names = [];
  jest.replaceProperty(process, 'env', { PROPERTY_CASE: '40' });
  const configuration = fc.readConfigureGlobal();
  fc.configureGlobal({ ...configuration, seed });
  const replayed = failureOf(() => forAllPlans(property, check));
  fc.configureGlobal(configuration);
  expect(replayed).toContain('the rare bug');
  expect(names).toEqual([rareName]);
});

it('a full run fails if no case reached a required state, but a single case does not', () => {
  const demanding = { ...property, reaches: ['snapshot installed'] } as const;
  expect(() => forAllPlans(demanding, () => undefined)).toThrow(
    'none of 30 cases reached these states: snapshot installed',
  );
  process.env['PROPERTY_CASE'] = '3';
  forAllPlans(demanding, () => undefined);
});

it('a timeline lists the watcher, and only the steps that the failure needs', () => {
  const publish = Reflect.get(WatchHub.prototype, 'publish');
  jest.spyOn(WatchHub.prototype, 'publish').mockImplementation(function (this: WatchHub, at, all) {
    publish.call(this, at, all.slice(0, 1));
  });
  const put = (key: number) => ({ f: 'put', key, prevKv: true }) as const;
  const compare = [{ key: 0, target: 'mod', result: 'equal', offset: 0 }] as const;
  const txn = { f: 'txn', compare, success: [put(0), put(1), put(2)], failure: [put(0)] } as const;
  const watcher = { atMs: 0, member: 1, from: 'now', takeMs: 20, reconnectMs: 0 } as const;
  const plan: SimPlan = {
    seed: '1',
    members: 3,
    options: { ...calmOptions, safetyMs: 3_000 },
    faults: [{ kind: 'pause', atMs: 10, target: 2, forMs: 50 }],
    operations: [],
    requests: [put(1), txn, put(2)].map((call) => ({ atMs: 2_000, client: 0, member: 1, call })),
    watchers: [
      { ...watcher, key: 7 },
      { ...watcher, prevKv: true },
    ],
    rival: true,
  };
  const plans = fc.constant(plan);
  const report = failureOf(() =>
    forAllPlans({ ...property, plans }, ({ violation }) => expect(violation).toBeUndefined()),
  );
  expect(report).toMatch(/^FAIL {2}watch /);
  expect(report.match(/^ +\d+ .*/gm)).toEqual([
    '   1 watch  0 ms: watcher 0 watches all keys from now at n1',
    '   2 client 2000 ms: client 0 txn then [put k1, put k2] at n1',
  ]);
  expect(existsSync(join(/^saved: (.*)/m.exec(report)![1]!, 'replay.json'))).toBe(true);
});
