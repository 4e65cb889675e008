/**
 * The one loop that compares two builds, for plans, coded tests and rows. It repeats a failed test
 * on the build that showed the failure (`own`) and on the `other`, until the runs prove an outcome.
 *
 * Invariant: each outcome needs evidence. Running out of tries or of time decides nothing. The run
 * that showed the failure is not counted, since it was chosen for its result.
 */
import type { BuildRuns, Tally } from '../../../models/check';
import type { Recurrence } from './confirmation';
import { alwaysFails, chanceLimits, failsFarMoreOften, noRuns, withRun } from './rates';
import { settleAll } from '../../time/wait';

export type Role = 'own' | 'other';
export type Tallies = Readonly<Record<Role, Tally>>;

/** The other build has `shown` such a failure before, or its release has it `listed`. */
export type Precedent = 'shown' | 'listed' | undefined;

export interface Question {
  /** Runs the test once more. `number` counts the runs on that build, from 0. */
  readonly again: (role: Role, number: number) => Promise<Recurrence>;
  /** Whether an inconclusive comparison is worth more runs. */
  readonly goesOn: (tallies: Tallies) => boolean | Promise<boolean>;
  /** Default: the other build must show the failure itself. */
  readonly precedent?: () => Precedent;
  /** A build is given up once this many more runs lack a verdict than have one. Default 4. */
  readonly doubtsMax?: number | undefined;
  /** What it means if only the own build has the failure. Default `regression`. */
  readonly change?: 'regression' | 'fixed';
}

export interface Compared extends Tallies {
  readonly outcome: BuildRuns['outcome'] | undefined;
}

/** The result for a failure that both builds have shown already, so that it needs no run. */
export const inBoth: BuildRuns = { outcome: 'both', own: noRuns, other: noRuns };

/**
 * How likely the split of one round may be by chance. Over all rounds, fewer than 1 in 200 equal
 * races is called a regression. A search compares a race that was `shown` before again and again.
 */
const splitChances = { regression: 0.0022, shown: 0.0002, fixed: chanceLimits.fixed };
/** A build is far worse if it fails this many times as often as the other. */
const FAR_WORSE_FACTOR = 10;
/** Equal builds must explain the runs this many times as well as a far worse one does. */
const LIKELIHOOD_RATIO_MIN = 30;
/** It would take hundreds of runs to rule out a rise to a rate below these percentages. */
const lowestPercents = { usual: 20, listed: 40 };
/** A failure that needs more runs than this is rare, and gets more of them at once. */
const RARE_RUNS = 9;

export async function compareBuilds(question: Question): Promise<Compared> {
  const { again, goesOn, precedent, change, doubtsMax = 4 } = question;
  const tallies = { own: noRuns, other: noRuns };
  const tries = { own: 0, other: 0 };
  const run = async (role: Role): Promise<void> => {
    const recurrence = await again(role, tries[role]++);
    tallies[role] = withRun(tallies[role], recurrence);
  };
  const isMute = (role: Role): boolean => tries[role] >= 2 * tallies[role].runs + doubtsMax;
  for (;;) {
    const outcome = outcomeOf(tallies, precedent?.(), change);
    if (outcome || isMute('own') || isMute('other') || !(await goesOn(tallies)))
      return { outcome, ...tallies };
    await settleAll(nextRound(tallies, precedent?.()).map(run));
  }
}

export function outcomeOf(
  { own, other }: Tallies,
  precedent: Precedent,
  change: Question['change'] = 'regression',
): Compared['outcome'] {
  if (failsFarMoreOften(own, other, splitChances[precedent === 'shown' ? precedent : change]))
    return 'only';
  // If the other build cannot run the test, the test may be a new way to reach an old defect.
  if (other.runs === 0 || (other.failures === 0 && precedent === undefined)) return undefined;
  // Two failures in a row are evidence enough, and the earlier one is the first of them.
  if (precedent === 'shown' && alwaysFails(other)) return 'both';
  const lowestPercent = lowestPercents[precedent === 'listed' ? 'listed' : 'usual'];
  return mayBeFarWorse({ own, other }, lowestPercent) ? undefined : 'both';
}

export function hasRecurred({ own, other }: Tallies): boolean {
  return own.failures + other.failures > 0;
}

/** A comparison asks only whether the own build is worse, so this needs one with swapped roles. */
export function mayBeWorseOnOther({ outcome, other }: Compared): boolean {
  return outcome !== 'only' && other.failures > 0;
}

/** Returns the runs that say most. They are made side by side. */
function nextRound({ own, other }: Tallies, precedent: Precedent): readonly Role[] {
  // Most failures are old and steady, which the other build alone can show.
  if (other.failures === other.runs) return ['other'];
  // Most timeouts come from a busy machine, which several clusters at once would make busier.
  if (own.runs === 0) return ['own'];
  if (own.failures === 0 && (other.failures > 0 || precedent)) return ['own', 'own', 'own'];
  // The builds take turns, so that the load of the machine favours neither.
  const length = own.runs < RARE_RUNS ? 2 : 4;
  const pairs = Array.from({ length }, (): Role[] => ['other', 'own']).flat();
  return other.runs > own.runs ? pairs : [...pairs, 'other'];
}

/** A sequential likelihood ratio test of equal rates, against each pair of far worse ones. */
function mayBeFarWorse({ own, other }: Tallies, lowestPercent: number): boolean {
  const sharedRate = (own.failures + other.failures) / (own.runs + other.runs);
  const ofEqual = likelihood(own, sharedRate) * likelihood(other, sharedRate);
  for (let percent = lowestPercent; percent <= 100; percent++) {
    const otherRate = Math.min(other.failures / other.runs, percent / 100 / FAR_WORSE_FACTOR);
    const ofWorse = likelihood(own, percent / 100) * likelihood(other, otherRate);
    if (LIKELIHOOD_RATIO_MIN * ofWorse >= ofEqual) return true;
  }
  return false;
}

function likelihood({ runs, failures }: Tally, rate: number): number {
  return rate ** failures * (1 - rate) ** (runs - failures);
}
