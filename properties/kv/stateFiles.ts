/**
 * Checks the state directory across restarts and snapshot installs. A restart must find the current
 * LMDB file with all synced data, and no other file may remain on disk or stay open.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import {
  OverlayStore,
  StateMachine,
  type DurableTable,
  type KeyCommand,
} from '../../src/reference/kv';
import { fillState } from '../../src/reference/member/snapshots/recovery';
import { StateDirectory } from '../../src/reference/stateStore/stateDirectory';
import { listOf } from '../arbitraries/lists';
import { commands } from './commands';
import { FakeEngine } from './fakeEngine';
import { assertSame } from '../checks/assertions';
import { assertAuditPasses } from './stateAudit';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'stateFiles',
  sentence: 'A restart finds the last synced state, and exactly one table file.',
};
const RUNS = 2;
const CHUNK_BYTES = 777;

/**
 * The event to simulate after each command. `abandoned` is an aborted snapshot install, and
 * `filled` is a snapshot that replaces the state before the member starts serving.
 */
const events = fc.constantFrom('none', 'sync', 'restart', 'snapshot', 'abandoned', 'filled');
const inputs = fc.record({
  list: listOf(commands, 5, 30),
  events: fc.array(events, { minLength: 3, maxLength: 10 }),
});

type Input = ValueOf<typeof inputs>;

export const checkStateFiles = propertyCheck(claim, inputs, run, RUNS);

function run({ list, events }: Input): void {
  const path = mkdtempSync(join(tmpdir(), 'crucible-state-'));
  try {
    runCommands(new FakeDataDirectory(path), list, events);
  } finally {
    rmSync(path, { recursive: true, force: true });
  }
}

function runCommands(
  directory: FakeDataDirectory,
  list: readonly KeyCommand[],
  events: Input['events'],
): void {
  const leader = new StateMachine();
  let machine = directory.open();
  let syncedHash = machine.hash();
  let syncedIndex = 0;
  list.forEach((command, i) => {
    leader.apply(command, i + 1);
    const event = events[i % events.length]!;
    if (event === 'snapshot' || event === 'abandoned') install(leader, machine, event);
    if (event === 'filled') {
      fillFromSnapshot(leader, machine);
      machine = directory.open();
      assertSame('the applied index after a restart', machine.appliedIndex, i + 1);
    }
    assertSame('the number of table files and of open tables', directory.tables(), [1, 1]);
    for (let at = machine.appliedIndex; at <= i; at++) machine.apply(list[at]!, at + 1);
    if (event === 'none') return;
    machine.durability!.syncNow();
    syncedIndex = machine.appliedIndex;
    syncedHash = machine.hash();
    if (event !== 'restart') return;
    machine = directory.open();
    assertSame('the applied index after a restart', machine.appliedIndex, syncedIndex);
    assertSame('the hash after a restart', machine.hash(), syncedHash);
    assertAuditPasses(machine);
  });
}

function fillFromSnapshot(leader: StateMachine, machine: StateMachine): void {
  const source = leader.snapshot();
  const bytes = Buffer.concat([...source.chunks(CHUNK_BYTES)]);
  source.release();
  const read = (offset: number, length: number): Buffer => bytes.subarray(offset, offset + length);
  fillState(machine, { totalBytes: bytes.length, read });
}

function install(leader: StateMachine, machine: StateMachine, event: string): void {
  const source = leader.snapshot();
  const restorer = machine.restorer();
  for (const chunk of source.chunks(CHUNK_BYTES)) restorer.write(chunk);
  source.release();
  if (event === 'abandoned') return restorer.abort();
  restorer.complete();
  restorer.durability!.syncNow();
  // A reader still holds the old state while the new one replaces it.
  const reading = machine.snapshot();
  restorer.adopt();
  machine.durability!.claim();
  reading.release();
}

/** A state directory on a fake LMDB whose data survives simulated restarts. */
class FakeDataDirectory {
  private readonly engine = new FakeEngine();

  constructor(private readonly path: string) {}

  /** Opens the state as a new process would: the previous process's tables count as closed. */
  open(): StateMachine {
    this.engine.openCount = 0;
    const directory = new StateDirectory(this.engine.lmdb, this.path);
    const storeOn = (table: DurableTable): OverlayStore => new OverlayStore(withSyncWrites(table));
    return new StateMachine({
      store: storeOn(directory.open()),
      makeStore: () => storeOn(directory.create()),
    });
  }

  tables(): readonly number[] {
    const files = readdirSync(this.path).filter((name) => name.endsWith('.mdb'));
    return [files.length, this.engine.openCount];
  }
}

/** Makes writes synchronous, so that nothing happens in the background during a check. */
function withSyncWrites(table: DurableTable): DurableTable {
  table.write = (ops, done) => {
    table.writeNow(ops);
    done(undefined);
  };
  return table;
}
