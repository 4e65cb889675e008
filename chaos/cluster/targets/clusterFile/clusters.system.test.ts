/** Tests faults on clusters defined by a file, with companion processes or already running. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { companionEffects } from '../../faults/testing/companionEffects';
import { EffectBench } from '../../faults/testing/effectBench';
import { describeWithEtcd } from '../../../testing';
import { makeCertificates } from '../certificates';
import { findOnPath } from '../processes/etcdProcess';
import { endpoints } from '../live/endpoints';
import { reservedPorts } from '../../../testing/reservedPorts';
import { clusterFileNamed, clusterFromFile, readClusterFile } from './clusterFile';
import type { RunningDocument } from './document';
import { PodServer } from './testing/podServer';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-clusters-'));

afterAll(() => {
  rmSync(DIRECTORY, { recursive: true, force: true });
});

describeWithEtcd('a store with a companion', () => {
  let bench: EffectBench;

  beforeAll(async () => {
    const file = clusterFileNamed('etcd-grpc-proxy');
    bench = await EffectBench.start(clusterFromFile({ file, directory: DIRECTORY }));
  });

  afterAll(() => bench.close());

  for (const { title, verify } of Object.values(companionEffects)) it(title, () => verify(bench));
});

describeWithEtcd('a cluster file', () => {
  function clusterOf(name: string, fields: object) {
    const file = join(DIRECTORY, `${name}.yaml`);
    writeFileSync(file, JSON.stringify(fields));
    return clusterFromFile({ file, directory: join(DIRECTORY, name) });
  }

  it('gives clients the certificate that its store demands', async () => {
    const { ca, cert, key, client } = makeCertificates(Date.now(), 'client');
    const files = { ca, cert, key, clientCert: client!.cert, clientKey: client!.key };
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(DIRECTORY, `${name}.pem`), text);
    const command = `etcd --data-dir {data}/etcd --listen-peer-urls http://127.0.0.1:{peerPort} \
      --listen-client-urls https://127.0.0.1:{port} \
      --advertise-client-urls https://127.0.0.1:{port} \
      --cert-file {here}/cert.pem --key-file {here}/key.pem \
      --client-cert-auth --trusted-ca-file {here}/ca.pem`;
    const fields = { command, cacert: 'ca.pem' };
    await using running = await clusterOf('tls', {
      ...fields,
      cert: 'clientCert.pem',
      key: 'clientKey.pem',
    }).start();
    expect((await running.status('m1', 30_000)).version).toMatch(/^3/);
    await expect(clusterOf('anonymous', { ...fields, readySeconds: 2 }).start()).rejects.toThrow(
      'm1',
    );
    expect(() =>
      clusterOf('swapped', { ...fields, cert: 'clientKey.pem', key: 'clientCert.pem' }),
    ).toThrow('"cert" cannot be used');
  });

  it('runs a store that listens on its own entry of the peer list', async () => {
    const command = `own=$(echo {cluster} | cut -d, -f{index} | cut -d= -f2)
      exec etcd --name {name} --data-dir {data}/etcd --initial-cluster {cluster} \
        --listen-peer-urls $own --initial-advertise-peer-urls $own \
        --listen-client-urls http://127.0.0.1:{port} \
        --advertise-client-urls http://127.0.0.1:{port}`;
    const peers = { members: 3, cluster: '{name}=http://127.0.0.1:{peerPort}', proxies: false };
    const cluster = clusterOf('direct', { command, ...peers });
    await using running = await cluster.start();
    expect(await running.leader(30_000)).toMatch(/^m/);
    expect(cluster.missing!.get('partition')).toContain('proxies off');
  });
});

describeWithEtcd('a store that is already running', () => {
  const script = join(DIRECTORY, 'etcd.sh');
  const runControlScript = (action: string): void => {
    execFileSync('/bin/sh', [script, action]);
  };

  afterAll(() => runControlScript('kill'));

  it("has its member killed, paused and started by the cluster file's commands", async () => {
    const [port, peerPort] = await reservedPorts(2);
    const url = `http://127.0.0.1:${port}`;
    writeFileSync(
      script,
      `cd ${DIRECTORY}
      case $1 in
        start) setsid etcd --data-dir running \\
            --listen-client-urls ${url} --advertise-client-urls ${url} \\
            --listen-peer-urls http://127.0.0.1:${peerPort} >/dev/null 2>&1 & echo $! >pid ;;
        kill) kill -9 $(cat pid) ;;
        pause) kill -STOP $(cat pid) ;;
        resume) kill -CONT $(cat pid) ;;
      esac`,
    );
    runControlScript('start');
    const lines = ['start', 'kill', 'pause', 'resume'].map(
      (action) => `  ${action}: sh ${script} ${action}`,
    );
    const file = join(DIRECTORY, 'running.yaml');
    writeFileSync(file, `urls: ['${url}']\ncontrol:\n${lines.join('\n')}\n`);
    const { commands, urls } = readClusterFile(file) as RunningDocument;
    const target = endpoints({ urls, isOwn: true, control: { directory: DIRECTORY, commands } });
    expect(target.missing?.get('stop')).toBe('the cluster file has no "stop"');
    {
      await using cluster = await target.start();
      await cluster.pause('m1');
      await expect(cluster.status('m1', 300)).rejects.toThrow();
      await cluster.resume('m1');
      await cluster.status('m1', 5_000);
      await cluster.kill('m1');
      await expect(cluster.status('m1', 300)).rejects.toThrow(/unavailable/i);
      expect(cluster.members()[0]!.state).toBe('down');
    }
    // Disposal restarts members that were left down.
    await using restarted = await target.start();
    expect((await restarted.status('m1')).memberId).not.toBe(0n);
  });
});

describeWithEtcd('a member in a pod', () => {
  if (findOnPath('kubectl') === undefined) {
    it.todo('skipped: no kubectl on PATH');
    return;
  }

  it('keeps its member id and data when the pod is deleted and recreated', async () => {
    const [port, peerPort] = await reservedPorts(2);
    const url = `http://127.0.0.1:${port}`;
    await using server = await PodServer.start({
      namespace: 'db',
      pod: 'etcd-0',
      port: port!,
      command: [
        ...(['etcd', '--data-dir', join(DIRECTORY, 'pod')] as const),
        '--listen-client-urls',
        url,
        '--advertise-client-urls',
        url,
        '--listen-peer-urls',
        `http://127.0.0.1:${peerPort}`,
      ],
    });
    const options = `--server ${server.url} --cache-dir ${DIRECTORY}/kubectl --namespace db`;
    const file = join(DIRECTORY, 'pod.yaml');
    writeFileSync(file, `urls: ['${url}']\npod: ${options} etcd-{ordinal}\n`);
    const { commands, urls } = readClusterFile(file) as RunningDocument;
    await using cluster = await endpoints({
      urls,
      control: { directory: DIRECTORY, commands },
    }).start();
    const { memberId, revision } = await cluster.status('m1');
    for (const action of ['kill', 'stop'] as const) {
      await cluster[action]('m1');
      await cluster.start('m1');
      const status = await cluster.status('m1', 5_000);
      expect(status.memberId).toBe(memberId);
      expect(status.revision).toBeGreaterThanOrEqual(revision);
    }
  });
});
