/** Tests that a member restarts on either backend after snapshots that Raft did not install. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { NodeRuntime } from '../../../base/runtime/nodeRuntime';
import { StateMachine } from '../../kv';
import { emptyConf } from '../../raft';
import { openMemberState } from '../../server/assembly/memberState';
import { Logger } from '../../server/config/logger';
import { FileDisk } from '../../storage/fileDisk';
import { LogStore } from '../../storage/logStore';
import { SnapshotStore } from '../../storage/snapshotStore';
import { recoverState } from './recovery';
import { SnapshotInstaller } from './snapshotInstaller';

const conf = { ...emptyConf, voters: [1, 2, 3] };
const logger = new Logger('error', fail, Date.now);
const root = mkdtempSync(join(tmpdir(), 'crucible-installer-'));
afterAll(() => rmSync(root, { recursive: true }));

function fail(error: unknown): never {
  throw error;
}

/** Returns the leader's state at an index, with one key for each entry. */
function stateAt(index: number): StateMachine {
  const machine = new StateMachine();
  const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  for (let i = 1; i <= index; i++) {
    machine.apply({ kind: 'put', request: { ...flags, key: `k${i}`, value: Uint8Array.of(i) } }, i);
  }
  return machine;
}

async function startFollower(backend: 'memory' | 'lmdb') {
  const disk = new FileDisk();
  const log = LogStore.open(disk, join(root, backend, 'wal'), { bootstrap: conf });
  const snapshots = SnapshotStore.open(disk, join(root, backend, 'snapshots'));
  const state = await openMemberState(join(root, backend, 'state'), backend, logger, fail);
  recoverState(log, snapshots, state.machine);
  const installer = new SnapshotInstaller(state.machine, snapshots, new NodeRuntime(), fail);

  async function receive(index: number) {
    const snapshot = { index, term: 1, conf };
    const writer = snapshots.create(snapshot);
    for (const chunk of stateAt(index).snapshot().chunks(1_024)) writer.append(chunk);
    await promisify(writer.commit.bind(writer))();
    await new Promise<void>((resolve) => installer.prepare(snapshot, resolve));
    return snapshot;
  }

  async function stop() {
    log.close();
    await state.close();
  }
  return { log, snapshots, machine: state.machine, installer, receive, stop };
}

it.each(['memory', 'lmdb'] as const)(
  'a follower on the %s backend restarts after it discarded two snapshots',
  async (backend) => {
    const follower = await startFollower(backend);
    const { installer, log } = follower;
    const installed = await follower.receive(10);
    installer.install(installed);
    log.append({ snapshot: installed, hard: { term: 1, vote: 0, commit: 10 } });
    await promisify(log.sync.bind(log))();
    installer.settle(installed);

    installer.discard(await follower.receive(20));
    installer.discard(await follower.receive(30));
    const discardedFile = follower.snapshots.newest(({ index }) => index > installed.index);
    await follower.stop();

    const restarted = await startFollower(backend);
    const hash = restarted.machine.hash();
    await restarted.stop();
    expect(hash).toBe(stateAt(10).hash());
    expect(discardedFile).toBeUndefined();
  },
);
