/** Tests the trials on stubs of two builds, whose runs fail in a given pattern. */
import { findingKinds, findingOf, type Finding } from '../../../models';
import { decide, failed, overallVerdict, passed, type PropertyResult } from '../../../reports';
import { op } from '../../../src/history';
import { crashFinding } from '../../stage/checks/crash';
import { planText } from '../../plans/format/planFile';
import type { Side } from '../../plans/triage/sides';
import { skippedTest } from '../test';
import type { OpenedBuild } from '../../plans/search/openBuild';
import { withComparison } from './results';
import { Trials } from './trials';

/** `x` is a run with the defect, `.` one without it, and `?` one without a verdict. */
type Patterns = Record<Side, string>;

const check = { id: 'situations/crash-points', title: 'a', evidence: {} };
const lost = findingOf(findingKinds.lost, { observed: 'gone' });
const shows = {
  signature: 'lost',
  title: 'lost',
  symptom: 'missing-writes' as const,
  runs: 3,
  failures: 3,
  isMinimal: true,
};
const plan = planText({ cluster: { members: 1 }, steps: [op.put('a', '1')] }, shows);

async function trialsOf(
  patterns: Patterns,
  finding: Finding,
  other: Finding = finding,
  shared: string[] = [],
) {
  const counts = { target: 0, baseline: 0 };
  const next = (side: Side) => patterns[side][counts[side]++ % patterns[side].length];
  const resultsOf = (side: Side): PropertyResult[] => {
    const mark = next(side);
    if (mark === '?') return [];
    return [
      mark === 'x' ? failed(check, {}, side === 'target' ? finding : other) : passed(check, {}),
    ];
  };
  const buildOf = (side: Side) => {
    const outcomes = {
      x: { failure: { symptom: 'missing-writes' } },
      '.': {},
      '?': { doubt: 'no start' },
    };
    const run = () => Promise.resolve(outcomes[next(side) as 'x']);
    return {
      scope: { features: new Map([[1, []]]), flags: [] },
      report: { name: 'etcd', version: '3.7.5', memberCount: 1 },
      executorUntil: () => ({ run }),
    } as unknown as OpenedBuild;
  };
  const firstOf = (side: Side) =>
    resultsOf(side).map((one) => ({ ...one, test: skippedTest('a') }));
  const results = { target: firstOf('target'), baseline: firstOf('baseline') };
  const trials = await new Trials({
    builds: { target: buildOf('target'), baseline: buildOf('baseline') },
    sharedCrashes: () => shared,
    onRegression: () => undefined,
    rerun: (side) => Promise.resolve(resultsOf(side)),
    signal: new AbortController().signal,
    onProgress: () => undefined,
  }).decide(results);
  const responses = { changes: [], planCount: 1, counts: { plans: 1, responses: 1 } };
  const report = withComparison(
    { properties: results.target, notes: [], target: {} } as never,
    { trials, responses } as never,
  );
  const verdict = overallVerdict(decide(report, [], '').properties);
  return [...trials.map(({ outcome }) => outcome), verdict];
}

describe.each([
  ['its plan', { ...lost, plan }],
  ['its check', lost],
])('a finding that is tried by %s', (_, finding) => {
  it.each([
    ['x', '.', 'regression', 'fail'],
    ['xxx.', '.', 'regression', 'fail'],
    ['.', 'x', 'fixed', 'ok'],
    ['x', 'x', 'both', 'ok'],
    ['x.', '..x', 'both', 'ok'],
    ['x', `${'.'.repeat(3)}x${'.'.repeat(30)}`, 'regression', 'fail'],
    [`x${'.'.repeat(200)}`, '.', 'untried', 'unknown'],
    ['x', '?', 'untried', 'unknown'],
    ['x', '?'.repeat(8).padEnd(20, 'x'), 'both', 'ok'],
    ['x.', '........x'.padEnd(20, '.'), 'regression', 'fail'],
    ['x.x.x.'.padEnd(30, '?'), '...x'.padEnd(20, '.'), 'untried', 'unknown'],
  ])(
    'with runs %s on the target and %s on the baseline is %s',
    async (target, baseline, ...expected) => {
      expect(await trialsOf({ target, baseline }, finding)).toEqual(expected);
    },
  );
});

it.each([
  ['crash:put', 'both', 'ok'],
  ['crash:get', 'untried', 'unknown'],
])(
  'if the records of both builds have %s, crash:put without reruns is %s',
  async (shared, ...expected) => {
    const crash = { ...lost, signature: 'crash:put' };
    expect(await trialsOf({ target: 'x', baseline: '?' }, crash, crash, [shared])).toEqual(
      expected,
    );
  },
);

it('a crash is the same on both builds if a patch has only moved its line', async () => {
  const crashAt = (name: string, line: number, reason = 'nil') =>
    crashFinding({ process: 'm1', exit: '2', function: name, line: `a.go:${line}`, reason }, '');
  const always = { target: 'x', baseline: 'x' };
  expect(await trialsOf(always, crashAt('put', 1), crashAt('put', 2))).toEqual(['both', 'ok']);
  // The baseline's own crash is not fixed, since the target's script never got that far.
  expect(await trialsOf(always, crashAt('put', 1), crashAt('get', 2))).toEqual([
    'regression',
    'undecided',
    'fail',
  ]);
  const [outcome] = await trialsOf(always, crashAt('put', 1, 'no bucket'), crashAt('put', 2));
  expect(outcome).toBe('regression');
});

it("a defect that is listed for the baseline's release is old only if it is rare", async () => {
  const listed = { ...lost, signature: 'watch-ids-used-again' };
  expect(await trialsOf({ target: 'x.........', baseline: '.' }, listed)).toEqual(['both', 'ok']);
  expect(await trialsOf({ target: 'x', baseline: '.' }, listed)).toEqual(['regression', 'fail']);
});

it.each([
  [1, 'both'],
  [3, 'untried'],
])(
  'a race that is listed for one member, but shows with %i, is %s',
  async (clusterSize, expected) => {
    const details = { observed: 'silent', traits: ['first-start'], counts: { clusterSize } };
    const once = { target: 'x'.padEnd(200, '.'), baseline: '.' };
    expect((await trialsOf(once, findingOf(findingKinds.hang, details)))[0]).toBe(expected);
  },
);

it('a listed race is not excused if the baseline gave no verdict', async () => {
  const listed = { ...lost, signature: 'watch-ids-used-again', plan };
  expect(await trialsOf({ target: 'x.....', baseline: '?' }, listed)).toEqual([
    'untried',
    'unknown',
  ]);
});

it.each([
  ['have passed seven times', 'x.......', 'both', 'ok'],
  ['have passed only once', 'x.', 'untried', 'unknown'],
  ['have failed once', 'xx', 'untried', 'unknown'],
  ['had no verdict', 'x?', 'untried', 'unknown'],
])('a listed defect whose replays %s', async (_, runs, ...expected) => {
  const listed = { ...lost, signature: 'watch-ids-used-again', plan };
  const target = runs.padEnd(20, '?');
  expect(await trialsOf({ target, baseline: '.' }, listed)).toEqual(expected);
});
