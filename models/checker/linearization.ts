/**
 * Reconstructs a linearization from the path that the search took.
 *
 * The search records only the operations that it branched on. Replaying its rules along that path
 * places the others: a read where it was first allowed, a no-op where it agreed with the state, and
 * an overwritten operation just before the overwrite.
 */

import { NEVER, type Partition } from './decider';
import type { LinearizationSearch } from './search';
import type { StateSpace } from './stateSpace';

interface Path {
  /** The operations that the search branched on, in order. */
  readonly path: readonly number[];
  /** For each step of `path` and for its end, how many return events the search had passed. */
  readonly returnCounts: readonly number[];
}

function pathTo<State>(
  { configurations }: LinearizationSearch<State>,
  configuration: number,
): Path {
  const path: number[] = [];
  const returnCounts = [configurations.moment(configuration)];
  for (let at = configuration; at > 0; at = configurations.parent(at)) {
    const operation = configurations.operation(at);
    // A negative value is a bookkeeping step of the search, not an operation.
    if (operation < 0) continue;
    path.push(operation);
    returnCounts.push(configurations.moment(configurations.parent(at)));
  }
  return { path: path.reverse(), returnCounts: returnCounts.reverse() };
}

/** Returns the operations linearized up to a configuration, as indexes into the partition. */
export function orderTo<State>(
  part: Partition,
  space: StateSpace<State>,
  search: LinearizationSearch<State>,
  configuration: number,
): number[] {
  const { path, returnCounts } = pathTo(search, configuration);
  const { calledBefore } = search.window;
  const count = part.operations.length;
  const isOnPath = new Uint8Array(count);
  for (const operation of path) isOnPath[operation] = 1;
  const order: number[] = [];
  const pending = new Int32Array(count);
  let pendingCount = 0;
  let nextOp = 0;
  let state = space.initialId;
  /** Appends to the linearization every pending operation that satisfies `isPlaced`. */
  const appendPending = (isPlaced: (action: number) => boolean): void => {
    let keptCount = 0;
    for (let i = 0; i < pendingCount; i++) {
      const operation = pending[i]!;
      if (isPlaced(space.actionOf[operation]!)) order.push(operation);
      else pending[keptCount++] = operation;
    }
    pendingCount = keptCount;
  };
  const keepsState = (action: number): boolean => space.next(state, action) === state;
  const isAlwaysAllowed = (action: number): boolean => {
    const effect = space.effect(action);
    return effect === 'overwrite' || effect === 'update';
  };
  for (let step = 0; step <= path.length; step++) {
    // At step 0, first place the operations that were called before any operation returned.
    for (const moment of step === 0 ? [0, returnCounts[0]!] : [returnCounts[step]!]) {
      for (const end = calledBefore[moment]!; nextOp < end; nextOp++) {
        if (part.ret[nextOp] !== NEVER && isOnPath[nextOp] === 0) pending[pendingCount++] = nextOp;
      }
      appendPending(keepsState);
    }
    const operation = path[step];
    if (operation === undefined) break;
    const action = space.actionOf[operation]!;
    if (space.effect(action) === 'overwrite') appendPending(isAlwaysAllowed);
    state = space.next(state, action);
    order.push(operation);
  }
  return order;
}
