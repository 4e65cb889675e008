/**
 * A cluster of containers that take etcd's flags: the reference image, etcd's, or any other.
 *
 * Each member runs in a pod (see containers/pod.ts) on the cluster's own network, and keeps its
 * published client port across restarts. Everything is labelled with the cluster and its runner.
 * Four safeguards prevent leftovers: disposal, a reaper that outlives a killed runner, a sweep at
 * the next start, and `docker ps --filter label=raft-crucible`.
 */
import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import {
  LOCAL_ETCD_IMAGE,
  programOfImage,
  provideImage,
  providePodImage,
  REFERENCE_IMAGE,
} from './containers/images';
import { MemberContainer } from './containers/memberContainer';
import { CLIENT_PORT, Pod, PortTaken } from './containers/pod';
import type { PodTools } from './containers/podLinks';
import { connectContainerRuntime, type ContainerRuntime } from './containers/runtime';
import { labelsOf, MEMBER_LABEL, removeCluster, sweepDeadRunners } from './containers/sweep';
import {
  TargetError,
  type Capability,
  type Cluster,
  type ClusterDescription,
  type RunningCluster,
} from '../target';
import { Reaper } from './reaper';
import {
  assertMemberCount,
  etcdFlags,
  START_ATTEMPTS_MAX,
  startError,
  timingsOf,
  untilReady,
  type StartedClusterOptions,
} from './clusterStart';
import { RunningContainerCluster, type PlacedContainer } from './containerRunning';
import { containerAbilities } from './containerAbilities';
import { freePorts } from './freePorts';
import { buildMemberCommand } from './customStore';
import { writeCertificates, type ClusterTlsFiles } from './tlsFiles';

export interface ContainerClusterOptions extends StartedClusterOptions {
  readonly image: string;
  /** Arguments before etcd's flags. Default: derived from the image, see `programOf`. */
  readonly program?: readonly string[];
  /** Replaces the image's entry point and command, e.g. `['etcd']`. Default: the image's own. */
  readonly entrypoint?: readonly string[] | undefined;
  /** How long the members may take to become ready. Default 60,000 ms. */
  readonly readyLimitMs?: number;
  /** Memory limit of each member's container in bytes. Default none. */
  readonly memoryBytesMax?: number;
  /** Whether to support partitions, for which pods request NET_ADMIN. Default true. */
  readonly partitions?: boolean;
  /** Image for network pods, with sh, sleep and iptables or arp. Default: ours, or busybox. */
  readonly podImage?: string;
}

/** Options of `referenceContainers`, `etcdContainers` and `imageContainers`. */
export type ContainerOptions = Omit<ContainerClusterOptions, 'target' | 'image'>;

const READY_LIMIT_MS_DEFAULT = 60_000;
const PEER_PORT_DEFAULT = 2_380;
/** Members keep their data below /tmp, which is writable whatever user the image uses. */
const DATA_DIRECTORY = '/tmp/raft-crucible-data';
const TLS_DIRECTORY = '/raft-crucible-tls';

/** A cluster of the reference store's image, which .ci/dockerImages builds. */
export function referenceContainers(options: ContainerOptions = {}): ContainerCluster {
  return new ContainerCluster({ ...options, target: 'reference', image: REFERENCE_IMAGE });
}

/** A cluster of etcd's image, built by .ci/dockerImages from Debian's packages. */
export function etcdContainers(options: ContainerOptions = {}): ContainerCluster {
  return new ContainerCluster({ ...options, target: 'etcd', image: LOCAL_ETCD_IMAGE });
}

/** A cluster of any image whose program takes etcd's flags, e.g. `quay.io/coreos/etcd:v3.6.0`. */
export function imageContainers(image: string, options: ContainerOptions = {}): ContainerCluster {
  return new ContainerCluster({ ...options, target: `image:${image}`, image });
}

/** A cluster of containers. Constructing it does not contact the engine. */
export class ContainerCluster implements Cluster {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  readonly missing: ReadonlyMap<Capability, string>;
  readonly machineLacks: ReadonlySet<Capability> | undefined;

  constructor(
    private readonly options: ContainerClusterOptions,
    /** The network tools that were found to work in a pod; undefined before probing. */
    tools?: PodTools,
  ) {
    const { target, image, memberCount = 3 } = options;
    assertMemberCount(memberCount);
    this.description = {
      target,
      how: `containers of ${image}`,
      isInContainers: true,
      memberCount,
      ...(options.api && { hasOwnApi: true }),
    };
    const abilities = containerAbilities(options, tools);
    this.capabilities = abilities.capabilities;
    this.missing = abilities.missing;
    this.machineLacks = abilities.machineLacks;
  }

  /**
   * Starts one pod to probe the engine, and returns a cluster with the actual capabilities.
   * @throws TargetError `notFound` if Docker does not respond or an image is missing.
   */
  async probe(signal?: AbortSignal): Promise<ContainerCluster> {
    const runtime = await connectContainerRuntime();
    await sweepDeadRunners(runtime.engine);
    await provideImage(runtime, this.options.image);
    if (!this.capabilities.has('partition')) return this;
    const podImage = await providePodImage(runtime, this.options.podImage);
    const id = randomUUID();
    const reaper = startReaper(id);
    try {
      const [pod] = await this.startPods({ runtime, podImage, signal }, id, 1);
      pod!.close();
      return new ContainerCluster(this.options, pod!.tools);
    } finally {
      await removeCluster(runtime.engine, id);
      await reaper.dismiss();
    }
  }

  async start(signal?: AbortSignal): Promise<RunningCluster> {
    const runtime = await connectContainerRuntime();
    await sweepDeadRunners(runtime.engine);
    const image = await provideImage(runtime, this.options.image);
    const podImage = await providePodImage(runtime, this.options.podImage);
    const isTemporary = this.options.directory === undefined;
    const directory = isTemporary
      ? await mkdtemp(join(tmpdir(), 'crucible-containers-'))
      : resolve(this.options.directory);
    await mkdir(directory, { recursive: true });
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.attempt({ runtime, image, podImage, directory, isTemporary, signal });
      } catch (error) {
        if (error instanceof PortTaken && attempt < START_ATTEMPTS_MAX) continue;
        if (isTemporary) await rm(directory, { recursive: true, force: true });
        throw error;
      }
    }
  }

  /** Tries to start the cluster on one set of ports. Leaves no container behind if it fails. */
  private async attempt(context: StartContext): Promise<RunningCluster> {
    const { runtime, directory, isTemporary, signal } = context;
    const id = randomUUID();
    const reaper = startReaper(id, isTemporary ? directory : undefined);
    let runningCluster: RunningContainerCluster | undefined;
    const remove = async (): Promise<void> => {
      await removeCluster(runtime.engine, id);
      await reaper.dismiss();
    };
    try {
      const pods = await this.startPods(context, id, this.description.memberCount);
      const hosts = [runtime.host, ...pods.map(({ address }) => address)];
      const tls = this.options.tls
        ? await writeCertificates(directory, { hosts, seenIn: TLS_DIRECTORY })
        : undefined;
      const members = await this.placeMembers(context, { id, pods, tls });
      runningCluster = new RunningContainerCluster({
        description: this.description,
        capabilities: containerAbilities(this.options, pods[0]?.tools).capabilities,
        members,
        api: this.options.api,
        access: { ...this.options.access, ...(tls && { tls: tls.client }) },
        cleanUp: async () => {
          await remove();
          if (isTemporary) await rm(directory, { recursive: true, force: true });
        },
      });
      signal?.throwIfAborted();
      await runningCluster.startAll();
      const limitMs = this.options.readyLimitMs ?? READY_LIMIT_MS_DEFAULT;
      await untilReady(runningCluster, this.description, { limitMs, signal });
      return runningCluster;
    } catch (error) {
      const report = runningCluster?.describeForError();
      runningCluster?.close();
      await remove();
      throw error instanceof PortTaken ? error : startError(error, signal, report);
    }
  }

  private async startPods(
    { runtime, podImage: image, signal }: PodContext,
    id: string,
    count: number,
  ): Promise<readonly Pod[]> {
    const network = `raft-crucible-${id}`;
    const Labels = { ...labelsOf(id) };
    await runtime.client.network.create({ Name: network, Driver: 'bridge', Labels });
    if (signal?.aborted) throw startError(signal.reason, signal);
    const ports = await freePorts(count);
    const partitions = this.capabilities.has('partition');
    const podStarts = ports.map((hostPort, i) => {
      const name = `m${i + 1}`;
      const labels = { ...labelsOf(id), [MEMBER_LABEL]: name };
      return Pod.start(runtime, { name, image, network, hostPort, labels, partitions });
    });
    // Await all starts before reporting a failure, so that no pod is created after the cleanup.
    const settled = await Promise.allSettled(podStarts);
    return settled.map((outcome) => {
      if (outcome.status === 'fulfilled') return outcome.value;
      throw outcome.reason;
    });
  }

  private async placeMembers(
    { runtime, image, directory }: StartContext,
    layout: ClusterLayout,
  ): Promise<readonly PlacedContainer[]> {
    const { entrypoint, environment = {}, memoryBytesMax, argvExtra = [] } = this.options;
    const { id, pods, tls } = layout;
    const program =
      this.options.program ?? (entrypoint ? [] : await programOfImage(runtime, image));
    const scheme = tls === undefined ? 'http' : 'https';
    const peerUrlOf = ({ address }: Pod): string => `${scheme}://${address}:${this.peerPort}`;
    const initialMembers = pods.map((pod) => `${pod.name}=${peerUrlOf(pod)}`).join(',');
    const members: PlacedContainer[] = [];
    for (const [index, pod] of pods.entries()) {
      const { name } = pod;
      const clientUrl = `${scheme}://${runtime.host}:${await publishedPort(pod)}`;
      const peerUrl = peerUrlOf(pod);
      const logFile = join(directory, `${name}.log`);
      const command = (initialCluster: string, state: 'new' | 'existing'): readonly string[] => [
        ...program,
        ...etcdFlags({
          name,
          dataDirectory: DATA_DIRECTORY,
          initialCluster,
          state,
          token: id,
          extraFlags: [...argvExtra, ...(tls?.flags ?? [])],
          listenClient: `${scheme}://0.0.0.0:${CLIENT_PORT}`,
          advertiseClient: clientUrl,
          listenPeer: `${scheme}://0.0.0.0:${this.peerPort}`,
          advertisePeer: peerUrl,
          ...timingsOf(this.options),
        }),
      ];
      const unit = new MemberContainer(runtime, {
        name,
        image,
        entrypoint,
        environment,
        memoryBytesMax,
        pod,
        logFile,
        files: tls?.files ?? [],
        command: this.ownCommand(layout, index) ?? command(initialMembers, 'new'),
        labels: { ...labelsOf(id), [MEMBER_LABEL]: name },
      });
      const joinCommand = (initial: string): readonly string[] => command(initial, 'existing');
      members.push({ name, clientUrl, peerUrl, logFile, pod, unit, joinCommand });
    }
    return members;
  }

  private get peerPort(): number {
    return this.options.singlePort ? CLIENT_PORT : PEER_PORT_DEFAULT;
  }

  private ownCommand({ pods, tls }: ClusterLayout, index: number): readonly string[] | undefined {
    const { memberCommand, argvExtra = [] } = this.options;
    if (!memberCommand) return undefined;
    const { peerPort } = this;
    const args = buildMemberCommand(memberCommand, {
      index,
      host: '0.0.0.0',
      clientPort: CLIENT_PORT,
      peerPort,
      peers: pods.map(({ name, address }) => ({ name, host: address, port: peerPort })),
      // Use /tmp, which is writable in any image: some stores do not create their data directory.
      dataDirectory: '/tmp',
      tls: tls?.paths,
    });
    return [...args, ...argvExtra];
  }
}

/** Starts the process that removes the cluster if this one dies. Call it before any container. */
function startReaper(cluster: string, directory?: string): Reaper {
  const argv = directory === undefined ? [cluster] : [cluster, directory];
  return Reaper.start(join(__dirname, 'containers', 'reaperMain'), argv);
}

/** State shared by all members of one cluster. */
interface ClusterLayout {
  readonly id: string;
  readonly pods: readonly Pod[];
  readonly tls: ClusterTlsFiles | undefined;
}

interface PodContext {
  readonly runtime: ContainerRuntime;
  readonly podImage: string;
  readonly signal: AbortSignal | undefined;
}

interface StartContext extends PodContext {
  /** The members' image, under the name that the engine knows. */
  readonly image: string;
  readonly directory: string;
  readonly isTemporary: boolean;
}

async function publishedPort(pod: Pod): Promise<string> {
  const { NetworkSettings } = await pod.container.inspect();
  const port = NetworkSettings.Ports[`${CLIENT_PORT}/tcp`]?.[0]?.HostPort;
  if (port === undefined) {
    throw new TargetError('notReady', `port ${CLIENT_PORT} of pod ${pod.name} is not published`);
  }
  return port;
}
