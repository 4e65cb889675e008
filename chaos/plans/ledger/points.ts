/**
 * An attempt of the crash sweep: an activity with one or two faults. It has a name for `--point`.
 *
 * A name is `ACTIVITY:FAULT:POINT`, as in `writes:kill:sync:member/wal/N-N.wal:write`. Without the
 * point, the fault comes at a random moment. `+FAULT:POINT` adds a second fault during recovery.
 * `@STATE` after a fault says what its power failure loses; without a point, it also chooses the
 * moment.
 */
import { stateNamed, type CrashState } from '../../../src/base/disk/crashState';
import { callFaults } from '../../cluster/faults/fileCallTrap';
import {
  faultsAtCalls,
  isAtMessage,
  type FaultAtCall,
  type StepFault,
} from '../format/faultShapes';
import { activityNames, type ActivityName } from '../format/ledgerSteps';
import type { Step } from '../format/plan';
import { activities } from './activities';

export interface Attempt {
  readonly activity: ActivityName;
  readonly first: FaultAtCall;
  /** A fault during the recovery from the first. */
  readonly second?: FaultAtCall | undefined;
}

export function stateOf(fault: StepFault | undefined): CrashState | undefined {
  return fault && 'state' in fault ? stateNamed(fault.state) : undefined;
}

export function stepsOfAttempt({ activity, first, second }: Attempt): readonly Step[] {
  const recovery = second === undefined ? [] : [{ f: 'recover', fault: second } as const];
  return [{ f: 'activity', name: activity, fault: first }, ...recovery];
}

/** Returns the attempt with which these steps begin, if they begin with one. */
export function attemptIn([step, next]: readonly Step[]): Attempt | undefined {
  if (step?.f !== 'activity' || step.fault === undefined) return undefined;
  const second =
    next?.f === 'recover' && next.fault && !isAtMessage(next.fault) ? next.fault : undefined;
  return { activity: step.name, first: step.fault, second };
}

export function nameOfAttempt({ activity, first, second }: Attempt): string {
  const names = [first, ...(second ? [second] : [])].map(
    (fault) =>
      fault.f +
      (fault.point ? `:${fault.point}` : '') +
      ('state' in fault ? `@${fault.state}` : ''),
  );
  return `${activity}:${names.join('+')}`;
}

function faultNamed(name: string): FaultAtCall | undefined {
  const [, f = '', point, state] =
    /^(\w+)(?::([\w-]+:[\w./-]+:[\w-]+))?(?:@(.+))?$/.exec(name) ?? [];
  if (state && !(stateNamed(state) && (f === 'power' || f === 'error'))) return undefined;
  const isValid =
    f === 'kill' || f === 'power' || (Object.hasOwn(callFaults, f) && point !== undefined);
  return isValid
    ? ({ f, ...(point && { point }), ...(state && { state }) } as FaultAtCall)
    : undefined;
}

/** Returns the attempt with this name; undefined if the name is malformed. */
export function attemptNamed(name: string): Attempt | undefined {
  const [, activityName, rest = ''] = /^([\w-]+):(.*)$/.exec(name) ?? [];
  const activity = activityNames.find((one) => one === activityName);
  const faults = rest.split('+').map(faultNamed);
  const [first, second] = faults;
  const isWellFormed = faults.length <= 2 && !faults.includes(undefined) && second?.f !== 'hold';
  return activity && first && isWellFormed ? { activity, first, second } : undefined;
}

function describeFault(fault: FaultAtCall): string {
  const { point = fault.call && `${fault.call}:any file` } = fault;
  const name = faultsAtCalls[fault.f].description;
  const changes = stateOf(fault)?.losses.map(({ label }) => label.replace(':', ' ')) ?? [];
  if (point === undefined && changes.length > 0)
    return `${name} with an unsynced change (${changes.join(', ')})`;
  if (point === undefined) return `${name} at a random moment`;
  const [call = '', file] = point.split(':');
  const target = call.endsWith('-header') ? `the header of ${file}` : file;
  return `${name} at a call to ${call.replace('-header', '')} ${target}`;
}

export function describeAttempt({ activity, first, second }: Attempt): string {
  const text = `${describeFault(first)} during ${activities[activity].description}`;
  return second === undefined ? text : `${text}, then ${describeFault(second)} during recovery`;
}
