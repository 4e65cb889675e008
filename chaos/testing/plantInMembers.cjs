// Loaded through NODE_OPTIONS. Injects the defect named by DEFECT into each reference member.
const { existsSync } = require('node:fs');
const nodePath = require('node:path');

function classOf(path, name) {
  return require(nodePath.join(nodePath.dirname(process.argv[1]), '../reference', path))[name]
    .prototype;
}

/** Calls `intercept` with the instance and the arguments before each call of a method. */
function before(prototype, name, intercept) {
  const method = prototype[name];
  prototype[name] = function (...args) {
    intercept(this, ...args);
    return method.apply(this, args);
  };
}

/** Calls `intercept` before each put is applied. It drops the put by returning true. */
function beforePut(intercept) {
  const machine = classOf('kv/stateMachine', 'StateMachine');
  const { apply } = machine;
  machine.apply = function (command, index) {
    if (command.kind === 'put' && intercept(command)) return void this.skip(index);
    return apply.call(this, command, index);
  };
}

const defects = {
  // As in etcd-io/etcd#13766, a restarted member believes that it has applied an entry already.
  skipsEntryAfterRestart() {
    let isPending = existsSync(process.argv[process.argv.indexOf('--data-dir') + 1]);
    beforePut(() => {
      const isSkipped = isPending;
      isPending = false;
      return isSkipped;
    });
  },
  neverSyncsLog() {
    classOf('storage/logStore', 'LogStore').sync = (done) => void setImmediate(() => done());
  },
  keepsLogByEntries() {
    const log = classOf('storage/logStore', 'LogStore');
    const { windowStart } = log;
    log.windowStart = function (entries) {
      return windowStart.call(this, entries, Infinity);
    };
  },
  neverSendsSnapshots() {
    classOf('member/snapshots/snapshotSender', 'SnapshotSender').start = () => undefined;
  },
  cachesLogByEntries() {
    before(classOf('storage/entryCache', 'EntryCache'), 'push', (cache) => {
      cache.bytesMax = cache.entries.length - cache.head < 5000 ? Infinity : cache.bytes;
    });
  },
  // Either of these two limits would bound the queue to a follower.
  queuesWithoutLimit() {
    Object.defineProperty(classOf('raft/inflights', 'Inflights'), 'full', { value: false });
    before(classOf('transport/peerLink', 'PeerLink'), 'send', ({ raftQueue }) => {
      raftQueue.bytesMax = Infinity;
    });
  },
  buffersWholeSnapshot() {
    const receiver = classOf('member/snapshots/snapshotReceiver', 'SnapshotReceiver');
    before(receiver, 'receive', ({ incoming }, { data }) => {
      if (incoming) (incoming.chunks ??= []).push(Buffer.from(data));
    });
  },
  doesNotClaimSnapshot() {
    classOf('member/snapshots/snapshotInstaller', 'SnapshotInstaller').settle = function ({
      index,
    }) {
      this.pruneFiles(index);
    };
  },
  // The damage comes after the snapshot was verified, so the member's hash stays right.
  damagesValuesOfSnapshot() {
    before(classOf('kv/restorer', 'Restorer'), 'flush', ({ ops }) => {
      for (const { value } of ops) if (value.length > 2000) value[1000] ^= 1;
    });
  },
  ignoresLeasesOfSnapshot() {
    // The first call comes from the start of the member, and each later one from a snapshot.
    before(classOf('member/leases/leases', 'Leases'), 'restored', (leases) => {
      leases.restored = () => undefined;
    });
  },
  remembersEveryPut() {
    const puts = [];
    // In a store that has users, each command is wrapped in one that names its caller.
    before(classOf('kv/stateMachine', 'StateMachine'), 'apply', (_, outer) => {
      const { kind } = outer.command ?? outer;
      if (kind === 'put') puts.push({ kind });
    });
  },
  keepsEveryEntryInMemory() {
    const log = [];
    beforePut(({ request }) => void log.push(Buffer.from(request.value)));
  },
};

// Inject the defect only into members; Jest and cleanup processes inherit NODE_OPTIONS too.
if (process.argv[2] === 'serve') {
  require('../../src/packaging/testing/unbundled.cjs');
  defects[process.env.DEFECT]();
}
