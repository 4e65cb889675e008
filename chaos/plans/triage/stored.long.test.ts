/** Tests searches that know the plans of an earlier one, on a stub of the store. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { CheckResult } from '../../../reports';
import { plansOfRun } from '../../../reports/verdict/known/storedPlans';
import { Random } from '../../time/random';
import { plansOf, type Scope } from '../draw/drawPlan';
import { offeredFlags } from '../format/flags';
import type { Step } from '../format/plan';
import { findingOfDefect, resultsOf } from '../search/results';
import { drawing, Search } from '../search/search';
import { after, stubExecutor, type StubDefect } from '../search/testing';

const directory = mkdtempSync(join(tmpdir(), 'crucible-memory-'));
afterAll(() => rmSync(directory, { recursive: true }));

const scope: Scope = {
  features: new Map([[1, ['leases', 'compaction', 'watches', 'kill', 'users', 'transactions']]]),
  flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }),
  isKubernetes: false,
  isLive: false,
};

async function night(
  seed: string,
  defect: StubDefect,
  earlier: readonly CheckResult[] = [],
  runsMax = Infinity,
) {
  const stop = new AbortController();
  let runCount = 0;
  const executor = stubExecutor(defect, {}, undefined, () => {
    if (++runCount > runsMax) stop.abort();
    stop.signal.throwIfAborted();
  });
  const stored = plansOfRun({ properties: earlier });
  const options = {
    executor,
    earlier: { plans: stored },
    replaysStored: true,
    findingOf: findingOfDefect,
    choose: drawing(plansOf(scope), new Random(seed)),
    sizes: [1],
    cases: 150,
    directory,
  };
  const search = new Search({ ...options, signal: stop.signal });
  await search.run();
  const results = resultsOf(search, scope, 150);
  const fresh = results.flatMap(({ finding }) =>
    finding && !finding.aliases ? finding.signature : [],
  );
  return {
    results,
    fresh,
    attempts: search.totals.attempts,
    outcomes: search.replayed.map(({ replay }) => replay.outcome),
  };
}

const changing = (change: string) => (step: Step) =>
  step.f === 'access' && step.value.change === change;
/** A put fails after such a step, always with the same symptom. */
const putAfter =
  (isCause: (step: Step) => boolean): StubDefect =>
  (step, before) =>
    step.f === 'put' && before.some(isCause) ? 'wrong' : undefined;
const either =
  (one: StubDefect, other: StubDefect): StubDefect =>
  (...given) =>
    one(...given) ?? other(...given);
const compactAfterKill = after('kill', 'compact');

it.each(['2', '3', '4'])(
  'a stored defect is still there, and is not shrunk again with seed %s',
  async (seed) => {
    const first = await night('1', compactAfterKill);
    expect(first.attempts).toBeGreaterThan(5);
    const second = await night(seed, compactAfterKill, first.results);
    expect(second).toMatchObject({ fresh: [], outcomes: ['present'] });
    // Each failure takes one run without the kill, one without the compaction, and one reordered.
    const [{ count = 0 } = {}] = second.results[0]!.finding!.absorbed ?? [];
    expect(second.attempts).toBeLessThanOrEqual(3 * count);
  },
);

it('a stored defect is fixed if its plan passes', async () => {
  const { results } = await night('1', compactAfterKill);
  expect(await night('2', () => undefined, results)).toMatchObject({
    results: [{ verdict: 'ok' }],
    outcomes: ['fixed'],
  });
});

it('a defect that never recurred is not fixed by a few passes', async () => {
  let count = 0;
  const { results } = await night('1', () => (++count === 50 ? 'once' : undefined));
  expect((await night('2', () => undefined, results)).outcomes).toEqual(['undecided']);
});

it('a stored defect does not cover another one with the same symptom and features', async () => {
  const accepted = putAfter(changing('grantPermission'));
  const first = await night('1', accepted);
  const second = await night(
    '2',
    either(accepted, putAfter(changing('deleteRole'))),
    first.results,
  );
  expect([first.fresh, second.fresh]).toEqual([
    ['explore:rule-wrong:users'],
    [expect.stringMatching(/^explore:rule-wrong:users:\w{8}$/)],
  ]);
});

it('a stored defect that needs a restart does not cover the same failure without one', async () => {
  const { results } = await night(
    '1',
    putAfter(({ f }) => f === 'kill'),
  );
  expect(
    (
      await night(
        '2',
        putAfter(() => true),
        results,
      )
    ).fresh,
  ).toEqual(['explore:rule-wrong']);
});

it('a stored defect does not cover the same failure after fewer steps of its kind', async () => {
  const afterKills =
    (count: number): StubDefect =>
    (step, before) =>
      step.f === 'put' && before.filter(({ f }) => f === 'kill').length >= count
        ? 'wrong'
        : undefined;
  const { results } = await night('1', afterKills(2));
  expect((await night('2', afterKills(2), results)).fresh).toEqual([]);
  expect((await night('2', afterKills(1), results)).fresh).toEqual([
    expect.stringMatching(/^explore:rule-wrong:restart:\w{8}$/),
  ]);
});

it('a defect whose shrinking was cut short is shrunk by the next run, and is not new', async () => {
  const always: StubDefect = (step) => (step.f === 'put' ? 'wrong' : undefined);
  const first = await night('1', always, [], 2);
  expect(first.results[0]!.finding!.counts).toMatchObject({ replays: 0 });
  const second = await night('2', always, first.results);
  expect(second).toMatchObject({
    fresh: [],
    results: [{ finding: { counts: { steps: 1, replays: 3 } } }],
  });
  expect(await night('3', always, [...second.results, ...first.results])).toMatchObject({
    fresh: [],
    results: [{ finding: { counts: { steps: 1 } } }],
  });
});

it('a stored defect is not new when its operation is sent in a transaction', async () => {
  const alone: StubDefect = (step) => (step.f === 'delete' ? 'wrong delete' : undefined);
  const inside: StubDefect = (step) =>
    step.f === 'txn' && step.value.success.some(({ f }) => f === 'delete')
      ? 'wrong txn'
      : undefined;
  const { results } = await night('1', alone);
  expect((await night('2', either(alone, inside), results)).fresh).toEqual([]);
  expect((await night('2', inside, results)).fresh).toEqual(['explore:rule-wrong-txn']);
});
