/** Tests clusters of up to three in-process members on real files, sockets and gRPC. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '../../../etcd/client';
import { reservedPorts } from '../../../../chaos/testing/reservedPorts';
import { queryPeer } from '../../transport/peerQuery';
import { ConfigError, parseCluster } from '../config/clusterConfig';
import { Logger } from '../config/logger';
import { Member } from './member';
import { MemberCluster, untilOk } from '../testing/memberCluster';

let directory: string;
let cluster: MemberCluster | undefined;
let client: EtcdClient | undefined;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-member-'))));
afterEach(async () => {
  client?.close();
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
});

describe('a single-member cluster', () => {
  it('keeps acknowledged writes across a restart', async () => {
    cluster = await MemberCluster.make(directory, 1);
    await cluster.start('n1');
    client = new EtcdClient({ endpoints: cluster.urls, timeoutMs: 5_000 });
    const put = await untilOk(() => client!.put({ key: 'a', value: '1' }));
    expect(put).toMatchObject({ type: 'ok', revision: 2 });
    await cluster.stop('n1');
    await cluster.start('n1');
    const read = await untilOk(() => client!.range({ key: 'a' }));
    expect(read).toMatchObject({ type: 'ok', revision: 2, value: { count: 1 } });
  });

  it('names the flag of a port that is in use, and unlocks its data directory', async () => {
    cluster = await MemberCluster.make(directory, 1);
    await cluster.start('n1');
    const { peerListen } = cluster.config('n1');
    const otherCluster = await MemberCluster.make(join(directory, 'other'), 1);
    const config = { ...otherCluster.config('n1'), peerListen };
    const logger = new Logger(
      'error',
      () => undefined,
      () => 0,
    );
    const startAttempt = Member.start(config, logger);
    await expect(startAttempt).rejects.toThrow(ConfigError);
    await expect(startAttempt).rejects.toThrow('--listen-peer-urls');
    await otherCluster.start('n1');
    await otherCluster.close();
  });
});

describe('members with several peer URLs in the initial cluster', () => {
  it('connect through the URL that works, and are listed with both URLs', async () => {
    const names = ['n1', 'n2', 'n3'] as const;
    cluster = await MemberCluster.make(directory, names.length);
    const dead = await reservedPorts(names.length);
    const urls = names.map((name, i) => [`http://127.0.0.1:${dead[i]}`, cluster!.peerUrl(name)]);
    const list = names.flatMap((name, i) => urls[i]!.map((url) => `${name}=${url}`)).join(',');
    for (const name of names) cluster.reconfigure(name, { cluster: parseCluster(name, list, 't') });
    await cluster.start(...names);
    client = new EtcdClient({ endpoints: cluster.urls, timeoutMs: 5_000 });
    await untilOk(() => client!.put({ key: 'a', value: '1' }));
    const { value } = await untilOk(() => client!.memberList());
    const listedUrls = value.members.map(({ peerURLs }) => [...peerURLs].sort());
    expect(listedUrls.sort()).toEqual(urls.map((pair) => [...pair].sort()).sort());
  });
});

describe('a member that listens on several addresses', () => {
  const host = '127.0.0.1';
  const address = (port: number) => ({ host, port, tls: false });

  it('serves clients and peers on every address', async () => {
    cluster = await MemberCluster.make(directory, 2);
    const [clientPort, peerPort] = await reservedPorts(2);
    const { clientListen, peerListen } = cluster.config('n1');
    cluster.reconfigure('n1', {
      clientListen: [...clientListen, address(clientPort!)],
      // The other member dials the last address, not the first.
      peerListen: [address(peerPort!), ...peerListen],
    });
    await cluster.start('n1', 'n2');
    for (const url of [cluster.url('n1'), `http://${host}:${clientPort}`]) {
      client?.close();
      client = new EtcdClient({ endpoints: [url], timeoutMs: 5_000 });
      await untilOk(() => client!.put({ key: 'a', value: url }));
    }
    for (const { port } of cluster.config('n1').peerListen) {
      const response = await queryPeer({ kind: 'members' }, address(port), undefined, 5_000);
      expect(JSON.parse(Buffer.from(response).toString())).toMatchObject({ members: [{}, {}] });
    }
  });

  it('releases all its ports when one of them is in use', async () => {
    cluster = await MemberCluster.make(directory, 1);
    const [freePort, takenPort] = await reservedPorts(2);
    const blockingServer = createServer().listen(takenPort, host);
    const { clientListen, peerListen } = cluster.config('n1');
    for (const change of [
      { clientListen: [address(freePort!), address(takenPort!)] },
      { clientListen, peerListen: [...peerListen, address(takenPort!)] },
    ]) {
      cluster.reconfigure('n1', change);
      await expect(cluster.start('n1')).rejects.toThrow(`${takenPort}: the port is in use`);
    }
    blockingServer.close();
    await cluster.start('n1');
  });
});

describe('a three-member cluster', () => {
  it('sends a snapshot to a member that lags behind the compacted log', async () => {
    cluster = await MemberCluster.make(directory, 3, {
      snapshotEntries: 50,
      catchUpEntries: 10,
      snapshotChunkBytes: 10_000,
    });
    await cluster.start('n1', 'n2', 'n3');
    client = new EtcdClient({ endpoints: cluster.urls, timeoutMs: 5_000 });
    await untilOk(() => client!.put({ key: 'before', value: 'x' }));
    await cluster.stop('n3');
    const value = 'v'.repeat(1_000);
    for (let i = 0; i < 120; i++) {
      await untilOk(() => client!.put({ key: `k${i}`, value }, { endpoint: i % 2 }));
    }
    await cluster.start('n3');
    const allKeys = { key: '\0', end: '\0' };
    const read = await untilOk(() => client!.range(allKeys, { endpoint: 2 }));
    expect(read).toMatchObject({ type: 'ok', value: { count: 121 } });
    expect(cluster.logLines.some((line) => line.includes('installed a snapshot'))).toBe(true);
    const hashes = [];
    for (const endpoint of [0, 1, 2]) {
      const { revision } = read as { readonly revision: number | bigint };
      const hash = await untilOk(() => client!.hashKv(Number(revision), { endpoint }));
      hashes.push((hash as { readonly value: { readonly hash: number } }).value.hash);
    }
    expect(new Set(hashes).size).toBe(1);
  });
});
