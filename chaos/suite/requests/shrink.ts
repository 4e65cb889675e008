/** Shrinks a found sequence: the likeliest short forms first, as each try asks the store. */
import { renamed } from '../../../src/history';
import { simplerMessages } from './calls/text';
import { shrinkList, simplerRequests } from './shrinkList';
import type { Step } from './steps';
import { isPlain, traitsOf } from './traits';

/** Taking a longer sequence apart takes more tries than there is time for. */
const longLength = 25;
const endLength = 4;

/**
 * `fails` says whether the same is wrong with other steps. The request at `at` was asked when it
 * went wrong; default the last one.
 */
export async function shrink(
  found: readonly Step[],
  fails: (steps: readonly Step[]) => Promise<boolean>,
  at = found.length - 1,
): Promise<readonly Step[]> {
  let steps = found;
  const isTaken = async (candidate: readonly Step[]): Promise<boolean> => {
    if (candidate.length === 0 || !(await fails(candidate))) return false;
    steps = candidate;
    return true;
  };
  // Mostly it alone is to blame, and what came after it never is.
  const isAlone = found.length > 1 && (await isTaken(found.slice(at, at + 1)));
  const isOfEnds = !isAlone && at >= longLength && (await isTaken(endsOf(found.slice(0, at + 1))));
  if (!isAlone && !isOfEnds && at < found.length - 1) await isTaken(found.slice(0, at + 1));
  // Each restart takes its time: whether plain requests are enough must not be the last question.
  if (!isAlone && steps.some(({ f }) => f === 'restart')) {
    const traits = traitsOf(steps);
    const plain = steps.filter((_, i) => isPlain(traits[i]!));
    if (plain.length < steps.length) await isTaken(plain);
  }
  return shrinkList(steps, isTaken, simplerSteps, earlier);
}

/**
 * The first steps, which set the store up, the last ones, as a member may answer a few more before
 * it ends, and earlier calls of their kind.
 */
function endsOf(steps: readonly Step[]): readonly Step[] {
  const last = steps.slice(-endLength);
  const isAlike = (step: Step): boolean =>
    step.f === 'call' && last.some((one) => one.f === 'call' && one.rpc === step.rpc);
  const before = steps.slice(0, -endLength).filter((step, i) => i < endLength || isAlike(step));
  return [...before, ...last];
}

function simplerSteps(step: Step): readonly Step[] {
  if (step.f !== 'call') return simplerRequests(step);
  return simplerMessages(step.request).map((request) => ({ ...step, request }));
}

/** What names a revision names an earlier one: some writes before it are gone. */
function earlier(steps: readonly Step[], by: number): readonly Step[] | undefined {
  const namesRevision = ({ f }: Step): boolean => f === 'watch' || f === 'compact';
  if (!steps.some(namesRevision)) return undefined;
  const revision = (one: number): number => Math.max(1, one - by);
  return steps.map((step) => (namesRevision(step) ? renamed(step, { revision }) : step));
}
