/** The sockets of this machine and the processes that own them, as Linux shows them. */
import { once } from 'node:events';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { Worker } from 'node:worker_threads';

import { tryListDirectory, tryReadFile } from '../../../../src/base/runtime/systemFiles';

let hasSocketTable: boolean | undefined;

/** Whether the system exposes the owners of sockets, which partitions depend on. */
export function canIdentifySockets(): boolean {
  // The result is cached, because the kernel takes about 50 ms to list a busy machine's sockets.
  hasSocketTable ||=
    Boolean(tryReadFile('/proc/net/tcp')) && tryListDirectory('/proc/self/fd').length > 0;
  return hasSocketTable;
}

export interface TcpSocket {
  /** `closed` stands for TIME_WAIT, in which a socket has no owner. */
  readonly state: 'established' | 'listening' | 'closed';
  /** The last four bytes of the address, in the kernel's little-endian hex. */
  readonly localHost: string;
  readonly local: number;
  readonly remoteHost: string;
  readonly remote: number;
  readonly inode: string;
}

export function isLoopback(host: string): boolean {
  return host.endsWith('7F');
}

const stateByCode = { '01': 'established', '0A': 'listening', '06': 'closed' } as const;
const OPEN_ROW = / (?:01|0A) \w{8}:/;
const OPEN_OR_CLOSED_ROW = / (?:01|0A|06) \w{8}:/;

function tableFiles(): readonly string[] {
  return ['/proc/net/tcp', '/proc/net/tcp6'].filter((table) => existsSync(table));
}

/** Returns the listening sockets, and both ends of all established connections. */
export function tcpSockets(rowPattern = OPEN_ROW): readonly TcpSocket[] {
  const rows = tableFiles().flatMap((table) => readFileSync(table, 'utf8').split('\n'));
  return rows.filter((row) => rowPattern.test(row)).map(parseRow);
}

/** Returns the inodes of the UDP sockets that are bound to a port. */
export function udpSocketsAt(port: number): readonly string[] {
  const rows = ['udp', 'udp6'].flatMap(
    (name) => tryReadFile(`/proc/net/${name}`)?.split('\n') ?? [],
  );
  return rows.map(parseRow).flatMap(({ local, inode }) => (local === port ? inode : []));
}

function parseRow(row: string): TcpSocket {
  // Fields: number, local address, remote address, state, ..., inode.
  const [, local = '', remote = '', code, , , , , , inode = ''] = row.trim().split(/\s+/);
  return {
    state: stateByCode[code as keyof typeof stateByCode],
    localHost: local.slice(-13, -5),
    local: parseInt(local.slice(-4), 16),
    remoteHost: remote.slice(-13, -5),
    remote: parseInt(remote.slice(-4), 16),
    inode,
  };
}

const READER_PROGRAM = `
  const { readFileSync } = require('node:fs');
  const { parentPort, workerData: { files, source } } = require('node:worker_threads');
  const rowPattern = new RegExp(source);
  parentPort.on('message', () => {
    const rows = files.flatMap((table) => readFileSync(table, 'utf8').split('\\n'));
    parentPort.postMessage(rows.filter((row) => rowPattern.test(row)));
  });`;

/**
 * Reads the socket table on a worker thread. The kernel can take longer than an election timeout
 * to list it on a busy machine, and the proxies must keep forwarding meanwhile.
 */
export class SocketReader {
  private worker: Worker | undefined;
  private readonly rowPattern: RegExp;

  constructor({ withClosed = false } = {}) {
    this.rowPattern = withClosed ? OPEN_OR_CLOSED_ROW : OPEN_ROW;
  }

  /** Lists the TCP sockets. Do not call concurrently. Never settles if closed meanwhile. */
  async read(): Promise<readonly TcpSocket[]> {
    try {
      const workerData = { files: tableFiles(), source: this.rowPattern.source };
      this.worker ??= new Worker(READER_PROGRAM, { eval: true, workerData, execArgv: [] });
      this.worker.postMessage('read');
      const [rows] = (await once(this.worker, 'message')) as [string[]];
      return rows.map(parseRow);
    } catch {
      // No worker thread is available, so read synchronously.
      this.close();
      return tcpSockets(this.rowPattern);
    }
  }

  close(): void {
    void this.worker?.terminate();
    this.worker = undefined;
  }
}

/** The inodes of the sockets that a process has open. */
export function socketsOf(pid: number): readonly string[] {
  const directory = `/proc/${pid}/fd`;
  return tryListDirectory(directory).flatMap((descriptor) => {
    try {
      return /^socket:\[(\d+)\]$/.exec(readlinkSync(`${directory}/${descriptor}`))?.[1] ?? [];
    } catch {
      return [];
    }
  });
}
