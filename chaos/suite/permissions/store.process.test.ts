/** Tests how `GuardedStore` handles requests whose response is lost or late. */
import { op } from '../../../src/history';
import type { Applied, Command } from '../../../src/reference/kv';
import { NotServed } from '../../../src/reference/member/notServed';
import { startGrpcServer } from '../../../src/reference/server/services';
import { SoloBackend } from '../../../src/reference/server/services/testing/soloBackend';
import { stageAt } from '../../stage/testing';
import { GuardedStore } from './store';

/** Applies the puts of user u, but responds with a timeout. */
class TimeoutBackend extends SoloBackend {
  override async propose(command: Command): Promise<Applied> {
    const applied = await super.propose(command);
    const isFromUser = command.kind === 'as' && command.login.user === 'u';
    if (isFromUser) throw new NotServed('timeout', false, 'no answer in time');
    return applied;
  }
}

test('the auth fixture undoes a request that was applied but got no response', async () => {
  const server = await startGrpcServer(new TimeoutBackend(), { host: '127.0.0.1', port: 0 });
  const stage = await stageAt(server.port, 'lost');
  try {
    const store = new GuardedStore(stage);
    await store.begin();
    await store.addRole('r', [{ access: 'readwrite', key: 'a', end: 'b' }]);
    await store.addUser('u', ['r']);
    const before = await store.contents();
    const result = await store.send('u', op.put('a', 'new'));
    expect(result.type).toBe('lost');
    expect(await store.contents()).toBe(before);
  } finally {
    await stage.close();
    await server.close();
  }
});

test('the auth fixture counts a watch as denied even if the denial is late', async () => {
  await using stage = await stageAt(1, 'late');
  jest.spyOn(stage.client, 'watch').mockImplementation((handlers) => {
    const deny = () => handlers.onEnd({ code: 'permissionDenied', error: 'permission denied' });
    return { create: () => setTimeout(deny, 400), close: () => undefined } as never;
  });
  const store = new GuardedStore(stage);
  const result = await store.send(undefined, { f: 'watch', key: 'a', value: {} });
  expect(result.type).toBe('denied');
});
