/**
 * Sans-I/O nodes, like etcd's raft library: messages and ticks go in, and the state to save, the
 * messages to send and the responses come out.
 *
 * Such a node needs no annotations about where it waits, so it supports every fault: late, lost,
 * duplicated and reordered messages, partitions, crashes, pauses and clock faults.
 */

import { noteRejection } from './clients';
import { startMembers, type Configured } from './inProcess';
import type { RunView } from './invariants';
import type { Member } from './members';
import type { Self } from './memberViews';
import { errorText, isPromise } from './methods';
import type { Plan, PlannedOperation } from './plan';
import { changeText, type MemberChange } from './operator';
import { NodeRequests, type NodeAnswer } from './nodeRequests';
import { RaftNodes, type RaftOptions, type RaftSetup } from './raftNodes';
import type { PendingRequest, StoreUnderTest, StartStore } from './runPlan';
import type { OperationResponse, Request, ModelOperations } from './vocabulary';
import type { StoreEnvironment } from './storeEnvironment';
import type { Drawable } from './arbitrary';
import { runStoreCode } from './asyncWork';
import { labelOf, summaryOf, typeOf } from './messageText';
import { TestMistake } from './testMistake';

/** The output of a node. The state is saved first; then messages and responses are sent. */
export interface Output<Message, Saved> {
  /**
   * The state to persist. It replaces the previous state, and is passed to a restarted node. Like
   * each message, it is deeply frozen, so return a copy of anything that the node changes later.
   */
  readonly saved?: Saved;
  readonly messages?: readonly { readonly to: number; readonly message: Message }[];
  readonly answers?: readonly NodeAnswer[];
}

export interface SansIoNode<Message, Saved> {
  /** Handles a message from another node. */
  step(message: Message, from: number): Output<Message, Saved> | undefined;
  /** Called every `tickMs` on this node's clock. */
  tick(): Output<Message, Saved> | undefined;
  /** Handles a client request. Respond through `answers` with the same `id`. */
  request(request: Request, id: number): Output<Message, Saved> | undefined;
  /** Handles an operator's request to add or remove a voter. Respond as for `request`. */
  reconfigure?(change: MemberChange, id: number): Output<Message, Saved> | undefined;
}

type Returned<Message, Saved> =
  | Output<Message, Saved>
  | void
  | Promise<Output<Message, Saved> | void>;

/** A `SansIoNode` whose methods may be async, or leave their output to `emit`. */
export interface AsyncNode<Message, Saved> {
  step(message: Message, from: number): Returned<Message, Saved>;
  tick(): Returned<Message, Saved>;
  request(request: Request, id: number): Returned<Message, Saved>;
  reconfigure?(change: MemberChange, id: number): Returned<Message, Saved>;
}

/** Hands over output at any time, such as from a library's callback. */
export type Emit<Message, Saved> = (output: Output<Message, Saved>) => void;

export interface NodeStart<Saved> {
  readonly id: number;
  readonly peers: readonly number[];
  /** The initial voters. Other nodes are spares until they join. */
  readonly voters: readonly number[];
  /** The state that this node saved before it crashed; undefined on its first start. Frozen. */
  readonly saved: Saved | undefined;
  /** Returns a random number from 0 to 1. The sequence is deterministic for a given plan. */
  readonly random: () => number;
  /** Adds a line to the trace that is shown on failure. */
  readonly note: (text: string) => void;
  /** Records that the run reached a named state, which a test can require or count. */
  readonly mark: (name: string) => void;
}

export interface NodesOptions<
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
> {
  readonly count: Drawable<number>;
  /** Number of extra nodes that may join. If set, membership changes while clients run. */
  readonly spares?: number;
  readonly start: (
    start: NodeStart<Saved> & Configured<Settings> & { readonly emit: Emit<Message, Saved> },
  ) => Node;
  /** Virtual time between two ticks. Default 1, which equals the latency of a message. */
  readonly tickMs?: number;
  /** Describes a message briefly for the failure trace. Default: its `type` and fields. */
  readonly describe?: (message: Message) => string;
  /** The same as the option `raft` of the test. */
  readonly raft?: RaftOptions<Message, Node>;
}

export type RunningNodes<Node> = readonly Node[];

export function startNodes<Message, Saved, Node extends AsyncNode<Message, Saved>>(
  options: NodesOptions<Message, Saved, Node, object>,
  vocabulary: ModelOperations,
  raft: RaftSetup | undefined,
): StartStore<RunningNodes<Node>> {
  let runs = 0;
  return (world, plan, run) => {
    const guard = runs++ < FROZEN_RUNS || world.trace.isRecording ? deepFreeze : unguarded;
    const create = () => new NodeCluster(options, vocabulary, world, plan, guard, run, raft);
    const cluster = runStoreCode(world, create, undefined);
    return () => cluster.subject;
  };
}

/**
 * Node output is deep-frozen in only this many runs, because freezing doubles their cost. Failures
 * are always rerun with freezing, so a reported failure never depends on mutated output.
 */
const FROZEN_RUNS = 100;

type Guard = <T>(value: T) => T;
const unguarded: Guard = (value) => value;

/** Virtual time after which an operator request times out. */
const OPERATOR_TIMEOUT_MS = 100;
const DESCRIPTION_LENGTH_MAX = 60;
/** Matches the errors thrown when frozen data is mutated. */
const FROZEN_DATA_ERROR = /not extensible|read only property|Cannot delete property/;

class NodeCluster<Message, Saved, Node extends AsyncNode<Message, Saved>> {
  readonly subject: StoreUnderTest<RunningNodes<Node>>;
  private readonly all: Member<Node>[] = [];
  private readonly voters: readonly number[];
  /** The last saved state of each node. */
  private readonly saved: (Saved | undefined)[] = [];
  private upCache: { readonly restarts: number; readonly nodes: readonly Node[] } | undefined;
  private restartsSeen = -1;
  private readonly requests: NodeRequests<Node>;
  private readonly observed = new Map<
    number,
    { readonly node: number; readonly onReply: (isServed: boolean) => void }
  >();

  constructor(
    private readonly options: NodesOptions<Message, Saved, Node, object>,
    private readonly vocabulary: ModelOperations,
    private readonly world: StoreEnvironment,
    private readonly plan: Plan,
    private readonly guarded: Guard,
    private readonly run: RunView,
    private readonly raft: RaftSetup | undefined,
  ) {
    const count = plan.cluster?.count ?? (options.count as number);
    world.memberNoun = 'node';
    world.raft = raft && new RaftNodes(raft, count, this.all, world, run);
    this.voters = Array.from({ length: count }, (_, id) => id);
    startMembers(count + (options.spares ?? 0), this.boot.bind(this), world, plan.seed, this.all);
    this.requests = new NodeRequests(world, this.all);
    if (this.all[0]!.current.reconfigure !== undefined) {
      world.operator = { voters: count, request: (change, node) => this.reconfigure(change, node) };
    }
    this.subject = {
      store: () => this.running(),
      members: this.all,
      changedNode: () => this.changedNode(),
      send: (planned, request, onResponse) => this.sendRequest(planned, request, onResponse),
    };
  }

  private running(): RunningNodes<Node> {
    const { restarts } = this.world;
    if (this.upCache?.restarts !== restarts) {
      const nodes = this.all.filter(({ isUp }) => isUp).map(({ current }) => current);
      this.upCache = { restarts, nodes };
    }
    // Return a copy, since an invariant may sort the array.
    return this.upCache.nodes.slice();
  }

  /** Nodes share no state, so an event changes only the node that it runs on, or restarts some. */
  private changedNode(): Node | undefined {
    const { activeMember, restarts } = this.world;
    const hasRestarted = restarts !== this.restartsSeen;
    this.restartsSeen = restarts;
    const member = activeMember as Member<Node> | undefined;
    return hasRestarted || member?.isUp !== true ? undefined : member.current;
  }

  private boot(self: Self<Node>, member: Member<Node>): Node {
    const { id, peers } = self;
    const node = this.options.start({
      id,
      peers,
      voters: this.voters,
      saved: this.saved[id],
      random: () => self.random(),
      note: (text) => self.note(text),
      mark: this.run.mark,
      settings: { ...this.plan.cluster?.settings },
      emit: this.emitterOf(member, true),
    });
    if (isPromise(node)) {
      const advice = 'return the node at once, and let its methods await its start';
      throw new TestMistake(`"nodes.start" returned a promise: ${advice}`);
    }
    const tick = (): Returned<Message, Saved> => node.tick();
    member.every(this.options.tickMs ?? 1, () => this.act(member, tick));
    return node;
  }

  /** Output is checked and may cause a crash, so it waits until the node is idle. */
  private emitterOf(member: Member<Node>, isReaction: boolean): Emit<Message, Saved> {
    const { world } = this;
    const { incarnation } = member;
    return (output) => {
      world.hasPromises = true;
      world.whenIdle(member.bound(() => this.applyOutput(member, output, isReaction), incarnation));
    };
  }

  /** Runs a node's code. `isReaction` says that the node handles a message. */
  private act(member: Member<Node>, run: () => Returned<Message, Saved>, isReaction = false): void {
    let output: Returned<Message, Saved>;
    try {
      output = run();
    } catch (error) {
      return this.fail(member, error);
    }
    if (output === undefined) return;
    if (isPromise(output)) {
      const emit = this.emitterOf(member, isReaction);
      output.then(
        (later) => later && emit(later),
        (error: unknown) => this.fail(member, error),
      );
    } else if (this.world.hasPromises) {
      this.emitterOf(member, isReaction)(output);
    } else {
      this.applyOutput(member, output, isReaction);
    }
  }

  /** An error of a node is a failure, which is shrunk and reported as usual. */
  private fail({ id }: Member<Node>, error: unknown): void {
    const text = errorText(error);
    const hint = FROZEN_DATA_ERROR.test(text)
      ? ' (a node must not mutate data that it saved or sent: return a copy)'
      : '';
    this.world.defect ??= `node ${id} failed with ${text}${hint}`;
  }

  private applyOutput(
    member: Member<Node>,
    output: Output<Message, Saved>,
    isReaction: boolean,
  ): void {
    const { world } = this;
    const { saved, messages, answers } = output;
    world.raft?.observe(member.id);
    for (const answer of answers ?? []) {
      const request = this.observed.get(answer.id);
      this.observed.delete(answer.id);
      if (request?.node === member.id) request.onReply(!('refused' in answer));
    }
    if (saved !== undefined) this.saved[member.id] = this.guarded(saved);
    for (const { to, message } of messages ?? []) this.send(member, to, message);
    for (const answer of answers ?? []) this.requests.answer(member, answer);
    if (!messages?.length && !answers?.length) return;
    member.hasSent(world.trace.isRecording ? this.sentText(output) : '');
    const isWatched = isReaction && world.leaders.hasWatchers;
    if (isWatched && messages?.some(({ to }) => to !== messages[0]!.to) === true)
      world.leaders.reportSign(member.id, 'broadcast');
  }

  private sentText({ messages = [] }: Output<Message, Saved>): string {
    const labels = messages.map(({ to, message }) => `"${this.describeMessage(message)}" to ${to}`);
    return labels.join(', ') || 'a response';
  }

  private send(from: Member<Node>, to: number, message: Message): void {
    const receiver = this.all[to];
    if (receiver === undefined) {
      throw new RangeError(`node ${from.id} sends to ${to}, but ids end at ${this.all.length - 1}`);
    }
    const sent = this.guarded(message);
    const { isRecording } = this.world.trace;
    const label = isRecording ? this.describeMessage(sent) : '';
    const body = isRecording && this.options.describe === undefined ? summaryOf(sent) : undefined;
    const onArrival = this.world.raft?.sent(from.id, to, sent);
    const type = typeOf(sent) ?? this.raft?.rules.promiseOf(sent)?.type ?? 'message';
    const isOrphaned = (): boolean => !receiver.isUp;
    this.world.send({ label, body, type, from: from.id, to, isOrphaned }, () => {
      if (!receiver.isUp) return;
      onArrival?.();
      receiver.bound(() => this.act(receiver, () => receiver.current.step(sent, from.id), true))();
    });
  }

  private sendRequest(
    { client, node = client }: PlannedOperation,
    pending: PendingRequest,
    onResponse: (answer: OperationResponse) => void,
  ): void {
    this.requests.send({
      sender: `client ${client}`,
      first: node,
      isOpen: () => pending.isOpen,
      submit: (member, id) => {
        const onReply = this.world.raft?.requested(member.id, pending.request.f);
        if (onReply !== undefined) this.observed.set(id, { node: member.id, onReply });
        this.act(member, () => member.current.request(pending.request, id));
      },
      onResponse: (value) => onResponse(this.vocabulary.answer(pending.request, value)),
      onRefused: (from, reason) => noteRejection(pending, from, reason),
      onIndeterminate: (error) => onResponse({ outcome: 'info', error }),
    });
  }

  /** Sends an operator's request to add or remove a member. */
  private reconfigure(change: MemberChange, node: number | undefined): void {
    const { world } = this;
    const deadline = world.time.now + OPERATOR_TIMEOUT_MS;
    const log = (outcome: string): void => world.log(`${changeText(change)}: ${outcome}`);
    this.requests.send({
      sender: `the operator (${changeText(change)})`,
      first: node ?? 0,
      isOpen: () => node === undefined && world.time.now < deadline,
      submit: (member, id) => this.act(member, () => member.current.reconfigure!(change, id)),
      onResponse: () => log('done'),
      onIndeterminate: log,
    });
  }

  private describeMessage(message: Message): string {
    const { describe } = this.options;
    if (describe !== undefined) return describe(message);
    return labelOf(message).slice(0, DESCRIPTION_LENGTH_MAX);
  }
}

/**
 * Deep-freezes plain data, since nodes in one process could share state that real nodes cannot.
 * Data from earlier outputs is already frozen, so the recursion stops there.
 */
function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  // JavaScript cannot freeze the bytes of a typed array.
  if (ArrayBuffer.isView(value)) return value;
  Object.freeze(value);
  for (const child of Object.values(value)) deepFreeze(child);
  return value;
}
