/**
 * A cluster of containers that take etcd's flags: the reference image, etcd's, or any other.
 *
 * Each member runs in a pod (see containers/pod.ts) on the cluster's own network, and keeps its
 * published client port across restarts. Everything is labelled with the cluster and its runner.
 * Four safeguards prevent leftovers: disposal, a reaper that outlives a killed runner, a sweep at
 * the next start, and `docker ps --filter label=raft-crucible`.
 */
import { randomUUID } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import {
  LOCAL_ETCD_IMAGE,
  programOfImage,
  provideImage,
  providePodImage,
  REFERENCE_IMAGE,
} from './images';
import { MemberContainer } from './memberContainer';
import { CLIENT_PORT, PortTaken, startPod, type Pod } from './pod';
import type { PodTools } from './linkCutter';
import type { PodLinks } from './podLinks';
import { connectContainerRuntime, type ContainerRuntime } from './runtime';
import { labelsOf, MEMBER_LABEL, removeCluster, sweepDeadRunners } from './sweep';
import type { RunningCluster } from '../target';
import { settleAll } from '../../../time/wait';
import { containerAbilities } from '../abilities';
import type { StartedClusterOptions } from '../clusterOptions';
import { startReaper } from '../processes/reaper';
import {
  etcdFlags,
  START_ATTEMPTS_MAX,
  StartedCluster,
  startError,
  untilReady,
  type ClusterLayout,
} from '../clusterStart';
import { RunningContainerCluster, type PlacedContainer } from './containerRunning';
import { PortReservation } from '../network/freePorts';
import { buildMemberFiles, rolesOf, setupOf, type MemberLocation, type Role } from '../memberSetup';
import { writeCertificates } from '../tlsFiles';

export interface ContainerClusterOptions extends StartedClusterOptions {
  readonly image: string;
  /** Replaces the image's entry point and command, e.g. `['etcd']`. Default: the image's own. */
  readonly entrypoint?: readonly string[] | undefined;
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
export class ContainerCluster extends StartedCluster<ContainerClusterOptions> {
  /** `tools` are the network tools that were found to work in a pod; undefined before probing. */
  constructor(options: ContainerClusterOptions, tools?: PodTools) {
    const how = `containers of ${options.image}`;
    super(options, { how, isInContainers: true }, containerAbilities(options, tools));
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
    const remove = removerOf(runtime, id);
    try {
      const [pod] = await this.startPods({ runtime, podImage, signal }, id, rolesOf(1));
      pod!.links.close();
      return new ContainerCluster(this.options, pod!.links.tools);
    } finally {
      await remove();
    }
  }

  async start(signal?: AbortSignal): Promise<RunningCluster> {
    const runtime = await connectContainerRuntime();
    await sweepDeadRunners(runtime.engine);
    const image = await provideImage(runtime, this.options.image);
    const podImage = await providePodImage(runtime, this.options.podImage);
    const directory = await this.makeDirectory('crucible-containers-');
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.attempt({ runtime, image, podImage, directory, signal });
      } catch (error) {
        if (error instanceof PortTaken && attempt < START_ATTEMPTS_MAX) continue;
        if (this.isTemporary) await rm(directory, { recursive: true, force: true });
        throw error;
      }
    }
  }

  /** Tries to start the cluster on one set of ports. Leaves no container behind if it fails. */
  private async attempt(context: StartContext): Promise<RunningCluster> {
    const { runtime, directory, signal } = context;
    const { options, roles, isTemporary } = this;
    const token = randomUUID();
    const remove = removerOf(runtime, token, isTemporary ? directory : undefined);
    let running: RunningContainerCluster | undefined;
    try {
      const pods = await this.startPods(context, token, roles);
      const hosts = [runtime.host, ...pods.map(({ links }) => links.address)];
      const tls = options.tls
        ? await writeCertificates(directory, { hosts, seenIn: TLS_DIRECTORY })
        : undefined;
      const locations = roles.map((role, i) => this.locationOf(role, pods[i]!.links));
      const layout = { ...context, token, locations, tls };
      const placed: PlacedContainer[] = [];
      for (const [i, pod] of pods.entries())
        placed.push(await this.placeMember(layout, locations[i]!, pod));
      running = new RunningContainerCluster({
        description: this.description,
        capabilities: containerAbilities(options, pods[0]?.links.tools).capabilities,
        placed,
        api: options.api,
        access: { ...options.access, ...(tls && { tls: tls.client }) },
        cleanUp: async () => {
          await remove();
          if (isTemporary) await rm(directory, { recursive: true, force: true });
        },
      });
      signal?.throwIfAborted();
      const wait = { limitMs: options.readyLimitMs ?? READY_LIMIT_MS_DEFAULT, signal };
      await running.startAll(wait);
      await untilReady(running, wait);
      return running;
    } catch (error) {
      const report = running?.logTails();
      running?.close();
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
    await runtime.client.network.create({ Name: network, Driver: 'bridge', Labels: labelsOf(id) });
    if (signal?.aborted) throw startError(signal.reason, signal);
    const ports = [CLIENT_PORT, ...Object.values(this.namedPorts)];
    // Once they have started, the pods hold their ports until the cluster is removed.
    using reservation = new PortReservation();
    const hostPorts = [...(await reservation.take(roles.length * ports.length))];
    const partitions = this.capabilities.has('partition');
    const podStarts = roles.map(({ name }) => {
      const published = ports.map((container) => ({ container, host: hostPorts.pop()! }));
      const labels = { ...labelsOf(id), [MEMBER_LABEL]: name };
      return startPod(runtime, { name, image, network, published, labels, partitions });
    });
    return await settleAll(podStarts);
  }

  private async placeMember(
    layout: ClusterLayout & StartContext,
    own: MemberLocation,
    pod: Pod,
  ): Promise<PlacedContainer> {
    const { options } = this;
    const { runtime, image, directory, token, locations, tls } = layout;
    const { links, hostPortOf } = pod;
    const { name } = own;
    // Use /tmp, which is writable in any image: some stores do not create their data directory.
    const paths = { dataDirectory: '/tmp', configDirectory: `${FILES_DIRECTORY}/config` };
    const setup = setupOf(own, locations, { ...paths, tls: tls?.paths });
    const clientUrl = `${tls ? 'https' : 'http'}://${runtime.host}:${hostPortOf(CLIENT_PORT)}`;
    const program = options.entrypoint ? [] : await programOfImage(runtime, image);
    const member = { ...setup, dataDirectory: DATA_DIRECTORY, advertisedClientUrl: clientUrl };
    const joinCommand = (joins?: string): readonly string[] =>
      program.concat(etcdFlags(member, options, layout, joins));
    const custom = this.customProgram(own, setup);
    const contents = buildMemberFiles(custom?.files, setup);
    // The engine would create the directory for root alone, and a store may rewrite its files.
    const source = join(directory, 'files');
    if (contents.size > 0) await mkdir(join(source, 'config'), { recursive: true });
    const unit = new MemberContainer(runtime, {
      name,
      image: custom?.image ? await provideImage(runtime, custom.image) : image,
      entrypoint: custom?.image ? undefined : options.entrypoint,
      environment: options.environment ?? {},
      pod,
      logFile: join(directory, `${name}.log`),
      files: tls?.files ?? [],
      contents,
      directories: contents.size > 0 ? [{ source, target: FILES_DIRECTORY }] : [],
      command: custom?.words ?? joinCommand(),
      labels: { ...labelsOf(token), [MEMBER_LABEL]: name },
    });
    const ports = Object.entries(own.ports).map(([key, port]) => [key, hostPortOf(port)] as const);
    const addresses = {
      clientUrl,
      peerUrl: setup.advertised.url,
      ports: Object.fromEntries(ports),
    };
    const probes = { ready: custom?.ready, init: options.init };
    return { name, ...addresses, ...probes, setup, links, unit, joinCommand };
  }

  /** The named ports inside each pod, which follow the peer port. */
  private get namedPorts(): Readonly<Record<string, number>> {
    const { ports = [] } = this.options;
    return Object.fromEntries(ports.map((name, i) => [name, PEER_PORT_DEFAULT + 1 + i]));
  }

  private locationOf(role: Role, { address }: PodLinks): MemberLocation {
    const peerPort = this.options.singlePort ? CLIENT_PORT : PEER_PORT_DEFAULT;
    const ports = this.namedPorts;
    const advertised = { host: address, port: peerPort, ports };
    return { ...role, host: '0.0.0.0', clientPort: CLIENT_PORT, peerPort, ports, advertised };
  }
}

/** Returns the removal of a cluster, which a reaper does if this process dies. Call it first. */
function removerOf({ engine }: ContainerRuntime, cluster: string, directory?: string) {
  const argv = directory === undefined ? [cluster] : [cluster, directory];
  const dismiss = startReaper(join(__dirname, 'reaperMain'), argv);
  return (): Promise<void> => removeCluster(engine, cluster).then(dismiss);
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
}
