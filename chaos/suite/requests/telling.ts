/**
 * How a finding is told: as few and as simple requests as show the same, in an empty store, so that
 * it can be repeated by hand.
 *
 * Sequences are made small in the store where they were found, which is quick. What went wrong only
 * because of what that store had before does not show in an empty one; the whole sequence is then
 * repeated and made small there, with a new store for each try.
 */
import { DisposableStore } from './disposableStore';
import { shrink } from './shrink';
import type { Step } from './steps';
import type { Play, Trials, Trouble } from './trials';

export interface Telling {
  readonly trials: Trials;
  readonly store: unknown;
  readonly play: Play;
  readonly signal: AbortSignal;
  /** How long it may be made smaller. */
  readonly limitMs: number;
}

export interface Told {
  readonly trouble: Trouble;
  /** Whether it never showed again in an empty store: it may be none of the store's. */
  readonly isUnrepeated: boolean;
}

/** Some defects take luck. */
const repeatsMax = 4;

/** The likeliest short forms are tried however busy the machine is: long ones repeat slowly. */
const triesMin = 3;

/** So many last requests are each followed by a wait for a member's end, to name the right one. */
const watchedMax = 10;

const afterItsEnd = {
  serves: '',
  ends: ', and again after each start',
  silent: ', and does not serve when it is started again',
} as const;

export async function told(
  telling: Telling,
  found: readonly Step[],
  first: Trouble,
): Promise<Told> {
  const { trials, play, store, signal } = telling;
  const small = await smallest(telling, found, first, (steps) => trials.trouble(steps, play));
  if (!(store instanceof DisposableStore)) return { trouble: small.trouble, isUnrepeated: false };
  const isSame = (one: Trouble | undefined): one is Trouble =>
    (one?.lastWords !== undefined) === (first.lastWords !== undefined) && one !== undefined;
  const anew = async (steps: readonly Step[]): Promise<Trouble | undefined> => {
    if (signal.aborted) return undefined;
    await store.renew();
    store.unwatched = first.lastWords === undefined ? Infinity : steps.length - watchedMax;
    return trials.trouble(steps, play, '');
  };
  const repeated = async (steps: readonly Step[]): Promise<Trouble | undefined> => {
    for (let tries = 0; tries < repeatsMax; tries++) {
      const again = await anew(steps);
      if (isSame(again)) return again;
    }
    return undefined;
  };
  try {
    let again = await repeated(small.steps);
    if (again === undefined && small.steps !== found) {
      again = await repeated(found);
      if (again !== undefined) again = (await smallest(telling, found, again, anew)).trouble;
    }
    if (again?.lastWords !== undefined) {
      const given = `${again.given}${afterItsEnd[await store.comesBack()]}`;
      again = { ...again, given };
    }
    return {
      trouble: again ?? small.trouble,
      isUnrepeated: again === undefined && !signal.aborted,
    };
  } finally {
    store.unwatched = Infinity;
    // Its keys have no prefix, and its members may differ for good.
    if (!signal.aborted) await store.renew();
  }
}

/** The same trouble with fewer and simpler steps, as far as time allows. */
async function smallest(
  { trials, limitMs }: Telling,
  found: readonly Step[],
  first: Trouble,
  troubleOf: (steps: readonly Step[]) => Promise<Trouble | undefined>,
): Promise<{ readonly steps: readonly Step[]; readonly trouble: Trouble }> {
  const endMs = performance.now() + limitMs;
  let trouble = first;
  let tries = 0;
  trials.awaitsEnd = first.lastWords !== undefined;
  const fails = async (candidate: readonly Step[]): Promise<boolean> => {
    tries += 1;
    if (tries > triesMin && performance.now() >= endMs) return false;
    const other = await troubleOf(candidate);
    if (other?.wrong !== first.wrong) return false;
    trouble = other;
    return true;
  };
  const last = Math.min(Math.max(first.asked.length, 1), found.length) - 1;
  const steps = await shrink(found, fails, last);
  trials.awaitsEnd = false;
  return { steps, trouble };
}
