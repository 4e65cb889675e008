/** Tests connections from unknown members, to which a long-absent member must respond. */
import { connect, type Socket } from 'node:net';
import { encodePeerMessage } from './codec';
import { encodeHello } from './handshake';
import {
  closeAll,
  framed,
  raft,
  startMember,
  startRawServer,
  sendRaw,
  type TcpTestMember,
} from './testing/tcpMember';

afterEach(closeAll);

describe('a member that connects to the transport without being a configured peer', () => {
  /** Connects as member 9, advertises `port`, and sends one Raft message. */
  function dialAsMember9(member: TcpTestMember, port: number): Socket {
    const endpoints = [{ host: '127.0.0.1', port }];
    const hello = encodeHello({ clusterId: 'blue', from: 9, to: 1, endpoints });
    const message = Buffer.concat(encodePeerMessage(raft(9, 1)));
    const socket = connect(member.transport.port, '127.0.0.1', () => {
      socket.write(framed(hello, message));
    });
    socket.on('error', () => undefined);
    return socket;
  }

  /** Starts a server that stands in for member 9, and reports connects and disconnects. */
  async function listener() {
    let dialled = (): void => undefined;
    let onClosed = (): void => undefined;
    const whenDialled = new Promise<void>((resolve) => (dialled = resolve));
    const whenClosed = new Promise<void>((resolve) => (onClosed = resolve));
    const port = await startRawServer((socket) => {
      socket.on('close', onClosed).resume();
      dialled();
    });
    return { port, whenDialled, whenLeft: whenClosed };
  }

  test('is dialed back and receives messages', async () => {
    const [member, caller] = [await startMember(1), await startMember(2)];
    caller.transport.setPeer(caller.addressOf());
    caller.transport.setPeer(member.addressOf());
    await member.untilLine('connected to member 2');
    member.transport.send(2, raft(1, 2, 5));
    await caller.until(() => caller.received.length === 1);
    expect(caller.received).toEqual([raft(1, 2, 5)]);
  });

  test('is dialed at its advertised address if its configured address is outdated', async () => {
    const [member, caller] = [await startMember(1), await startMember(2)];
    member.transport.setPeer({ ...caller.addressOf(), port: 1 });
    await member.untilLine('no connection to member 2');
    caller.transport.setPeer(caller.addressOf());
    caller.transport.setPeer(member.addressOf());
    await member.untilLine('connected to member 2');
    member.transport.send(2, raft(1, 2, 5));
    await caller.until(() => caller.received.length === 1);
  });

  test('remains a peer only while its connection stays open', async () => {
    const member = await startMember(1);
    const { port, whenDialled, whenLeft: whenClosed } = await listener();
    const peer = dialAsMember9(member, port);
    await whenDialled;
    expect(member.transport.peerIds).toEqual([9]);
    peer.destroy();
    await whenClosed;
    expect(member.transport.peerIds).toEqual([]);
  });

  test('remains a peer after disconnecting if it was added with setPeer meanwhile', async () => {
    const member = await startMember(1);
    const { port, whenDialled } = await listener();
    const peer = dialAsMember9(member, port);
    await whenDialled;
    member.transport.setPeer({ id: 9, host: '127.0.0.1', port });
    peer.destroy();
    // Once this extra connection is closed, the earlier disconnect has been processed.
    await sendRaw(member.transport.port, Buffer.from('GET / HTTP/1.1\r\n\r\n'));
    expect(member.transport.peerIds).toEqual([9]);
  });

  test('can send messages even if it cannot be dialed back', async () => {
    const member = await startMember(1);
    dialAsMember9(member, 0);
    await member.until(() => member.received.length === 1);
    expect(member.transport.peerIds).toEqual([]);
  });

  test('is told the current voters if it was removed from the cluster', async () => {
    const member = await startMember(1);
    member.transport.removePeer(9, [1, 2, 300]);
    const removal = new Promise((resolve) => {
      void startMember(9, { onRemoved: (by, voters) => resolve({ by, voters }) }).then((peer) => {
        peer.transport.setPeer(member.addressOf());
      });
    });
    expect(await removal).toEqual({ by: 1, voters: [1, 2, 300] });
  });

  test('is rejected if it was removed from the cluster', async () => {
    const member = await startMember(1);
    member.transport.removePeer(9, [1]);
    dialAsMember9(member, member.transport.port);
    await member.untilLine('rejected member 9');
    expect(member.transport.peerIds).toEqual([]);
  });
});
