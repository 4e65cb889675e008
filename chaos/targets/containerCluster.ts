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
import { buildMemberCommand, buildMemberFiles, rolesOf, setupOf } from './memberSetup';
import type { MemberLocation, MemberSetup, Role } from './memberSetup';
import { writeCertificates, type ClusterTlsFiles } from './tlsFiles';

export interface ContainerClusterOptions extends StartedClusterOptions {
  readonly image: string;
  /** Arguments before etcd's flags. Default: derived from the image, see `programOf`. */
  readonly program?: readonly string[];
  /** Replaces the image's entry point and command, e.g. `['etcd']`. Default: the image's own. */
  readonly entrypoint?: readonly string[] | undefined;
  /** How long the members may take to become ready. Default 60,000 ms. */
  readonly readyLimitMs?: number;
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
/** The folder that holds `config`, the directory of a member's configuration files. */
const FILES_DIRECTORY = '/raft-crucible';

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
      const [pod] = await this.startPods({ runtime, podImage, signal }, id, rolesOf(1));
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
      const { memberCount } = this.description;
      const roles = rolesOf(memberCount, this.options.helpers);
      const pods = await this.startPods(context, id, roles);
      const hosts = [runtime.host, ...pods.map(({ address }) => address)];
      const tls = this.options.tls
        ? await writeCertificates(directory, { hosts, seenIn: TLS_DIRECTORY })
        : undefined;
      const locations = roles.map((role, i) => this.locationOf(role, pods[i]!));
      const placed: PlacedContainer[] = [];
      for (const i of pods.keys())
        placed.push(await this.placeMember(context, { id, pods, locations, tls }, i));
      runningCluster = new RunningContainerCluster({
        description: this.description,
        capabilities: containerAbilities(this.options, pods[0]?.tools).capabilities,
        members: placed.slice(0, memberCount),
        helpers: placed.slice(memberCount),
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
      await runningCluster.initialize(limitMs, signal);
      await untilReady(runningCluster, this.description, { limitMs, signal });
      return runningCluster;
    } catch (error) {
      const report = runningCluster?.logTails();
      runningCluster?.close();
      await remove();
      throw error instanceof PortTaken ? error : startError(error, signal, report);
    }
  }

  private async startPods(
    { runtime, podImage: image, signal }: PodContext,
    id: string,
    roles: readonly Role[],
  ): Promise<readonly Pod[]> {
    const network = `raft-crucible-${id}`;
    const Labels = { ...labelsOf(id) };
    await runtime.client.network.create({ Name: network, Driver: 'bridge', Labels });
    if (signal?.aborted) throw startError(signal.reason, signal);
    const ports = [CLIENT_PORT, ...Object.values(this.namedPorts)];
    const hostPorts = [...(await freePorts(roles.length * ports.length))];
    const partitions = this.capabilities.has('partition');
    const podStarts = roles.map(({ name }) => {
      const published = ports.map((container) => ({ container, host: hostPorts.pop()! }));
      const labels = { ...labelsOf(id), [MEMBER_LABEL]: name };
      return Pod.start(runtime, { name, image, network, published, labels, partitions });
    });
    // Await all starts before reporting a failure, so that no pod is created after the cleanup.
    const settled = await Promise.allSettled(podStarts);
    return settled.map((outcome) => {
      if (outcome.status === 'fulfilled') return outcome.value;
      throw outcome.reason;
    });
  }

  private async placeMember(
    context: StartContext,
    layout: ClusterLayout,
    index: number,
  ): Promise<PlacedContainer> {
    const { runtime, directory } = context;
    const { options } = this;
    const { id, pods, locations, tls } = layout;
    const [pod, own] = [pods[index]!, locations[index]!];
    const { name } = own;
    const helper = own.helper === undefined ? undefined : options.helpers?.[own.helper];
    // Use /tmp, which is writable in any image: some stores do not create their data directory.
    const paths = { dataDirectory: '/tmp', configDirectory: `${FILES_DIRECTORY}/config` };
    const setup = setupOf(own, locations, { ...paths, tls: tls?.paths });
    const hostPortOf = await publishedPorts(pod);
    const clientUrl = `${tls ? 'https' : 'http'}://${runtime.host}:${hostPortOf(CLIENT_PORT)}`;
    const joinCommand = await this.etcdCommand(context, layout, setup, clientUrl);
    const { memberCommand, argvExtra = [] } = options;
    const ownCommand = memberCommand && [
      ...buildMemberCommand(helper?.command ?? memberCommand, setup),
      ...(helper ? [] : argvExtra),
    ];
    const contents = buildMemberFiles((helper ?? options).files, setup);
    // The engine would create the directory for root alone, and a store may rewrite its files.
    const source = join(directory, 'files');
    if (contents.size > 0) await mkdir(join(source, 'config'), { recursive: true });
    const logFile = join(directory, `${name}.log`);
    const unit = new MemberContainer(runtime, {
      name,
      image: helper?.image ? await provideImage(runtime, helper.image) : context.image,
      entrypoint: helper?.image ? undefined : options.entrypoint,
      environment: options.environment ?? {},
      pod,
      logFile,
      files: tls?.files ?? [],
      contents,
      directories: contents.size > 0 ? [{ source, target: FILES_DIRECTORY }] : [],
      command: ownCommand ?? joinCommand(),
      labels: { ...labelsOf(id), [MEMBER_LABEL]: name },
    });
    const ports = Object.entries(own.ports).map(([key, port]) => [key, hostPortOf(port)] as const);
    const addresses = {
      clientUrl,
      peerUrl: setup.advertised.url,
      ports: Object.fromEntries(ports),
    };
    const probes = { ready: helper?.ready, init: options.init };
    return { name, ...addresses, ...probes, setup, logFile, pod, unit, joinCommand };
  }

  /** Returns a function that builds a command with etcd's flags, to found a cluster or join one. */
  private async etcdCommand(
    { runtime, image }: StartContext,
    { id, tls }: ClusterLayout,
    setup: MemberSetup,
    advertiseClient: string,
  ): Promise<(joins?: string) => readonly string[]> {
    const { entrypoint, argvExtra = [] } = this.options;
    const program =
      this.options.program ?? (entrypoint ? [] : await programOfImage(runtime, image));
    return (joins) => [
      ...program,
      ...etcdFlags({
        name: setup.name,
        dataDirectory: DATA_DIRECTORY,
        initialCluster: joins ?? setup.peers.map(({ name, url }) => `${name}=${url}`).join(','),
        state: joins === undefined ? 'new' : 'existing',
        token: id,
        extraFlags: [...argvExtra, ...(tls?.flags ?? [])],
        listenClient: setup.clientUrl,
        advertiseClient,
        listenPeer: setup.peerUrl,
        advertisePeer: setup.advertised.url,
        ...timingsOf(this.options),
      }),
    ];
  }

  /** The named ports inside each pod, which follow the peer port. */
  private get namedPorts(): Readonly<Record<string, number>> {
    const { ports = [] } = this.options;
    return Object.fromEntries(ports.map((name, i) => [name, PEER_PORT_DEFAULT + 1 + i]));
  }

  private locationOf(role: Role, { address }: Pod): MemberLocation {
    const peerPort = this.options.singlePort ? CLIENT_PORT : PEER_PORT_DEFAULT;
    const ports = this.namedPorts;
    const advertised = { host: address, port: peerPort, ports };
    return { ...role, host: '0.0.0.0', clientPort: CLIENT_PORT, peerPort, ports, advertised };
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
  readonly locations: readonly MemberLocation[];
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

/** Returns a function that maps a port in the pod to its port on the Docker host. */
async function publishedPorts(pod: Pod): Promise<(port: number) => number> {
  const { NetworkSettings } = await pod.container.inspect();
  return (port) => {
    const hostPort = NetworkSettings.Ports[`${port}/tcp`]?.[0]?.HostPort;
    if (hostPort !== undefined) return Number(hostPort);
    throw new TargetError('notReady', `port ${port} of pod ${pod.name} is not published`);
  };
}
