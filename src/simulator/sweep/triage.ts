/** Classifies a failure as safety or liveness, and says whether recovery was possible at all. */
import { historyRules, type SimOutcome, type SimPlan, type SimViolation } from '..';

const livenessChecks = new Set(['liveness', 'stableLeader', 'boundedWork']);
/** Checks on the clients' responses; such a failure does not identify the faulty member. */
const clientChecks: ReadonlySet<string> = new Set([
  'linearizability',
  'sequentialModel',
  'leaseLifetime',
  'watch',
  'exactlyOnce',
  ...historyRules,
]);

export function triage(plan: SimPlan, violation: SimViolation, outcome: SimOutcome): string {
  const { invariant, timeMs } = violation;
  const inSafetyPhase = timeMs <= plan.options.safetyMs;
  const when = inSafetyPhase ? 'while faults were active' : 'after all faults had been healed';
  const lostCount = outcome.marks['damaged log refused'];
  const majority = Math.floor(plan.members / 2) + 1;
  const intact = plan.members - lostCount;
  const lines: string[] = [];
  if (invariant === 'noFailure') {
    lines.push(`a member failed ${when}: see the error below for the code that threw`);
  } else if (livenessChecks.has(invariant)) {
    lines.push(`liveness: the cluster did not recover ${when}`);
    lines.push(
      intact >= majority
        ? `recoverable: ${intact} of ${plan.members} members were intact (${majority} needed)`
        : `not recoverable: only ${intact} of ${plan.members} members were intact`,
    );
  } else if (clientChecks.has(invariant)) {
    lines.push('safety: clients got incorrect responses, although the members agreed');
  } else {
    lines.push(`safety: the members violated an invariant ${when}`);
  }
  const lastFault = plan.faults.filter(({ atMs }) => atMs <= timeMs).at(-1);
  if (lastFault !== undefined) {
    const agoMs = Math.round(timeMs - lastFault.atMs);
    lines.push(`the last fault before it: ${lastFault.kind}, ${agoMs} ms earlier`);
  }
  return lines.join('\n');
}
