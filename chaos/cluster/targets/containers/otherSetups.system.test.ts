/** Tests container targets with other images, registry mirrors and engines. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { faults, withCluster, type Address, type MemberSetup } from '../../../api';
import { partition } from '../../faults/networkFaults';
import { memberMiB } from '../../../stage/gauges/memorySampler';
import { describeWithDocker, quickTimings } from '../../../testing';
import { waitFor } from '../../../time/wait';
import { etcdContainers, imageContainers } from './containerCluster';
import { dockerHostFromContext } from './dockerContext';
import { anonymousBytesIn, EngineMemory } from './engineMemory';
import { LOCAL_ETCD_IMAGE, provideImage } from './images';
import { connectContainerRuntime, type ContainerRuntime } from './runtime';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-setups-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));
afterEach(() => jest.restoreAllMocks());

function setVariables(variables: Record<string, string>): void {
  jest.replaceProperty(process, 'env', { ...process.env, ...variables });
}

const docker = (argv: readonly string[], input = ''): string =>
  execFileSync('docker', argv, { input, encoding: 'utf8', stdio: 'pipe' }).trim();
const singleMember = { memberCount: 1, ...quickTimings };

describe('the Docker context', () => {
  const socket = join(DIRECTORY, 'colima.sock');
  function hostWith(endpoint: string, DOCKER_HOST = ''): string | undefined {
    writeFileSync(socket, '');
    writeFileSync(join(DIRECTORY, 'docker'), `#!/bin/sh\necho ${endpoint}\n`, { mode: 0o755 });
    setVariables({ PATH: DIRECTORY, DOCKER_HOST });
    return dockerHostFromContext();
  }

  it('is used if it points to a local socket', () => {
    expect(hostWith(`unix://${socket}`)).toBe(`unix://${socket}`);
  });

  it('is ignored if it is remote, if its socket is gone, or if DOCKER_HOST is set', () => {
    expect(hostWith('ssh://production.example')).toBeUndefined();
    expect(hostWith(`unix://${socket}.gone`)).toBeUndefined();
    expect(hostWith(`unix://${socket}`, 'unix:///chosen.sock')).toBeUndefined();
  });
});

describe("reading anonymous memory from the container engine's statistics", () => {
  it.each([
    [{ anon: 5, file: 100 }, 5],
    [{ rss: 5, swap: 2, cache: 100 }, 7],
    [{ cache: 100 }, undefined],
    [undefined, undefined],
  ])('converts the cgroup counters %j to this number of bytes: %s', (counters, bytes) => {
    expect(anonymousBytesIn(counters)).toBe(bytes);
  });
});

describeWithDocker('with TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX', () => {
  beforeEach(() => setVariables({ TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX: 'localhost:1/hub/' }));

  it('an image that was built locally is used without a pull', async () => {
    await using cluster = await etcdContainers(singleMember).start();
    expect(await cluster.leader()).toBe('m1');
  });

  it('an image is found under its mirrored name', async () => {
    const [image, mirrored] = [
      `pulled-${process.pid}:1`,
      `localhost:1/hub/pulled-${process.pid}:1`,
    ];
    const realRuntime = await connectContainerRuntime();
    const pull = ({ string }: { string: string }) =>
      Promise.resolve(void docker(['tag', LOCAL_ETCD_IMAGE, string]));
    const runtime = { ...realRuntime, client: { image: { pull } } } as unknown as ContainerRuntime;
    try {
      expect(await provideImage(runtime, image)).toBe(mirrored);
    } finally {
      docker(['rmi', mirrored]);
    }
  });
});

describeWithDocker('an image whose start script configures etcd through variables', () => {
  const image = `raft-crucible/scripted:${process.pid}`;

  beforeAll(() => {
    const dockerfile = [
      `FROM ${LOCAL_ETCD_IMAGE}`,
      'ENV ETCD_NAME=own',
      'USER 1001',
      'ENTRYPOINT ["sh", "-c", "ETCD_DATA_DIR=/data exec \\"$@\\"", "sh"]',
      'CMD ["etcd"]',
    ];
    docker(['build', '--quiet', '--tag', image, '-'], dockerfile.join('\n'));
  });
  afterAll(() => void docker(['rmi', image]));

  it('a cluster fails to start if the entry point of the image sets ETCD_DATA_DIR', async () => {
    await expect(imageContainers(image, singleMember).start()).rejects.toThrow('ETCD_DATA_DIR');
  });

  it('a cluster starts with an overridden entry point and the configured environment', async () => {
    const options = { ...singleMember, entrypoint: ['etcd'] };
    await using cluster = await imageContainers(image, options).start();
    expect(await cluster.leader()).toBe('m1');
    const environment = { ETCD_MAX_TXN_OPS: 'many' };
    const invalidStart = imageContainers(image, { ...options, environment }).start();
    await expect(invalidStart).rejects.toThrow('invalid value "many" for ETCD_MAX_TXN_OPS');
  });
});

describeWithDocker('with plain busybox in the pods', () => {
  it('a partition fault counts as effective only after it has dropped traffic', async () => {
    await using cluster = await etcdContainers({
      ...quickTimings,
      podImage: LOCAL_ETCD_IMAGE,
    }).start();
    const [fault, members] = [partition(), ['m1']];
    expect(await fault.hasStruck!(cluster, members)).toBe(false);
    await fault.inject(cluster, members);
    expect(await fault.hasStruck!(cluster, members)).toBe(true);
  });
});

describeWithDocker('the memory of a container', () => {
  it("Docker's statistics and /proc report about the same memory use for a member", async () => {
    await using cluster = await etcdContainers(singleMember).start();
    const { engine } = await connectContainerRuntime();
    const port = Number(new URL(cluster.members()[0]!.clientUrl).port);
    const list = await engine.listContainers({ filters: { label: ['raft-crucible'] } });
    const pod = list.find(({ Ports }) => Ports.some(({ PublicPort }) => PublicPort === port))!;
    const member = list.find(({ HostConfig }) => HostConfig.NetworkMode === `container:${pod.Id}`)!;
    const memory = new EngineMemory(engine.getContainer(member.Id));
    const bytes = await waitFor(() => memory.bytes, { what: 'a reading', limitMs: 60_000 });
    memory.stop();
    const ratio = bytes / 2 ** 20 / memberMiB(cluster.members()[0]!)!;
    expect(ratio).toBeGreaterThan(0.5);
    expect(ratio).toBeLessThan(2);
  });
});

describeWithDocker('a custom store in containers', () => {
  const get = async ({ host, port }: Pick<Address, 'host' | 'port'>, path: string) =>
    (await fetch(`http://${host}:${port}/${path}`)).text();
  const serve = (port: number | undefined, { configDirectory }: MemberSetup) => {
    return ['busybox', 'httpd', '-f', '-p', port!, '-h', configDirectory];
  };

  it('gets its files, named ports, helpers and init', async () => {
    const init = jest.fn();
    const script = ({ peers: [m1], configDirectory }: MemberSetup): string =>
      `cd ${configDirectory}; busybox ls -ld . > mode; ` +
      'while sleep 0.1; do ' +
      `busybox wget -q -O seen http://${m1!.host}:${m1!.ports['admin']}/id; done`;
    await withCluster(
      {
        image: LOCAL_ETCD_IMAGE,
        members: 1,
        ports: ['admin'],
        files: ({ name }) => ({ id: name }),
        command: (setup) => serve(setup.ports['admin'], setup),
        ready: ({ host, ports }) => get({ host, port: ports['admin']! }, 'id'),
        init,
        helpers: {
          watcher: {
            files: (setup) => ({ 'watch.sh': script(setup) }),
            command: (setup) => {
              const server = serve(setup.clientPort, setup).join(' ');
              return ['sh', '-c', `${server} & sh ${setup.configDirectory}/watch.sh`];
            },
            ready: async (helper) => (await get(helper, 'seen')) === 'm1',
          },
        },
        out: DIRECTORY,
      },
      async (cluster) => {
        expect(init).toHaveBeenCalledTimes(1);
        expect(await get(cluster.helpers[0]!, 'mode')).toMatch(/^drwxrwxrwx/);
        // The test fails unless the partition drops the helper's requests to the named port.
        await cluster.during(faults.partition(['watcher1']), () => cluster.sleep(500));
      },
    )();
  });
});
