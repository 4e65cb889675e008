/** Tests of locks and elections in which members are killed or a waiting client loses its lease. */
import { ElectionService, LockService } from '../../../src/api';
import type { RequestOutcome } from '../../../src/client';
import { violation, pass, hasResponse, noVerdict, type TestVerdict, type Stage } from '../../stage';
import { withAftermathChecks } from '../resources/aftermath';
import type { Situation } from '../situation';
import { checkLockUsers, LockUser } from './lockUsers';

const USER_COUNT = 6;
const FAULT_COUNT = 4;
const FAULT_EVERY_MS = 2_500;

const locksUnderKills: Situation = {
  name: 'locks-while-members-end',
  promise: 'Locks and elections have one holder at a time, even while members are killed',
  failureTitle: 'A lock or an election was not safe while members were killed',
  category: 'locks',
  trigger: 'fault',
  isSentByKubernetes: false,
  needs: ['kill', 'ownStore'],
  seconds: 15,
  run: async (stage) => {
    const { client, cluster, names, random } = stage;
    // Skip the test at once on a store that has no locks.
    await stage.retried(() => client.call(LockService.unlock, { key: Buffer.from('none') }));
    const users = Array.from({ length: USER_COUNT }, (_, i) => new LockUser(client, random, i));
    let isOver = false;
    const working = Promise.all(users.map((user) => user.work(() => isOver)));
    try {
      for (let i = 0; i < FAULT_COUNT; i += 1) {
        await stage.sleep(FAULT_EVERY_MS);
        const leader = random.chance(0.5) ? await cluster.leader() : undefined;
        const name = leader ?? random.pick(names);
        await stage.restart([name], 'kill');
      }
      await stage.untilHealed();
      await stage.sleep(FAULT_EVERY_MS);
    } finally {
      isOver = true;
      await working;
    }
    return checkLockUsers(users);
  },
};

interface Service {
  readonly name: string;
  readonly promise: string;
  readonly failureTitle: string;
  readonly acquire: (stage: Stage, lease: bigint) => Promise<RequestOutcome<object>>;
}

const WAIT_MS = 10_000;
const name = Buffer.from('q');

const services: readonly Service[] = [
  {
    name: 'locked-without-a-lease',
    promise: 'No client acquires a lock after losing its lease',
    failureTitle: 'A client acquired a lock after its lease had been revoked',
    acquire: ({ client }, lease) =>
      client.call(LockService.lock, { name, lease }, { timeoutMs: WAIT_MS }),
  },
  {
    name: 'elected-without-a-lease',
    promise: 'No candidate is elected after losing its lease',
    failureTitle: 'A candidate won an election after its lease had been revoked',
    acquire: ({ client }, lease) => {
      const request = { name, lease, value: Buffer.from('v') };
      return client.call(ElectionService.campaign, request, { timeoutMs: WAIT_MS });
    },
  },
];

async function runLostLease(stage: Stage, { acquire }: Service): Promise<TestVerdict> {
  const { client } = stage;
  const leases = ['1', '2'];
  for (const id of leases) {
    await stage.done(client.leaseGrant({ lease: id, ttlSeconds: 600 }));
  }
  await stage.done(acquire(stage, 1n));
  const waiting = acquire(stage, 2n);
  // Once its key exists, the second client is queued behind the first.
  await stage.retried(async () => {
    const read = await client.range({ key: 'q/2' });
    const isQueued = read.type !== 'ok' || read.value.kvs.length > 0;
    return isQueued ? read : { type: 'info', code: 'unavailable', error: 'not queued yet' };
  });
  await stage.done(client.leaseRevoke('2'));
  await stage.done(client.deleteRange({ key: 'q/1' }));
  const outcome = await waiting;
  if (outcome.type === 'ok') {
    return violation("success, although the caller's lease is gone", 'an error', { step: outcome });
  }
  return hasResponse(outcome) ? pass({ refusals: 1 }) : noVerdict(`no response: ${outcome.error}`);
}

export const lockSituations: readonly Situation[] = [
  withAftermathChecks(locksUnderKills),
  ...services.map((service) =>
    withAftermathChecks({
      name: service.name,
      promise: service.promise,
      failureTitle: service.failureTitle,
      category: 'locks',
      trigger: 'client',
      isSentByKubernetes: false,
      needs: ['ownStore'],
      clusterOptions: { memberCount: 1 },
      seconds: 3,
      run: (stage) => runLostLease(stage, service),
    }),
  ),
];
