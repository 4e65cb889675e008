/**
 * Presents the timeouts of situations to the triage. The searches and the saved plans do that
 * themselves.
 */
import { findingKinds } from '../../../models';
import {
  proofs,
  confirmationStateOf,
  type ConfirmationState,
} from '../../plans/triage/confirmation';
import { hasTag, noVerdict } from '../../stage';
import type { Situation } from './situation';
import type { SituationFailure, SituationRun } from './situationRun';

function isTimeout({ finding, lacksResponse = false }: SituationFailure): boolean {
  // A saved plan knows whether its watch has timed out, or was canceled.
  const isSilent = finding.kind === findingKinds.stalled.kind && finding.marks === undefined;
  return lacksResponse || finding.category === 'outage' || isSilent;
}

export class Timeouts {
  /** The signatures that have recurred. Several tests share that of a hang without a fault. */
  private readonly confirmed = new Set<string>();

  /** Takes note of the last of these runs, which ran alone if `needsRun` asked for it. */
  add(test: Situation, runs: readonly SituationRun[]): void {
    for (const failure of this.doubtfulIn(test, runs))
      if (confirmationStateIn(runs, failure) === 'confirmed')
        this.confirmed.add(failure.finding.signature);
  }

  /** Whether the test must run again, alone. */
  needsRun(test: Situation, runs: readonly SituationRun[]): boolean {
    return this.doubtfulIn(test, runs).some(
      (failure) => confirmationStateIn(runs, failure) === 'alone',
    );
  }

  /** Returns the runs without the timeouts that have not recurred. */
  confirmedIn(test: Situation, runs: readonly SituationRun[]): readonly SituationRun[] {
    return runs.map((run) => {
      const doubtful = this.doubtfulIn(test, [run]);
      if (doubtful[0] === undefined) return run;
      const failures = run.failures.filter((failure) => !doubtful.includes(failure));
      const reason = `${doubtful[0].finding.observed}; but this timeout was not confirmed`;
      return { ...run, failures, ...(failures.length === 0 && { judgement: noVerdict(reason) }) };
    });
  }

  private doubtfulIn(test: Situation, runs: readonly SituationRun[]): readonly SituationFailure[] {
    if (hasTag(test, 'search') || test.replaysFailures) return [];
    // A crash explains a timeout better than a busy machine does.
    return runs
      .flatMap(({ crashes, failures }) => (crashes.length > 0 ? [] : failures))
      .filter((one) => isTimeout(one) && !this.confirmed.has(one.finding.signature));
  }
}

function confirmationStateIn(
  runs: readonly SituationRun[],
  { finding: { signature } }: SituationFailure,
): ConfirmationState {
  const hasIt = runs.map(({ failures }) =>
    failures.some(({ finding }) => finding.signature === signature),
  );
  return confirmationStateOf(proofs.timeoutOfSituation, hasIt.slice(hasIt.indexOf(true) + 1));
}
