/**
 * A visit is one fault of a sweep, and its moment. Its name is `FAULT:POINT@STATE`.
 *
 * Without a point, the state selects the moment: the member runs as far as it can without syncing
 * those changes. A kill loses nothing at that moment. With neither, the fault follows the work.
 */
import {
  nameOfState,
  stateNamed,
  type CrashState,
  type DiskModel,
  type Unsynced,
} from '../../../src/base/disk/crashState';
import { callFaults, type CallFault } from '../../cluster/faults/fileCallTrap';

export interface Visit {
  readonly fault: CallFault;
  readonly point?: string | undefined;
  /** Default: a power failure loses everything that is unsynced. */
  readonly state?: CrashState | undefined;
  /** Whether a power failure without a state loses a random part instead. Default false. */
  readonly isDrawn?: boolean;
}

/** A call that a member is about to make. */
export interface PendingCall {
  readonly point: string;
  /** The file's real path, which the point has with masked numbers. */
  readonly file: string;
  /** Whether it is the first call of this run of the work. */
  readonly isFirst: boolean;
  readonly unsynced: (model: DiskModel) => Unsynced;
}

export const plainRestart: Visit = { fault: 'kill' };

export function nameOfVisit({ fault, point, state }: Visit): string {
  return fault + (point ? `:${point}` : '') + (state ? `@${nameOfState(state)}` : '');
}

/** Returns the visit with this name; undefined if the name is malformed. */
export function visitNamed(name: string): Visit | undefined {
  const [, fault = '', point, stateName] = /^(\w+)(?::([^@]+))?(?:@(.+))?$/.exec(name) ?? [];
  const state = stateNamed(stateName ?? '');
  const isCrash = fault === 'kill' || fault === 'power';
  const isValid = isCrash ? !stateName || state : Object.hasOwn(callFaults, fault) && point;
  return isValid ? { fault: fault as CallFault, point, state } : undefined;
}

/** Whether a call is the moment of a visit. The loss of a part waits until there are two parts. */
export function isMomentOf({ point, state }: Visit, pendingCall: PendingCall): boolean {
  if (point !== undefined || state === undefined) return point === pendingCall.point;
  const unsynced = pendingCall.unsynced(state.model);
  return state.losses.every(
    ({ label, first, last }) =>
      (unsynced.get(label) ?? 0) >= (first > 1 || last < Infinity ? 2 : 1),
  );
}
