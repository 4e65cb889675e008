/**
 * One attempt of the crash sweep, and its name for `--point`.
 *
 * A name is `ACTIVITY:FAULT:POINT`, as in `writes:kill:sync:member/wal/N-N.wal:write`. Without the
 * point, the fault comes at a random moment. `+FAULT:POINT` adds a second fault during recovery.
 * `@STATE` after a fault says what its power failure loses; without a point, it also chooses the
 * moment.
 */
import { nameOfState, stateNamed, type CrashState } from '../../crashState';
import { callFaults, type CallFault } from '../../faults/fileCallTrap';
import { activities, type ActivityName } from './activities';

export interface PlannedFault {
  readonly fault: CallFault;
  /** The crash point; see `FileCall`. Undefined for a moment that is drawn from the seed. */
  readonly point?: string | undefined;
  /** What the power failure loses. Undefined for a state that is drawn from the seed. */
  readonly state?: CrashState | undefined;
}

export interface CrashPlan {
  readonly activity: ActivityName;
  readonly first: PlannedFault;
  /** A fault during the recovery from the first. */
  readonly second?: PlannedFault | undefined;
}

export const faultDescriptions: Readonly<Record<CallFault, string>> = {
  kill: 'a kill',
  power: 'a power failure',
  hold: 'a held call',
  error: 'an I/O error',
};

export function nameOfPlan({ activity, first, second }: CrashPlan): string {
  const steps = [first, ...(second ? [second] : [])].map(
    ({ fault, point, state }) =>
      fault + (point ? `:${point}` : '') + (state ? `@${nameOfState(state)}` : ''),
  );
  return `${activity}:${steps.join('+')}`;
}

/** Returns the plan with this name; undefined if the name is malformed. */
export function planNamed(name: string): CrashPlan | undefined {
  const [, activity = '', rest = ''] = /^([\w-]+):(.*)$/.exec(name) ?? [];
  const steps = rest.split('+').map((step): PlannedFault | undefined => {
    const [, fault = '', point, stateName] =
      /^(\w+)(?::([\w-]+:[\w./-]+:[\w-]+))?(?:@(.+))?$/.exec(step) ?? [];
    const state = stateNamed(stateName ?? '');
    if (stateName && !(state && (fault === 'power' || fault === 'error'))) return undefined;
    const isCrash = fault === 'kill' || fault === 'power';
    const isValid = Object.hasOwn(callFaults, fault) && (isCrash || point !== undefined);
    return isValid ? { fault: fault as CallFault, point, state } : undefined;
  });
  const [first, second] = steps;
  const isWellFormed = steps.length <= 2 && !steps.includes(undefined) && second?.fault !== 'hold';
  if (first === undefined || !isWellFormed || !Object.hasOwn(activities, activity))
    return undefined;
  return { activity: activity as ActivityName, first, second };
}

function describeFault({ fault, point, state }: PlannedFault): string {
  const changes = state?.losses.map(({ label }) => label.replace(':', ' ')) ?? [];
  if (point === undefined && changes.length > 0)
    return `${faultDescriptions[fault]} with an unsynced change (${changes.join(', ')})`;
  if (point === undefined) return `${faultDescriptions[fault]} at a random moment`;
  const [call = '', file] = point.split(':');
  const target = call.endsWith('-header') ? `the header of ${file}` : file;
  return `${faultDescriptions[fault]} at a call to ${call.replace('-header', '')} ${target}`;
}

export function describePlan({ activity, first, second }: CrashPlan): string {
  const text = `${describeFault(first)} during ${activities[activity].description}`;
  return second === undefined ? text : `${text}, then ${describeFault(second)} during recovery`;
}
