/**
 * A timeout of a situation is a finding only if it recurs while no other job runs. The searches and
 * the saved plans confirm their own failures.
 */
import { findingKinds } from '../../models';
import { hasTag, noVerdict } from '../stage';
import type { Situation } from './situation';
import type { SituationFailure, SituationRun } from './situationRun';

/** A timeout that depends on a race gets this many runs alone to recur. */
const CONFIRMATIONS_MAX = 2;

function isTimeout({ finding, lacksResponse = false }: SituationFailure): boolean {
  return (
    lacksResponse || finding.category === 'outage' || finding.kind === findingKinds.stalled.kind
  );
}

export class Timeouts {
  /** The signatures that have recurred. Several tests share that of a hang without a fault. */
  private readonly confirmed = new Set<string>();

  /** Takes note of the last of these runs, which ran alone if `needsRun` asked for it. */
  add(test: Situation, runs: readonly SituationRun[]): void {
    const earlier = runs.slice(0, -1);
    if (!this.needsRun(test, earlier)) return;
    const signatures = earlier
      .flatMap((run) => run.failures)
      .map(({ finding }) => finding.signature);
    for (const { finding } of runs.at(-1)!.failures)
      if (signatures.includes(finding.signature)) this.confirmed.add(finding.signature);
  }

  /** Whether the test must run again, alone. */
  needsRun(test: Situation, runs: readonly SituationRun[]): boolean {
    const first = runs.findIndex((run) => this.doubtfulIn(test, run).length > 0);
    return first >= 0 && runs.length - first <= CONFIRMATIONS_MAX;
  }

  /** Returns the runs without the timeouts that have not recurred. */
  confirmedIn(test: Situation, runs: readonly SituationRun[]): readonly SituationRun[] {
    return runs.map((run) => {
      const doubtful = this.doubtfulIn(test, run);
      if (doubtful[0] === undefined) return run;
      const failures = run.failures.filter((failure) => !doubtful.includes(failure));
      const reason = `${doubtful[0].finding.observed}; but this timeout was not confirmed`;
      return { ...run, failures, ...(failures.length === 0 && { judgement: noVerdict(reason) }) };
    });
  }

  private doubtfulIn(test: Situation, run: SituationRun): readonly SituationFailure[] {
    // A crash explains a timeout better than a busy machine does.
    if (hasTag(test, 'search') || test.replaysFailures || run.crashes.length > 0) return [];
    return run.failures.filter(
      (one) => isTimeout(one) && !this.confirmed.has(one.finding.signature),
    );
  }
}
