/**
 * A plan describes one case of any search as plain data: a cluster and a list of steps.
 *
 * Invariant: any list of steps is a valid plan, so that shrinking may remove any of them. The
 * runner creates what a step needs, such as its lease or its user, and heals all faults at the end.
 *
 * A negative revision in a request counts back from the newest one, which is -1.
 */
import { categories } from '../../../models/check';
import { damage, lastingShapes, stepFault, type LastingFault } from './faultShapes';
import { ledgerShape, ledgerSteps } from './ledgerSteps';
import {
  byName,
  count,
  each,
  few,
  flag,
  isMember,
  isWithin,
  listOf,
  memberOr,
  without,
  oneOf,
  record,
  shape,
  text,
  within,
  type OptionsOf,
  type Shape,
  type VariantOf,
} from './shapes';
import { firstProgress, loaded, trafficSteps } from './trafficSteps';
import { requestShapes, type Request } from './requestShapes';
import type { Symptom } from './symptoms';

export type { Request };

export interface Plan {
  readonly cluster: ClusterPlan;
  readonly steps: readonly Step[];
  /** The wrong responses that the model passes over, since they are defects of their own. */
  readonly ignores?: readonly Symptom[];
  /** Set if a time limit or a stop ended the shrinking of this plan. A replay continues it. */
  readonly isUnfinished?: boolean;
}

export type ClusterPlan = ReturnType<typeof clusterShape>;
export const clusterShape = record(
  { members: within('a number from 1 to 9', 1, 9) },
  {
    tls: flag,
    /** Flags for every member. The model reads the limits of the store from them. */
    flags: listOf(text),
    /** How many keys the store gets before the first step. Only `scan` reads them. */
    keys: count,
    /** Whether the members start with the data of a long life; see `agedData.ts`. */
    aged: flag,
    /** If set, a ledger checks the store in place of the model; see `ledgerSteps.ts`. */
    ledger: ledgerShape,
  },
);

export type FaultName = LastingFault['f'];
export const membershipChanges = ['remove', 'addVoter', 'addLearner', 'promote', 'update'] as const;

const someMembers = (max: number): Shape<readonly number[]> =>
  shape(
    `a list of members from 0 to 8, with 1 to ${max} items`,
    (value) => Array.isArray(value) && isWithin(value.length, 1, max) && value.every(isMember),
  );

/** A member by its number, where 0 is the first leader; or the one that recovered last. */
export type MemberChoice = ReturnType<typeof member>;
const member = memberOr('leader', 'recovered');

const timing = {
  /** If set, the step does not wait for the previous one, but starts this long after it. */
  afterMs: count,
};
/** How a request is sent. Shrinking removes these fields in this order. */
const delivery = {
  ...timing,
  ...loaded,
  fault: stepFault,
  /** The client gives up after this time. */
  cancelMs: count,
  /** Who sends the request; the empty name sends it without a login. Default: root. */
  user: text,
  /** The member that gets the request. Default 0. */
  member,
  /** The request goes through the HTTP gateway, or has this gRPC metadata. */
  via: oneOf('gateway', 'requireLeader', 'apiVersion'),
  /** For a put: how many bytes are appended to its value. */
  padding: count,
  /** If set, this many other clients send the request, and the later steps do not wait for them. */
  clients: few,
  /** How often the request is sent. Default 1. */
  times: few,
  /** The outcome, where the model allows both or is off. `either` allows any rejection. */
  expect: oneOf('served', 'rejected', 'either'),
  /** Whether the plan keeps its verdict if the store rejects the request, or lacks it. */
  isOptional: flag,
};
/** `atOnce` says how many repetitions of a put are sent together. Default 1. */
const putDelivery = { ...delivery, atOnce: few };
export const deliveryFields = Object.keys(putDelivery);

const category = oneOf(...categories);
/** How a situation reports a failure. The defaults are the situation's own. */
export const label = { kind: text, title: text, category, traits: listOf(text) };

const clusterSteps = {
  ...lastingShapes,
  ...ledgerSteps,
  ...trafficSteps,
  damage,
  /** The leader gets the request, unless it is the changed member or `atFollower` is set. */
  ...each(membershipChanges, record({}, { ...loaded, member, atFollower: flag })),
  /** Asks this member for membership changes that it must reject. */
  unsafeChanges: record({}, { member }),
  /** Alters a value in a member's files, expects the store to notice, and replaces the member. */
  tamper: record({}, { member }),
  /** Checks what each member reports: its status, its hashes and its HTTP endpoints. */
  inspect: record({}),
  /** Heals all faults, and compares the members with each other and with the model. */
  compare: record({}),
  /** Grants this many leases, of which every second one expires within seconds. */
  manyLeases: record({ count: within('a number from 1 to 5000', 1, 5_000) }),
  /** Stops reading the watch stream with this name, or goes on with it. */
  ...each(['stall', 'resume'], record({ stream: text })),
  lead: record({}, { ...loaded, member }),
  /** Restarts a member with the newer of the target's two versions. */
  upgrade: record({}, { member }),
  /** Writes until the store is over its quota. */
  fill: record({}),
  /** Requests progress on every watch stream, or checks all that they have delivered. */
  ...each(['progress', 'check'], record({})),
  /** Cancels the oldest watch or, on a named stream, the newest one or the one with this id. */
  unwatch: record({}, { stream: text, id: count }),
  /** Closes the watch streams with this name. Default: all, and the keep-alive streams too. */
  close: record({}, { stream: text }),
  /** Waits until a key exists. With `isGone`, the key must disappear. */
  until: record({ key: text }, { isGone: flag }),
  /**
   * Labels later failures in a situation. The Kubernetes profile omits it if `needsFullApi`. In a
   * basic situation, it `tests` a condition, which most cases avoid after a failure.
   */
  section: record({}, { ...label, needsFullApi: flag, tests: text }),
  /** Kills all members, and makes a new cluster from the data of this one. */
  force: record({ members: someMembers(1) }),
  /** Like `force`, but from a backup of the first. It skips and compacts `bump` revisions. */
  restore: record({ members: someMembers(9) }, { bump: few }),
  /** Heals all faults. `bySnapshot` first makes the others drop the entries that were missed. */
  recover: record({}, { ...loaded, ...firstProgress, bySnapshot: flag, fault: stepFault }),
  wait: record({ ms: count }),
};

export const stepShape = byName<Step>({ ...requestShapes, ...clusterSteps }, (f) =>
  f in clusterSteps ? timing : f === 'put' ? putDelivery : delivery,
);

export type RequestStep = Request & OptionsOf<typeof putDelivery>;
export type ClusterStep = VariantOf<typeof clusterSteps> & OptionsOf<typeof timing>;
export type Step = RequestStep | ClusterStep;
export type StepOf<F extends Step['f']> = Extract<Step, { readonly f: F }>;
export type RebuildStep = StepOf<'force' | 'restore'> & { readonly bump?: number };
export type SectionStep = StepOf<'section'>;
export type Label = OptionsOf<typeof label>;

/** A request with the member that gets it. */
export interface Addressed {
  readonly step: RequestStep;
  readonly member: number;
}

export function isRequest(step: Step): step is RequestStep {
  return !(step.f in clusterSteps);
}

export function isFault(step: Step): step is StepOf<FaultName> {
  return step.f in lastingShapes;
}

/** Whether a step is a fault, or has one. */
export function hasFault(step: Step): boolean {
  return (
    isFault(step) ||
    'fault' in step ||
    /^(?:damage|tamper|silence)$/.test(step.f) ||
    step.f in ledgerSteps
  );
}

export function isUnderLoad(step: Step): boolean {
  return 'isUnderLoad' in step && step.isUnderLoad === true;
}

/** Whether a step needs the clients and watches of the traffic, whose writes take revisions. */
export function needsTraffic(step: Step): boolean {
  return step.f in trafficSteps || isUnderLoad(step);
}

/** Returns the request of a step, without the fields that say how it is sent. */
export function requestOf(step: RequestStep): Request {
  const { padding = 0 } = step;
  const request: Request = without(step, ...deliveryFields);
  if (request.f !== 'put' || padding === 0) return request;
  const { value } = request;
  return { ...request, value: { ...value, value: value.value + 'x'.repeat(padding) } };
}

/** Whether the model cannot follow the effect of a step. It may write even if it fails. */
export function isOpaque({ f }: Pick<Step, 'f'>): boolean {
  return f === 'call' || f === 'lock' || f === 'campaign';
}

/** The leases that are granted when a step first names them. Any other needs its own step. */
export const implicitLeases = ['1', '2', '3'];

/** The key that `fill` overwrites. */
export const FILLED_KEY = 'full';
/** The one lease that expires during a case. All others outlast it. */
export const SHORT_LEASE = '3';
export const SHORT_TTL_SECONDS = 1;
export const LONG_TTL_SECONDS = 600;
/** The ids of `manyLeases` and of the traffic begin here. The model does not follow these. */
export const FIRST_BULK_LEASE = 1_000_000n;
export const FIRST_TRAFFIC_LEASE = 1_800_000n;
export const isBulkLease = (id: bigint): boolean => id / FIRST_BULK_LEASE === 1n;
/** This user never logs in, but sends a token that the store has not issued. */
export const FORGER = '(a forged token)';
/** The user and the role with this name exist only if a step adds them. */
export const NOBODY = 'nobody';
/** Users start with the first password, and `changePassword` chooses between the two. */
export const passwords = ['first', 'second'] as const;

/** Kills all members at once, and starts them again. */
export const restart: readonly Step[] = [{ f: 'kill', member: 'all' }, { f: 'recover' }];
