/** Waits for a member whose limit is in CPU time, which a busy machine hands out only slowly. */
import type { Stage } from '../../../stage';
import { WaitTimeout } from '../../../time/wait';
import { WORK_LIMIT_MS } from '../responsiveWait';

/** A member that uses less than this share of a core is not computing, but waiting. */
const COMPUTING_SHARE_MIN = 0.05;

export interface CpuBudget {
  /** Returns the CPU time that the member has used, or nothing if it has exited. */
  readonly usedMs: () => number | undefined;
  readonly limitMs: number;
}

export function hasExitedOrOverrun(budget: CpuBudget): boolean {
  const usedMs = budget.usedMs();
  return usedMs === undefined || usedMs > budget.limitMs;
}

/**
 * Waits until the condition holds, or the member has exited or overrun its budget. The wait is
 * repeated for a member that still computes, since its budget then ends the wait sooner or later.
 * @throws WaitTimeout if the member does not compute, or its budget has no limit.
 */
export async function untilWithinBudget(
  stage: Stage,
  what: string,
  condition: () => Promise<boolean>,
  budget: CpuBudget,
): Promise<void> {
  const isOver = async (): Promise<boolean> => (await condition()) || hasExitedOrOverrun(budget);
  for (;;) {
    const beforeMs = budget.usedMs() ?? 0;
    try {
      return await stage.until(what, isOver, WORK_LIMIT_MS);
    } catch (error) {
      const computedMs = (budget.usedMs() ?? 0) - beforeMs;
      const isComputing = computedMs >= COMPUTING_SHARE_MIN * WORK_LIMIT_MS;
      const willOverrun = isComputing && Number.isFinite(budget.limitMs);
      if (!(error instanceof WaitTimeout && willOverrun)) throw error;
    }
  }
}
