/** A cluster of Go processes that exchange Maelstrom messages over the simulated network. */

import type { DiskModel } from '../../base/disk/crashState';
import { startMembers } from '../inProcess';
import type { RunView } from '../invariants';
import type { Member } from '../members';
import type { Self } from '../memberViews';
import { calmViolationText, goGlue } from '../raftGlue';
import { raftInvariants, type RaftState } from '../raftInvariants';
import { RaftPromises } from '../raftPromises';
import type { StoreEnvironment } from '../storeEnvironment';
import type { CheckName, Checks } from './checks';
import { Connections, senders } from './connections';
import { Disk } from './disk';
import { limitsIn } from './limits';
import { GoProcess } from './process';
import {
  errorTextOf,
  parseMessage,
  protocolError,
  reportedState,
  reportedVote,
  type Body,
  type Message,
} from './protocol';
import { instanceFor, type GoProgram } from './runtime';
import { Traffic } from './traffic';
import { summaryOf } from '../messageText';
import type { SimulatedMessage } from '../runTrace';

export interface ClusterSetup {
  readonly program: GoProgram;
  readonly count: number;
  readonly environment: readonly string[];
  readonly checks: Checks;
  /** The crash states. Without a model, a crash loses nothing. */
  readonly disk: DiskModel | undefined;
}

/** A member between one start and the next crash. */
interface GoNode {
  readonly process: GoProcess;
  isReady: boolean;
  state: RaftState;
  hasReportedLog: boolean;
  /** The process that sent each RPC, by its node and `msg_id`. */
  readonly callers: Map<string, { readonly node: GoNode; isAnswered: boolean }>;
}

export const NO_CAMPAIGN_MARK = 'a vote had no campaign';

const UNAVAILABLE = 11;
const INDETERMINATE = 13;
/** Types of messages that pass a client's request on. A repeated request would run twice. */
const FORWARDED = /^(?:read|write|cas)$|forward|proxy|MsgProp/i;

/** Types of messages that hand the leadership over, and that carry a snapshot. */
const HANDOVER = /timeout_?now/i;
const SNAPSHOT = /snap/i;
/** The longest delay of a process's start. */
const START_JITTER_MS = 20;

export class GoCluster {
  readonly members: readonly Member<GoNode>[];
  /** The latest process of each member, even if it has crashed or exited. */
  readonly processes: GoProcess[] = [];
  readonly disks: readonly Disk[];
  /** The errors that each member has sent to clients. */
  readonly errors: ({ readonly count: number; readonly latest: string } | undefined)[] = [];
  traffic = new Traffic();
  reportsRoles = false;
  hasSentPromise = false;
  private readonly names: readonly string[];
  private readonly invariants = raftInvariants((state: RaftState) => state);
  private readonly connections: Connections;
  private isHandlingRequest = false;
  private readonly promises: RaftPromises | undefined;

  constructor(
    readonly setup: ClusterSetup,
    readonly world: StoreEnvironment,
    seed: number,
    private readonly run: RunView,
    /** The types of messages that only a leader sends, if they are known. */
    private readonly heartbeats: ReadonlySet<string> = new Set(),
    checksPromises = false,
  ) {
    world.memberNoun = 'node';
    this.names = Array.from({ length: setup.count }, (_, id) => `n${id}`);
    this.disks = this.names.map(() => new Disk(setup.disk));
    this.connections = new Connections(this.names);
    const fail = (violation: string): void =>
      this.check('invariants', world.isCalm ? calmViolationText(violation, goGlue) : violation);
    if (checksPromises)
      this.promises = new RaftPromises([...this.names.keys()], world.events, fail, goGlue);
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

  /** Sends a client's request. */
  request(client: number, to: number, request: Body, onReply?: (reply: Body) => void): void {
    const { world } = this;
    const member = this.members[to]!;
    let unsubscribe: (() => void) | undefined;
    let isAnswered = false;
    let serveRead: (() => void) | undefined;
    const { line, body, cancel } = this.connections.open(client, to, request, (reply, from) => {
      unsubscribe?.();
      isAnswered = true;
      if (from === to && errorTextOf(reply) === undefined) serveRead?.();
      const message = {
        label: reply.type,
        ...this.traced(reply),
        from,
        isNeverDuplicated: true,
      };
      world.send(message, () => onReply?.(reply));
    });
    world.send({ label: body.type, ...this.traced(body), to, isNeverDuplicated: true }, () => {
      const fail = (code: number): void => {
        if (cancel()) onReply?.({ type: 'error', code, text: 'node down' });
      };
      if (!member.isUp || !member.current.isReady) return fail(UNAVAILABLE);
      unsubscribe = member.onCrash(() => fail(INDETERMINATE));
      member.bound(() => {
        const node = member.current;
        if (body.type === 'transfer' && this.mayLead(node)) world.events.report('transfer', to);
        if (body.type === 'take_snapshot' && this.mayLead(node))
          world.events.report('snapshot', to);
        if (body.type === 'read' && this.setup.checks.linearizable)
          serveRead = this.promises?.beginRead(to);
        this.isHandlingRequest = true;
        node.process.receive(line);
        this.isHandlingRequest = false;
        if (this.mayLead(node) && !isAnswered) world.leaders.reportSign(to, 'request');
      })();
    });
  }

  /** Sends a request to every node, because the leader is unknown. */
  broadcast(body: Body, onReply?: (reply: Body) => void): void {
    for (const { id } of this.members) this.request(senders.operator, id, body, onReply);
  }

  private mayLead({ state }: GoNode): boolean {
    return state.isLeader || !this.reportsRoles;
  }

  /** Returns what a trace shows of a message beside its type. */
  private traced(body: Body): Pick<SimulatedMessage, 'body' | 'summary'> | undefined {
    if (!this.world.trace.isRecording) return undefined;
    return { body: JSON.stringify({ ...body, type: undefined }), summary: summaryOf(body) };
  }

  /** Fails the run, if there is a violation and its check is on. */
  private check(name: CheckName, violation: string | undefined): void {
    if (violation === undefined) return;
    if (this.setup.checks[name]) this.world.defect ??= violation;
    // Nothing more can be learned from a cluster that lacks a node or drowns in messages.
    else if (name === 'exits' || name === 'quiescence') this.world.isAbandoned = true;
  }

  private boot(self: Self<GoNode>, member: Member<GoNode>): GoNode {
    const { setup, names, world } = this;
    const { id } = self;
    const disk = this.disks[id]!;
    const isRestart = this.processes[id] !== undefined;
    const onLines = (lines: readonly string[]): void => this.route(member, lines);
    const onExit = (): void => {
      const { exitCode, lastWords } = process;
      const report = [lastWords, ...limitsIn(lastWords, 'run')].join('\n');
      this.check('exits', `${member.name} exited with code ${exitCode}: ${report}`);
    };
    const host = { self, member, world, disk, onLines, onExit };
    const process = (this.processes[id] = new GoProcess(instanceFor(setup.program, id), host));
    const state = { id, term: 0, isLeader: false, log: [], committed: 0 };
    const node: GoNode = {
      process,
      isReady: false,
      state,
      hasReportedLog: false,
      callers: new Map(),
    };
    const init = { type: 'init', node_id: names[id], node_ids: names };
    const { line } = this.connections.open(senders.init, id, init, ({ type }) => {
      node.isReady = type === 'init_ok';
      if (isRestart) world.events.report('restart', id);
    });
    process.receive(line);
    this.promises?.started(id);
    member.startsAtOnce = false;
    member.onCrash(() => {
      process.kill();
      const losses = disk.crash(() => self.random());
      if (losses !== undefined) world.log(`the disk of ${member.name} ${losses}`, id);
    });
    // Most restarts are quick, so that messages from before the crash still find the node.
    const share = self.random() ** (isRestart ? 3 : 1);
    member.after(Math.floor(share * START_JITTER_MS), () => process.start(setup.environment));
    return node;
  }

  private route(member: Member<GoNode>, lines: readonly string[]): void {
    const { names } = this;
    const node = member.current;
    const messages = lines.filter((line) => line !== '').map(parseMessage);
    const peers = new Set(messages.map(({ dest }) => dest).filter((dest) => names.includes(dest)));
    let sent: string | undefined;
    for (const message of messages) {
      const { dest, body } = message;
      // A planned crash waits for a message that may rely on the disk, unlike a rejection.
      if (peers.has(dest) || /^(?:write|cas)_ok$/.test(body.type)) sent = body.type;
      if (dest === 'observer') {
        this.observe(node, body);
      } else if (peers.has(dest)) {
        // A leader sends a request to all of its peers, and a follower only to the leader.
        const isForward = (this.isHandlingRequest && peers.size === 1) || FORWARDED.test(body.type);
        this.send(node, message, isForward);
      } else if (/^c\d+$/.test(dest)) {
        this.respond(member, message);
      } else {
        const known = `${names.join(', ')}, clients and "observer" exist, and no Maelstrom service`;
        throw protocolError(`sent a message to "${dest}", but only ${known}`, message.line);
      }
    }
    if (peers.size > 1 && this.mayLead(node)) this.noteBroadcast(node, messages);
    if (sent !== undefined) member.hasSent(`"${sent}"`);
  }

  /** Unless nodes report their roles, the leader sends heartbeats, or broadcasts in response. */
  private noteBroadcast({ process, state }: GoNode, messages: readonly Message[]): void {
    const { heartbeats, world } = this;
    const isResponse = process.chainLength > 0;
    if (isResponse) world.leaders.reportSign(state.id, 'broadcast', false);
    const isHeartbeat = messages.some(({ body }) => heartbeats.has(body.type));
    if (!this.reportsRoles && (heartbeats.size > 0 ? isHeartbeat : isResponse))
      world.events.reportLeader(state.id);
  }

  private observe(node: GoNode, body: Body): void {
    const { mark } = body;
    if (typeof mark === 'string' && !('role' in body || 'state' in body))
      return this.run.mark(mark);
    const before = node.state;
    const state = (node.state = reportedState(before, body));
    this.reportsRoles ||= 'role' in body;
    if (state.isLeader && (!before.isLeader || before.term !== state.term))
      this.world.events.reportLeader(state.id, true);
    const verdict = this.invariants([state], this.run);
    if (verdict !== true) this.check('invariants', verdict);
    // While a node recovers, it may report its state machine before it has read its log.
    node.hasReportedLog ||= 'log' in body;
    if (node.hasReportedLog)
      this.promises?.observe({ ...state, vote: reportedVote(body, this.names) });
  }

  private respond({ id, name }: Member<GoNode>, message: Message): void {
    const latest = errorTextOf(message.body);
    if (latest !== undefined)
      this.errors[id] = { count: (this.errors[id]?.count ?? 0) + 1, latest };
    const problem = this.connections.receive(message, id);
    this.check('responses', problem && `wrong response: ${name} ${problem}`);
  }

  private send(sender: GoNode, { dest, body, line }: Message, isNeverDuplicated: boolean): void {
    const { world } = this;
    const from = sender.state.id;
    const to = this.members[this.names.indexOf(dest)]!;
    const chainLength = sender.process.chainLength + 1;
    const [label, id] = [body.type || 'message', body.msg_id];
    this.check('quiescence', this.traffic.record(from, label, chainLength, world.time.now));
    const promise = body.raft_promise;
    this.hasSentPromise ||= Boolean(promise);
    const onArrival = this.promises?.sent(from, to.id, promise);
    if (this.promises?.lacksCampaigns === true) this.run.mark(NO_CAMPAIGN_MARK);
    const caller = sender.callers.get(`${to.id} ${body.in_reply_to}`);
    if (caller !== undefined) caller.isAnswered = true;
    // A restart closes connections, so no response can be mistaken for that of a reused `msg_id`.
    const isOrphaned = (): boolean => !to.isUp || (caller?.node ?? to.current) !== to.current;
    world.send(
      { label, ...this.traced(body), from, to: to.id, isNeverDuplicated, isOrphaned },
      () => {
        if (isOrphaned()) return;
        const { process, callers, isReady } = to.current;
        // A node that has not read `init`, or is preparing its files, does not listen yet.
        if (!isReady && (process.pendingSyncs > 0 || process.input !== '')) return;
        if (id && callers.get(`${from} ${id}`)?.isAnswered !== false)
          callers.set(`${from} ${id}`, { node: sender, isAnswered: false });
        if (HANDOVER.test(label)) world.events.report('transfer', to.id);
        if (SNAPSHOT.test(label)) world.events.report('snapshot', to.id);
        onArrival?.();
        to.bound(() => process.receive(line, chainLength))();
      },
    );
  }
}
