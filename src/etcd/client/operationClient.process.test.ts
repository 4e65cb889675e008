/** Tests what each kind of workload operation sends to a real etcd, and what it records. */
import { EtcdClient } from './etcdClient';
import { OperationError, type Vocabulary } from './operation';
import { OperationClient } from './operationClient';
import { reservedPorts } from '../../../chaos/testing/reservedPorts';
import { EtcdProcess, etcdVersion } from './testing/etcdProcess';
import { withProgram } from './testing/withProgram';

const version = etcdVersion();
const withEtcd = withProgram(describe, 'etcd', ['--version']);

describe('an OperationClient whose store is down', () => {
  test('completes every register operation as a definite failure', async () => {
    const [port] = await reservedPorts(1);
    const client = new EtcdClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 10_000 });
    const register = new OperationClient(client, { vocabulary: 'register' });
    for (const operation of [
      { f: 'read', key: 'a' },
      { f: 'write', key: 'a', value: 1 },
      { f: 'cas', key: 'a', value: [1, 2] },
    ]) {
      const completion = await register.perform(operation);
      expect(completion.type).toBe('fail');
      expect(completion.error).toMatch(/^unavailable: /);
    }
    client.close();
  });
});

withEtcd(`operations on etcd ${version}`, () => {
  let etcd: EtcdProcess;
  let client: EtcdClient;
  const using = (vocabulary: Vocabulary, options: object = {}) =>
    new OperationClient(client, { vocabulary, keyPrefix: `${vocabulary}/`, ...options });

  beforeAll(async () => {
    etcd = await EtcdProcess.start();
    client = new EtcdClient({ endpoints: [etcd.endpoint], timeoutMs: 10_000 });
  });

  afterAll(async () => {
    client.close();
    await etcd.close();
  });

  test('the client records the reads, writes and compare-and-sets of a register', async () => {
    const register = using('register', { memberName: () => 'm1' });
    const emptyRead = await register.perform({ f: 'read', key: 'r' });
    expect(emptyRead).toMatchObject({ type: 'ok', value: null, mod: 0, member: 'm1' });
    const written = await register.perform({ f: 'write', key: 'r', value: 1 });
    expect(written).toMatchObject({ type: 'ok', mod: written.rev, value: 1 });
    const read = await register.perform({ f: 'read', key: 'r' });
    expect(read).toMatchObject({ type: 'ok', value: 1, mod: written.rev, rev: written.rev });
    const failedCas = await register.perform({ f: 'cas', key: 'r', value: [7, 2] });
    expect(failedCas).toEqual({ type: 'fail', rev: written.rev, mod: written.rev, member: 'm1' });
    const okCas = await register.perform({ f: 'cas', key: 'r', value: [1, 'two'] });
    expect(okCas).toMatchObject({ type: 'ok', rev: written.rev! + 1, mod: written.rev! + 1 });
    expect(await register.perform({ f: 'read', key: 'r' })).toMatchObject({ value: 'two' });
  });

  test('a cas from null succeeds only if the register does not exist', async () => {
    const register = using('register');
    const create = { f: 'cas', key: 'new', value: [null, 1] };
    expect((await register.perform(create)).type).toBe('ok');
    const secondCas = await register.perform(create);
    expect(secondCas.type).toBe('fail');
    expect(secondCas.error).toBeUndefined();
  });

  test('an append changes the key only if it is unchanged since it was read', async () => {
    const kv = using('kv');
    expect(await kv.perform({ f: 'get', key: 'k' })).toMatchObject({ value: null, mod: 0 });
    await kv.perform({ f: 'append', key: 'k', value: 'a' });
    await kv.perform({ f: 'append', key: 'k', value: 'b' });
    expect(await kv.perform({ f: 'get', key: 'k' })).toMatchObject({ value: 'ab' });
    await kv.perform({ f: 'put', key: 'k', value: 'c' });
    const appends = await Promise.all(
      ['x', 'y', 'z'].map((value) => kv.perform({ f: 'append', key: 'k', value })),
    );
    const appended = appends.filter((completion) => completion.type === 'ok');
    const { value } = await kv.perform({ f: 'get', key: 'k' });
    expect(value).toHaveLength(1 + appended.length);
    expect((await kv.perform({ f: 'delete', key: 'k' })).type).toBe('ok');
    expect(await kv.perform({ f: 'get', key: 'k' })).toMatchObject({ value: null });
  });

  test("the client converts etcd's responses to the history format", async () => {
    const store = using('etcd');
    const put = await store.perform({ f: 'put', key: 'a', value: { value: '1' } });
    await store.perform({ f: 'put', key: 'b', value: { value: '2' } });
    const range = await store.perform({ f: 'range', key: 'a', value: { end: '\0', limit: 1 } });
    expect(range).toEqual({
      type: 'ok',
      rev: put.rev! + 1,
      value: {
        kvs: [{ key: 'a', value: '1', mod: put.rev, create: put.rev, version: 1 }],
        count: 2,
        more: true,
      },
    });
    const txn = await store.perform({
      f: 'txn',
      value: {
        compare: [{ key: 'a', target: 'mod', result: 'equal', value: put.rev }],
        success: [
          { f: 'put', key: 'c', value: { value: '3' } },
          { f: 'delete', key: 'a', value: { end: 'c' } },
          { f: 'range', key: 'a', value: { end: 'z', countOnly: true } },
          { f: 'txn', value: { compare: [], success: [], failure: [] } },
        ],
        failure: [],
      },
    });
    expect(txn.value).toEqual({
      succeeded: true,
      results: [
        {},
        { deleted: 2 },
        { kvs: [], count: 1, more: false },
        { succeeded: true, results: [] },
      ],
    });
    const compact = { f: 'compact', value: { revision: txn.rev } };
    expect(await store.perform(compact)).toMatchObject({ type: 'ok', value: {} });
    expect(await store.perform(compact)).toMatchObject({
      type: 'fail',
      error: 'outOfRange: etcdserver: mvcc: required revision has been compacted',
    });
    const oldRead = await store.perform({ f: 'range', key: 'a', value: { revision: put.rev } });
    expect(oldRead.type).toBe('fail');
  });

  test('a timed-out write is recorded as "info", and a timed-out read as "fail"', async () => {
    const register = using('register', { timeoutMs: 100 });
    const store = using('etcd', { timeoutMs: 100 });
    const readTxn = { compare: [], success: [{ f: 'range', key: 'a', value: {} }], failure: [] };
    await etcd.pause();
    const [write, cas, read, txn] = await Promise.all([
      register.perform({ f: 'write', key: 'p', value: 1 }),
      register.perform({ f: 'cas', key: 'p', value: [1, 2] }),
      register.perform({ f: 'read', key: 'p' }),
      store.perform({ f: 'txn', value: readTxn }),
    ]);
    etcd.resume();
    expect([write.type, cas.type, read.type, txn.type]).toEqual(['info', 'info', 'fail', 'fail']);
  });

  test('the client throws on an unknown or malformed operation', async () => {
    await expect(using('register').perform({ f: 'get', key: 'a' })).rejects.toThrow(OperationError);
    await expect(using('kv').perform({ f: 'put', key: 'a', value: 1 })).rejects.toThrow('string');
    await expect(using('register').perform({ f: 'read' })).rejects.toThrow('key is missing');
    await expect(
      using('register').perform({ f: 'cas', key: 'a', value: [1, null] }),
    ).rejects.toThrow('cannot be set to null');
    await expect(using('etcd').perform({ f: 'txn' })).rejects.toThrow('must be an object');
  });
});
