/**
 * Picks ports for members. "Port 0" would yield an ephemeral port, which an outgoing connection
 * could take while a killed member is down, so that it could never restart. Ports therefore come
 * from below the ephemeral range, and each is tested with a real bind.
 */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

import { TargetError } from '../target';
import { tryReadFile } from './systemFiles';

const PORT_MIN = 12_000;
const EPHEMERAL_MIN_DEFAULT = 32_768;
/** The range has about 20,000 ports, so this many failed attempts mean a real problem. */
const TRIES_MAX = 200;

/** The ports handed out last. Their member may be down, so another cluster must not get them. */
const recentPorts = new Set<number>();
/** The share of the range that is held back in this way. */
const RECENT_SHARE = 0.1;

/** Returns the first ephemeral port, or the usual default if the system does not report it. */
function ephemeralMin(): number {
  const first = Number.parseInt(tryReadFile('/proc/sys/net/ipv4/ip_local_port_range') ?? '', 10);
  return first > PORT_MIN + 1_000 ? first : EPHEMERAL_MIN_DEFAULT;
}

function canBind(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}

/** Returns distinct free ports on 127.0.0.1. Callers must retry if another process takes one. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const portEnd = ephemeralMin();
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries += 1) {
    if (tries >= TRIES_MAX) {
      throw new TargetError(
        'notReady',
        `found ${ports.length} of ${count} free ports in ${PORT_MIN}..${portEnd - 1} ` +
          `after ${TRIES_MAX} tries`,
      );
    }
    const port = randomInt(PORT_MIN, portEnd);
    if (recentPorts.has(port)) continue;
    recentPorts.add(port);
    if (recentPorts.size > RECENT_SHARE * (portEnd - PORT_MIN))
      recentPorts.delete(recentPorts.values().next().value!);
    if (await canBind(port)) ports.push(port);
  }
  return ports;
}
