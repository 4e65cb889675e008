/**
 * Fills (ENOSPC) or fails (EIO) the leader's loop device. No acknowledged write may be lost, and
 * the others must keep serving. The leader must log the file name, and recover once its disk does.
 */
import { readFileSync } from 'node:fs';
import type { RunningCluster } from '../../../chaos/cluster/targets/target';
import { loopDiskSkipReason } from '../../../chaos/cluster/targets/processes/loopDisk';
import { referenceProcess } from '../../../chaos/cluster/targets/processes/referenceProcess';
import { waitFor } from '../../../chaos/time/wait';
import { EtcdClient } from '../../etcd/client';
import { untilOk } from '../../reference/server/testing/memberCluster';

const VALUE = 'x'.repeat(64 * 1024);
const TIMEOUT_MS = 30_000;

class Load {
  readonly acknowledged: string[] = [];
  private next = 0;

  constructor(private readonly client: EtcdClient) {}

  /** Puts a new key through one member, and returns whether it was acknowledged. */
  async put(endpoint: number): Promise<boolean> {
    const key = `k${this.next++}`;
    const { type } = await this.client.put({ key, value: VALUE }, { endpoint });
    if (type === 'ok') this.acknowledged.push(key);
    return type === 'ok';
  }

  /** Returns the acknowledged keys that a member does not have. */
  async missingAt(endpoint: number): Promise<readonly string[]> {
    const range = { key: 'k', end: 'l', keysOnly: true };
    const { value } = await untilOk(() => this.client.range(range, { endpoint }));
    const present = new Set(value.kvs.map(({ key }) => key));
    return this.acknowledged.filter((key) => !present.has(key));
  }
}

describe('a leader with a faulty disk', () => {
  const reason = loopDiskSkipReason();
  if (reason !== undefined) {
    it.todo(`skipped: ${reason}`);
    return;
  }
  let cluster: RunningCluster;
  let client: EtcdClient;
  let load: Load;

  beforeAll(async () => {
    const timings = { heartbeatMs: 50, electionMs: 500 };
    cluster = await referenceProcess({ disks: 'own', ...timings }).start();
    const endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
    client = new EtcdClient({ endpoints, timeoutMs: 5_000 });
    load = new Load(client);
  });

  afterAll(async () => {
    client.close();
    await cluster[Symbol.asyncDispose]();
  });

  const until = <T>(what: string, poll: () => Promise<T | undefined>): Promise<T> =>
    waitFor(poll, { what, limitMs: TIMEOUT_MS, intervalMs: 20 });

  // Either the Raft log or LMDB fails first. LMDB gives a message instead of an error code, and
  // reports a partial write as an I/O error, so the member adds the free space to the message.
  const full = /"error":"[^"]*m\d[^"]*(ENOSPC|No space left|output error; \d{1,6} bytes are free)/;
  it.each([
    ['is full', 'fill', full],
    ['fails', 'fail', /"error":"[^"]*m\d[^"]*(EIO|Input\/output error)/],
  ] as const)(
    'exits, and has all acknowledged writes after the repair, if its disk: %s',
    async (_, fault, text) => {
      const names = cluster.members().map(({ name }) => name);
      const leader = await until('a leader', () => cluster.leader());
      const [at, other] = [names.indexOf(leader), names.findIndex((name) => name !== leader)];
      await until('a first write', async () => (await load.put(other)) || undefined);
      const logLength = readFileSync(cluster.log(leader)!, 'utf8').length;

      cluster.allowExit(leader);
      await cluster.disk(leader)[fault]();
      const isDown = () => cluster.members()[at]!.state === 'down';
      await until(`${leader} to exit`, async () => {
        if (!isDown()) await load.put(other);
        return isDown() || undefined;
      });
      expect(readFileSync(cluster.log(leader)!, 'utf8').slice(logLength)).toMatch(text);
      await until('the others to accept writes', async () => (await load.put(other)) || undefined);

      await cluster.disk(leader)[fault === 'fill' ? 'release' : 'replug']();
      await cluster.start(leader);
      for (const endpoint of names.keys()) expect(await load.missingAt(endpoint)).toEqual([]);
      await until('a write by the member', async () => (await load.put(at)) || undefined);
      expect(cluster.unexpectedExits()).toEqual([]);
    },
  );
});
