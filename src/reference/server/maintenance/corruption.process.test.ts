/** Tests the corruption checks with stubs, a real peer, and real members with damaged disks. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AlarmType, MaintenanceService } from '../../../api';
import { EtcdClient } from '../../../etcd/client';
import {
  bytesOfString,
  MemoryStore,
  NO_LEASE,
  OverlayStore,
  StateMachine,
  type Command,
} from '../../kv';
import { NodeRuntime } from '../../../base/runtime/nodeRuntime';
import { loadLmdb } from '../../stateStore/loadLmdb';
import { StateDirectory } from '../../stateStore/stateDirectory';
import { TcpTransport } from '../../transport/tcpTransport';
import { CorruptionMonitor } from './corruptionMonitor';
import { CorruptStateError, initialCorruptCheck } from './initialCorruptCheck';
import { Logger } from '../config/logger';
import { encodeHash, hashResponse, type PeerHash } from './peerHash';
import { MemberCluster, untilOk } from '../testing/memberCluster';
import { TestRuntime } from '../testing/testRuntime';

const put = (key: string, value: string): Command => ({
  kind: 'put',
  request: {
    key,
    value: bytesOfString(value),
    lease: NO_LEASE,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  },
});
const compact = (revision: number): Command => ({
  kind: 'compact',
  request: { revision, physical: false },
});

const members = [1, 2, 3].map((id) => ({
  id,
  name: `n${id}`,
  peerUrls: ['http://127.0.0.1:1'],
  clientUrls: [],
  isLearner: false,
}));

function machineOf(commands: readonly Command[], store = new MemoryStore()): StateMachine {
  const machine = new StateMachine({ store });
  machine.resetCluster(members);
  commands.forEach((command, i) => machine.apply(command, i + 1));
  return machine;
}

const commandLog = [put('a', '1'), put('b', '2'), put('a', '3')];

/** Flips one bit of a stored value in place. */
function flipStoredBit(
  store: { scan: MemoryStore['scan']; batch: MemoryStore['batch'] },
  kind = 'k',
): void {
  const entries: { readonly key: string; readonly value: Uint8Array }[] = [];
  store.scan(kind, `${kind}\xff`, (key, value) => {
    entries.push({ key, value });
    return false;
  });
  const { key, value } = entries[0]!;
  const flipped = value.slice();
  flipped[flipped.length - 1]! ^= 1;
  store.batch([{ key, value: flipped }]);
}

class LogCapture {
  readonly lines: string[] = [];
  readonly logger = new Logger(
    'info',
    (line) => this.lines.push(line),
    () => 0,
  );
  get text(): string {
    return this.lines.join('');
  }
}

describe('the periodic corruption check on the leader', () => {
  function alarmsAfter(responses: Readonly<Record<number, PeerHash | undefined>>, isLeader = true) {
    const runtime = new TestRuntime();
    const raised: bigint[] = [];
    const logCapture = new LogCapture();
    const monitor = new CorruptionMonitor({
      runtime,
      intervalMs: 1_000,
      self: 1,
      machine: machineOf(commandLog),
      isLeader: () => isLeader,
      queryHash: (to, _, done) => done(responses[to]),
      readBarrier: (done) => done(undefined),
      propose: (command) => {
        if (command.kind === 'alarm') raised.push(command.alarm.memberId);
      },
      logger: logCapture.logger,
    });
    runtime.advance(1_000);
    monitor.stop();
    runtime.advance(10_000);
    return { raised, text: logCapture.text };
  }
  const matchingHash = hashResponse(machineOf(commandLog), 4);
  const other = hashResponse(machineOf([put('a', '1'), put('b', 'x'), put('a', '3')]), 4);

  it.each<[string, PeerHash | undefined, string | undefined]>([
    ['accepts a follower with the same hash', matchingHash, undefined],
    ['ignores a follower that does not respond', undefined, undefined],
    ['ignores a follower that lags', hashResponse(machineOf([put('a', '1')]), 4), undefined],
    ['flags a follower with different data', other, 'same compact revision then hashes must match'],
    [
      'flags a follower with a revision that was never committed',
      hashResponse(machineOf([...commandLog, put('c', '4')]), 4),
      "revision from follower must be less than or equal to leader's",
    ],
    [
      'flags a follower with a compaction that was never committed',
      hashResponse(machineOf([...commandLog, compact(3)]), 4),
      "compact revision from follower must be less than or equal to leader's",
    ],
    [
      'ignores a different hash at an older compact revision',
      { ...other, compactRevision: -2 },
      undefined,
    ],
  ])('%s', (_, response, text) => {
    const { raised, text: logText } = alarmsAfter({ 2: matchingHash, 3: response });
    expect(raised).toEqual(text === undefined ? [] : [3n]);
    expect(logText).toContain(text === undefined ? 'enabled corruption checking' : text);
    expect(alarmsAfter({ 2: matchingHash, 3: response }, false).raised).toEqual([]);
  });
});

test('a full scan of the state detects a damaged value that the KV hash misses', () => {
  const store = new MemoryStore();
  const machine = machineOf(commandLog, store);
  expect(auditOf(machine)).toBeUndefined();
  flipStoredBit(store);
  // The incrementally maintained hash does not detect the damage.
  expect(machine.hashKv()).toBe(machineOf(commandLog).hashKv());
  expect(auditOf(machine)).toContain('a damaged version under the key "ka');
});

test('a full scan of the state detects a damaged index of the newest key versions', () => {
  const damagedStore = new MemoryStore();
  const damagedMachine = machineOf(commandLog, damagedStore);
  flipStoredBit(damagedStore, 'n');
  expect(auditOf(damagedMachine)).toBe('no newest version under the key "na\\u0000"');
  const extendedStore = new MemoryStore();
  const extendedMachine = machineOf(commandLog, extendedStore);
  extendedStore.batch([{ key: 'nz\0', value: new Uint8Array(20) }]);
  expect(auditOf(extendedMachine)).toBe('found 3 newest versions for 2 keys');
});

function auditOf(machine: StateMachine): string | undefined {
  const audit = machine.audit();
  for (;;) {
    const outcome = audit.step();
    if (outcome !== undefined) return outcome.damage;
  }
}

describe('the initial corruption check', () => {
  async function check(peerMachine: StateMachine | undefined, ownMachine = machineOf(commandLog)) {
    const logCapture = new LogCapture();
    const peer = new TcpTransport({
      runtime: new NodeRuntime(),
      clusterId: 'c',
      id: 2,
      listen: { host: '127.0.0.1', port: 0 },
      peers: [],
      handleQuery: (query) =>
        peerMachine === undefined || query.kind !== 'hashKv'
          ? new Uint8Array(0)
          : encodeHash(hashResponse(peerMachine, query.revision)),
      log: () => undefined,
    });
    await peer.start();
    const url = `http://127.0.0.1:${peer.port}`;
    ownMachine.resetCluster(members.slice(0, 2).map((member) => ({ ...member, peerUrls: [url] })));
    const outcome = await initialCorruptCheck({
      machine: ownMachine,
      self: 1,
      tls: undefined,
      logger: logCapture.logger,
    }).then(
      () => undefined,
      (error: unknown) => error,
    );
    peer.close();
    await peer.closed();
    return { outcome, text: logCapture.text };
  }

  it('passes when a peer has the same data', async () => {
    const { outcome, text } = await check(machineOf([...commandLog, put('later', '')]));
    expect(outcome).toBeUndefined();
    expect(text).toContain('initial corruption checking passed; no corruption');
  });

  it('fails when a peer has different data at the same revision', async () => {
    const { outcome, text } = await check(machineOf([put('a', '1'), put('b', 'x'), put('a', '3')]));
    expect(outcome).toBeInstanceOf(CorruptStateError);
    expect((outcome as Error).message).toBe('1 found data inconsistency with peers');
    expect(text).toContain('found different hash values from remote peer');
  });

  it.each<[string, StateMachine | undefined, string]>([
    ['is ahead of a peer', machineOf([put('a', '1')]), 'cannot fetch hash from slow remote peer'],
    [
      'is behind the compaction of a peer',
      machineOf([...commandLog, put('a', '4'), compact(5)]),
      'cannot fetch hash from remote peer; local member is behind',
    ],
    [
      'has a different compact revision',
      machineOf([...commandLog, compact(4)]),
      'found different compact revision values from remote peer',
    ],
    ['gets no response', undefined, 'failed hash kv request'],
  ])('passes with a warning when the member %s', async (_, peerMachine, line) => {
    const { outcome, text } = await check(peerMachine);
    expect(outcome).toBeUndefined();
    expect(text).toContain(line);
  });

  it("fails when the member's own state is damaged", async () => {
    const store = new MemoryStore();
    const ownMachine = machineOf(commandLog, store);
    flipStoredBit(store);
    const { outcome } = await check(machineOf(commandLog), ownMachine);
    expect((outcome as Error).message).toMatch(/^1 found its own state damaged: a damaged version/);
  });
});

describe('real members with corruption checks enabled', () => {
  let directory: string;
  let cluster: MemberCluster;
  let client: EtcdClient;
  const names = ['n1', 'n2', 'n3'];
  const a = 'a';
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-corruption-'));
    cluster = await MemberCluster.make(directory, 3);
    const checks = { initialCorruptCheck: true, corruptCheckMs: 20 };
    for (const name of names) cluster.reconfigure(name, checks);
    await cluster.start(...names);
    client = new EtcdClient({ endpoints: [cluster.url('n1')], timeoutMs: 10_000 });
  });
  afterEach(async () => {
    client.close();
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  });

  const alarms = async () => {
    const getRequest = { action: 0, memberID: 0n, alarm: AlarmType.NONE };
    return (await untilOk(() => client.call(MaintenanceService.alarm, getRequest))).value.alarms;
  };

  it('fail to start, or raise the CORRUPT alarm, when their data was changed on disk', async () => {
    for (let i = 0; i < 30; i++) {
      await untilOk(() => client.put({ key: a, value: `${i}` }));
      if (i === 15) await untilOk(() => client.compact({ revision: 10 }));
    }
    expect(await alarms()).toEqual([]);
    expect(cluster.logLines.join('')).not.toContain('hashes must match');
    const { dataDir } = cluster.config('n3');
    const id = cluster.member('n3').driver.node.id;
    await cluster.stop('n3');
    await damageOnDisk(join(dataDir, 'member', 'state'));
    await expect(cluster.start('n3')).rejects.toThrow(CorruptStateError);
    expect(await alarms()).toEqual([]);
    cluster.reconfigure('n3', { initialCorruptCheck: false });
    await cluster.start('n3');
    for (;;) {
      const raised = await alarms();
      if (raised.length === 0) continue;
      expect(raised).toEqual([{ memberID: BigInt(id), alarm: AlarmType.CORRUPT }]);
      break;
    }
    const corruptError = { code: 'dataLoss', error: 'etcdserver: corrupt cluster' };
    expect(await client.put({ key: a, value: a })).toMatchObject(corruptError);
    expect((await untilOk(() => client.range({ key: a }))).value.count).toBe(1);
  });
});

/** Damages a value through the storage engine's API, so the database file itself stays valid. */
async function damageOnDisk(path: string): Promise<void> {
  const lmdb = await loadLmdb();
  if ('missing' in lmdb) throw new Error(lmdb.missing);
  const state = new StateDirectory(lmdb, path);
  const store = new OverlayStore(state.open(), {
    failed: (error) => {
      throw error;
    },
  });
  flipStoredBit(store);
  store.durability.syncNow();
  store.close();
  await state.closed();
}
