/**
 * Connects to the container engine through Testcontainers, which finds DOCKER_HOST, the default or
 * rootless socket, and Docker Desktop. We add support for Docker contexts.
 *
 * The library is loaded lazily: that takes longer than starting a process cluster, and most runs
 * never need it.
 */
import { existsSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { networkInterfaces } from 'node:os';

import type * as Testcontainers from 'testcontainers';

import { TargetError } from '../target';
import { withTimeout } from '../../../time/wait';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';
import { dockerHostFromContext } from './dockerContext';

type Client = Testcontainers.ContainerRuntimeClient;
export type Engine = Client['container']['dockerode'];
export type EngineContainer = ReturnType<Engine['getContainer']>;

export interface ContainerRuntime {
  readonly library: typeof Testcontainers;
  readonly client: Client;
  readonly engine: Engine;
  /** The host at which published ports are reached. */
  readonly host: string;
  /** Whether published ports can be bound to loopback, out of reach of other machines. */
  readonly isLocal: boolean;
}

/** Time limit for connecting to the engine. It is generous because the engine may be busy. */
const CONNECT_LIMIT_MS = 20_000;
const LOOPBACK_HOST = /^(?:localhost|127(?:\.\d+){3}|::1|\[::1\])$/i;

function loadTestcontainers(): typeof Testcontainers {
  return createRequire(__filename)('testcontainers') as typeof Testcontainers;
}

let isContextRead = false;

/** Connects through the Docker context's socket. Testcontainers reads DOCKER_HOST only once. */
async function clientOf(library: typeof Testcontainers): Promise<Client> {
  const host = isContextRead ? undefined : dockerHostFromContext();
  isContextRead = true;
  if (host === undefined) return library.getContainerRuntimeClient();
  process.env['DOCKER_HOST'] = host;
  try {
    return await library.getContainerRuntimeClient();
  } finally {
    delete process.env['DOCKER_HOST'];
  }
}

function advice(): string {
  const { DOCKER_HOST } = process.env;
  const socketAdvice = DOCKER_HOST
    ? `check DOCKER_HOST, which is ${DOCKER_HOST}`
    : `set DOCKER_HOST to the engine's socket, as Podman needs: DOCKER_HOST=unix:///path/to/socket`;
  return (
    `Start the Docker Engine and check that "docker info" works for this user. If it does, ` +
    `${socketAdvice}. To run without Docker, run the members as processes (--runtime process)`
  );
}

/** Connects to the engine, or throws TargetError `notFound` with a hint. `load` is for tests. */
export async function connectContainerRuntime(
  load = loadTestcontainers,
): Promise<ContainerRuntime> {
  let library: typeof Testcontainers;
  let client: Client;
  try {
    library = load();
    client = await withTimeout(CONNECT_LIMIT_MS, 'Docker to respond', clientOf(library));
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new TargetError('notFound', `Docker does not respond (${reason}). ${advice()}`, {
      cause,
    });
  }
  const { host } = client.info.containerRuntime;
  const engine = client.container.dockerode;
  const isLocal = LOOPBACK_HOST.test(host) || sharesLoopback(engine, host);
  if (!isLocal) warnOfExposure(host);
  return { library, client, engine, host: isLocal ? '127.0.0.1' : host, isLocal };
}

/**
 * Whether the engine is in the network namespace of this process. Inside a container,
 * Testcontainers names the gateway of the engine's bridge even then.
 */
function sharesLoopback(engine: Engine, host: string): boolean {
  const interfaces = Object.values(networkInterfaces()).flat();
  if (interfaces.some((own) => own?.address === host)) return true;
  // Podman has no bridge until a container runs. The kernel lists only this namespace's sockets.
  const { socketPath } = engine.modem as { readonly socketPath?: unknown };
  if (typeof socketPath !== 'string' || !existsSync(socketPath)) return false;
  // With an override, the socket may be a tunnel to the machine that the user has named.
  if (process.env['TESTCONTAINERS_HOST_OVERRIDE'] === host) return false;
  const listed = tryReadFile('/proc/net/unix')?.match(/(?<= )\/.*/g) ?? [];
  const realPath = realpathSync(socketPath);
  return listed.some((path) => existsSync(path) && realpathSync(path) === realPath);
}

const exposedHosts = new Set<string>();

function warnOfExposure(host: string): void {
  if (exposedHosts.has(host)) return;
  exposedHosts.add(host);
  process.stderr.write(
    `warning: Testcontainers reaches containers at ${host}, so the members' ports will be ` +
      "published on all interfaces of the engine's machine, by default without passwords. If " +
      'that is this machine, set TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1 to use only loopback.\n',
  );
}

/** Whether the engine has an image locally. */
export async function hasImage(engine: Engine, image: string): Promise<boolean> {
  try {
    await engine.getImage(image).inspect();
    return true;
  } catch (error) {
    if (statusOf(error) === 404) return false;
    throw error;
  }
}

/** Returns the HTTP status of an engine error, if it has one. */
export function statusOf(error: unknown): number | undefined {
  const status: unknown =
    error instanceof Error && 'statusCode' in error ? error.statusCode : undefined;
  return typeof status === 'number' ? status : undefined;
}
