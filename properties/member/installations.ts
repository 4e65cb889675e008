/**
 * Installs snapshots in chunks while newer ones arrive, the log catches up, or the member stops.
 * The installed state must match, and aborted installs must close their files.
 */
import fc from 'fast-check';
import { StateMachine } from '../../src/reference/kv';
import { emptyConf } from '../../src/reference/raft';
import type { SnapshotMetadata } from '../../src/reference/raft/types';
import { SnapshotInstaller } from '../../src/reference/member/snapshots/snapshotInstaller';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { SnapshotStore } from '../../src/reference/storage/snapshotStore';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { TestDisk } from '../storage/testDisk';

const claim = {
  check: 'installations',
  sentence: 'A snapshot is either installed exactly as received, or discarded without a leak.',
};
const RUNS = 10;
const SNAPSHOTS = 4;

const inputs = fc.record({
  steps: fc.array(
    fc.oneof(
      fc.record({ do: fc.constant('prepare' as const), snapshotNumber: fc.nat(SNAPSHOTS - 1) }),
      fc.record({ do: fc.constantFrom('turn' as const, 'install' as const) }),
    ),
    { minLength: 2, maxLength: 20 },
  ),
  /** How the run ends: the log catches up past the last snapshot (true), or the member stops. */
  isOvertaken: fc.boolean(),
});

export const checkInstallations = propertyCheck(claim, inputs, run, RUNS);

function run({ steps, isOvertaken }: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  const turns: (() => void)[] = [];
  runtime.defer = (turn) => void turns.push(turn);
  const disk = new TestDisk(1);
  const store = SnapshotStore.open(disk, 'snapshots');
  const states = Array.from({ length: SNAPSHOTS }, (_, i) => stateOf(i + 1));
  const snapshots = states.map((machine) => save(machine, store, disk));
  const machine = new StateMachine();
  const installer = new SnapshotInstaller(machine, store, runtime, (error) => {
    throw error;
  });
  let prepared: number | undefined;
  let ready: number | undefined;
  for (const step of steps) {
    if (step.do === 'prepare') {
      prepared = step.snapshotNumber;
      ready = undefined;
      installer.prepare(snapshots[prepared]!, () => (ready = prepared));
    } else if (step.do === 'turn') turns.shift()?.();
    else if (ready !== undefined) {
      installer.install(snapshots[ready]!);
      assertSame('the hash of the installed state', machine.hashKv(), states[ready]!.hashKv());
      [prepared, ready] = [undefined, undefined];
    }
  }
  if (isOvertaken && prepared !== undefined) installer.discard(snapshots[prepared]!);
  else installer.stop();
  while (turns.length > 0) turns.shift()!();
  assertSame('the number of open files', disk.openFiles, 0);
}

function stateOf(keys: number): StateMachine {
  const machine = new StateMachine();
  const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  for (let i = 1; i <= keys; i++) {
    const request = { ...flags, key: `k${i}`, value: Uint8Array.of(keys) };
    machine.apply({ kind: 'put', request }, i);
  }
  return machine;
}

function save(machine: StateMachine, store: SnapshotStore, disk: TestDisk): SnapshotMetadata {
  const metadata = { index: machine.appliedIndex, term: 1, conf: { ...emptyConf, voters: [1] } };
  const writer = store.create(metadata);
  const source = machine.snapshot();
  for (const chunk of source.chunks(100)) writer.append(chunk);
  source.release();
  writer.commit(() => undefined);
  disk.settle();
  return metadata;
}
