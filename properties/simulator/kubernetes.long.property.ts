/**
 * Under any faults, the reference gives the guarantees that Kubernetes relies on: Kubernetes-like
 * clients observe no violation of any rule, and every rule has enough operations to examine.
 */
import fc from 'fast-check';
import { judgeRules } from '../../models';
import { kubernetesPlan, simulateKubernetes } from '../../src/simulator';

/** Number of seeds. `crucible verify --profile kubernetes` runs as many as there is time for. */
const NUM_RUNS = 25;

it('the reference store gives Kubernetes-like clients every guarantee that they rely on', () => {
  const examined = new Map<string, number>();
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const { violation, reason, history } = simulateKubernetes(kubernetesPlan(`k${seed}`));
      if (violation !== undefined) throw new Error(`${violation.sentence} ${violation.details}`);
      expect(reason).toBeUndefined();
      for (const result of judgeRules(history)) {
        expect(result.violation?.message).toBeUndefined();
        examined.set(result.rule, (examined.get(result.rule) ?? 0) + result.looked);
      }
    }),
    { numRuns: NUM_RUNS },
  );
  expect(examined.size).toBe(10);
  for (const [rule, count] of examined) expect([rule, count > NUM_RUNS]).toEqual([rule, true]);
});

it('a simulation with Kubernetes-like clients is deterministic for a seed', () => {
  const [first, second] = [1, 2].map(() => simulateKubernetes(kubernetesPlan('again')));
  expect(first!.hash).toBe(second!.hash);
  expect(first!.history.operations).toEqual(second!.history.operations);
});
