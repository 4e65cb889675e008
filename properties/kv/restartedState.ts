/**
 * Checks restarts after a power failure while the state is being written to disk. Durable state
 * must survive, and commands replayed from the log must return their original results. A long key
 * is stored as several records, all of which must go when the key is deleted.
 */
import fc from 'fast-check';
import {
  decodeCommand,
  encodeCommand,
  MemoryTables,
  OverlayStore,
  StateMachine,
  type KeyCommand,
} from '../../src/reference/kv';
import type { DurableTable } from '../../src/reference/kv/store/durableTable';
import { META_KEY } from '../../src/reference/kv/store/longKeys';
import { assertTrue, assertSame } from '../checks/assertions';
import { canonicalJson } from '../../models/oracle/canonicalJson';
import { commands } from './commands';
import { assertAuditPasses } from './stateAudit';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'restartedState',
  sentence: 'After a crash and a log replay, the state is the same as before.',
};
const RUNS = 6;

const inputs = fc.record({
  list: fc.array(commands, { minLength: 1, maxLength: 40, size: 'max' }),
  /** What happens after each command. The list is cycled through. */
  events: fc.array(fc.constantFrom('none', 'written', 'sync', 'powerCut'), {
    minLength: 1,
    maxLength: 12,
  }),
  keyBytesMax: fc.constantFrom(10, 64),
  flushBytes: fc.constantFrom(1, 300, 3000),
});

export const checkRestartedState = propertyCheck(claim, inputs, run, RUNS);

function run({ list, events, keyBytesMax, flushBytes }: ValueOf<typeof inputs>): void {
  let writes: (() => void)[] = [];
  const tables = new MemoryTables((written) => writes.push(written), keyBytesMax);
  const openMachine = (): StateMachine =>
    new StateMachine({ store: new OverlayStore(tables.open(), { flushBytes }) });
  const reference = new StateMachine();
  const results: string[] = [];
  let machine = openMachine();
  let durableIndex = 0;
  const applyUpTo = (lastIndex: number): void => {
    while (machine.appliedIndex < lastIndex) {
      const index = machine.appliedIndex + 1;
      const result = canonicalJson(machine.apply(commandOf(list, index), index));
      assertSame(`the result of command ${index}`, result, results[index - 1]);
    }
  };
  list.forEach((command, i) => {
    const index = i + 1;
    results.push(canonicalJson(reference.apply(command, index)));
    applyUpTo(index);
    const event = events[i % events.length]!;
    if (event === 'written') writes.shift()?.();
    else if (event === 'sync') machine.durability!.sync(() => (durableIndex = index));
    else if (event === 'powerCut') {
      writes = [];
      machine = openMachine();
      const { appliedIndex } = machine;
      assertTrue(
        appliedIndex >= durableIndex,
        `restarted at index ${appliedIndex}, but index ${durableIndex} was durable`,
      );
      applyUpTo(index);
    }
  });
  // After a final sync and restart, the table holds the whole state.
  machine.durability!.sync(() => undefined);
  while (writes.length > 0) writes.shift()!();
  machine = openMachine();
  assertSame('the hash of the state', machine.hash(), reference.hash());
  assertAuditPasses(machine);
  const table = tables.open();
  const rebuilt = new MemoryTables((written) => written(), keyBytesMax).create();
  const store = new OverlayStore(rebuilt);
  new OverlayStore(table).scan('', undefined, (key, value) => store.batch([{ key, value }]));
  store.syncNow();
  assertSame("the table's entry count", dataEntries(table), dataEntries(rebuilt));
}

/** Counts the table's entries, except the id counter for long keys, which is never deleted. */
function dataEntries(table: DurableTable): number {
  return table.entries - (table.get(META_KEY) === undefined ? 0 : 1);
}

/** Returns a command after a round trip through the log encoding. */
function commandOf(list: readonly KeyCommand[], index: number): KeyCommand {
  const command = list[index - 1]!;
  return decodeCommand(encodeCommand({ origin: 1, sequence: index, command }))
    .command as KeyCommand;
}
