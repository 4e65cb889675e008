import fc from 'fast-check';
import { op } from '../../../src/history';
import { plans, suits, type Scope } from './drawPlan';
import { featureNames, features } from './features';
import { onFewerMembers, shrinkPlan } from '../shrink/shrinkPlan';
import { forLiveCluster, sequences } from './sequences';
import { conditionsOf, withoutCondition } from '../triage/conditions';
import { fitted, fittedOrReason, withRejectedFeatures } from './fit';
import { offeredFlags } from '../format/flags';
import type { Plan, Step } from '../format/plan';
import { parsePlan, planText } from '../format/planFile';

const live = { features: new Map([[3, ['leases', 'watches']]]), isLive: true } as unknown as Scope;
const fit = (step: object) => fitted({ cluster: { members: 3 }, steps: [step as Step] }, live);

it.each([
  op.put('a', '1', { lease: '77' }),
  { f: 'leaseRevoke', value: { lease: '77' } },
  { f: 'watch', key: 'a', value: { offset: -5 } },
  { f: 'lock', key: 'a', value: { lease: '1' } },
  { f: 'force', members: [0] },
  { f: 'restore', members: [0] },
  { f: 'upgrade' },
])('a live cluster does not get the step %j', (step) => {
  expect(() => fit(step)).toThrow('is not safe on a live cluster');
});

it('a stored plan with more keys than the limit opens, and says why it is not run', () => {
  const { plan } = parsePlan(planText({ cluster: { members: 3, keys: 2e6 }, steps: [] }));
  expect(fittedOrReason(plan, live)).toContain('2000000 initial keys; the limit is 1000000');
});

it("a live cluster gets a put with one of the run's own leases", () => {
  expect(fit(op.put('a', '1', { lease: '1' })).steps).toHaveLength(1);
});

describe.each([
  { isKubernetes: false, isLive: false },
  { isKubernetes: true, isLive: false },
  { isKubernetes: false, isLive: true },
  { isKubernetes: true, isLive: true },
])('a target with %j', (kind) => {
  const setting = { ...kind, flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }) };
  const all = featureNames.filter((name) => suits(name, setting));
  const alone = all.filter((name) => features[name].cost !== 'peers');
  const scope = { ...setting, features: new Map([[1, alone] as const, [3, all] as const]) };

  it('can run every plan that is drawn for it, also on fewer members', () => {
    const fits = fc.property(plans(scope), (plan) => {
      for (const one of [plan, ...onFewerMembers(plan, [1, 3])]) fitted(one, scope);
    });
    fc.assert(fits, { numRuns: 150, endOnFailure: true });
  });

  it('can run a silence on one member, although one of its chores needs peers', () => {
    const silence = { f: 'silence', of: ['snapshot'], chores: [{ f: 'lead' }] } as const;
    const result = fittedOrReason({ cluster: { members: 1 }, steps: [silence] }, scope);
    expect(typeof result).toBe(kind.isLive ? 'string' : 'object');
  });

  it('replays every plan that shrinking or an experiment makes, whatever it lacks', async () => {
    const limits = { sizes: [1, 3], keepsRequests: kind.isKubernetes };
    // Every target that can stop a member or cut its power can also kill it.
    const optional = all.filter(
      (name) => name !== 'kill' && (features[name].needs ?? features[name].sample),
    );
    const targets = fc
      .subarray(optional, { maxLength: Math.min(4, optional.length) })
      .map((lacking) => {
        const has = (name: (typeof all)[number]) => !lacking.includes(name);
        return {
          ...scope,
          features: new Map([...scope.features].map(([n, own]) => [n, own.filter(has)])),
        };
      });
    const ofRequests = sequences.map((steps) => ({
      cluster: { members: 3 },
      steps: kind.isLive ? steps.map(forLiveCluster) : steps,
    }));
    const cases = targets.chain((target) =>
      fc.tuple(
        fc.constant(target),
        fc.oneof(plans(target, false), ...(kind.isKubernetes ? [] : [ofRequests])),
      ),
    );
    const replays = fc.asyncProperty(
      cases,
      fc.integer({ min: 2, max: 9 }),
      async ([target, plan], period) => {
        const replay = (one: Plan) =>
          fitted(parsePlan(planText(one)).plan, withRejectedFeatures(target));
        let count = 0;
        replay(plan);
        for (const condition of conditionsOf(plan)
          .filter((_, i) => i % period === 0)
          .slice(0, 5))
          replay(withoutCondition(plan, condition, limits) ?? plan);
        await shrinkPlan(
          plan,
          (one) =>
            Promise.resolve(
              ++count > 30 || (replay(one) && count % period === 0) ? one : undefined,
            ),
          limits,
        );
      },
    );
    await fc.assert(replays, { numRuns: 15, endOnFailure: true });
  });

  it('runs a transaction without a guard unless it has the Kubernetes profile', () => {
    const plan = { cluster: { members: 1 }, steps: [op.txn({ success: [op.put('a', '1')] })] };
    expect(typeof fittedOrReason(plan, scope) === 'string').toBe(kind.isKubernetes);
  });
});
