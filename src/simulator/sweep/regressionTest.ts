/** Turns a failed simulation into a regression test, which reruns its plan and expects a pass. */
import type { StoredFailure } from './storedFailure';

/** Generates the source of a test that belongs in `properties/simulator`. */
export function regressionTest({ plan, violation }: StoredFailure): string {
  const rootPath = '../..';
  const name = `${violation.invariant} holds: ${plan.seed}`;
  return `/**
 * ${violation.sentence}
 * This plan once violated that: ${violation.details.split('\n')[0]!.replaceAll('*/', '* /')}
 */
import { simulate } from '${rootPath}/src/simulator';
import type { SimPlan } from '${rootPath}/src/simulator';
import { judgeHistory } from '${rootPath}/src/simulator/sweep/judge';

const plan: SimPlan = ${JSON.stringify(plan, undefined, 2)};

test(${JSON.stringify(name)}, () => {
  const { verdict, violation } = simulate(plan, { judge: judgeHistory });
  expect(violation).toBeUndefined();
  expect(verdict).toBe('ok');
});
`;
}
