/** Tests the search and the shrinker on a stub of the store, which fails for some kinds of plan. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import { op } from '../../../src/history';
import { Random } from '../../time/random';
import { plansOf as plans, type Scope } from '../draw/drawPlan';
import { offeredFlags } from '../format/flags';
import type { Plan, Step } from '../format/plan';
import { readPlan } from '../format/planFile';
import type { Failure } from '../execute/failure';
import type { Executor } from '../execute/executor';
import type { Defect as Found } from '../triage/defects';
import type { Budget } from '../triage/investigation';
import { findingOfDefect, resultsOf } from './results';
import { drawing, Search } from './search';
import { shrinkPlan } from '../shrink/shrinkPlan';
import { after, stubExecutor, type StubDefect as Defect } from './testing';

const directory = mkdtempSync(join(tmpdir(), 'crucible-search-'));
afterAll(() => rmSync(directory, { recursive: true }));

const names = ['leases', 'compaction', 'watches', 'kill', 'pause', 'flags', 'maintenance'] as const;
const scope: Scope = {
  features: new Map([1, 3].map((size) => [size, names])),
  flags: offeredFlags({ helpTexts: [], listed: ['--a', '--b', '--c'], fixed: [] }),
  isKubernetes: false,
  isLive: false,
};

async function searchWith(
  defect: Defect,
  changes: Partial<Failure> = {},
  doubt?: string,
  spareCases = 0,
) {
  const { signal } = new AbortController();
  const executor = stubExecutor(defect, changes, doubt);
  const search: Search = new Search({
    findingOf: findingOfDefect,
    executor,
    choose: drawing(plans(scope), new Random('1')),
    sizes: [1, 3],
    cases: 60,
    hasTime: () => search.totals.cases < spareCases,
    directory,
    signal,
  });
  await search.run();
  return { search, results: resultsOf(search, scope, 60) };
}

it('a search without a failure passes, with its cases and pairs as evidence', async () => {
  const { results } = await searchWith(() => undefined);
  expect(results).toMatchObject([
    { verdict: 'ok', evidence: { counts: { cases: 60, 'pairs of features': 15 } } },
  ]);
});

it('a search whose cases have no verdict gives up, and is inconclusive', async () => {
  const { results } = await searchWith(() => undefined, {}, 'no start');
  expect(results).toMatchObject([
    { verdict: 'unknown', reason: expect.stringMatching(/only 0 of.*no start/) as string },
  ]);
});

it('a crash that only a shrinking attempt shows is reported too', async () => {
  const crash = { process: 'm1', exit: 'exit code 2' };
  const crashing: Defect = (step, before) =>
    step.f === 'hashKv' ? (before.length > 0 ? 'after a step' : 'alone') : undefined;
  const search = new Search({
    findingOf: findingOfDefect,
    executor: stubExecutor(crashing, { crash }),
    choose: () => ({
      plan: { cluster: { members: 1 }, steps: [{ f: 'status' }, { f: 'hashKv' }] },
    }),
    sizes: [1],
    cases: 1,
    directory,
    signal: new AbortController().signal,
  });
  await search.run();
  const symptoms = search.defects.map(({ failure }) => failure.symptom);
  expect(symptoms).toEqual(['rule:after a step', 'rule:alone']);
});

it('a failure shrinks to the members, flags and steps that it needs', async () => {
  const { search, results } = await searchWith((step, before, plan) =>
    plan.cluster.flags?.includes('--b') ? after('kill', 'compact')(step, before, plan) : undefined,
  );
  expect(results).toMatchObject([
    { finding: { signature: 'explore:rule-compact-after-kill:compaction+restart' } },
  ]);
  expect(results[0]!.counterexample!.lines[0]).toBe('This plan failed again in 3 of 3 replays.');
  expect(readPlan(search.defects[0]!.planFile)).toMatchObject({
    cluster: { members: 1, flags: ['--b'] },
    steps: [{ f: 'kill' }, { f: 'compact' }],
  });
});

it('a frequent defect is shrunk once, and hides no other', async () => {
  const { search } = await searchWith(
    (...given) => after('put', 'put')(...given) ?? after('pause', 'watch')(...given),
  );
  expect(search.defects.map(({ failure }) => failure.symptom).sort()).toEqual([
    'rule:put after put',
    'rule:watch after pause',
  ]);
  expect(search.totals.attempts).toBeLessThan(80);
});

it('a defect that looks like one of the same run is found in spare time', async () => {
  let isFirstShrunk = false;
  const twins: Defect = (step, before, plan) => {
    const isFirst = after('kill', 'compact')(step, before, plan) !== undefined;
    isFirstShrunk ||= isFirst && plan.steps.length === 2;
    // Until it is shrunk, the second defect shows only beside the features of the first.
    const isDisguised = ['kill', 'compact'].every((name) => before.some(({ f }) => f === name));
    const isSecond = step.f === 'watch' && (isDisguised || plan.steps.length === 1);
    return isFirst || (isFirstShrunk && isSecond) ? 'same' : undefined;
  };
  const { search } = await searchWith(twins, {}, undefined, 300);
  expect(search.defects.map(({ plan }) => plan.steps.map(({ f }) => f))).toEqual([
    ['kill', 'compact'],
    ['watch'],
  ]);
});

it('a race is retried while it shrinks, and its finding says how often it recurred', async () => {
  let count = 0;
  const { search } = await searchWith((...given) => {
    const symptom = after('kill', 'compact')(...given);
    const isFirst =
      symptom !== undefined &&
      !given[1].some((step, i) => after('kill', 'compact')(step, given[1].slice(0, i), given[2]));
    return isFirst && count++ % 2 === 0 ? symptom : undefined;
  });
  expect(search.defects).toMatchObject([
    { plan: { steps: { length: 2 } }, replays: { runs: 10, failures: 5 } },
  ]);
});

it.each([
  [true, 'ok'],
  [false, 'fail'],
])(
  'a failure that is seen once, if a busy machine can explain it: %s, gives %s',
  async (needsRepeat, verdict) => {
    let count = 0;
    const { results } = await searchWith(() => (++count === 100 ? 'once' : undefined), {
      needsRepeat,
    });
    expect(results).toMatchObject([{ verdict, evidence: { counts: { cases: 60 } } }]);
  },
);

it('attempts that start early change nothing in the shrunk plan', async () => {
  const attempt = (plan: Plan) => {
    const fails = plan.steps.some((step, i) =>
      after('put', 'range')(step, plan.steps.slice(0, i), plan),
    );
    return Promise.resolve(fails ? plan : undefined);
  };
  for (const plan of fc.sample(plans(scope), { seed: 1, numRuns: 10 })) {
    const shrunk = (lookahead: number) =>
      shrinkPlan(plan, attempt, { sizes: [1, 3], lookaheadOf: () => lookahead });
    expect(await shrunk(2)).toEqual(await shrunk(0));
  }
});

describe('a failure whose retries do not finish', () => {
  const plan: Plan = { cluster: { members: 1 }, steps: [op.put('a', '1')] };

  /** Only the first run of the store reaches a verdict, which is a failure. */
  function failingOnce(needsRepeat: boolean, ending: 'stop' | 'doubt'): Search {
    const stop = new AbortController();
    const failing = stubExecutor(() => 'once', { needsRepeat });
    const doubtful = stubExecutor(() => undefined, {}, 'no start');
    let runCount = 0;
    const run: Executor['run'] = (...given) => {
      if (++runCount === 1) return failing.run(...given);
      if (ending === 'doubt') return doubtful.run(...given);
      stop.abort();
      return Promise.reject(new Error('stopped'));
    };
    return new Search({
      findingOf: findingOfDefect,
      executor: { run },
      choose: () => ({ plan }),
      sizes: [1],
      cases: 1,
      directory,
      signal: stop.signal,
    });
  }

  it.each(['stop', 'doubt'] as const)('prevents a pass after a %s, with its plan', async (end) => {
    const search = failingOnce(true, end);
    await search.run();
    const [result] = resultsOf(search, scope, 0);
    expect(result).toMatchObject({ verdict: 'unknown' });
    expect(result!.reason).toMatch(/^a failure could not be confirmed.*: x; expected: y/);
    const [, planFile] = result!.reason!.split('Its plan is ');
    expect(readPlan(planFile!)).toEqual({ ...plan, isUnfinished: true });
    expect(search.doubts.map(({ reason }) => reason).join()).not.toContain('did not recur');
  });

  it('does not count runs without a verdict as replays', async () => {
    const search = failingOnce(false, 'doubt');
    await search.run();
    expect(search.defects).toMatchObject([{ replays: { runs: 0, failures: 0 } }]);
  });

  it("is reported if it comes from the user's plan", async () => {
    const search = failingOnce(false, 'stop');
    await search.replay(plan, 'plan.json');
    expect(resultsOf(search, scope, 1)).toMatchObject([{ verdict: 'fail' }]);
  });
});

describe('a failure whose budget is spent', () => {
  const steps: readonly Step[] = [
    { f: 'kill' },
    ...Array.from({ length: 40 }, () => op.put('a', '1')),
    { f: 'compact', value: { revision: -1 } },
  ];
  const plan: Plan = { cluster: { members: 1 }, steps };
  const searchWithin = (budget: Partial<Budget>, onRun?: () => void) =>
    new Search({
      findingOf: findingOfDefect,
      executor: stubExecutor(after('kill', 'compact'), {}, undefined, onRun),
      choose: () => ({ plan }),
      sizes: [1],
      cases: 1,
      budget: () => budget,
      directory,
      signal: new AbortController().signal,
    });

  it('says so, and a replay of its file continues the shrinking', async () => {
    const first = searchWithin({ members: 1 });
    await first.run();
    const [{ planFile, isMinimal }] = first.defects as [Found];
    expect(isMinimal).toBe(false);
    expect(resultsOf(first, scope, 1)[0]!.counterexample!.lines[1]).toContain('cut short');

    const second = searchWithin({});
    await second.replay(readPlan(planFile), planFile);
    expect(second.defects).toMatchObject([{ isMinimal: true, plan: { steps: { length: 2 } } }]);
    expect(readPlan(second.defects[0]!.planFile)).not.toHaveProperty('isUnfinished');
  });

  it('is charged for the waiting of each run, replays included', async () => {
    let nowMs = 0;
    const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
    const search = searchWithin({ ms: 50_000 }, () => (nowMs += 20_000));
    await search.run().finally(() => clock.mockRestore());
    // One run confirms the failure. Three use up the time to shrink, and three that to replay.
    expect(search.totals.attempts).toBeLessThanOrEqual(7);
    expect(search.defects).toMatchObject([{ plan: { isUnfinished: true }, trigger: undefined }]);
  });
});
