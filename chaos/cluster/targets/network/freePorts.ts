/**
 * Picks ports for members. "Port 0" would yield an ephemeral port, which an outgoing connection
 * could take while a killed member is down, so that it could never restart. Ports therefore come
 * from below the ephemeral range, and each is tested with a real bind.
 *
 * Other workers and other runs pick ports too. The range is therefore divided into blocks, and a
 * process reserves a block by listening on its first port. The kernel frees it if the process dies.
 * No port is handed out without its block, since another process could take it before it is bound.
 */
import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';

import { TargetError } from '../target';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';

const PORT_MIN = 12_000;
const EPHEMERAL_MIN_DEFAULT = 32_768;
const BLOCK_SIZE = 16;
/** The range has about 1,300 blocks, so this many failed attempts mean a real problem. */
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

function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => resolve(server.unref()));
  });
}

async function canBind(port: number): Promise<boolean> {
  const server = await tryListen(port);
  if (server !== undefined) await new Promise((resolve) => server.close(resolve));
  return server !== undefined;
}

async function claim(port: number, portEnd: number): Promise<boolean> {
  if (recentPorts.has(port)) return false;
  recentPorts.add(port);
  if (recentPorts.size > RECENT_SHARE * (portEnd - PORT_MIN))
    recentPorts.delete(recentPorts.values().next().value!);
  return canBind(port);
}

/** Ports on 127.0.0.1 that no other process or reservation gets until this one is disposed. */
export class PortReservation implements Disposable {
  private readonly guards: Server[] = [];

  /**
   * Returns distinct free ports, each followed by `nextCount` more that nobody else gets. Callers
   * must retry if an unrelated program takes one.
   */
  async take(count: number, nextCount = 0): Promise<readonly number[]> {
    const portEnd = ephemeralMin();
    const ports: number[] = [];
    for (let tries = 0; ports.length < count; tries += 1) {
      if (tries >= TRIES_MAX + count) {
        throw new TargetError(
          'notReady',
          `found ${ports.length} of ${count} free ports in ${PORT_MIN}..${portEnd - 1} ` +
            `after ${TRIES_MAX} tries`,
        );
      }
      const blockCount = Math.floor((portEnd - PORT_MIN) / BLOCK_SIZE);
      const first = PORT_MIN + BLOCK_SIZE * randomInt(blockCount);
      const guard = await tryListen(first);
      if (guard === undefined) continue;
      this.guards.push(guard);
      let freeCount = 0;
      for (let port = first + 1; port < first + BLOCK_SIZE && ports.length < count; port += 1) {
        freeCount = (await claim(port, portEnd)) ? freeCount + 1 : 0;
        if (freeCount <= nextCount) continue;
        ports.push(port - nextCount);
        freeCount = 0;
      }
    }
    return ports;
  }

  [Symbol.dispose](): void {
    for (const guard of this.guards.splice(0)) guard.close();
  }
}
