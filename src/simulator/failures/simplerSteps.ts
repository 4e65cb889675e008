/** Lists the simpler variants of one step of a plan, which the shrinker tries in this order. */
import type { FaultTarget, SimFault } from '../plan/faults';
import type { PlannedWatch, PlannedWatcher } from '../plan/plan';
import type {
  PlannedCall,
  PlannedRequest,
  PlannedTxn,
  PlannedTxnOperation,
} from '../plan/requests';

export function simplerFaults(fault: SimFault): readonly SimFault[] {
  const simpler: SimFault[] = [];
  if (fault.kind === 'partition') {
    if (fault.shape !== 'split') simpler.push({ ...fault, shape: 'split' });
    const [first] = fault.group;
    if (first !== undefined && fault.group.length > 1) simpler.push({ ...fault, group: [first] });
    const group = new Set<FaultTarget>(fault.group);
    if (group.size < fault.group.length) simpler.push({ ...fault, group: [...group] });
  }
  if (fault.kind === 'hold' && fault.direction === 'both') {
    simpler.push({ ...fault, direction: 'from' }, { ...fault, direction: 'to' });
  }
  return simpler;
}

export function simplerRequests(request: PlannedRequest): readonly PlannedRequest[] {
  return simplerCalls(request.call).map((call) => ({ ...request, call }));
}

export function simplerWatchers(watcher: PlannedWatcher): readonly PlannedWatcher[] {
  const { atMs, member, takeMs, reconnectMs, others = [] } = watcher;
  return [
    ...others.map((other) => ({ ...other, atMs, member, takeMs, reconnectMs })),
    ...simplerLists(others, simplerWatches).map((fewer) => ({ ...watcher, others: fewer })),
    ...simplerWatches(watcher),
    ...(takeMs > 0 ? [{ ...watcher, takeMs: 0 }] : []),
    ...(reconnectMs > 0 ? [{ ...watcher, reconnectMs: 0 }] : []),
  ];
}

const watchOptions = ['end', 'filter', 'prevKv', 'fragment', 'progressNotify', 'cancelMs'];

function simplerWatches<Watch extends PlannedWatch>(watch: Watch): readonly Watch[] {
  return withoutOneOf(watch, (name) => watchOptions.includes(name));
}

function simplerCalls(call: PlannedCall): readonly PlannedCall[] {
  return call.f === 'txn' || 'key' in call ? simplerOperations(call) : [];
}

function simplerOperations(operation: PlannedTxnOperation): readonly PlannedTxnOperation[] {
  if (operation.f === 'txn') return simplerTxns(operation);
  return withoutOneOf(operation, (name) => name !== 'f' && name !== 'key');
}

function simplerTxns(txn: PlannedTxn): readonly PlannedTxnOperation[] {
  const compares = simplerLists(txn.compare, (one) => withoutOneOf(one, (name) => name === 'end'));
  return [
    ...txn.success,
    ...txn.failure,
    ...simplerLists(txn.failure, simplerOperations).map((failure) => ({ ...txn, failure })),
    ...simplerLists(txn.success, simplerOperations).map((success) => ({ ...txn, success })),
    ...compares.map((compare) => ({ ...txn, compare })),
  ];
}

/** Returns the lists in which one item is missing, and then those in which one is simpler. */
function simplerLists<Item>(
  items: readonly Item[],
  simplerOf: (item: Item) => readonly Item[],
): readonly (readonly Item[])[] {
  return [
    ...items.map((_, at) => items.toSpliced(at, 1)),
    ...items.flatMap((item, at) => simplerOf(item).map((simpler) => items.with(at, simpler))),
  ];
}

/** Returns a copy of `step` for each of its optional fields, without that field. */
function withoutOneOf<Step extends object>(
  step: Step,
  isOptional: (name: string) => boolean,
): readonly Step[] {
  const fields = Object.entries(step);
  return fields.flatMap(([name], at) =>
    isOptional(name) ? [Object.fromEntries(fields.toSpliced(at, 1)) as Step] : [],
  );
}
