/** Tests a search that has a baseline, on stubs of both builds. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds } from '../../../models';
import { op } from '../../../src/history';
import type { Step } from '../format/plan';
import { unrunCase } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import { findingOfDefect } from '../search/results';
import { Search } from '../search/search';
import { stubExecutor, type StubDefect } from '../search/testing';
import type { Runner } from './replay';

const directory = mkdtempSync(join(tmpdir(), 'crucible-builds-'));
afterAll(() => rmSync(directory, { recursive: true }));

const loss: Partial<Failure> = { kind: findingKinds.lost };
const put = op.put('a', '1');
const compact: Step = { f: 'compact', value: { revision: -1 } };
const status: Step = { f: 'status' };
/** Every defect has the same symptom, so that only the baseline can tell them apart. */
const failsAt =
  (...names: readonly string[]): StubDefect =>
  ({ f }) =>
    names.includes(f) ? 'wrong' : undefined;

async function compare(
  target: StubDefect,
  baseline: StubDefect | 'no verdict',
  cases: readonly Step[][],
  {
    isAccepted = false,
    listed = [] as string[],
    sharedCrashes = [] as string[],
    failure = loss,
  } = {},
) {
  const runs = { target: 0, baseline: 0, controls: 0 };
  const runsAtNotice: number[] = [];
  const old: Runner =
    baseline === 'no verdict'
      ? { run: () => Promise.resolve(unrunCase('no start')) }
      : stubExecutor(baseline, failure, undefined, () => runs.baseline++);
  const search = new Search({
    findingOf: findingOfDefect,
    executor: stubExecutor(target, failure, undefined, () => runs.target++),
    otherBuild: {
      run: (plan, options) => old.run(plan, options),
      isAccepted,
      listed,
      sharedCrashes,
      onDifference: () => runsAtNotice.push(runs.target),
    },
    measure: () => Promise.resolve((runs.controls++, {})),
    choose: (number) => ({ plan: { cluster: { members: 1 }, steps: cases[number - 1] ?? [put] } }),
    cases: cases.length,
    sizes: [1],
    directory,
    signal: new AbortController().signal,
  });
  await search.run();
  const found = search.defects.map(({ builds, plan }) =>
    [builds?.outcome, ...plan.steps.map(({ f }) => f)].join(' '),
  );
  return { found, runs, runsAtNotice };
}

it('a failure that the baseline has too costs two runs there, and no shrinking', async () => {
  const { found, runs } = await compare(failsAt('compact'), failsAt('compact'), [[put, compact]]);
  expect([found, runs]).toEqual([['both put compact'], { target: 1, baseline: 2, controls: 0 }]);
});

it('a failure that the records of both builds have costs no further run', async () => {
  const options = { sharedCrashes: ['rule:wrong'] };
  const { found, runs } = await compare(
    failsAt('compact'),
    'no verdict',
    [[put, compact]],
    options,
  );
  expect([found, runs]).toEqual([['both put compact'], { target: 1, baseline: 0, controls: 0 }]);
});

it('a regression is announced before it is shrunk', async () => {
  const { found, runsAtNotice } = await compare(failsAt('compact'), failsAt(), [[put, compact]]);
  expect([found, runsAtNotice]).toEqual([['only compact'], [7]]);
});

it.each([
  ['in a later case', [put, status]],
  ['later in the same case', [compact, status]],
])('an old defect hides no regression with its symptom %s', async (_, steps) => {
  const { found } = await compare(failsAt('compact', 'status'), failsAt('compact'), [
    [put, put, compact],
    steps,
  ]);
  expect(found).toEqual(['only status', 'both put put compact']);
});

it('a race of both builds is no regression, although the baseline passes at first', async () => {
  const race =
    (count: number): StubDefect =>
    () =>
      count++ % 2 === 0 ? 'wrong' : undefined;
  expect((await compare(race(0), race(1), [[compact]])).found).toEqual(['both compact']);
});

it('an old defect is shrunk if a later night must recognize it', async () => {
  const { found } = await compare(failsAt('compact'), failsAt('compact'), [[put, compact]], {
    isAccepted: true,
  });
  expect(found).toEqual(['both compact']);
});

it('a defect that became far more frequent is a regression', async () => {
  let count = 0;
  const rare: StubDefect = () => (count++ === 0 ? 'wrong' : undefined);
  expect((await compare(failsAt('compact'), rare, [[compact]])).found).toEqual(['only compact']);
});

it.each([
  [['etcd:rejected-peer-url'], 10, 'both compact'],
  [['etcd:rejected-peer-url'], 4, 'only compact'],
  [['etcd:rejected-peer-url'], 1, 'only compact'],
  [[], 1_000, ' compact'],
])(
  'with %j listed for the baseline, one failure in %i runs gives "%s"',
  async (listed, period, expected) => {
    let count = 0;
    const race: StubDefect = ({ f }) =>
      f === 'compact' && count++ % period === 0 ? 'wrong' : undefined;
    const failure = { ...loss, symptom: 'shared-peer-url' } as const;
    expect((await compare(race, failsAt(), [[compact]], { listed, failure })).found).toEqual([
      expected,
    ]);
  },
);

it('a listed race is not excused if the baseline gives no verdict', async () => {
  let count = 0;
  const once: StubDefect = () => (count++ === 0 ? 'wrong' : undefined);
  const failure = { ...loss, symptom: 'shared-peer-url' } as const;
  const options = { listed: ['etcd:rejected-peer-url'], failure };
  expect((await compare(once, 'no verdict', [[compact]], options)).found).toEqual([' compact']);
});

it('a timeout costs the baseline one run, unless it recurs', async () => {
  let count = 0;
  const stall: StubDefect = () => (count++ === 0 ? 'wrong' : undefined);
  const options = { failure: { ...loss, isTimeout: true } };
  const { found, runs } = await compare(stall, failsAt(), [[compact], [put]], options);
  expect([found, runs.baseline]).toEqual([[], 1]);
  const hang = await compare(failsAt('compact'), failsAt(), [[compact]], options);
  expect(hang.found).toEqual(['only compact']);
});

it('a timeout that was confirmed is not dismissed because its later runs pass', async () => {
  let count = 0;
  const race: StubDefect = () => ('x.xx'[count++] === 'x' ? 'wrong' : undefined);
  const options = { failure: { ...loss, isTimeout: true } };
  expect((await compare(race, failsAt(), [[compact]], options)).found).toEqual([' compact']);
});
