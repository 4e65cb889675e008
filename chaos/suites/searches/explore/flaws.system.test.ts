/** A field that a failed row has switched off must not make a stored plan look fixed. */
import { op } from '../../../../src/history';
import { withFlaws } from '../../../cluster/targets/flaws';
import type { Plan } from '../../../plans/format/plan';
import { observe, replayOnce } from '../../../plans/triage/replay';
import { executorOf, plantedWith } from './testing/runPlans';

jest.setTimeout(300_000);

it('a replay checks the field that it seeks, although other plans leave it out', async () => {
  const withoutLeases = plantedWith({
    module: 'kv/stateMachine',
    className: 'StateMachine',
    method: 'execute',
    first: `const [{ kind, request }] = given;
    if (kind === 'put') given[0] = { ...given[0], request: { ...request, lease: 0n } };`,
  });
  const flaws = [{ feature: 'field keys-only-lease', row: 'a keys-only read shows the lease' }];
  const executor = executorOf(async (...given) => withFlaws(await withoutLeases(...given), flaws));
  const plan: Plan = {
    cluster: { members: 1 },
    steps: [op.put('a', '1', { lease: '1' }), op.range('a', { keysOnly: true })],
  };
  const sought = { symptom: 'keys-only-lease:range', phase: 'steps' } as const;
  const options = { lastPhase: sought.phase, goesPast: () => false };
  expect((await observe(executor, plan, options)).failure).toBeUndefined();
  expect((await replayOnce(executor, plan, sought)).found?.failure.symptom).toBe(sought.symptom);
});
