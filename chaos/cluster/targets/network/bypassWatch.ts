/**
 * Looks for connections that bypass the proxies, for as long as a network fault is active.
 *
 * A store may connect directly only during an election, so the socket table is polled. A store
 * that opens a connection for each message would escape the polls, but it leaves closed sockets
 * behind. Those have no owner, and could be the test's. So the member that accepted them is paused
 * for a moment, which keeps the next such connection open until its owner has been looked up.
 */
import { pause } from '../../../time/wait';
import type { LinkProxies } from './linkProxies';
import type { MemberProcess } from '../processes/memberProcess';
import { isAddressOf, type Listener, type MemberSockets } from './memberSockets';
import { signalAll } from '../processes/processFamily';
import { allProcesses } from '../processes/processTable';
import { SocketReader, type TcpSocket } from './socketTable';

const POLL_MS = 250;
/** The number of closed connections that raises suspicion. One may stem from an earlier test. */
const CLOSED_MIN = 3;
/** How long a member is paused; longer than the usual interval between heartbeats. */
const HOLD_MS = 600;

export class BypassWatch {
  private readonly reader = new SocketReader({ withClosed: true });
  /** The ports whose closed connections have been investigated. */
  private readonly clearedPorts = new Set<number>();
  private watch: { readonly stop: AbortController; readonly done: Promise<void> } | undefined;

  constructor(
    private readonly sockets: MemberSockets,
    private readonly proxies: Pick<LinkProxies, 'hasDialledFrom'>,
    private readonly units: readonly MemberProcess[],
  ) {}

  /** Starts to poll, unless it already does. */
  start(): void {
    if (this.watch) return;
    const stop = new AbortController();
    this.watch = { stop, done: this.poll(stop.signal) };
    // The error is thrown by `stop`.
    this.watch.done.catch(() => undefined);
  }

  /** Stops after a last poll. @throws TestMistake if a member has bypassed the proxies. */
  async stop(): Promise<void> {
    const { watch } = this;
    if (!watch) return;
    watch.stop.abort();
    try {
      await watch.done;
      await this.investigate(await this.scan());
    } finally {
      this.watch = undefined;
    }
  }

  async close(): Promise<void> {
    this.watch?.stop.abort();
    await this.watch?.done.catch(() => undefined);
    this.reader.close();
  }

  private async poll(signal: AbortSignal): Promise<void> {
    for (await pause(POLL_MS, signal); !signal.aborted; await pause(POLL_MS, signal))
      await this.scan();
  }

  private async scan(): Promise<readonly TcpSocket[]> {
    const table = await this.reader.read();
    this.sockets.assertNoBypass(table);
    return table;
  }

  /** Pauses the members that have accepted connections of unknown origin, and scans again. */
  private async investigate(table: readonly TcpSocket[]): Promise<void> {
    const closed = table.filter(({ state }) => state === 'closed');
    const suspects = this.sockets.listeners(table).filter((one) => this.isSuspect(one, closed));
    for (const { socket } of suspects) this.clearedPorts.add(socket.local);
    for (const unit of this.units) {
      if (unit.state !== 'running' || !suspects.some(({ member }) => member.name === unit.name))
        continue;
      const pids = unit.pids(allProcesses());
      signalAll(pids, 'SIGSTOP');
      try {
        await pause(HOLD_MS);
        await this.scan();
      } finally {
        if (unit.state === 'running') signalAll(pids, 'SIGCONT');
      }
    }
  }

  private isSuspect({ member, socket }: Listener, closed: readonly TcpSocket[]): boolean {
    if (socket.local === member.clientPort || this.clearedPorts.has(socket.local)) return false;
    // Only the side that closed first stays in the table.
    const sourcePorts = closed.flatMap(({ localHost, local, remoteHost, remote }) => {
      if (isAddressOf(socket, localHost, local)) return [remote];
      return isAddressOf(socket, remoteHost, remote) ? [local] : [];
    });
    const { proxies } = this;
    return sourcePorts.filter((port) => !proxies.hasDialledFrom(port)).length >= CLOSED_MIN;
  }
}
