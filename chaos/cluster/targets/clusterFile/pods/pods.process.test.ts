/** Tests that pod faults hit only the member, never outlast the run, and are rejected if unsafe. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { waitFor } from '../../../../time/wait';
import { probedEndpoints } from '../../live/endpoints';
import { FakePods, type FakePod } from '../testing/fakePods';
import { PodGroup } from './podGroup';

const urls = ['http://store-0:2379', 'http://store-1:2379'];

let cluster: FakePods;
let first: FakePod;
let second: FakePod;
let group: PodGroup | undefined;

const probeTarget = (memberUrls = urls) =>
  probedEndpoints({ urls: memberUrls, control: cluster.control });

async function openGroup(): Promise<PodGroup> {
  const { capabilities, missing = new Map() } = await probeTarget();
  const { sidecars, directory } = cluster.control;
  group = new PodGroup(sidecars!, directory, { capabilities, missing }, () =>
    Promise.resolve(true),
  );
  return group;
}

function isPaused({ pid }: ChildProcess): boolean {
  return readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') T ');
}

async function until(description: string, condition: () => boolean): Promise<void> {
  await waitFor(() => condition() || undefined, { what: description, limitMs: 120_000 });
}

/** Returns the pids of a pod's sidecar shell and its watchdog. */
function shellsIn({ uid }: FakePod): readonly number[] {
  const isShell = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`crucible-faults.${uid}`);
    } catch {
      return false;
    }
  };
  return readdirSync('/proc').filter(isShell).map(Number);
}

function describeOnLinux(title: string, block: () => void): void {
  describe(title, () => {
    if (process.platform !== 'linux') {
      it.todo('skipped: needs Linux');
      return;
    }
    beforeEach(() => {
      cluster = new FakePods();
      [first, second] = cluster.pods;
    });
    afterEach(async () => {
      await group?.close();
      group = undefined;
      cluster[Symbol.dispose]();
    });
    block();
  });
}

describeOnLinux('a member in a pod', () => {
  it('a killed member is restarted by the kubelet; other containers keep running', async () => {
    const peer = first.run('b2');
    const pods = await openGroup();
    const exitEvent = once(cluster.members[0]!, 'exit');
    await pods.perform('m1', 'kill');
    expect(await exitEvent).toEqual([null, 'SIGKILL']);
    first.setState({ containerId: 'a2', restarts: 1 });
    await pods.perform('m1', 'start');
    expect(cluster.deletions).toEqual([]);
    expect([peer, cluster.members[1]!].map(({ signalCode }) => signalCode)).toEqual([null, null]);
  });

  it("a member's pod is deleted, without force, to avoid the restart backoff", async () => {
    first.setState({ restarts: 1 });
    const pods = await openGroup();
    await pods.perform('m1', 'kill');
    first.setState({ restarts: 1, isRunning: false });
    first.setState({ uid: 'next', containerId: 'a2' }, 'next.json');
    await pods.perform('m1', 'start');
    expect(cluster.deletions).toEqual(['delete pod --wait=false --namespace db pod-0']);
  });

  it('a member can be paused after the kubelet has replaced its container', async () => {
    const pods = await openGroup();
    await pods.perform('m1', 'pause');
    cluster.members[0]!.kill('SIGKILL');
    await once(cluster.members[0]!, 'exit');
    const newProcess = first.run('a2');
    first.setState({ containerId: 'a2', restarts: 1 });
    await pods.perform('m1', 'resume');
    await pods.perform('m1', 'pause');
    await until('the pause', () => isPaused(newProcess));
    await pods.perform('m1', 'resume');
    expect(isPaused(newProcess)).toBe(false);
  });
});

describeOnLinux('a link between pods', () => {
  it('a partition drops packets at the receiver, and reports if any were dropped', async () => {
    const pods = await openGroup();
    await pods.cut('m1', 'm2');
    expect(second.read('chain')).toContain(`-s ${first.address} -j DROP`);
    expect(first.read('chain')).toBe('');
    expect(await pods.wasHit('m1', 'm2')).toBe(false);
    second.write('counted', `  3 180 DROP 0 -- * * ${first.address} 0.0.0.0/0\n`);
    expect(await pods.wasHit('m1', 'm2')).toBe(true);
    expect(await pods.wasHit('m2', 'm1')).toBe(false);
    await pods.mendAll();
    expect(second.read('chain')).toBe('');
  });

  it('a bandwidth limit applies at the sender; a delay fails if netem is missing', async () => {
    const pods = await openGroup();
    await pods.shape('m1', 'm2', { bytesPerSecond: 1_000 });
    expect(first.read('queue')).toMatch(new RegExp(`rate 8000bit[^]*dst ${second.address}/32`));
    await expect(pods.shape('m1', 'm2', { delayMs: 5 })).rejects.toThrow('has no netem');
    await pods.mendAll();
    expect(first.read('queue')).toBeUndefined();
  });

  it('a partition is rolled back if blocking its second direction fails', async () => {
    const pods = await openGroup();
    await pods.cut('m1', 'm2');
    first.write('broken');
    await expect(pods.cut('m2', 'm1')).rejects.toMatchObject({ code: 'notCapable' });
    expect(second.read('chain')).toBeUndefined();
  });

  it('bandwidth faults are unavailable in a pod with its own qdisc, which is kept', async () => {
    first.write('queue', 'qdisc tbf 8001: dev eth0');
    expect((await probeTarget()).missing?.get('bandwidth')).toContain('its own qdisc');
    expect(first.read('queue')).toBe('qdisc tbf 8001: dev eth0');
  });
});

describeOnLinux('the shell in the sidecar of a pod', () => {
  const faults = () => [isPaused(cluster.members[0]!), first.read('chain'), first.read('queue')];

  async function injectAll(): Promise<PodGroup> {
    const pods = await openGroup();
    await pods.cut('m2', 'm1');
    await pods.shape('m1', 'm2', { bytesPerSecond: 1_000 });
    await pods.perform('m1', 'pause');
    await until('all faults', () => faults().every(Boolean));
    return pods;
  }

  it('the sidecar heals all faults when its stdin closes, as when a run is killed', async () => {
    await (await injectAll()).close();
    expect(faults()).toEqual([false, undefined, undefined]);
  });

  it('the sidecar heals all faults when the test run stops sending heartbeats', async () => {
    await injectAll();
    first.write('silence');
    await until('the healing', () => first.read('chain') === undefined);
    expect([isPaused(cluster.members[0]!), first.read('queue')]).toEqual([false, undefined]);
  });

  it('a new sidecar shell removes the faults left by a shell that was killed', async () => {
    const pods = await injectAll();
    // Repeat the kill, since the shell may start a new watchdog meanwhile.
    await until('the shell and its watchdog to exit', () => {
      const pids = shellsIn(first).map(String);
      if (pids.length > 0) spawn('/bin/sh', ['-c', `kill -KILL ${pids.join(' ')} 2>/dev/null`]);
      return pids.length === 0;
    });
    expect(faults().every(Boolean)).toBe(true);
    await pods.mendAll();
    await pods.perform('m1', 'resume');
    expect(faults()).toEqual([false, '', undefined]);
  });
});

describeOnLinux('probing pods before any fault', () => {
  it.each<[string, (pod: FakePod) => void]>([
    ['kubectl get: Error from server (Forbidden)', (pod) => pod.write('forbidden-get')],
    ['kubectl delete: Error from server (Forbidden)', (pod) => pod.write('forbidden-delete')],
    ['kubectl exec: Error from server (Forbidden)', (pod) => pod.write('forbidden-exec')],
    ['there is no such pod', (pod) => pod.remove('pod.json')],
    ['the member or the sidecar is not running', (pod) => pod.setState({ isRunning: false })],
    [
      'found no container "faults"',
      (pod) => pod.setState({ spec: { containers: [{ name: 'a' }] } }),
    ],
    ['the pod uses hostNetwork', (pod) => pod.setState({ spec: { hostNetwork: true } })],
    ['the pod uses hostPID', (pod) => pod.setState({ spec: { hostPID: true } })],
    ['the sidecar cannot see', (pod) => pod.setState({ spec: { shareProcessNamespace: false } })],
    ['the sidecar sees no process', (pod) => pod.setState({ containerId: 'ff' })],
    ['the sidecar image has no tc', (pod) => pod.remove('bin/tc')],
    ['the sidecar image has no iptables', (pod) => pod.remove('bin/iptables')],
    [
      'the sidecar needs runAsUser: 0 and the capability NET_ADMIN',
      (pod) => pod.write('status', 'CapEff:\t0000000000000020\n'),
    ],
  ])('an unsuitable pod aborts the run with the error: %s', async (message, breakPod) => {
    breakPod(second);
    await expect(probeTarget()).rejects.toThrow(`pod --namespace db pod-1: ${message}`);
    expect([first.read('chain'), second.read('chain')]).toEqual([undefined, undefined]);
  });

  it('a run aborts if another run is already injecting faults into the pod', async () => {
    const peer = spawn('/bin/sh', ['-s', `crucible-faults.${first.uid}.0.1`]);
    try {
      await expect(probeTarget()).rejects.toThrow('another run has a shell in the pod');
    } finally {
      peer.stdin.end();
    }
  });

  it.each<[string, Parameters<FakePod['setState']>[0], string?]>([
    ['mount its volume while the old pod still runs', { owner: 'ReplicaSet' }],
    ['which is mounted twice', { claim: 'data-0' }],
    ['no controller would recreate pod pod-1', { owner: null }],
    ['its data would be lost', { spec: { volumes: [{ name: 'data' }] } }],
    ['name a Service', {}, 'http://pod-1.store.db.svc:2379'],
    ['name a Service', {}, '192.0.2.11:2379'],
  ])('kills are disabled if unsafe: %s', async (reason, podState, url = undefined) => {
    second.setState(podState);
    const { capabilities, missing } = await probeTarget([urls[0]!, url ?? urls[1]!]);
    expect(missing?.get('kill')).toContain(reason);
    expect(missing?.get('stop')).toContain(reason);
    expect([...capabilities]).toEqual(expect.arrayContaining(['pause', 'partition', 'bandwidth']));
  });
});
