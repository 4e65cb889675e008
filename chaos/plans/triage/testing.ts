/** Stub stores with planted defects, and a job that searches them, for the tests of the triage. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds } from '../../../models';
import { overallVerdict, decide, type CheckResult } from '../../../reports';
import { plansOfRun } from '../../../reports/verdict/known/storedPlans';
import { op } from '../../../src/history';
import type { Scope } from '../draw/drawPlan';
import { kinds } from '../format/kinds';
import { hasFault, type Plan, type Step } from '../format/plan';
import { type Failure } from '../execute/failure';
import { findingOfDefect, resultsOf, workCheck, workResult } from '../search/results';
import { Search, type SearchOptions } from '../search/search';
import { stubExecutor } from '../search/testing';
import { type Runner } from './replay';

const directory = mkdtempSync(join(tmpdir(), 'crucible-triage-'));
afterAll(() => rmSync(directory, { recursive: true }));

const scope = { features: new Map() } as unknown as Scope;
export const [put, read] = [op.put('a', '1'), op.range('a', { limit: 1 })];
export const compact: Step = { f: 'compact', value: { revision: -1 } };
export const lost = { kind: findingKinds.lost, symptom: 'missing-writes' } as const;
export const wrong = { kind: kinds.wrongResponse, symptom: 'wrong-count:range' } as const;

export type Planted = readonly [
  fires: (step: Step, before: readonly Step[]) => boolean,
  Partial<Failure>,
];

export const hasLimit = (step: Step) => JSON.stringify(step).includes('limit');
export const afterFault = (step: Step, before: readonly Step[]) =>
  hasLimit(step) && before.some(hasFault);
export const afterCompaction = (step: Step, before: readonly Step[]) =>
  hasLimit(step) && before.some(({ f }) => f === 'compact');

/** The defect that fires first ends a run. */
export function storeWith(...defects: readonly Planted[]): Runner {
  return {
    run: async (plan, options) => {
      const executors = defects.map(([fires, failure]) =>
        stubExecutor((step, before) => (fires(step, before) ? 'planted' : undefined), failure),
      );
      const all = await Promise.all(executors.map((executor) => executor.run(plan, options)));
      const failed = all.filter(({ failure }) => failure).sort((a, b) => a.stepCount - b.stepCount);
      return failed[0] ?? stubExecutor(() => undefined).run(plan, options);
    },
  };
}

interface Setting extends Partial<SearchOptions> {
  readonly accepted?: readonly CheckResult[];
  /** The run is stopped after this many runs of plans. */
  readonly runsMax?: number;
  readonly isGiven?: boolean;
}

/** Runs one case, and accepts the findings of an earlier run as known.yaml would. */
export async function job(store: Runner, steps: readonly Step[], setting: Setting = {}) {
  const { accepted = [], runsMax = Infinity, isGiven, ...options } = setting;
  const stop = new AbortController();
  const plans: Plan[] = [];
  const run: Runner['run'] = async (plan, runOptions) => {
    if (plans.push(plan) > runsMax) stop.abort();
    stop.signal.throwIfAborted();
    return store.run(plan, runOptions);
  };
  const plan = { cluster: { members: 1 }, steps };
  const search = new Search({
    findingOf: findingOfDefect,
    executor: { run },
    earlier: { plans: plansOfRun({ properties: accepted }) },
    replaysStored: !isGiven,
    choose: () => ({ plan }),
    cases: 1,
    sizes: [1],
    directory,
    signal: stop.signal,
    ...options,
  });
  await (isGiven ? search.replay(plan, 'plan.json') : search.run());
  const results = resultsOf(search, scope, 0);
  const known = accepted.flatMap(({ finding }) =>
    finding ? { finding: finding.signature, reason: 'accepted' } : [],
  );
  const target = { name: 'stub', how: '', memberCount: 1 };
  const all = [...results, workResult(workCheck, search, scope, 0)];
  const { properties } = decide({ properties: all, notes: [], target }, known, '2026-12-31');
  const replays = search.replayed.map(({ replay }) => replay);
  return { verdict: overallVerdict(properties), results, replays, plans };
}

export const accept = async (store: Runner, steps: readonly Step[], setting?: Setting) =>
  (await job(store, steps, setting)).results;
