/**
 * Decides whether a failure is real, for every kind of test. A wrong response proves itself. One
 * that a busy machine can cause must recur, and a timeout while our other work is held back.
 */
import type { Tally } from '../../../reports/result/changes';
import type { Failure } from '../execute/failure';
import { noRuns, withRun } from './rates';

/** `again` runs beside our other work, and `alone` while that is held back. */
export type Rerun = 'again' | 'alone';

export interface Confirmation {
  /** `dismissed` needs reruns that passed. Without them, the failure is still `open`. */
  readonly outcome: 'confirmed' | 'dismissed' | 'open';
  readonly replays: Tally;
}

/** What the reruns of a failure have shown, or which one is needed next. */
export type ConfirmationState = Confirmation['outcome'] | Rerun;

/** Whether a rerun had the failure; undefined if it had no verdict. */
export type Recurrence = boolean | undefined;

export interface Proof {
  /** The failure must recur in each of these ways, in this order. */
  readonly reruns: readonly Rerun[];
  /** How many runs it gets for each, since it may be a race. */
  readonly triesMax: number;
}

export const proofs = {
  once: { reruns: ['again'], triesMax: 5 },
  oncePatiently: { reruns: ['again'], triesMax: 20 },
  twice: { reruns: ['again', 'again'], triesMax: 5 },
  /** A search meets many timeouts, so only those that recur may hold back all other work. */
  outageOfPlan: { reruns: ['again', 'alone'], triesMax: 5 },
  timeoutOfSituation: { reruns: ['alone'], triesMax: 2 },
  /** A row has no fault and no concurrency, so its first response decides it. */
  timeoutOfRow: { reruns: ['alone'], triesMax: 1 },
  /** The trials of a user's sweep share the time limit of its test. */
  faultOfSweep: { reruns: ['again'], triesMax: 3 },
  milderFaultOfSweep: { reruns: ['again', 'again'], triesMax: 3 },
} as const satisfies Record<string, Proof>;

export function needsRepeat({ needsRepeat: isDoubtful, isTimeout }: Failure): boolean {
  return isDoubtful === true || isTimeout === true;
}

export function proofFor(failure: Failure, isPatient = false): Proof {
  if (!needsRepeat(failure)) return isPatient ? proofs.oncePatiently : proofs.once;
  const isOutage = failure.isTimeout === true || failure.kind.category === 'outage';
  return isOutage ? proofs.outageOfPlan : proofs.twice;
}

export function confirmationStateOf(
  proof: Proof,
  recurrences: readonly Recurrence[],
): ConfirmationState {
  let start = 0;
  for (const rerun of proof.reruns) {
    const tries = recurrences.slice(start, start + proof.triesMax);
    if (tries.includes(true)) start += tries.indexOf(true) + 1;
    else if (tries.length < proof.triesMax) return rerun;
    else return tries.includes(false) ? 'dismissed' : 'open';
  }
  return 'confirmed';
}

/** Makes the reruns of a proof. A caller that cannot wait for them asks `confirmationStateOf`. */
export async function confirm(
  proof: Proof,
  run: (rerun: Rerun) => Promise<Recurrence>,
): Promise<Confirmation> {
  const recurrences: Recurrence[] = [];
  for (;;) {
    const state = confirmationStateOf(proof, recurrences);
    if (state !== 'again' && state !== 'alone')
      return { outcome: state, replays: recurrences.reduce(withRun, noRuns) };
    recurrences.push(await run(state));
  }
}
