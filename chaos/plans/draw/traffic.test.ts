import fc from 'fast-check';
import { fitted } from './fit';
import { offeredFlags } from '../format/flags';
import { parsePlan, planText } from '../format/planFile';
import { choreNames, silentClients, silentServers } from '../format/trafficSteps';
import { suits, type Scope } from './drawPlan';
import { featureNames } from './features';
import { trafficPlans } from './traffic';

function scopeOf(options: Partial<Scope> = {}): Scope {
  const flags = offeredFlags({ helpTexts: [], listed: [], fixed: [] });
  const store = { flags, isKubernetes: false, isLive: false, ...options };
  const names = featureNames.filter((name) => suits(name, store));
  return { ...store, features: new Map([1, 3].map((size) => [size, names])) };
}

const drawn = (scope: Scope, mayBeLong = true) =>
  fc.sample(trafficPlans(scope, mayBeLong)!, { seed: 1, numRuns: 60 });

it.each([false, true])('plans with traffic can be stored and replayed (Kubernetes: %s)', (is) => {
  const scope = scopeOf({ isKubernetes: is });
  for (const plan of drawn(scope)) {
    expect(parsePlan(planText(plan)).plan).toEqual(plan);
    expect(fitted(plan, scope)).toEqual(plan);
  }
});

it('every party goes silent and every chore is drawn, and some clusters are aged', () => {
  const plans = drawn(scopeOf());
  const silences = plans.flatMap(({ steps }) => steps.filter((step) => step.f === 'silence'));
  const parties = silences.flatMap(({ of }) => of);
  const chores = silences.flatMap((step) => step.chores!.map(({ f }) => f));
  expect(silentClients).toEqual(expect.arrayContaining(['watch', 'snapshot', 'observe']));
  expect(new Set(parties)).toEqual(new Set([...silentClients, ...silentServers]));
  expect(new Set(chores)).toEqual(new Set(choreNames));
  expect(new Set(plans.map(({ cluster }) => cluster.aged))).toEqual(new Set([true, undefined]));
});

it('a short plan has traffic but nothing slow, and a live cluster gets no traffic', () => {
  for (const { cluster, steps } of drawn(scopeOf(), false)) {
    expect([cluster.aged, steps[0]!.f]).toEqual([undefined, 'workload']);
    expect(steps.map(({ f }) => f)).not.toContain('silence');
  }
  expect(trafficPlans(scopeOf({ isLive: true }))).toBeUndefined();
});
