/** Checks lock clients against the lock rules, on a correct store and on a faulty one. */
import { EtcdClient } from '../../../src/client';
import { startGrpcServer, type ReadView } from '../../../src/reference/server/services';
import { SoloBackend } from '../../../src/reference/server/services/testing/soloBackend';
import { Random } from '../../random';
import { pause } from '../../wait';
import { checkLockUsers, LockUser } from './lockUsers';

const USER_COUNT = 4;
const OPERATIONS_MIN = 8;
const HOLD_MS = 20;
const ROUNDS_MAX = 20;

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

/** A client that holds each lock for a while, so that others can acquire it at the same time. */
class SlowClient extends EtcdClient {
  override txn(...args: Parameters<EtcdClient['txn']>): ReturnType<EtcdClient['txn']> {
    return pause(HOLD_MS).then(() => super.txn(...args));
  }
}

async function verdictOn(backend: SoloBackend, Client = EtcdClient, round = 0): Promise<string> {
  const server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0 });
  const client = new Client({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
  const random = new Random(`locks ${round}`);
  const users = Array.from({ length: USER_COUNT }, (_, i) => new LockUser(client, random, i));
  await Promise.all(users.map((user) => user.work(() => user.operations.length >= OPERATIONS_MIN)));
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
  // Retry, since it depends on timing whether two clients hold the lock at the same time.
  let verdict = 'ok';
  for (let round = 0; verdict === 'ok' && round < ROUNDS_MAX; round++) {
    verdict = await verdictOn(new NoWaitBackend(), SlowClient, round);
  }
  expect(verdict).toBe('Two clients never hold a lock at once');
});
