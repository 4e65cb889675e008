/** A cluster of Go processes that exchange Maelstrom messages over the simulated network. */

import { startMembers } from '../inProcess';
import type { RunView } from '../invariants';
import type { Member } from '../members';
import type { Self } from '../memberViews';
import { raftInvariants, type RaftState } from '../raftInvariants';
import type { StoreEnvironment } from '../storeEnvironment';
import { GoProcess } from './process';
import { parseMessage, protocolError, reportedState, type Body, type Message } from './protocol';
import type { GoModule } from './runtime';
import { Traffic } from './traffic';

export interface ClusterSetup {
  readonly module: GoModule;
  readonly count: number;
  readonly environment: readonly string[];
}

/** A member between one start and the next crash. */
interface GoNode {
  readonly process: GoProcess;
  isReady: boolean;
  state: RaftState;
  /** The process that sent each RPC, by its node and `msg_id`. */
  readonly callers: Map<string, { readonly node: GoNode; isAnswered: boolean }>;
}

const UNAVAILABLE = 11;
const INDETERMINATE = 13;
/** Types of messages that pass a client's request on. A repeated request would run twice. */
const FORWARDED = /^(?:read|write|cas)$|forward|proxy|MsgProp/i;

/** A node that reports no role stays in term 0. */
const mayLead = ({ isLeader, term }: RaftState): boolean => isLeader || term === 0;

export class GoCluster {
  readonly members: readonly Member<GoNode>[];
  traffic = new Traffic();
  private readonly names: readonly string[];
  private readonly invariants = raftInvariants((state: RaftState) => state);
  private readonly pending = new Map<unknown, (body: Body, from: number) => void>();
  private lastId = 0;
  private isHandlingRequest = false;

  constructor(
    private readonly setup: ClusterSetup,
    readonly world: StoreEnvironment,
    seed: number,
    private readonly run: RunView,
  ) {
    world.memberNoun = 'node';
    this.names = Array.from({ length: setup.count }, (_, id) => `n${id}`);
    this.members = startMembers(setup.count, this.boot.bind(this), world, seed);
  }

  get nodes(): readonly GoNode[] {
    return this.members.filter(({ isUp }) => isUp).map(({ current }) => current);
  }

  /** The applied index of each node, if they differ. */
  get lag(): string | undefined {
    const indexes = this.nodes.map(({ state }) => state.applied ?? 0);
    return new Set(indexes).size > 1 ? indexes.join(', ') : undefined;
  }

  /** Sends a client's request. Any node may respond, since a request may be forwarded. */
  request(client: number, to: number, body: Body, onReply?: (reply: Body) => void): void {
    const { world, pending } = this;
    const member = this.members[to]!;
    const id = ++this.lastId;
    world.send({ label: body.type, to, isNeverDuplicated: true }, () => {
      const fail = (code: number): void => onReply?.({ type: 'error', code, text: 'node down' });
      if (!member.isUp || !member.current.isReady) return fail(UNAVAILABLE);
      const unsubscribe = member.onCrash(() => pending.delete(id) && fail(INDETERMINATE));
      pending.set(id, (reply, from) => {
        unsubscribe();
        world.send({ label: reply.type, from, isNeverDuplicated: true }, () => onReply?.(reply));
      });
      member.bound(() => {
        const { process, state } = member.current;
        this.isHandlingRequest = true;
        process.receive(this.lineOf(client + 1, to, { ...body, msg_id: id }));
        this.isHandlingRequest = false;
        if (mayLead(state) && pending.has(id)) world.leaders.reportSign(to, 'request');
      })();
    });
  }

  /** Sends a request to every node, because the leader is unknown. */
  broadcast(body: Body, onReply?: (reply: Body) => void): void {
    for (const { id } of this.members) this.request(-1, id, body, onReply);
  }

  private lineOf(client: number, to: number, body: Body): string {
    return JSON.stringify({ id: body.msg_id, src: `c${client}`, dest: this.names[to], body });
  }

  private boot(self: Self<GoNode>, member: Member<GoNode>): GoNode {
    const { setup, names, world } = this;
    const { id } = self;
    const onLines = (lines: readonly string[]): void => this.route(member, lines);
    const runtime = setup.module.instanceFor(id);
    const process = new GoProcess(runtime, self, member, world, onLines);
    const state = { id, term: 0, isLeader: false, log: [], committed: 0 };
    const node: GoNode = { process, isReady: false, state, callers: new Map() };
    const init = { type: 'init', msg_id: ++this.lastId, node_id: names[id], node_ids: names };
    this.pending.set(init.msg_id, ({ type }) => (node.isReady = type === 'init_ok'));
    process.receive(this.lineOf(0, id, init));
    // The process may send at once, so it starts when all members exist.
    member.after(0, () => process.turn(() => runtime.start(process, setup.environment)));
    return node;
  }

  private route(member: Member<GoNode>, lines: readonly string[]): void {
    const { world, names, pending } = this;
    const node = member.current;
    const messages = lines.filter((line) => line !== '').map(parseMessage);
    const peers = new Set(messages.map(({ dest }) => dest).filter((dest) => names.includes(dest)));
    let sent: string | undefined;
    for (const message of messages) {
      const { dest, body } = message;
      if (dest === 'observer') {
        node.state = reportedState(node.state, body);
        const verdict = this.invariants([node.state], this.run);
        if (verdict !== true) world.defect ??= verdict;
        continue;
      }
      // A planned crash waits for a message that may rely on the disk, unlike a rejection.
      if (peers.has(dest) || /^(?:write|cas)_ok$/.test(body.type)) sent = body.type;
      if (peers.has(dest)) {
        // A leader sends a request to all of its peers, and a follower only to the leader.
        const isForward = (this.isHandlingRequest && peers.size === 1) || FORWARDED.test(body.type);
        this.send(node, message, isForward);
      } else if (/^c\d+$/.test(dest)) {
        pending.get(body.in_reply_to)?.(body, member.id);
        pending.delete(body.in_reply_to);
      } else {
        const known = `${names.join(', ')}, clients and "observer" exist, and no Maelstrom service`;
        throw protocolError(`sent a message to "${dest}", but only ${known}`, message.line);
      }
    }
    if (peers.size > 1 && node.process.chainLength > 0 && mayLead(node.state))
      world.leaders.reportSign(member.id, 'broadcast');
    if (sent !== undefined) member.hasSent(`"${sent}"`);
  }

  private send(sender: GoNode, { dest, body, line }: Message, isNeverDuplicated: boolean): void {
    const { world } = this;
    const from = sender.state.id;
    const to = this.members[this.names.indexOf(dest)]!;
    const chainLength = sender.process.chainLength + 1;
    const [label, id] = [body.type || 'message', body.msg_id];
    world.defect ??= this.traffic.record(from, label, chainLength, world.time.now);
    const caller = sender.callers.get(`${to.id} ${body.in_reply_to}`);
    if (caller !== undefined) caller.isAnswered = true;
    // A restart closes connections, so no response can be mistaken for that of a reused `msg_id`.
    const isOrphaned = (): boolean => !to.isUp || (caller?.node ?? to.current) !== to.current;
    world.send({ label, from, to: to.id, isNeverDuplicated, isOrphaned }, () => {
      if (isOrphaned()) return;
      const { process, callers, isReady } = to.current;
      // A node that has not read `init`, or is preparing its files, does not listen yet.
      if (!isReady && (process.pendingSyncs > 0 || process.input !== '')) return;
      if (id && callers.get(`${from} ${id}`)?.isAnswered !== false)
        callers.set(`${from} ${id}`, { node: sender, isAnswered: false });
      to.bound(() => process.receive(line, chainLength))();
    });
  }
}
