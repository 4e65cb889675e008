/** Attributes the TCP sockets of this machine to members, and finds connections between them. */
import { TestMistake } from '../target';
import type { MemberProcess } from '../processes/memberProcess';
import type { MemberLocation } from '../memberSetup';
import { allProcesses } from '../processes/processTable';
import { isLoopback, socketsOf, type TcpSocket } from './socketTable';

export interface SocketOwner extends Pick<
  MemberLocation,
  'name' | 'clientPort' | 'peerPort' | 'ports'
> {
  readonly unit: Pick<MemberProcess, 'pid' | 'pids'>;
}

/** A port on which a member accepts connections. */
export interface Listener {
  readonly member: SocketOwner;
  readonly socket: TcpSocket;
}

type Owners = ReadonlyMap<string, SocketOwner>;

const ANY_HOST = '00000000';

/** Whether a connection to this address would be accepted by the listening socket. */
export function isAddressOf({ local, localHost }: TcpSocket, host: string, port: number): boolean {
  return local === port && (localHost === host || localHost === ANY_HOST);
}

export class MemberSockets {
  constructor(private readonly members: readonly SocketOwner[]) {}

  /** Maps the inode of each socket of a member, in any of its processes, to that member. */
  owners(): Owners {
    const all = allProcesses();
    return this.ownersAmong(({ unit }) => unit.pids(all));
  }

  /** Like `owners`, but it avoids listing all processes if the main ones own these sockets. */
  ownersOf(inodes: readonly string[]): Owners {
    const owners = this.ownersAmong(({ unit: { pid } }) => (pid === undefined ? [] : [pid]));
    return inodes.every((inode) => owners.has(inode)) ? owners : this.owners();
  }

  listeners(table: readonly TcpSocket[], owners = this.owners()): readonly Listener[] {
    return table.flatMap((socket) => {
      const member = socket.state === 'listening' ? owners.get(socket.inode) : undefined;
      return member === undefined ? [] : [{ member, socket }];
    });
  }

  /** @throws TestMistake if a member is connected to any port of another one without a proxy. */
  assertNoBypass(table: readonly TcpSocket[]): void {
    const owners = this.owners();
    const listeners = this.listeners(table, owners);
    for (const { inode, state, localHost, remoteHost, remote } of table) {
      const from = state === 'established' ? owners.get(inode) : undefined;
      if (from === undefined || !(isLoopback(remoteHost) || remoteHost === localHost)) continue;
      const to = listeners.find(({ socket }) => isAddressOf(socket, remoteHost, remote))?.member;
      if (to === undefined || to === from) continue;
      throw new TestMistake(
        `${from.name} has connected to ${to.name} at port ${remote}, not through its proxy, so ` +
          `network faults would miss that traffic. ${adviceFor(to, remote)}`,
      );
    }
  }

  private ownersAmong(pidsOf: (member: SocketOwner) => readonly number[]): Owners {
    const entries = this.members.flatMap((member) =>
      pidsOf(member).flatMap((pid) => socketsOf(pid).map((inode) => [inode, member] as const)),
    );
    return new Map(entries);
  }
}

function adviceFor({ name, clientPort, peerPort, ports }: SocketOwner, port: number): string {
  const announce = (listening: string, advertised: string, placeholder: string): string =>
    `That is the \`${listening}\` on which ${name} listens. Members must reach each other at the ` +
    `addresses in \`peers\`. If the store announces its own address, make it announce ` +
    `\`${advertised}\` (in a cluster file, {${placeholder}}). If that is impossible, ` +
    'use `samePorts` or `socksPort`, or run the members in containers.';
  if (port === peerPort) return announce('peerPort', 'advertised.port', 'advertisedPeerPort');
  const [key] = Object.entries(ports).find(([, number]) => number === port) ?? [];
  if (key !== undefined)
    return announce(`ports.${key}`, `advertised.ports.${key}`, `advertisedPorts.${key}`);
  if (port === clientPort) {
    return (
      `That is the \`clientPort\` of ${name}. Set \`singlePort\`, or serve these requests on a ` +
      'port that is named in `ports`, and give the members the addresses in `peers`.'
    );
  }
  return (
    'raft-crucible did not assign that port. Name it in `ports`, make each member listen on the ' +
    'port that it is given, and give the others the `ports` of its entry in `peers`.'
  );
}
