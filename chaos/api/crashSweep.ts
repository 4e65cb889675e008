/** A crash sweep over the work of a user's test. The test's own checks decide on the result. */
import { resolveAim } from '../faults/aim';
import { atFileCall } from '../faults/aimedFaults';
import type { Aim } from '../faults/fault';
import { callFaults, tracePoints, type CallFault } from '../faults/fileCallTrap';
import type { Stage } from '../stage';
import { checkOptions } from '../checkOptions';

export interface SweepOptions {
  /** Selects the one member that gets the faults. Default `random`. */
  readonly aim?: Aim;
  /** The faults to inject at each point: `kill`, `power`, `hold` or `error`. Default `['kill']`. */
  readonly faults?: readonly CallFault[];
}

export interface SweepResult {
  /** The crash points that the member came to while `work` ran without faults. */
  readonly points: readonly string[];
  /** The number of faults that were injected. */
  readonly visited: number;
  /** The faults whose point did not come again. Nothing is known about those. */
  readonly missed: readonly { readonly point: string; readonly fault: CallFault }[];
}

/** How long a call is held, or a member runs on after an error. */
const AFTER_HIT_MS = 200;
/** Missed points cause another trace: a new store writes to its files' headers only at first. */
const TRACES_MAX = 3;

export function checkSweepArguments(work: unknown, options: SweepOptions): void {
  if (typeof work !== 'function')
    throw new TypeError('sweepCrashPoints takes a function, as in () => clients.acknowledged(50)');
  // `resolveAim` checks the aim.
  const aim = typeof options.aim === 'string' ? 'a string' : 'an object';
  checkOptions('sweepCrashPoints', options, { aim, faults: 'a list' });
  for (const fault of options.faults ?? [])
    checkOptions('sweepCrashPoints', { fault }, { fault: Object.keys(callFaults) });
}

/** Runs `work` once with a fault at the point. Returns whether the member came to the point. */
async function visit(
  stage: Stage,
  member: string,
  target: SweepResult['missed'][number],
  work: () => unknown,
): Promise<boolean> {
  const { ineffectiveFaults } = stage.faults;
  const missedBefore = ineffectiveFaults.length;
  const fault = atFileCall({ member }, target);
  let failure: { readonly error: unknown } | undefined;
  let working: Promise<unknown> = Promise.resolve();
  // The fault is healed while `work` goes on, because it may need the member to finish.
  await stage.during(fault, async () => {
    let isDone = false;
    working = Promise.resolve()
      .then(work)
      .catch((error: unknown) => (failure = { error }))
      .finally(() => (isDone = true));
    while (!isDone && !(await fault.hasStruck!(stage.cluster, [member]))) await stage.sleep(0);
    if (target.fault === 'hold' || target.fault === 'error') await stage.sleep(AFTER_HIT_MS);
  });
  await working;
  const isMissed = ineffectiveFaults.splice(missedBefore).length > 0;
  // A request of `work` may fail because of the fault, but not without one.
  if (isMissed && failure !== undefined) throw failure.error;
  return !isMissed;
}

export async function sweepCrashPoints(
  stage: Stage,
  work: () => unknown,
  { aim = 'random', faults = ['kill'] }: SweepOptions,
): Promise<SweepResult> {
  stage.require(faults.flatMap((fault) => callFaults[fault]));
  if (aim === 'leader' || aim === 'follower') stage.require(['leader']);
  const pickMember = async (): Promise<string> =>
    (await resolveAim(aim, stage.cluster, stage.random, stage.signal))[0]!;
  const traced = await pickMember();
  // A role can move to another member after each fault.
  const nextMember = (): Promise<string> =>
    aim === 'leader' || aim === 'follower' ? pickMember() : Promise.resolve(traced);
  const points: string[] = [];
  const missed: SweepResult['missed'][number][] = [];
  for (let traces = 0; traces < TRACES_MAX; traces += 1) {
    const member = traces === 0 ? traced : await nextMember();
    const seen = [...(await tracePoints(stage.cluster, member, work)).keys()];
    const fresh = seen.filter((point) => !points.includes(point)).sort();
    const missedBefore = missed.length;
    points.push(...fresh);
    for (const target of fresh.flatMap((point) => faults.map((fault) => ({ point, fault })))) {
      if (!(await visit(stage, await nextMember(), target, work))) missed.push(target);
    }
    if (missed.length === missedBefore) break;
  }
  const visited = points.length * faults.length - missed.length;
  if (visited > 0) return { points: points.sort(), visited, missed };
  throw new Error(`the sweep injected no fault: ${traced} did not change its files repeatably`);
}
