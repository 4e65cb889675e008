/** Tests that a member enforces role changes made while it was down, once it has caught up. */
import { op } from '../../../src/history';
import {
  violation,
  pass,
  inParallel,
  noVerdict,
  Unsupported,
  type TestVerdict,
  type Stage,
} from '../../stage';
import { waitFor } from '../../wait';
import type { Situation } from '../situation';
import { nonLeaders } from '../snapshots/leftBehind';
import { Matrix } from './matrix';
import { GuardedStore } from './store';
import { PERM_TYPE_LEGEND } from './describeGrants';

interface Downtime {
  readonly rounds: number;
  /** Number of entries written while the member is down. */
  readonly entries: number;
}

const REQUESTS_PER_ROUND = 30;
const CHANGES_PER_ROUND = 4;
const RESTART_LIMIT_MS = 20_000;
const WRITERS_COUNT = 100;

async function runDowntime(stage: Stage, downtime: Downtime): Promise<TestVerdict> {
  // Pick the follower before auth is on, and not the first member, which gets root's requests.
  const endpoint = (await nonLeaders(stage)).find((index) => index !== 0);
  if (endpoint === undefined) throw new Unsupported('the test needs a second member');
  const name = stage.names[endpoint]!;
  const accessMatrix = await Matrix.begin(stage);
  for (let round = 0; round < downtime.rounds; round++) {
    await stage.cluster.kill(name);
    for (let i = 0; i < CHANGES_PER_ROUND; i++) await accessMatrix.changeRole();
    await inParallel(downtime.entries, WRITERS_COUNT, () => accessMatrix.store.restore());
    const written = downtime.entries === 0 ? '' : `${downtime.entries} writes, `;
    stage.note(`${written}${CHANGES_PER_ROUND} role changes are omitted from this trace`);
    await stage.cluster.start(name);
    await waitFor(async () => (await accessMatrix.store.contents(endpoint), true), {
      what: `${name} to respond to root`,
      limitMs: RESTART_LIMIT_MS,
      signal: stage.signal,
    });
    const failure = await accessMatrix.sendRequests('keys', REQUESTS_PER_ROUND, endpoint);
    if (failure !== undefined) return failure;
  }
  return pass(accessMatrix.counts);
}

/** Tests that all members deny a transaction, including those that do not serve its client. */
async function runDeniedTxn(stage: Stage): Promise<TestVerdict> {
  const store = new GuardedStore(stage);
  await store.begin();
  stage.restartTrace();
  stage.note(PERM_TYPE_LEGEND);
  await store.addRole('r', [{ access: 'readwrite', key: 'd' }]);
  await store.addUser('u', ['r']);
  const before = await store.contents();
  const endpoint = stage.random.integer(stage.names.length);
  const request = op.txn({
    success: [op.put('d', 'new'), op.range('a')],
  });
  const { type, text } = await store.send('u', request, endpoint);
  if (type !== 'denied') return noVerdict(`the transaction was not denied: ${text}`);
  const original = new Set(before.split('\n'));
  for (const [member, name] of stage.names.entries()) {
    const changed = (await store.contents(member)).split('\n').find((line) => !original.has(line));
    if (changed !== undefined) {
      return violation(`denied, but ${name} has ${changed}`, 'no change', {
        step: store.lastRequest,
      });
    }
  }
  return pass({ members: stage.names.length });
}

export const memberSituations: readonly Situation[] = [
  {
    name: 'permissions-refused-transactions',
    promise: 'A denied transaction changes nothing on any member',
    failureTitle: 'A transaction that was denied changed a key at some member',
    category: 'data',
    trigger: 'client',
    isSentByKubernetes: false,
    needs: ['ownStore'],
    seconds: 6,
    run: runDeniedTxn,
  },
  {
    name: 'permissions-after-restarts',
    promise: 'A restarted member enforces the role changes that it missed',
    failureTitle:
      'A member that was down while roles changed granted access that they do not permit',
    category: 'access',
    trigger: 'fault',
    isSentByKubernetes: false,
    needs: ['kill', 'ownStore'],
    clusterOptions: { partitions: false },
    seconds: 20,
    run: (stage) => runDowntime(stage, { rounds: 2, entries: 0 }),
  },
  {
    name: 'permissions-after-snapshot',
    promise: 'A member that received a snapshot enforces the roles in it',
    failureTitle: 'A member that received a snapshot granted access that the roles do not permit',
    category: 'access',
    trigger: 'fault',
    isSentByKubernetes: false,
    needs: ['kill', 'ownStore', 'leader'],
    // etcd keeps 5,000 entries whatever these options say, so write more to force a snapshot.
    clusterOptions: { snapshotCount: 100, catchUpEntries: 100, partitions: false },
    seconds: 40,
    run: (stage) => runDowntime(stage, { rounds: 1, entries: 5_600 }),
  },
];
