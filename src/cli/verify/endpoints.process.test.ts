/** Endpoints that are unreachable or need a login: verify reports the reason. */
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { status } from '@grpc/grpc-js';
import { endpoints, type EndpointsOptions } from '../../../chaos';
import { EtcdProcess } from '../../etcd/client/testing/etcdProcess';
import { withProgram } from '../../etcd/client/testing/withProgram';
import { EtcdClient } from '../../etcd/client';
import { AuthService } from '../../api';
import { UsageError } from '../../base/runtime/command/usageError';
import { withAllowance } from './liveCluster';
import { parseTarget, withAccess } from './target';
import { FaultyStore, type StoreDefect } from '../../../chaos/testing/faultyStores/faultyStore';

async function start(options: EndpointsOptions): Promise<string> {
  try {
    await using running = await endpoints({ readyLimitMs: 5_000, ...options }).start();
    return `started with ${running.members().length} members`;
  } catch (error) {
    return (error as Error).message;
  }
}

function rejecting(code: status, details: string): StoreDefect {
  const error = Object.assign(new Error(details), { code, details });
  return { range: () => Promise.reject(error) };
}

async function startErrorAt(defect: StoreDefect): Promise<string> {
  const store = await FaultyStore.start(defect);
  try {
    // The store's first response decides, so a start that waits runs into the test's timeout.
    return await start({ urls: store.urls, readyLimitMs: 600_000 });
  } finally {
    await store.close();
  }
}

describe('connecting to endpoints', () => {
  it('reports a server that speaks HTTP/2 but not gRPC', async () => {
    const server = createServer((_, response) => void response.end('<h1>hello</h1>'));
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    const { port } = server.address() as AddressInfo;
    const message = await start({ urls: [`127.0.0.1:${port}`] });
    server.close();
    expect(message).toMatch(/waited 5000 ms for http:\/\/127\.0\.0\.1:\d+ to respond/);
    expect(message).toContain('this is not a gRPC server');
  });

  it('fails immediately if the server requires a login', async () => {
    const rejected = await startErrorAt(rejecting(status.UNAUTHENTICATED, 'invalid auth token'));
    expect(rejected).toContain('requires a login (--user): unauthenticated: invalid auth token');
    const noUser = 'etcdserver: user name is empty';
    expect(await startErrorAt(rejecting(status.INVALID_ARGUMENT, noUser))).toContain(noUser);
  });

  it('probes with a read if the server has no Status RPC', async () => {
    expect(await startErrorAt({ without: ['status'] })).toBe('started with 1 members');
  });
});

describe('the notice before a run on a live cluster', () => {
  const notice = (control?: EndpointsOptions['control']): string => {
    const lines: string[] = [];
    const target = {
      kind: 'endpoints',
      urls: ['http://a:1'],
      ...(control && { control }),
    } as const;
    withAllowance(target, {}, (line) => lines.push(line));
    return lines.join('\n');
  };

  it('says whether members will be stopped', () => {
    expect(notice()).toContain(
      'disabled: compaction, defragment, move-leader, hash (--allow); faults',
    );
    const commands = [{ start: 'start', kill: 'kill' }];
    const controlled = notice({ directory: '.', commands });
    expect(controlled).toContain('members are stopped and started by the commands of the cluster');
    expect(controlled).not.toContain('faults');
  });
});

withProgram(describe, 'etcd', ['--version'])('an etcd with passwords', () => {
  let etcd: EtcdProcess;

  beforeAll(async () => {
    etcd = await EtcdProcess.start();
    const client = new EtcdClient({ endpoints: [etcd.endpoint], timeoutMs: 10_000 });
    const options = { noPassword: false };
    await client.call(AuthService.userAdd, {
      name: 'root',
      password: 'secret',
      hashedPassword: '',
      options,
    });
    await client.call(AuthService.roleAdd, { name: 'root' });
    await client.call(AuthService.userGrantRole, { user: 'root', role: 'root' });
    await client.call(AuthService.authEnable, {});
    client.close();
  });
  afterAll(() => etcd.close());

  const asUser = (password: string) => {
    return start({ urls: [etcd.endpoint], user: { name: 'root', password } });
  };

  it('a run logs in with the right password, and reports a missing or wrong one', async () => {
    expect(await start({ urls: [etcd.endpoint] })).toContain('user name is');
    expect(await asUser('wrong')).toContain('user root at');
    expect(await asUser('secret')).toBe('started with 1 members');
  });
});

describe('the TLS and login options', () => {
  const target = parseTarget('endpoints:a:1');

  it('are passed to an endpoints target', () => {
    expect(withAccess(target, {})).toBe(target);
    expect(withAccess(target, { user: 'me:a:b' })).toMatchObject({
      user: { name: 'me', password: 'a:b' },
    });
    expect(withAccess(target, { user: 'me', password: 'a:b' })).toMatchObject({
      user: { name: 'me', password: 'a:b' },
    });
    expect(withAccess(target, { cacert: __filename })).toHaveProperty('tls.rootCerts');
    expect(withAccess(target, { serverName: 'db' })).toMatchObject({ tls: { serverName: 'db' } });
  });

  it.each([
    [parseTarget('reference'), { user: 'a:b' }, 'apply only to a live cluster'],
    [target, { user: 'nobody' }, '--user must be name:password'],
    [target, { cert: __filename }, '--cert and --key must be used together'],
    [target, { cacert: '/nowhere' }, '--cacert: ENOENT'],
  ])('are rejected when they are invalid', (givenTarget, options, message) => {
    expect(() => withAccess(givenTarget, options)).toThrow(UsageError);
    expect(() => withAccess(givenTarget, options)).toThrow(message);
  });
});
