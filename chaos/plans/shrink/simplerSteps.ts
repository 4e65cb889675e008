/** The simpler forms of one step, the simplest first. */
import { op, type TxnOperation } from '../../../src/history';
import {
  nameOfState,
  smallerStates,
  stateNamed,
  type Unsynced,
} from '../../../src/base/disk/crashState';
import { simplerMessages } from '../calls/text';
import { hasOperations } from '../draw/transactions';
import { lastingFaults, type LastingFault, type StepFault } from '../format/faultShapes';
import { deliveryFields, isFault, isRequest, type Step, type StepOf } from '../format/plan';
import { isTxnOperation } from '../format/requestShapes';
import { without } from '../format/shapes';
import { simplerLists } from '../../../src/base/helpers/simplerLists';

export interface StepLimits {
  /** Whether the store need not serve any simpler form of a request. Default false. */
  readonly keepsRequests?: boolean;
  /** What was unsynced at the plan's last power failure. */
  readonly unsynced?: Unsynced | undefined;
}

const optionalFields = [
  ...deliveryFields,
  'first',
  'bySnapshot',
  'atFollower',
  'direction',
  'trigger',
  'oldLeader',
  'shuffles',
];
/** A transaction with at most this many operations is also replaced by each of them. */
const ALONE_MAX = 6;
/** Fewer repetitions than this would only make a race rarer. */
const SMALL_AMOUNT = 20;

export function simplerSteps(step: Step, { keepsRequests, unsynced }: StepLimits): readonly Step[] {
  const fault =
    'fault' in step && step.fault !== undefined ? simplerFaults(step.fault, unsynced) : [];
  const plainer = [
    ...withoutOneOf(step, optionalFields),
    ...withLessOf(step, ['times', 'padding', 'count', 'bytes']),
    ...fault.map((one) => ({ ...step, fault: one }) as Step),
  ];
  if (isFault(step) && lastingFaults[step.f].healedBy === 'start')
    return [...plainer, ...simplerFaults(step, unsynced)];
  // Fewer clients or requests would only make a race rarer.
  if (step.f === 'workload') return shorter(step.kinds).map((kinds) => ({ ...step, kinds }));
  if (step.f === 'silence') return [...simplerSilences(step), ...plainer];
  if (step.f === 'compare') return [{ f: 'recover' }];
  if (step.f === 'diverge')
    return shorter(step.valueSizes).map((valueSizes) => ({ ...step, valueSizes }));
  if (keepsRequests || !isRequest(step)) return plainer;
  if (step.f === 'call')
    return [...plainer, ...simplerMessages(step.request).map((request) => ({ ...step, request }))];
  if (step.f === 'watch' || step.f === 'leaseTimeToLive') {
    const options = Object.keys(step.value).filter((name) => name !== 'lease');
    return [
      ...plainer,
      ...withoutOneOf(step.value, options).map((value) => ({ ...step, value }) as Step),
    ];
  }
  const delivery = Object.fromEntries(
    Object.entries(step).filter(([name]) => optionalFields.includes(name)),
  );
  const requests =
    step.f === 'rangeStream'
      ? simplerRequests({ ...step, f: 'range' }).map((one) => ({ ...one, f: step.f }) as Step)
      : simplerRequests(step);
  return [...plainer, ...requests.map((request) => ({ ...request, ...delivery }))];
}

function shorter<T>(list: readonly T[]): readonly (readonly T[])[] {
  return simplerLists(list, () => []);
}

function simplerSilences(step: StepOf<'silence'>): readonly Step[] {
  return [
    ...shorter(step.of).map((of) => ({ ...step, of })),
    ...shorter(step.chores ?? []).map((chores) => ({ ...step, chores })),
    ...withoutOneOf(step, ['member', 'ms', 'bytes']),
  ];
}

export function withoutOneOf<T extends object>(object: T, fields: readonly string[]): readonly T[] {
  return fields.filter((field) => field in object).map((field) => without(object, field));
}

/** Returns the object with a tenth, or a half, of each large amount among these fields. */
export function withLessOf<T extends object>(object: T, fields: readonly string[]): readonly T[] {
  return Object.entries(object)
    .filter(([field, amount]) => fields.includes(field) && amount > SMALL_AMOUNT)
    .flatMap(([field, amount]) =>
      [10, 2].map((divisor) => ({ ...object, [field]: Math.ceil(amount / divisor) })),
    );
}

/** Returns a fault as a kill, without its call, with fewer messages, or with a smaller loss. */
function simplerFaults<Fault extends StepFault | LastingFault>(
  fault: Fault,
  unsynced: Unsynced | undefined,
): readonly Fault[] {
  if ('kinds' in fault)
    return simplerLists(fault.kinds, () => []).map((kinds) => ({ ...fault, kinds }));
  const state = 'state' in fault ? stateNamed(fault.state) : undefined;
  const smaller = state && unsynced ? smallerStates({ ...state, unsynced }) : [];
  return [
    ...(fault.f === 'kill' ? [] : [{ ...without(fault, 'state', 'seed'), f: 'kill' }]),
    ...withoutOneOf(fault, ['call', 'skip']),
    ...smaller.map((one) => ({ ...fault, state: nameOfState(one) })),
  ];
}

/** Returns variants of a request, each with one option or operation removed. */
function simplerRequests(request: { readonly f: string }): readonly TxnOperation[] {
  if (!isTxnOperation(request)) return [];
  return simplerOperations(request).filter((txn) => txn.f !== 'txn' || hasOperations(txn.value));
}

function simplerOperations(request: TxnOperation): readonly TxnOperation[] {
  if (request.f === 'txn') {
    const { compare, success, failure } = request.value;
    const changes = [
      ...simplerLists(compare, () => []).map((fewer) => ({ compare: fewer })),
      ...simplerLists(success, simplerOperations).map((ops) => ({ success: ops })),
      ...simplerLists(failure, simplerOperations).map((ops) => ({ failure: ops })),
    ];
    const smaller = changes.map((one) => op.txn({ ...request.value, ...one }));
    // Trying each operation of a long transaction alone would take as many runs as it is long.
    const alone = [...success, ...failure];
    return alone.length <= ALONE_MAX ? [...alone, ...smaller] : smaller;
  }
  const fields = Object.entries(request.value);
  const inputs = fields.flatMap(([name, value], index) => {
    if (name !== 'value') return [Object.fromEntries(fields.toSpliced(index, 1))];
    // An empty value is not simpler: some stores treat it as a deletion.
    return value === '1' ? [] : [{ ...request.value, value: '1' }];
  });
  // Also try the key `a`: if the failure remains, the key does not matter.
  const withKeyA = request.key === 'a' ? [] : [{ ...request, key: 'a' }];
  return [...withKeyA, ...inputs.map((value) => ({ ...request, value }) as TxnOperation)];
}
