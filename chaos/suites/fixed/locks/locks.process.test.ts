/** Checks lock clients against the lock rules, on a correct store and on a faulty one. */
import { EtcdClient } from '../../../../src/etcd/client';
import { startGrpcServer, type ReadView } from '../../../../src/reference/server/services';
import { SoloBackend } from '../../../../src/reference/server/services/testing/soloBackend';
import { Random } from '../../../time/random';
import { LockUser, checkLockUsers } from './locks';

const USER_COUNT = 4;
const OPERATIONS_MIN = 8;

/** A faulty store in which the search for older lock keys finds none, so no client waits. */
class NoWaitBackend extends SoloBackend {
  override get view(): ReadView {
    const view = super.view;
    return {
      ...view,
      readTxn: (request) => {
        const result = view.readTxn(request);
        return { ...result, responses: result.responses.slice(0, 1) };
      },
    };
  }
}

/** A client for which every second guarded write fails, as if its member had been killed. */
class FlakyClient extends EtcdClient {
  private txnCount = 0;

  override txn(...args: Parameters<EtcdClient['txn']>): ReturnType<EtcdClient['txn']> {
    if (++this.txnCount % 2 === 0) return super.txn(...args);
    return Promise.resolve({ type: 'info', code: 'unavailable', error: 'no answer' });
  }
}

/**
 * A client that delays guarded writes until every user has sent one. There are more users than
 * locks, so two of them then hold the same lock.
 */
class OverlappingClient extends EtcdClient {
  private readonly waiters: (() => void)[] = [];

  override async txn(...args: Parameters<EtcdClient['txn']>): ReturnType<EtcdClient['txn']> {
    await new Promise<void>((resume) => {
      if (this.waiters.push(resume) >= USER_COUNT) for (const waiter of this.waiters) waiter();
    });
    return super.txn(...args);
  }
}

async function verdictOn(backend: SoloBackend, Client = EtcdClient): Promise<string> {
  const server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0 });
  const client = new Client({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
  // With a generator for each user, what a user does is independent of the order of responses.
  const users = Array.from(
    { length: USER_COUNT },
    (_, i) => new LockUser(client, new Random(`user ${i}`), i),
  );
  await Promise.all(
    users.map(async (user) => {
      while (user.operations.length < OPERATIONS_MIN) await user.turn();
    }),
  );
  client.close();
  await server.close();
  const result = checkLockUsers(users);
  return result.verdict === 'fail' ? result.expected : result.verdict;
}

test('the lock checks pass on a correct store', async () => {
  expect(await verdictOn(new SoloBackend())).toBe('ok');
});

test('the lock checks pass when a holder releases its lock after a failed write', async () => {
  expect(await verdictOn(new SoloBackend(), FlakyClient)).toBe('ok');
});

test('the lock checks fail if a store grants a lock that another client holds', async () => {
  const verdict = await verdictOn(new NoWaitBackend(), OverlappingClient);
  expect(verdict).toBe('Two clients never hold a lock at once');
});
