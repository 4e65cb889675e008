/** Tests that upgrade plans take only steps that etcd allows and end on the planned version. */
import fc from 'fast-check';

import { Random } from '../../time/random';
import type { RunningCluster } from '../targets/target';
import { RunningVersions } from '../targets/runningVersions';
import type { Fault } from './fault';
import { interleave, planUpgrade, remainingSteps } from './upgrade';

const plans = fc.record({
  count: fc.integer({ min: 1, max: 7 }),
  seed: fc.string(),
  totalMs: fc.integer({ min: 1_000, max: 60_000 }),
});

function clusterOf(count: number) {
  const names = Array.from({ length: count }, (_, i) => `m${i + 1}`);
  const rejected: string[] = [];
  const versions = new RunningVersions(names, 'old', 'new', () => undefined);
  const choose = (name: string, version: string): boolean => {
    const isAllowed = versions.choose(name, version);
    if (!isAllowed) rejected.push(name);
    return isAllowed;
  };
  const cluster = {
    versions: { older: 'old', newer: 'new', of: (name: string) => versions.of(name), choose },
    members: () => names.map((name) => ({ name })),
    stop: () => Promise.resolve(),
  } as unknown as RunningCluster;
  return { cluster, names, refused: rejected, endOf: (name: string) => versions.of(name).at(-1) };
}

function applyStep(fault: Fault, cluster: RunningCluster): Promise<void> {
  return fault.inject(cluster, [(fault.aim as { readonly member: string }).member]);
}

describe('a rolling upgrade plan', () => {
  it('contains no version change that etcd rejects, and ends on the planned version', async () => {
    const finalVersions = new Set<string>();
    await fc.assert(
      fc.asyncProperty(plans, async ({ count, seed, totalMs }) => {
        const { cluster, names, refused: rejected, endOf: finalVersionOf } = clusterOf(count);
        const plan = planUpgrade(names, new Random(seed), totalMs);
        finalVersions.add(plan.ends);
        for (const step of plan.steps) await applyStep(step, cluster);
        const expected = plan.ends === 'newer' ? 'new' : 'old';
        expect(rejected).toEqual([]);
        expect(names.map(finalVersionOf)).toEqual(names.map(() => expected));
      }),
    );
    expect(finalVersions.size).toBe(2);
  });

  it('can be completed after being interrupted at any step', async () => {
    await fc.assert(
      fc.asyncProperty(plans, fc.nat(), async ({ count, seed, totalMs }, cutIndex) => {
        const { cluster, names, refused: rejected, endOf: finalVersionOf } = clusterOf(count);
        const plan = planUpgrade(names, new Random(seed), totalMs);
        const doneSteps = plan.steps.slice(0, cutIndex % (plan.steps.length + 1));
        for (const step of doneSteps) await applyStep(step, cluster);
        for (const { fault } of remainingSteps(plan, cluster)) await applyStep(fault, cluster);
        expect(rejected).toEqual([]);
        expect(new Set(names.map(finalVersionOf))).toEqual(
          new Set([plan.ends === 'newer' ? 'new' : 'old']),
        );
        expect(remainingSteps(plan, cluster)).toEqual([]);
      }),
    );
  });

  it('can be interleaved with other faults without dropping or reordering any of them', () => {
    const random = new Random('s');
    fc.assert(
      fc.property(plans, fc.nat({ max: 20 }), ({ count, seed, totalMs }, otherCount) => {
        const names = Array.from({ length: count }, (_, i) => `m${i + 1}`);
        const plan = planUpgrade(names, new Random(seed), totalMs);
        const [fault] = plan.steps;
        const otherSteps = Array.from({ length: otherCount }, (_, quietMs) => {
          return { quietMs: -1 - quietMs, fault: fault!, holdMs: 0 };
        });
        const allSteps = interleave(plan, otherSteps, random);
        expect(allSteps.filter(({ quietMs }) => quietMs < 0)).toEqual(otherSteps);
        expect(allSteps.filter(({ quietMs }) => quietMs >= 0).map((step) => step.fault)).toEqual(
          plan.steps,
        );
      }),
    );
  });
});
