/** Tests locks and elections through a client, on a state machine without consensus. */
import { AuthService, ElectionService, type LeaderResponse, type LockResponse } from '../../../api';
import { EtcdClient, FROM_KEY, type RequestOutcome } from '../../../etcd/client';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { WaitingClient, type PendingCall } from './testing/lockClient';
import { SoloBackend } from './testing/soloBackend';

const leases = ['1', '2', '3', '4'];
const WAITING_MAX = 3;

function value<T>(outcome: RequestOutcome<T>): T {
  if (outcome.type !== 'ok') throw new Error(`${outcome.type} ${outcome.code}: ${outcome.error}`);
  return outcome.value;
}

describe('the Lock and Election services', () => {
  let backend: SoloBackend;
  let server: RunningGrpcServer;
  let client: EtcdClient;
  let clients: WaitingClient;
  const internalErrors: unknown[] = [];

  beforeEach(async () => {
    backend = new SoloBackend();
    internalErrors.length = 0;
    server = await startGrpcServer(backend, {
      host: '127.0.0.1',
      port: 0,
      maxWaitingCalls: WAITING_MAX,
      onDefect: (error) => internalErrors.push(error),
    });
    const endpoint = `127.0.0.1:${server.port}`;
    client = new EtcdClient({ endpoints: [endpoint], timeoutMs: 10_000 });
    clients = new WaitingClient(endpoint);
    for (const id of leases) value(await client.leaseGrant({ lease: id, ttlSeconds: 600 }));
  });

  afterEach(async () => {
    clients.close();
    client.close();
    await server.close();
    expect(internalErrors).toEqual([]);
  });

  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await new Promise((resolve) => setImmediate(resolve));
  };

  /** Starts a call, and resolves once it has put its key and is waiting for its predecessor. */
  const startBlocked = async <T>(start: () => PendingCall<T>): Promise<PendingCall<T>> => {
    const { watcherCount } = backend.watches;
    const call = start();
    await until(() => backend.watches.watcherCount === watcherCount + 2);
    return call;
  };

  const keysOf = (lease: bigint) => backend.machine.leaseKeys(lease);
  const keyIs = (key: string): Partial<LockResponse> => ({ key: Buffer.from(key) });

  test('grant a lock in the order of the requests', async () => {
    expect(await clients.lock('l', 1n).result).toMatchObject(keyIs('l/1'));
    expect(await clients.lock('l', 1n).result).toMatchObject(keyIs('l/1'));
    const secondLock = await startBlocked(() => clients.lock('l', 2n));
    const thirdLock = await startBlocked(() => clients.lock('l', 3n));
    value(await client.leaseRevoke('1'));
    expect(await secondLock.result).toMatchObject(keyIs('l/2'));
    expect(thirdLock.isSettled).toBe(false);
    value(await client.deleteRange({ key: 'l/2' }));
    expect(await thirdLock.result).toMatchObject(keyIs('l/3'));
  });

  test('remove the keys, leases and watches of disconnected clients', async () => {
    await clients.lock('l', 1n).result;
    const calls = [
      await startBlocked(() => clients.lock('l', 2n)),
      await startBlocked(() => clients.lock('l', 0n)),
      await startBlocked<unknown>(() => clients.campaign('l', 3n, 'v')),
    ];
    for (const call of calls) call.hangUp();
    await until(() => backend.machine.leaseCount === leases.length);
    await until(() => [2n, 3n].every((lease) => keysOf(lease).length === 0));
    expect(backend.watches.streamCount).toBe(0);
    expect(keysOf(1n)).toEqual(['l/1']);
    // The canceled calls no longer count towards the limit on waiting calls.
    await startBlocked(() => clients.lock('l', 2n));
  });

  test('fail a waiting call when its lease is revoked', async () => {
    await clients.lock('l', 1n).result;
    const lock = await startBlocked(() => clients.lock('l', 2n));
    const candidate = await startBlocked(() => clients.campaign('l', 3n, 'v'));
    value(await client.leaseRevoke('2'));
    value(await client.leaseRevoke('3'));
    expect(await lock.result).toBe('mutex: session is expired');
    expect(await candidate.result).toBe('election: not leader');
  });

  test('reject a call when too many calls are already waiting', async () => {
    await clients.lock('l', 1n).result;
    for (const lease of [2n, 3n, 4n]) await startBlocked(() => clients.lock('l', lease));
    expect(await clients.lock('l', 0n).result).toBe('etcdserver: too many requests');
    expect(backend.machine.leaseCount).toBe(leases.length);
  });

  test('fail waiting calls when the member stops, but keep their keys', async () => {
    await clients.lock('l', 1n).result;
    const lock = await startBlocked(() => clients.lock('l', 2n));
    const closed = server.close();
    expect(await lock.result).toBe('etcdserver: server stopped');
    await closed;
    expect(keysOf(2n)).toEqual(['l/2']);
  });

  test('check each waiting call against the permissions of its own user', async () => {
    const auth = (method: string, request: object) =>
      client.call(AuthService[method as 'userAdd'], request as never).then(value);
    for (const user of ['root', 'u', 'v']) {
      await auth('userAdd', { name: user, password: user, hashedPassword: '', options: undefined });
      await auth('roleAdd', { name: user });
      await auth('userGrantRole', { user, role: user });
      const key = Buffer.from(`${user}/`);
      const perm = { permType: 2, key, rangeEnd: Buffer.from(`${user}0`) };
      if (user !== 'root') await auth('roleGrantPermission', { name: user, perm });
    }
    await auth('authEnable', {});
    const token = async (name: string) =>
      value(await client.authenticate({ name, password: name }));
    const [u, v, root] = [await token('u'), await token('v'), await token('root')];
    expect(await clients.lock('u', 1n, v).result).toBe('etcdserver: permission denied');
    expect(await clients.lock('u', 1n).result).toBe('etcdserver: user name is empty');
    await clients.lock('u', 1n, u).result;
    await clients.lock('v', 2n, v).result;
    const waitingU = await startBlocked(() => clients.lock('u', 3n, u));
    const waitingV = await startBlocked(() => clients.lock('v', 4n, v));
    // An auth change invalidates older logins, but not a call that was already admitted.
    value(await client.call(AuthService.roleAdd, { name: 'new' }, { token: root }));
    value(await client.deleteRange({ key: 'v/2' }, { token: root }));
    expect(await waitingV.result).toMatchObject(keyIs('v/4'));
    waitingU.hangUp();
    await until(() => keysOf(3n).length === 0);
  });

  test('send observers every leader and every proclaimed value', async () => {
    const stream = clients.elections.observe({ name: Buffer.from('e') });
    const observed: string[] = [];
    stream.on('data', ({ kv }: LeaderResponse) =>
      observed.push(`${kv!.key.toString()}=${kv!.value.toString()}`),
    );
    stream.on('error', () => undefined);
    await until(() => backend.watches.streamCount === 1);
    const campaignResult = await clients.campaign('e', 1n, 'a').result;
    const { leader } = campaignResult as Exclude<typeof campaignResult, string>;
    await until(() => observed.length === 1);
    const nextCampaign = await startBlocked(() => clients.campaign('e', 2n, 'b'));
    const newValue = Buffer.from('c');
    value(await client.call(ElectionService.proclaim, { leader, value: newValue }));
    value(await client.call(ElectionService.resign, { leader }));
    await nextCampaign.result;
    await until(() => observed.length === 3);
    expect(observed).toEqual(['e/1=a', 'e/1=c', 'e/2=b']);
    const late = await client.call(ElectionService.proclaim, { leader, value: newValue });
    expect(late).toMatchObject({ error: 'election: not leader' });
    stream.cancel();
    await until(() => backend.watches.streamCount === 0);
    value(await client.deleteRange({ key: 'e', end: FROM_KEY }));
    const noLeader = await client.call(ElectionService.leader, { name: Buffer.from('e') });
    expect(noLeader).toMatchObject({ error: 'election: no leader' });
  });
});
