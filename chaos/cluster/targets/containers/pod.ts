/**
 * A pod: a container that only holds the network namespace that a member's container joins.
 *
 * The pod outlives the member, so a restarted member keeps its address, published port and link
 * cuts. With a fresh namespace it could reach all peers until the rules were restored. The pod also
 * provides the network tools, so the member can use any image.
 */
import { TargetError } from '../target';
import { withTimeout } from '../../../time/wait';
import { linkCutters } from './linkCutter';
import { PodLinks, probeTools } from './podLinks';
import { openShell } from './podShell';
import { statusOf, type ContainerRuntime, type EngineContainer } from './runtime';

/** The client port that members listen on inside their pod. */
export const CLIENT_PORT = 2_379;
const START_LIMIT_MS = 60_000;

export interface PodOptions {
  readonly name: string;
  readonly image: string;
  /** The network that all pods of the cluster are on. */
  readonly network: string;
  /** The member's ports that a test can reach, each with its port on the Docker host. */
  readonly published: readonly { readonly container: number; readonly host: number }[];
  readonly labels: Readonly<Record<string, string>>;
  /** Whether to request NET_ADMIN, which is needed to cut links. */
  readonly partitions: boolean;
}

/** Thrown if another process took a port after it was found free and before it was bound. */
export class PortTaken extends Error {}

export interface Pod {
  readonly container: EngineContainer;
  readonly links: PodLinks;
  /** Maps a port in the pod to its port on the Docker host. */
  readonly hostPortOf: (port: number) => number;
}

export async function startPod(runtime: ContainerRuntime, options: PodOptions): Promise<Pod> {
  const { name, network, partitions } = options;
  const container = await withTimeout(START_LIMIT_MS, `pod ${name}`, create(runtime, options));
  const { Networks, Ports } = (await container.inspect()).NetworkSettings;
  const address = Networks[network]?.IPAddress;
  if (!address) throw new TargetError('notReady', `pod ${name} has no address on ${network}`);
  const hostPortOf = (port: number): number => {
    const hostPort = Ports[`${port}/tcp`]?.[0]?.HostPort;
    if (hostPort !== undefined) return Number(hostPort);
    throw new TargetError('notReady', `port ${port} of pod ${name} is not published`);
  };
  const shell = partitions ? await openShell(runtime.engine, container) : undefined;
  const tools = shell && (await probeTools(shell, linkCutters));
  return { container, links: new PodLinks(name, address, shell, tools), hostPortOf };
}

async function create(runtime: ContainerRuntime, options: PodOptions): Promise<EngineContainer> {
  const { GenericContainer, Wait } = runtime.library;
  const { name, image, network, published, labels, partitions } = options;
  class PodContainer extends GenericContainer {
    /** Binds to loopback only, so that other machines cannot reach a store without passwords. */
    protected override beforeContainerCreated(): Promise<void> {
      if (runtime.isLocal) {
        const bindings = published.map(({ container, host }) => {
          return [`${container}/tcp`, [{ HostIp: '127.0.0.1', HostPort: String(host) }]] as const;
        });
        this.hostConfig.PortBindings = Object.fromEntries(bindings);
      }
      return Promise.resolve();
    }
  }
  const pod = new PodContainer(image)
    .withAutoCleanup(false)
    .withLabels(labels)
    .withHostname(name)
    .withNetworkMode(network)
    .withEntrypoint(['sleep'])
    .withCommand(['2147483647'])
    .withExposedPorts(...published)
    // Testcontainers must wait for nothing, since the cluster probes readiness itself.
    .withWaitStrategy(Wait.forAll([]));
  if (partitions) pod.withAddedCapabilities('NET_ADMIN');
  try {
    const startedPod = await pod.start();
    return runtime.engine.getContainer(startedPod.getId());
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    if (/port is already allocated|address already in use/i.test(text)) throw new PortTaken(text);
    if (statusOf(error) === 404 || /pull access denied|manifest unknown|lookup/i.test(text)) {
      throw imageMissing(image, text);
    }
    throw error;
  }
}

/** Explains how to build one of our images. The build scripts are not in the npm package. */
export function howToBuild(name: string): string {
  return `run ".ci/dockerImages ${name}" in a clone of the raft-crucible repository`;
}

export function imageMissing(image: string, reason: string): TargetError {
  const ownImageName = /^raft-crucible\/([a-z]+)$/.exec(image)?.[1];
  return new TargetError(
    'notFound',
    `there is no image ${image} and it cannot be pulled (${reason.trim()}): ` +
      (ownImageName ? howToBuild(ownImageName) : 'check its name, or load it into Docker'),
  );
}
