// Loaded through NODE_OPTIONS. Injects the defect named by DEFECT into each reference member.
const { existsSync } = require('node:fs');
const nodePath = require('node:path');

function classOf(path, name) {
  return require(nodePath.join(nodePath.dirname(process.argv[1]), '../reference', path))[name]
    .prototype;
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
  neverSendsSnapshots() {
    classOf('member/snapshots/snapshotSender', 'SnapshotSender').start = () => undefined;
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
