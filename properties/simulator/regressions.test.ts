/** Replays saved simulator runs that once exposed a bug; all must pass. */
import { simulate } from '../../src/simulator';
import { judgeHistory } from '../../src/simulator/sweep/judge';
import { storedPlan, storedPlanNames } from '../mutants/storedPlans';

it.each(storedPlanNames().map(storedPlan))(
  'a saved simulator run no longer triggers the fixed bug: $what',
  ({ plan }) => {
    const { verdict, violation } = simulate(plan, { judge: judgeHistory });
    expect(violation).toBeUndefined();
    expect(verdict).toBe('ok');
  },
);
