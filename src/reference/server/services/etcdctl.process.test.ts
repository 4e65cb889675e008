/** Runs etcdctl against the gRPC services and checks its output and exit codes. */
import { Etcdctl } from '../../../etcd/client/testing/etcdctl';
import { withProgram } from '../../../etcd/client/testing/withProgram';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { ChunkingProxy } from './testing/chunkingProxy';
import { SoloBackend } from './testing/soloBackend';

const withEtcdctl = withProgram(describe, 'etcdctl', ['version']);

withEtcdctl('etcdctl', () => {
  let server: RunningGrpcServer;
  let client: Etcdctl;

  beforeAll(async () => {
    server = await startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port: 0 });
    client = new Etcdctl([`127.0.0.1:${server.port}`]);
  });

  afterAll(() => server.close());

  const prints = (args: readonly string[], stdin?: string) => client.stdoutOf(args, stdin);
  const etcdctl = (args: readonly string[]) => client.run(args);

  test('puts, gets and deletes keys', async () => {
    expect(await prints(['put', 'a', 'one'])).toBe('OK\n');
    await prints(['put', 'ab', 'two']);
    expect(await prints(['get', 'a'])).toBe('a\none\n');
    expect(await prints(['get', '--prefix', 'a', '--keys-only'])).toBe('a\n\nab\n\n');
    const descending = ['get', '--prefix', 'a', '--sort-by=MODIFY', '--order=DESCEND'];
    expect(await prints([...descending, '--print-value-only'])).toBe('two\none\n');
    expect(await prints(['put', '--prev-kv', 'a', 'three'])).toBe('OK\na\none\n');
    expect(await prints(['get', 'a', '--rev=2'])).toBe('a\none\n');
    expect(await prints(['del', '--prefix', 'a'])).toBe('2\n');
    const getResponse = JSON.parse(await prints(['get', 'a', '-w', 'json'])) as { header: object };
    expect(getResponse.header).toMatchObject({ revision: 5, raft_term: 7 });
  });

  test('runs transactions', async () => {
    const txn = 'ver("t") = "0"\n\nput t one\nget t\n\nget t\n\n';
    expect(await prints(['txn'], txn)).toBe('SUCCESS\n\nOK\n\nt\none\n');
    expect(await prints(['txn'], txn)).toBe('FAILURE\n\nt\none\n');
  });

  test('compacts, and reports errors for compacted revisions', async () => {
    await prints(['put', 'c', 'one']);
    const putResponse = JSON.parse(await prints(['put', 'c', 'two', '-w', 'json'])) as {
      header: { revision: number };
    };
    const { revision } = putResponse.header;
    expect(await prints(['compaction', `${revision}`])).toBe(`compacted revision ${revision}\n`);
    const repeat = await etcdctl(['compaction', `${revision}`]);
    expect(repeat.code).not.toBe(0);
    expect(repeat.stderr).toContain('etcdserver: mvcc: required revision has been compacted');
    const old = await etcdctl(['get', 'c', `--rev=${revision - 1}`]);
    expect(old.stderr).toContain('etcdserver: mvcc: required revision has been compacted');
  });

  test('shows endpoint status, health, members, hash and alarms', async () => {
    const endpoint = `127.0.0.1:${server.port}`;
    expect(await prints(['endpoint', 'status'])).toMatch(
      new RegExp(`^${endpoint}, 8123456789abcdef, 3\\.4\\.31, .*, true, false, 7, \\d+, \\d+, \\n`),
    );
    const health = await etcdctl(['endpoint', 'health']);
    expect(health.stdout + health.stderr).toContain(`${endpoint} is healthy`);
    expect(await prints(['member', 'list'])).toBe(
      '8123456789abcdef, started, solo, http://127.0.0.1:1, http://127.0.0.1:2, false\n',
    );
    expect(await prints(['endpoint', 'hashkv'])).toMatch(new RegExp(`^${endpoint}, \\d+\\n`));
    expect(await prints(['alarm', 'list'])).toBe('');
  });

  test('grants, lists, renews and revokes leases', async () => {
    expect(await prints(['lease', 'grant', '100'])).toMatch(/^lease [0-9a-f]{16} granted with TTL/);
    const [, id] = (await prints(['lease', 'list'])).trim().split('\n');
    await prints(['put', 'leased', 'x', '--lease', id!]);
    expect(await prints(['lease', 'timetolive', id!, '--keys'])).toBe(
      `lease ${id} granted with TTL(100s), remaining(100s), attached keys([leased])\n`,
    );
    expect(await prints(['lease', 'keep-alive', '--once', id!])).toBe(
      `lease ${id} keepalived with TTL(100)\n`,
    );
    expect(await prints(['lease', 'revoke', id!])).toBe(`lease ${id} revoked\n`);
    expect(await prints(['get', 'leased'])).toBe('');
  });

  test.each([1, 5, 24])(
    'gets the endpoint status through a proxy that forwards %d bytes at a time',
    async (chunkBytes) => {
      const backend = new SoloBackend();
      const target = await startGrpcServer(backend, { host: '127.0.0.1', port: 0 });
      const proxy = await ChunkingProxy.open(target.port, chunkBytes);
      const url = `http://127.0.0.1:${proxy.port}`;
      backend.clientUrls = [url];
      try {
        for (let run = 0; run < 17; run++) {
          const status = await new Etcdctl([url]).run(['endpoint', 'status', '--cluster']);
          expect(status).toMatchObject({ code: 0, stderr: '' });
          expect(status.stdout).toContain(`${url}, 8123456789abcdef, 3.4.31, `);
        }
      } finally {
        proxy.close();
        await target.close();
      }
    },
  );

  test('reports an Unimplemented error for a method that the server does not support', async () => {
    const run = await etcdctl(['member', 'remove', '1']);
    expect(run.code).not.toBe(0);
    expect(run.stderr).toContain('Unimplemented');
  });

  test('manages users and roles, and logs in', async () => {
    const authServer = await startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port: 0 });
    const users = new Etcdctl([`127.0.0.1:${authServer.port}`]);
    const as = (user: string, ...args: readonly string[]) => users.run([...args, '--user', user]);
    try {
      await users.stdoutOf(['user', 'add', 'root:secret']);
      await users.stdoutOf(['user', 'grant-role', 'root', 'root']);
      await users.stdoutOf(['user', 'add', 'ann:pass']);
      await users.stdoutOf(['role', 'add', 'readers']);
      await users.stdoutOf(['role', 'grant-permission', 'readers', 'read', 'a', 'b']);
      await users.stdoutOf(['user', 'grant-role', 'ann', 'readers']);
      expect(await users.stdoutOf(['auth', 'enable'])).toBe('Authentication Enabled\n');
      expect((await as('root:secret', 'put', 'a1', 'one')).stdout).toBe('OK\n');
      expect((await as('ann:pass', 'get', 'a1')).stdout).toBe('a1\none\n');
      expect((await as('ann:pass', 'put', 'a1', 'two')).stderr).toContain('permission denied');
      expect((await as('ann:wrong', 'get', 'a1')).stderr).toContain('authentication failed');
      expect((await users.run(['get', 'a1'])).stderr).toContain('user name is empty');
      const role = (await as('root:secret', 'role', 'get', 'readers')).stdout;
      expect(role).toContain('[a, b)');
      expect((await as('root:secret', 'auth', 'disable')).stdout).toContain('Disabled');
      expect(await users.stdoutOf(['get', 'a1'])).toBe('a1\none\n');
    } finally {
      await authServer.close();
    }
  });
});
