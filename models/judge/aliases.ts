/** Maps operation aliases (`incr`, `push`, `getset`) to the names that the models use. */

import { modelNamed, registeredModels, type RegisteredModel } from '../registry';
import {
  lettersIn,
  normalizeOutputs,
  synonyms,
  type History,
  type Operation,
} from '../../src/history';

type Aliases = Readonly<Record<string, string>>;

/** Aliases of counter operations. The amount defaults to 1. */
const counterAliases: Aliases = {
  incr: 'add',
  incrby: 'add',
  inc: 'add',
  increment: 'add',
  incrementandget: 'add',
  addandget: 'add',
  getandadd: 'add',
  getandincrement: 'add',
  fetchadd: 'add',
  fetchandadd: 'add',
  decr: 'add',
  decrby: 'add',
  dec: 'add',
  decrement: 'add',
  decrementandget: 'add',
  getanddecrement: 'add',
  get: 'read',
  value: 'read',
  load: 'read',
};
/** Aliases of map operations, including puts that return the previous value. */
const mapAliases: Aliases = {
  ...synonyms,
  getset: 'put',
  getandset: 'put',
  swap: 'put',
  exchange: 'put',
  replace: 'put',
  remove: 'delete',
};
/** Aliases of queue operations, applied only when the user selects that model. */
const queueAliases: Aliases = {
  push: 'enqueue',
  offer: 'enqueue',
  rpush: 'enqueue',
  lpush: 'enqueue',
  send: 'enqueue',
  publish: 'enqueue',
  produce: 'enqueue',
  pop: 'dequeue',
  poll: 'dequeue',
  take: 'dequeue',
  lpop: 'dequeue',
  rpop: 'dequeue',
  receive: 'dequeue',
  consume: 'dequeue',
};

const registerNames: Aliases = { get: 'read', put: 'write', delete: 'write' };

/** Aliases that treat each key as a register, for stores of numbers or with compare-and-set. */
const registerAliases: Aliases = Object.fromEntries(
  Object.entries({ ...mapAliases, ...registerNames }).map(([alias, name]) => [
    alias,
    registerNames[name] ?? name,
  ]),
);

/** Names of operations that are expected to return a value. */
const RETURNS_VALUE = /incr|decr|^inc$|^dec$|add|getset|getandset|swap|exchange/;

const isNumber = (value: unknown): boolean => /^-?\d+$/.test(String(value));

/** Renames the operation and converts its input and output to match. */
function withAliases(operation: Operation, names: Aliases): Operation {
  const word = lettersIn(operation.f);
  const f = names[word] ?? word;
  const { input, output } = operation;
  // A delete is a write of null, the initial value.
  if (f === 'write' && /^(?:del|remove)/.test(word)) return { ...operation, f, input: null };
  if (names !== counterAliases) return { ...operation, f };
  // Redis returns a counter as a string from GET, but as a number from INCR.
  const result = typeof output === 'string' && isNumber(output) ? Number(output) : output;
  if (f !== 'add') return { ...operation, f, output: result };
  const amount = input ?? 1;
  const isDecrement = /^dec|anddec/.test(word) && typeof amount === 'number';
  return { ...operation, f, input: isDecrement ? -amount : amount, output: result };
}

/** Sets the output of puts that only acknowledge (`SET`) to true, so it is not checked. */
function normalizePutAcks(history: History, mapped: readonly Operation[]): readonly Operation[] {
  const namesWithOutput = new Set<string>();
  for (const { f, output } of history.operations) {
    if (output !== null && output !== undefined && output !== 'OK') namesWithOutput.add(f);
  }
  return mapped.map((op, i) => {
    const isBareAck =
      op.f === 'put' && op.outcome === 'ok' && !namesWithOutput.has(history.operations[i]!.f);
    return isBareAck && namesWithOutput.size > 0 ? { ...op, output: true } : op;
  });
}

/** Returns the model implied by the operation names, which the responses alone may not reveal. */
function impliedModel(history: History, names: Aliases): string | undefined {
  const hasResult = history.operations.some(({ f, output, outcome }) => {
    return outcome === 'ok' && RETURNS_VALUE.test(lettersIn(f)) && (output ?? null) !== null;
  });
  if (!hasResult) return undefined;
  return names === counterAliases ? 'answering-counter' : names === mapAliases ? 'map' : undefined;
}

/** Maps aliases in the history to the operation names of the model that the user selected. */
export function mapAliasesForModel(
  { operations: knownNames }: RegisteredModel,
  history: History,
): History {
  const isKnown = ({ f }: Operation): boolean => knownNames.includes(f);
  if (knownNames.length === 0 || history.operations.every(isKnown)) return history;
  for (const names of [{}, synonyms, queueAliases, counterAliases, mapAliases, registerAliases]) {
    const operations = history.operations.map((operation) => withAliases(operation, names));
    if (!operations.every(isKnown)) continue;
    if (names !== counterAliases) normalizeOutputs(operations, history.meta);
    return {
      ...history,
      operations,
      readings: [...(history.readings ?? []), describeMapping(history, operations)],
    };
  }
  return history;
}

/** Returns a model to suggest for `--model` if only the operation names prevent its use. */
export function suggestModelByAliases(history: History): string | undefined {
  const words = new Set(
    history.operations.map(({ f }) => queueAliases[lettersIn(f)] ?? lettersIn(f)),
  );
  return [...words].every((f) => f === 'enqueue' || f === 'dequeue') ? 'queue' : undefined;
}

/** Lists each alias with the operation name that it was mapped to, for the user. */
function describeMapping(history: History, operations: readonly Operation[]): string {
  const pairs = history.operations.map(({ f }, i) => [f, operations[i]!.f] as const);
  const mappings = new Map(pairs.filter(([alias, name]) => alias !== name));
  return [...mappings].map(([alias, name]) => `${alias} was read as ${name}`).join(', ');
}

/** Renames aliased operations so that some model accepts the history, if that is possible. */
export function mapAliasesToAnyModel(history: History): History {
  for (const names of [{}, synonyms, counterAliases, mapAliases, registerAliases]) {
    const mapped = history.operations.map((operation) => withAliases(operation, names));
    // Ignore revisions if there are deletes: deleting a missing key creates no new revision.
    const hasDeletions = mapped.some(({ f }, i) => {
      return f === 'write' && /^(?:del|remove)/.test(lettersIn(history.operations[i]!.f));
    });
    const operations = hasDeletions
      ? mapped.map((operation) => ({ ...operation, rev: undefined, mod: undefined }))
      : names === mapAliases
        ? normalizePutAcks(history, mapped)
        : mapped;
    // Skip counters: their numeric outputs would be mistaken for counts of changed keys.
    if (names !== counterAliases) normalizeOutputs(operations, history.meta);
    const mappedHistory = { ...history, operations };
    const model = impliedModel(history, names);
    const fitsModel =
      model === undefined
        ? registeredModels.some(({ fits }) => fits(mappedHistory))
        : operations.every(({ f }) => modelNamed(model)!.operations.includes(f));
    if (!fitsModel) continue;
    const readings = [...(history.readings ?? []), describeMapping(history, operations)];
    const meta = model === undefined ? history.meta : { ...history.meta, model };
    return { ...mappedHistory, meta, readings };
  }
  return history;
}
