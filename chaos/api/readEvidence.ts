/** Finds the first fault after which the clients read no write from before it. */
import { Dependence, type Model, type Moment } from '../../models';
import type { History, Operation } from '../../src/history';
import type { TestedFault } from './testedFaults';

/** The number of moments at which a workload gets the chance to show that it reads older writes. */
const SAMPLES_MAX = 30;
const READ_ADVICE =
  'Add a `readBack` that awaits a read of every key that `step` writes, and list its method in ' +
  '`record`';

function unwritten(fault: string): string {
  return (
    `no write was acknowledged before "${fault}". Make the clients write with a recorded method, ` +
    'and await clients.acknowledged(100) before the fault'
  );
}

/** Built-in workloads read everything back, and revisions reveal a loss even after an overwrite. */
export function findBuiltInGap(
  { operations }: History,
  faults: readonly TestedFault[],
): string | undefined {
  const writes = operations.filter(
    ({ f, outcome }) => outcome === 'ok' && !/^(?:read|get|range)$/.test(f),
  );
  const fault = faults.find(({ moments }) => !writes.some((op) => op.return <= moments[0]!.time));
  return fault && unwritten(fault.name);
}

/** Maps the id of an operation to the call that sent it: a step, or if negative, a `readBack`. */
type Calls = ReadonlyMap<number, number>;

/** Whether an operation that counts depends on what was written up to one of the samples. */
function readsAny<State>(
  dependence: Dependence<State>,
  samples: readonly Operation[],
  counts: Moment['counts'] = () => true,
): boolean {
  return samples.some((write) => dependence.isWriteRead({ time: write.return, counts }));
}

/** Whether the steps read what earlier steps have written; undefined if it is too early to say. */
export function stepsReadOlderWrites<State>(
  history: History,
  baseModel: Model<State>,
  calls: Calls,
): boolean | undefined {
  const model = baseModel.forHistory?.(history) ?? baseModel;
  const dependence = new Dependence(history.operations, model);
  const racing = racingOperations(history.operations, model, calls);
  const isOfStep = (op: Operation): boolean => racing.has(op) && calls.get(op.id)! > 0;
  const samples = dependence.writes.slice(0, SAMPLES_MAX);
  if (readsAny(dependence, samples, isOfStep)) return true;
  return samples.length < SAMPLES_MAX ? undefined : false;
}

export function findCustomGap<State>(
  history: History,
  baseModel: Model<State>,
  calls: Calls,
  faults: readonly TestedFault[],
): string | undefined {
  const model = baseModel.forHistory?.(history) ?? baseModel;
  const dependence = new Dependence(history.operations, model);
  const { writes } = dependence;
  if (faults.length === 0) {
    if (writes.length === 0) return 'no write was acknowledged. Make `step` call a recorded write';
    const stride = Math.ceil(writes.length / SAMPLES_MAX);
    const samples = [...writes.slice(-SAMPLES_MAX), ...writes.filter((_, i) => i % stride === 0)];
    return readsAny(dependence, samples)
      ? undefined
      : `no response depends on a write. ${READ_ADVICE}`;
  }
  // While the store serves, a write can reach each key just before a read does. That is no mistake
  // if the steps around that moment do read older writes, or `readBack`, which then follows it.
  const racing = racingOperations(history.operations, model, calls);
  const isOfReadBack = (op: Operation): boolean => racing.has(op) && calls.get(op.id)! < 0;
  const isLostRace = ({ time }: Moment): boolean => {
    const earlierCount = writes.filter(({ call }) => call < time).length;
    const nearby = writes.slice(0, earlierCount + SAMPLES_MAX).slice(-SAMPLES_MAX);
    return (
      readsAny(dependence, nearby, (op) => racing.has(op)) ||
      readsAny(dependence, writes.slice(-SAMPLES_MAX), isOfReadBack)
    );
  };
  for (const { name, moments, coldStart } of faults) {
    // A fault such as `restart` starts the members itself, and leaves nothing to heal.
    const earlier = moments.filter(({ time }) => time < (coldStart?.time ?? Infinity));
    for (const moment of coldStart ? [coldStart, ...earlier] : earlier) {
      if (dependence.isWriteRead(moment)) continue;
      if (!writes.some((write) => write.return <= moment.time)) return unwritten(name);
      if (!dependence.isKeyRead(moment))
        return `no key that was written before "${name}" was read after it. ${READ_ADVICE}`;
      // Only a restart of all members tests durability, so no race excuses every one of them.
      const isExcusable =
        moment !== coldStart ||
        faults.some((other) => other.coldStart && dependence.isWriteRead(other.coldStart));
      if (isExcusable && isLostRace(moment)) continue;
      return (
        `no response after "${name}" depends on a write from before it. Write unique values to ` +
        'more keys, and read them in `step` or `readBack` before they are overwritten'
      );
    }
  }
  return undefined;
}

/** Returns the operations, except those on a key that the same call has overwritten. */
function racingOperations<State>(
  operations: readonly Operation[],
  model: Model<State>,
  calls: Calls,
): ReadonlySet<Operation> {
  const overwritten = new Set<string>();
  const racing = new Set<Operation>();
  for (const operation of operations.filter(({ id }) => calls.has(id))) {
    const place = `${calls.get(operation.id)} ${operation.key}`;
    if (!overwritten.has(place)) racing.add(operation);
    if (model.effect?.(operation) === 'overwrite') overwritten.add(place);
  }
  return racing;
}
