/** Repeats the faults of a failure on a store without data, and looks for fewer and milder ones. */
import { smallerStates } from '../../../src/base/disk/crashState';
import { confirm, proofs, type Proof } from '../../plans/triage/confirmation';
import type { Injection } from './failpoint';
import type { Failure } from './report';
import { nameOfVisit, plainRestart, type Visit } from './visit';

const TRIALS_MAX = 40;

export interface Trials {
  /** Returns the failure that these visits cause, if any. */
  run(visits: readonly Visit[]): Promise<Failure | undefined>;
  /** Whether another trial may begin. */
  canGoOn(): boolean;
}

/** Returns a visit that loses what a fault has lost, even if that was drawn or was everything. */
export function exactVisit({ visit, states }: Injection): Visit {
  const [built] = states.values();
  const { fault, point } = visit;
  if (fault !== 'power' || point === undefined || built === undefined) return visit;
  return { fault, point, state: { model: built.model, losses: built.losses } };
}

function milderVisits(injection: Injection): readonly Visit[] {
  const { fault, point, state } = exactVisit(injection);
  const [built] = injection.states.values();
  if (fault === 'kill' || fault === 'hold') return [];
  const smaller = fault === 'power' && built ? smallerStates(built) : [];
  return [
    point === undefined ? { fault: 'kill', state } : { fault: 'kill', point },
    ...smaller.flatMap((one) => (one.losses.length > 0 ? { fault, point, state: one } : [])),
  ];
}

/** A milder fault replaces a failure, and so its files, only after it has failed twice. */
export async function shrink(failure: Failure, trials: Trials): Promise<Failure> {
  const tried = new Set<string>();
  let trialCount = 0;
  let isCutShort = false;
  let hasDoubt = false;
  const recurrence = async (visits: readonly Visit[], proof: Proof) => {
    let latest: Failure | undefined;
    const { outcome } = await confirm(proof, async () => {
      if ((isCutShort ||= trialCount++ >= TRIALS_MAX || !trials.canGoOn())) return undefined;
      const next = await trials.run(visits);
      if (next?.kind === failure.kind) latest = next;
      return next?.kind === failure.kind;
    });
    hasDoubt ||= outcome !== 'confirmed' && latest !== undefined;
    return outcome === 'confirmed' ? latest : undefined;
  };
  const firstFailing = async (candidates: readonly (readonly Visit[])[], proof: Proof) => {
    for (const visits of candidates) {
      const name = visits.map(nameOfVisit).join();
      const next = tried.has(name) ? undefined : await recurrence(visits, proof);
      tried.add(name);
      if (next !== undefined) return next;
    }
    return undefined;
  };
  const [last, previous] = failure.injections.map(exactVisit).toReversed() as [Visit, Visit?];
  // A fault can leave damage that only the next start reveals.
  const pairs = previous ? [plainRestart, last].map((second) => [previous, second]) : [];
  let best = await firstFailing([[last], ...pairs], proofs.faultOfSweep);
  if (best === undefined) return { ...failure, shrinking: isCutShort ? 'stopped' : 'unrepeated' };
  for (;;) {
    const { injections }: Failure = best;
    const visits = injections.map(exactVisit);
    const next = await firstFailing(
      injections.flatMap((injection, i) =>
        milderVisits(injection).map((one) => visits.with(i, one)),
      ),
      proofs.milderFaultOfSweep,
    );
    if (next === undefined)
      return { ...best, shrinking: isCutShort || hasDoubt ? 'partial' : 'complete' };
    best = next;
  }
}
