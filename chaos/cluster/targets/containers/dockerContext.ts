/**
 * The engine of the current Docker context. Colima and Rancher Desktop announce their socket only
 * there, and Testcontainers does not read contexts.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { runProgramSync } from '../../../../src/base/runtime/runProgram';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';

const DEFAULT_ENDPOINT = 'unix:///var/run/docker.sock';

/** Returns the endpoint of the current Docker context; undefined if `docker` cannot tell. */
function contextEndpoint(): string | undefined {
  const argv = ['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}'];
  const { exit, stdout } = runProgramSync('docker', argv, { limitMs: 10_000, env: process.env });
  return (exit === 0 && stdout.trim()) || undefined;
}

/**
 * Returns the DOCKER_HOST value that points Testcontainers at the current Docker context. Returns
 * undefined if the user configured a host, or if the context is remote, since that may be a
 * production machine.
 */
export function dockerHostFromContext(): string | undefined {
  const properties = tryReadFile(join(homedir(), '.testcontainers.properties')) ?? '';
  if (process.env['DOCKER_HOST'] || /^\s*(?:docker|tc)\.host\b/m.test(properties)) return undefined;
  const endpoint = contextEndpoint();
  if (endpoint === DEFAULT_ENDPOINT || !endpoint?.startsWith('unix://')) return undefined;
  return existsSync(endpoint.slice('unix://'.length)) ? endpoint : undefined;
}
