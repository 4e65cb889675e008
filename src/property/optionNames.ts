/** Checks the names of options, because a misspelled invariant would silently check nothing. */

import { intendedName } from './intendedName';
import type { ClientOptions, NodeOptions, PropertyRunOptions, StoreOptions } from './options';
import type { PlanSizes } from './plan';
import type { NodesOptions } from './sansIo';
import { TestMistake } from './testMistake';
import type { RaftOptions } from './raftNodes';

/** Lists the keys of a type. The compiler rejects a list that is incomplete. */
function keysOf<T>(keys: Record<keyof T, 0>): readonly string[] {
  return Object.keys(keys);
}

type Shared = keyof ClientOptions<unknown> & keyof StoreOptions<unknown, unknown>;
type Virtual = NodeOptions<unknown, never, never, never> & StoreOptions<unknown, unknown>;

const runNames = keysOf<PropertyRunOptions>({
  numRuns: 0,
  seed: 0,
  path: 0,
  timeLimitMs: 0,
  shrinks: 0,
  examples: 0,
  signal: 0,
  story: 0,
  report: 0,
  judge: 0,
});
const sharedNames = keysOf<Omit<Record<Shared, 0>, keyof PropertyRunOptions>>({
  model: 0,
  operations: 0,
  faults: 0,
  always: 0,
  eventually: 0,
  sometimes: 0,
  progress: 0,
  sizes: 0,
  timeoutMs: 0,
  eventuallyMs: 0,
});
const clientNames = keysOf<Omit<ClientOptions<unknown>, Shared>>({ client: 0, keyPrefix: 0 });
const virtualNames = keysOf<Omit<Virtual, Shared>>({
  start: 0,
  nodes: 0,
  links: 0,
  settings: 0,
  raft: 0,
  failover: 0,
  eventsMax: 0,
  diagram: 0,
});
const nestedNames = {
  sizes: keysOf<PlanSizes>({
    clients: 0,
    operations: 0,
    faults: 0,
    heldMs: 0,
    gapMs: 0,
    jitterMs: 0,
    burst: 0,
  }),
  nodes: keysOf<NodesOptions<never, never, never>>({
    count: 0,
    spares: 0,
    start: 0,
    tickMs: 0,
    describe: 0,
    raft: 0,
  }),
  raft: keysOf<RaftOptions<never, never>>({ stateOf: 0, promiseOf: 0, isReady: 0 }),
  judge: ['nodesMax', 'bytesMax', 'budgetMs', 'spentMs', 'now', 'heap', 'deciders'],
};
const customFaultNames = ['inject', 'heal', 'argument'];

function checkNames(options: unknown, names: readonly string[], prefix: string): void {
  if (typeof options !== 'object' || options === null) return;
  for (const name of Object.keys(options).filter((key) => !names.includes(key))) {
    const intended = intendedName(name, names);
    const problem = `unknown option "${prefix}${name}"`;
    if (intended !== undefined) {
      throw new TestMistake(`${problem}; did you mean "${prefix}${intended}"?`);
    }
    console.warn(`linearizable() ignores the ${problem}`);
  }
}

export function checkGoOptionNames(options: { readonly sizes?: object }): void {
  const own = [
    'count',
    'env',
    'faults',
    'checks',
    'disk',
    'sizes',
    'timeoutMs',
    'links',
    'diagram',
  ];
  checkNames(options, [...runNames, ...own], '');
  checkNames(options.sizes, nestedNames.sizes, 'sizes.');
}

/** Throws for a misspelled option, and warns about any other option that has no effect. */
export function checkOptionNames(options: object): void {
  const values = options as Readonly<Record<string, object | undefined>>;
  checkNames(options, [...runNames, ...sharedNames, ...clientNames, ...virtualNames], '');
  const store = ['client', 'nodes', 'start'].find((name) => name in options);
  if (store === undefined) {
    throw new TestMistake('the store is missing: pass one of "start", "nodes" and "client"');
  }
  const unused = { client: virtualNames, nodes: [...clientNames, 'start'] }[store] ?? clientNames;
  for (const name of unused.filter((key) => values[key] !== undefined)) {
    console.warn(`linearizable() ignores the option "${name}" in a test with "${store}"`);
  }
  for (const [name, names] of Object.entries(nestedNames)) {
    checkNames(values[name], names, `${name}.`);
  }
  for (const [name, fault] of Object.entries(values['faults'] ?? {})) {
    checkNames(fault, customFaultNames, `faults.${name}.`);
  }
}
