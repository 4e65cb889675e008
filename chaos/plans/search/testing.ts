/** A stub of a store for tests of the search. It fails for some kinds of plan. */
import { kinds } from '../format/kinds';
import type { Plan, Step } from '../format/plan';
import type { CaseResult } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import type { Executor, RunOptions } from '../execute/executor';
import { featuresOfStep } from '../format/features';

/** Returns the name of the rule that the last step breaks, given those before it. */
export type StubDefect = (step: Step, before: readonly Step[], plan: Plan) => string | undefined;

export const after =
  (first: Step['f'], then: Step['f']): StubDefect =>
  (step, before) =>
    step.f === then && before.some(({ f }) => f === first) ? `${then} after ${first}` : undefined;

export function stubExecutor(
  defect: StubDefect,
  changes: Partial<Failure> = {},
  doubt?: string,
  onRun?: () => void,
): Executor {
  const run = (plan: Plan, { isKnown }: RunOptions): Promise<CaseResult> => {
    onRun?.();
    const used = new Set<ReturnType<typeof featuresOfStep>[number]>();
    const counts = { answered: 1, compared: 1, denied: 0 };
    const result = {
      used,
      counts,
      lines: ['cluster'],
      phase: 'steps' as const,
      stepCount: plan.steps.length,
    };
    for (const [i, step] of plan.steps.entries()) {
      for (const name of featuresOfStep(step)) used.add(name);
      const name = defect(step, plan.steps.slice(0, i), plan);
      if (name === undefined) continue;
      const failure = {
        kind: kinds.broken,
        symptom: `rule:${name}` as const,
        step,
        actual: 'x',
        expected: 'y',
        needsRepeat: false,
        ...changes,
      };
      if (!isKnown(failure, used)) return Promise.resolve({ ...result, failure, stepCount: i + 1 });
    }
    return Promise.resolve({ ...result, ...(doubt !== undefined && { doubt }) });
  };
  return { run } as Executor;
}
