/**
 * Tests that no request or watch fails because a token expired.
 *
 * Runs against etcd from PATH and the versions that `.ci/buildEtcd` puts in the directory `ETCDS`,
 * with two-second tokens. etcd 3.4 reports a stale token differently from later versions.
 */
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { AuthService, type WatchResponse } from '../../api';
import { EtcdClient } from './etcdClient';
import { Login, type LoginTarget } from './login';
import { failure, type Ok, type RequestOutcome } from './outcome';
import { EtcdProcess } from './testing/etcdProcess';
import { withProgram } from './testing/withProgram';

const rootUser = { name: 'root', password: 'secret' };

function okWith<T>(value: T): Ok<T> {
  return { type: 'ok', value, revision: 1, memberId: 1n, clusterId: 1n, raftTerm: 1 };
}

/** A fake member that accepts only the newest token and counts logins. */
class FakeMember {
  logins = 0;
  respond: () => RequestOutcome<string> = () => okWith(`token ${this.logins}`);
  readonly target: LoginTarget = {
    endpoint: 'm1',
    authenticate: async () => {
      await new Promise(setImmediate);
      this.logins += 1;
      return this.respond();
    },
  };

  send(login: Login): Promise<RequestOutcome<string>> {
    return login.send(this.target, 10_000, async ({ token }) => {
      await new Promise(setImmediate);
      return token === `token ${this.logins}`
        ? okWith('done')
        : failure(16, 'etcdserver: invalid auth token', true);
    });
  }
}

describe('a login that clients share', () => {
  const member = new FakeMember();
  const login = new Login(rootUser);
  const sendConcurrently = () => Promise.all(Array.from({ length: 100 }, () => member.send(login)));

  test('authenticates once for all clients, and once more when the token expires', async () => {
    expect((await sendConcurrently()).every(({ type }) => type === 'ok')).toBe(true);
    expect(member.logins).toBe(1);
    member.respond = () => okWith('token 3');
    member.logins = 2;
    expect((await sendConcurrently()).every(({ type }) => type === 'ok')).toBe(true);
    expect(member.logins).toBe(3);
  });

  test('is retried after a connection failure, but not after a wrong password', async () => {
    const freshLogin = new Login(rootUser);
    member.respond = () => failure(14, 'no connection', false);
    expect(await member.send(freshLogin)).toEqual({
      type: 'fail',
      code: 'unavailable',
      error: 'login of user root at m1: no connection',
    });
    const rejection = 'etcdserver: authentication failed, invalid user ID or password';
    member.respond = () => failure(3, rejection, true);
    const rejected = { type: 'fail', error: `login of user root at m1: ${rejection}` };
    expect(await member.send(freshLogin)).toMatchObject(rejected);
    const { logins } = member;
    expect(await member.send(freshLogin)).toMatchObject(rejected);
    expect(member.logins).toBe(logins);
  });

  test('is retried by another client if the client that sent the login is closed', async () => {
    const freshLogin = new Login(rootUser);
    const target = { endpoint: 'm1', authenticate: () => Promise.reject(new Error('closed')) };
    const firstSend = freshLogin.send(target, 10_000, () => Promise.resolve(okWith('never')));
    member.respond = () => okWith(`token ${member.logins}`);
    const secondSend = member.send(freshLogin);
    expect(await firstSend).toMatchObject({ type: 'fail', code: 'cancelled' });
    expect(await secondSend).toMatchObject({ type: 'ok' });
  });
});

const directory = process.env['ETCDS'];
if (directory === undefined) it.todo('skipped: ETCDS is not set');
const etcdBuilds = directory === undefined ? [] : readdirSync(directory);
const programs = ['etcd', ...etcdBuilds.map((name) => join(directory!, name))];

function expectOk<T>(outcome: RequestOutcome<T>): Ok<T> {
  if (outcome.type !== 'ok') throw new Error(`${outcome.type} ${outcome.code}: ${outcome.error}`);
  return outcome;
}

function addUser(client: EtcdClient, user: typeof rootUser) {
  const request = { ...user, options: undefined, hashedPassword: '' };
  return client.call(AuthService.userAdd, request);
}

for (const program of programs) {
  withProgram(describe, program, ['--version'])(`${program} with tokens of two seconds`, () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-keys-'));
    const login = new Login(rootUser);
    let etcd: EtcdProcess;
    let client: EtcdClient;

    beforeAll(async () => {
      const { publicKey, privateKey } = generateKeyPairSync('rsa', {
        modulusLength: 2048,
        publicKeyEncoding: { type: 'spki', format: 'pem' },
        privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
      });
      const [publicPath, privatePath] = [join(directory, 'public'), join(directory, 'private')];
      writeFileSync(publicPath, publicKey);
      writeFileSync(privatePath, privateKey);
      const keys = `pub-key=${publicPath},priv-key=${privatePath}`;
      const token = `jwt,${keys},sign-method=RS256,ttl=2s`;
      etcd = await EtcdProcess.start(['--auth-token', token, '--bcrypt-cost', '4'], program);
      const setupClient = new EtcdClient({ endpoints: [etcd.endpoint], timeoutMs: 10_000 });
      expectOk(await addUser(setupClient, rootUser));
      expectOk(await setupClient.call(AuthService.roleAdd, { name: 'root' }));
      expectOk(await setupClient.call(AuthService.userGrantRole, { user: 'root', role: 'root' }));
      expectOk(await setupClient.call(AuthService.authEnable, {}));
      setupClient.close();
      client = new EtcdClient({ endpoints: [etcd.endpoint], login, timeoutMs: 10_000 });
    });

    afterAll(async () => {
      client.close();
      await etcd.close();
      rmSync(directory, { recursive: true });
    });

    /** Opens a watch and returns its responses up to the first one with an event. */
    async function watchFirstEvent(key: string, startRevision: number): Promise<WatchResponse[]> {
      const responses: WatchResponse[] = [];
      await new Promise<void>((resolve, reject) => {
        const stream = client.watch({
          onResponse: (response) => {
            responses.push(response);
            if (response.events.length > 0 || response.canceled) {
              resolve();
              stream.close();
            }
          },
          onEnd: ({ error }) => reject(new Error(error)),
        });
        stream.create({ key, revision: startRevision });
      });
      return responses;
    }

    test('writes succeed while tokens expire and users are added', async () => {
      const sessions = new Set<unknown>();
      const write = async (): Promise<void> => {
        expectOk(await client.put({ key: 'a', value: String(sessions.size) }));
        sessions.add(login.current);
      };
      // Only the expiry of a token, after two seconds, can start the second and third session.
      while (sessions.size < 3) await write();
      for (let i = 0; i < 3; i++) {
        expectOk(await addUser(client, { name: `user ${i}`, password: 'x' }));
        await write();
      }
      expect(sessions.size).toBeGreaterThan(3);
    });

    test('watch and keep-alive streams start with a valid token', async () => {
      const { revision } = expectOk(await client.put({ key: 'watched', value: '1' }));
      const lease = expectOk(await client.leaseGrant({ ttlSeconds: 60 })).value.lease;
      const oldSession = login.current;
      // Adding a user invalidates the token, and `login` does not know that yet.
      const admin = new EtcdClient({ endpoints: [etcd.endpoint], login: new Login(rootUser) });
      expectOk(await addUser(admin, { name: 'late', password: 'x' }));
      admin.close();
      const responses = await watchFirstEvent('watched', revision);
      expect(responses.some(({ canceled }) => canceled)).toBe(false);
      expect(responses.at(-1)!.events[0]!.kv!.value.toString()).toBe('1');
      expect(login.current).not.toBe(oldSession);
      expect(expectOk(await client.leaseKeepAlive(lease)).value.ttlSeconds).toBe(60);
    });

    test('a wrong password fails the request with a login error', async () => {
      const wrongLogin = new Login({ name: 'root', password: 'guess' });
      const wrongClient = new EtcdClient({ endpoints: [etcd.endpoint], login: wrongLogin });
      const outcome = await wrongClient.put({ key: 'a', value: '' }, { timeoutMs: 10_000 });
      wrongClient.close();
      expect(outcome).toEqual({
        type: 'fail',
        code: 'invalidArgument',
        error:
          `login of user root at ${etcd.endpoint}: ` +
          'etcdserver: authentication failed, invalid user ID or password',
      });
    });
  });
}
