/** For each situation without a reliable released bug: a defect of its kind in the reference. */
import { pairSituations } from '../durability/pairs';
import type { PlantedDefect } from './plants';

export interface Plant {
  /** Completes the sentence "The situation fails on a member that ...". */
  readonly what: string;
  readonly patches: readonly PlantedDefect[];
  /** The kinds in the signatures of its findings. Default: one finding, of the situation's own. */
  readonly kinds?: readonly string[];
  readonly electionMs?: number;
}

const patchOf =
  (module: string, className: string) =>
  (method: string, first: string): PlantedDefect => ({ module, className, method, first });

const machine = patchOf('kv/stateMachine', 'StateMachine');
const backend = patchOf('server/assembly/memberBackend', 'MemberBackend');
const view = (first: string): PlantedDefect => machine('startRange', first);
const hub = patchOf('kv/watch/watchHub', 'WatchHub');
const stream = patchOf('kv/watch/watchStream', 'KvWatchStream');
const lessor = patchOf('kv/lease', 'Lessor');
const queue = patchOf('server/services/keyQueue', 'KeyQueue');
const proposal = (first: string): PlantedDefect =>
  backend('propose', `const command = given[0].command ?? given[0]; ${first}`);
const unchecked = (condition: string): PlantedDefect =>
  patchOf('kv/access/localChecks', '')('localRejection', `if (${condition}) return;`);

const plant = (what: string, ...patches: readonly PlantedDefect[]): Plant => ({ what, patches });
const ofKinds = (kinds: readonly string[], rest: Plant): Plant => ({ ...rest, kinds });

/** For a situation that an election on a busy machine would make inconclusive. */
const steady = (rest: Plant): Plant => ({ ...rest, electionMs: 8_000 });

/** Returns code that uses CPU time. A busy machine does not shorten it. */
const burn = (microseconds: string): string =>
  `const spent = () => Object.values(process.cpuUsage()).reduce((a, b) => a + b);
  for (const end = spent() + ${microseconds}; spent() < end; );`;

const skipsQuorum = plant(
  'reads without a quorum',
  backend('linearizableRead', 'return Promise.resolve();'),
);
const keepsStreams = plant('keeps closed watch streams', hub('closed', 'return;'));
const cachesRenewals = plant(
  'renews the leases that it has once renewed without asking',
  backend(
    'queryLease',
    `return ((this.known ??= {})[given[0] + given[1]] ??= right.apply(this, given));`,
  ),
);
const remembersLoss = plant(
  'cannot grant a lease again that it has once failed to revoke',
  machine('revoke', 'if (given[0] === 4n && !this.lease(4n)) this.lost = 4n;'),
  machine('grant', 'if (given[0] === this.lost) given[0] = 0n;'),
);
const silentAfterRestart = plant(
  'sends no deletions to watches after a restart',
  stream(
    'toFragments',
    `const events = given[0].events.filter(({ kv }) => kv.version > 0);
    if (isRestarted) given[0] = { ...given[0], events };`,
  ),
);

const watchPlants: Readonly<Record<string, Plant>> = {
  'watch-from-compaction': ofKinds(['left-behind'], keepsStreams),
  'watch-from-minus-one': plant(
    'skips past events once a watch has had a negative start',
    hub(
      'create',
      `this.isBroken ||= given[1].startRevision < 0;
      if (this.isBroken) given[1] = { ...given[1], startRevision: 0 };`,
    ),
  ),
  'progress-while-behind': plant(
    'reports progress after the first batch of past events',
    stream('offerPage', 'if (given[0].next > 2) this.progress(-1n, given[1], true);'),
  ),
  'progress-at-intervals': plant(
    'repeats its first progress notification',
    hub(
      'create',
      `const [stream, { watchId, progressNotify }] = given, { revision } = this;
      if (progressNotify) setInterval(() => stream.progress(watchId, revision, false), 100);`,
    ),
  ),
  'hundreds-of-watches': plant(
    'gives wrong past events to the watches of a stream beyond 512',
    stream('offerPage', 'if (given[0].id > 512n) given[2] = given[2].map(() => given[2].at(-1));'),
  ),
  'hundreds-of-late-watches': plant(
    'cancels only 512 compacted watches of a stream',
    hub('cancelCompacted', 'if (given[0].id > 512n) { given[0].next = this.revision; return; }'),
  ),
  'fragmented-watch-answers': plant(
    'marks the last fragment as incomplete',
    stream(
      'toFragments',
      'return right.apply(this, given).map((one) => ({ ...one, fragment: true }));',
    ),
  ),
  'previous-values-after-a-compaction': plant(
    'reads no previous values after a compaction',
    machine(
      'history',
      'if (this.compactedRevision > 0) given[1] = { ...given[1], prevKv: false };',
    ),
  ),
  'watch-ids-used-again': plant(
    'sends an old event to the next watch with the id',
    stream(
      'push',
      `if (given[0].kind === 'events')
      given[0] = { ...given[0], events: (this.firstEvents ??= given[0].events) };`,
    ),
    stream('uncount', 'this.events = this.bytes = 0; return;'),
  ),
  'watch-resumed-after-many-changes': ofKinds(
    ['missed'],
    plant(
      'keeps 64 revisions for watches',
      machine('history', 'given[0] = Math.max(given[0], this.revision - 64);'),
    ),
  ),
  'watches-after-errors': ofKinds(
    ['watch-after-canceled', 'watch-after-bad-cancellation'],
    plant('also cancels another watch', stream('cancel', 'right.call(this, 0n);')),
  ),
  'streams-after-outages': ofKinds(['streams-after-restart'], silentAfterRestart),
  'proxy-streams-after-outages': ofKinds(['proxy-streams-after-restart'], silentAfterRestart),
  'events-after-refused-creations': plant(
    'stops its watches after 100 rejected creates',
    machine(
      'execute',
      `const result = right.apply(this, given);
      if (result.succeeded === false) globalThis.rejected = (globalThis.rejected ?? 0) + 1;
      return result;`,
    ),
    hub('publish', 'if (globalThis.rejected > 100) return;'),
  ),
  'events-beside-reads': plant(
    'sends no events once large reads have begun',
    view("globalThis.isReading ||= given[0].rangeEnd !== '';"),
    // Short responses keep the reads quick on a busy machine too.
    view('given[0] = { ...given[0], keysOnly: true };'),
    hub('publish', 'if (globalThis.isReading) return;'),
  ),
  'abandoned-watch-streams': keepsStreams,
  'late-watches-that-are-left': plant(
    'uncounts a compacted watch twice',
    hub('cancelCompacted', 'this.watchCount--;'),
  ),
};

const leasePlants: Readonly<Record<string, Plant>> = {
  'leases-after-errors': ofKinds(
    ['lease-after-not-found'],
    plant(
      'remembers the failed renewal of a lease that never existed',
      lessor(
        'renew',
        `if (!this.leases.has(given[0])) this.lost ??= given[0];
      if (this.lost === 4n && given[0] === 4n) return { outcome: 'notFound' };`,
      ),
    ),
  ),
  'proxy-leases-after-errors': ofKinds(['proxy-lease-after-not-found'], remembersLoss),
  'leases-while-the-leader-sleeps': plant(
    'revokes its leases after it has lost the leadership',
    backend('leaseBackend', 'globalThis.backend = this;'),
    lessor(
      'demote',
      `for (const id of this.isLeading ? this.leases.keys() : [])
      setInterval(() => backend.submit({ kind: 'leaseRevoke', id }).catch(() => {}), 500);`,
    ),
  ),
  'remaining-time-while-leaders-change': plant(
    'adds a long time to each lease when it becomes the leader',
    lessor('promote', 'given[1] = 1e9;'),
  ),
  'leases-revoked-while-renewed': plant(
    'forgets to stop renewing a revoked lease',
    backend('queryLease', "return Promise.resolve({ outcome: 'known', grantedSeconds: 60 });"),
  ),
  'renewals-at-a-cut-off-leader': cachesRenewals,
  'leases-end-after-a-restart': steady(
    plant('expires no lease after a restart', lessor('schedule', 'if (isRestarted) return;')),
  ),
  'lease-checkpoints': steady(plant('ignores checkpoints', lessor('checkpoint', 'return;'))),
  'stored-leases': plant(
    'cannot revoke a lease with a negative id',
    proposal("if (command.kind === 'leaseRevoke' && command.id < 0n) command.id = 99n;"),
  ),
  'locks-while-members-end': plant(
    'grants every lock at once after a restart',
    queue('predecessor', 'if (isRestarted) return;'),
  ),
  'locked-without-a-lease': plant(
    'grants a lock to a client that has left the queue',
    queue('predecessor', 'try { return right.apply(this, given); } catch { return; }'),
  ),
};

const costOf = (what: string, count: string): Plant =>
  plant(`walks all ${what} for each status`, backend('status', burn(count)));

const otherPlants: Readonly<Record<string, Plant>> = {
  'crash-points': ofKinds(
    ['lost'],
    plant(
      'skips the writes that it replays after a kill',
      proposal("globalThis.isServing ||= ['put', 'txn'].includes(command.kind);"),
      machine(
        'apply',
        `if (wasKilled && !globalThis.isServing && ['put', 'txn'].includes(given[0].kind)) {
          this.skip(given[1]);
          return;
        }`,
      ),
    ),
  ),
  'revision-after-a-killed-compaction': plant(
    'loses the compacted revision in a kill',
    backend(
      'linearizableRead',
      `const { machine } = this.driver, { range } = Object.getPrototypeOf(this.view);
      const lower = (read) => ({ ...read, revision: read.revision - 1 });
      if (wasKilled && machine.compactedRevision > 0)
        this.view.range = (...all) => range.apply(this.view, all).then(lower);`,
    ),
  ),
  'pages-while-one-key-changes': plant(
    'serves later pages from its newest revision',
    view('given[0] = { ...given[0], revision: 0 };'),
  ),
  'lists-while-the-database-disconnects': plant(
    'shortens its lists after it has lost its database',
    view(`this.database ??= require('node:net').connect(process.env.DATABASE_PORT, '127.0.0.1')
        .on('error', () => {}).on('close', () => (this.isCut = true)).resume();
      if (this.isCut) given[0] = { ...given[0], limit: 100 };`),
  ),

  'removed-member-asks-on': skipsQuorum,
  'progress-under-small-faults': plant(
    'serves no linearizable read after a kill',
    backend('linearizableRead', 'if (wasKilled) return new Promise(() => {});'),
  ),
  'start-up-after-a-long-history': plant(
    'computes without end after a long history',
    view('if (this.keyCount > 5_000) for (;;);'),
  ),
  'way-out-of-no-space': plant(
    'stays full for ever',
    patchOf('server/maintenance/quota', 'Quota')(
      'rejectionOf',
      `if ((given[0].command ?? given[0]).kind === 'put')
      return (this.full ??= right.apply(this, given));`,
    ),
  ),
  'stored-alarms': plant(
    'disarms only its own alarms',
    proposal(
      "if (command.kind === 'alarm' && !command.raised) command.alarm.memberId = this.memberId;",
    ),
  ),
  'stored-permissions': plant(
    'extends a permission to the end of an empty range',
    proposal(`const { permission } = command.request ?? {};
      if (permission?.key === 'test/b') permission.rangeEnd = 'test/c';`),
  ),
  'permissions-keys': plant('checks no read', unchecked("given[2].kind === 'range'")),
  'permissions-transactions': plant(
    'checks no read-only transaction',
    unchecked("given[2].kind === 'readTxn'"),
  ),
  'permissions-after-restarts': plant('checks no read after a restart', unchecked('isRestarted')),
  'permissions-after-snapshot': plant(
    'checks no read after it has received a snapshot',
    hub('restored', 'globalThis.hasSnapshot = true;'),
    unchecked('globalThis.hasSnapshot'),
  ),
  'cost-of-large-ranges': plant(
    'counts keys in cubic time',
    // The work comes in slices, so that the member keeps serving its connections.
    view('globalThis.keyCount = this.keyCount;'),
    patchOf('server/maintenance/rangeReads', 'RangeReads')(
      'read',
      `const work = (left) => {
        if (!(left >= 1)) return right.apply(this, given);
        ${burn('10_000')}
        setImmediate(work, left - 1);
      };
      if (given[0].countOnly) {
        work(globalThis.keyCount ** 3 / 16e10);
        return;
      }`,
    ),
  ),
  'cost-of-many-revisions': costOf(
    'revisions',
    'Math.max(0, this.driver.machine.bytes / 300 - 1_000)',
  ),
  'cost-of-many-leases': costOf('leases', 'this.driver.machine.leaseCount'),
  'cost-of-many-watches': costOf('watches', 'this.watches.watcherCount / 2'),
};

/** No situation looks for this defect, so only the comparison after a restart can find it. */
export const undoesLastChange = plant(
  'lists its keys without their last change after a restart',
  view(`if (isRestarted && given[0].limit > 1)
    given[0] = { ...given[0], revision: this.revision - 1 };`),
);

const pairMarks = [
  machine('compact', "mark('compaction compact');"),
  machine('restorer', "mark('snapshot');"),
  backend('defragment', "mark('defragmentation defragment');"),
  backend('snapshotFile', "mark('saving');"),
  backend('leaseBackend', "process.on('SIGCONT', () => mark('pause'));"),
  machine('snapshot', "mark('truncate');"),
];

/** The member does its damage only if both events have reached it. */
function pairPlant(name: string): Plant {
  // A member may get a compaction or a truncation as part of the snapshot.
  const events = JSON.stringify(
    name
      .replace(/^(?:kill-during-|(?:compact|truncate)-during-(?=snapshot))/, '')
      .split('-during-'),
  );
  const hasEvents = `${events}.every((one) => earlier.includes(one))`;
  const condition = name.startsWith('kill') ? `wasKilled && ${hasEvents}` : hasEvents;
  const damage = machine(
    'execute',
    `if (given[0].kind === 'put' && ${condition})
    given[0] = { kind: 'put', request: { ...given[0].request, value: Buffer.from('wrong') } };`,
  );
  return plant('stores wrong values after the operation and a restart', damage, ...pairMarks);
}

const hidesKeys = (what: string, condition: string): Plant =>
  plant(what, view(`if (${condition}) given[0] = { ...given[0], key: 'none', rangeEnd: '' };`));

/** The members share one list, since a slow follower may miss a leader, and would keep its keys. */
const recordsLeaders = patchOf('server/assembly/memberTelemetry', 'MemberTelemetry')(
  'leaderChanged',
  "if (given[0]) appendFileSync(__filename + '.leaders', given[0] + ' ');",
);
const RECORDED_LEADERS =
  "readFileSync(__filename + '.leaders', { encoding: 'utf8', flag: 'a+' }).match(/\\d+/g)";

const basicPlants: Readonly<Record<string, Plant>> = {
  'keys-after-a-restart': ofKinds(
    ['data-after-a-restart'],
    hidesKeys('has no keys after a restart', 'isRestarted'),
  ),
  'keys-after-a-kill': ofKinds(
    ['data-after-a-kill'],
    hidesKeys('has no keys after a crash', 'wasKilled'),
  ),
  'keys-after-a-failover': steady(
    plant(
      'has no keys once another member leads',
      recordsLeaders,
      ...hidesKeys('', `new Set(${RECORDED_LEADERS}).size > 1`).patches,
    ),
  ),
  'data-after-a-restart': hidesKeys('has no keys after a restart', 'isRestarted'),
  'data-after-a-power-failure': hidesKeys('has no keys after a crash', 'wasKilled'),
  'writes-at-other-members': hidesKeys('has no keys if it is m3', "process.argv.includes('m3')"),
};

export const plantedDefects: Readonly<Record<string, Plant>> = {
  ...basicPlants,
  ...watchPlants,
  ...leasePlants,
  ...otherPlants,
  ...Object.fromEntries(pairSituations.map(({ name }) => [name, pairPlant(name)])),
};

/** The situations whose planted defects are in test files of their own. */
export const ownTests: Readonly<Record<string, string>> = {
  'data-after-a-kill': '../harness/basics.process.test.ts',
  'data-after-a-compaction': '../harness/basics.process.test.ts',
  'racing-creations': '../harness/basics.process.test.ts',
  'months-in-seconds': 'longLives/longLives.system.test.ts',
  'ids-that-come-round': 'longLives/longLives.system.test.ts',
  'reads-at-a-cut-off-member': 'members/outsiders.system.test.ts',
  'member-lists-under-faults': 'members/outsiders.system.test.ts',
  'one-key-of-many': 'resources/costs.system.test.ts',
  'memory-after-much-work': '../leaks/leaks.system.test.ts',
};
