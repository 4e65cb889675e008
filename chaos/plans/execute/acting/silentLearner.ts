/** A learner that accepts the connections of its peers, and never says anything. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { ClusterService } from '../../../../src/api';
import type { Execution } from '../execution';
import { memberListAt } from '../sending/memberList';

export class SilentLearner implements Disposable {
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer({ pauseOnConnect: true }, (socket) => {
    this.sockets.add(socket.on('error', () => undefined));
  });
  private url: string | undefined;

  constructor(private readonly execution: Execution) {}

  async add(member: number): Promise<void> {
    const { execution } = this;
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    const request = { peerURLs: [this.url], isLearner: true };
    const reply = await execution.call(member, ClusterService.memberAdd, request);
    if (reply.type !== 'served') execution.lines.push(`no learner was added (${reply.error})`);
  }

  /** Makes one attempt to remove the learner. Returns why it may still be a member. */
  async tryRemove(member: number): Promise<string | undefined> {
    const { execution, url } = this;
    if (url === undefined) return undefined;
    const list = await memberListAt(execution, member);
    if (list.type !== 'served') return `there is no member list (${list.error})`;
    const entry = list.value.members.find(({ peerURLs }) => peerURLs.includes(url));
    if (entry === undefined) return undefined;
    const reply = await execution.call(member, ClusterService.memberRemove, { ID: entry.ID });
    return reply.type === 'served' ? undefined : `the silent learner stays (${reply.error})`;
  }

  [Symbol.dispose](): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }
}
