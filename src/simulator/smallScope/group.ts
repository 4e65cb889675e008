/** Raft nodes with synchronous I/O for scripted tests (random: `properties/raft/cluster.ts`). */
import {
  emptyConf,
  MemoryLog,
  RaftNode,
  type ConfChange,
  type ConfState,
  type MemberChangeType,
  type Message,
  type NodeId,
  type RaftOptions,
  type ReadState,
} from '../../reference/raft';

export function asciiBytes(text: string): Uint8Array {
  return Uint8Array.from(text, (char) => char.charCodeAt(0));
}

export class RaftGroup {
  readonly nodes = new Map<NodeId, RaftNode>();
  readonly logs = new Map<NodeId, MemoryLog>();
  readonly applied = new Map<NodeId, string[]>();
  readonly reads = new Map<NodeId, ReadState[]>();
  readonly confs = new Map<NodeId, ConfState>();
  /** Nodes that are partitioned from the rest and reach only each other. */
  readonly isolatedIds = new Set<NodeId>();
  inbox: Message[] = [];
  /** The current time in milliseconds, for lease reads. */
  nowMs = 0;

  constructor(
    voters: readonly NodeId[],
    private readonly options: Partial<RaftOptions> = {},
    joining: readonly NodeId[] = [],
  ) {
    for (const id of [...voters, ...joining]) {
      const conf = voters.includes(id) ? { ...emptyConf, voters } : emptyConf;
      this.logs.set(id, new MemoryLog(conf));
      this.confs.set(id, conf);
      this.applied.set(id, []);
      this.reads.set(id, []);
      this.start(id, 0);
    }
  }

  node(id: NodeId): RaftNode {
    return this.nodes.get(id)!;
  }

  log(id: NodeId): MemoryLog {
    return this.logs.get(id)!;
  }

  /** Starts a node from its log, as after a crash. */
  start(id: NodeId, applied: number): void {
    const node = new RaftNode({
      id,
      log: this.log(id),
      applied,
      electionTicks: 10,
      heartbeatTicks: 1,
      random: () => id % 10,
      nowMs: () => this.nowMs,
      electionTimeoutMs: 1000,
      ...this.options,
    });
    this.nodes.set(id, node);
  }

  /** Makes a node campaign, and delivers messages until none are left. */
  elect(id: NodeId): void {
    this.node(id).campaign();
    this.run();
  }

  tick(id: NodeId, count: number): void {
    for (let i = 0; i < count; i++) this.node(id).tick();
  }

  run(): void {
    for (let hadWork = true; hadWork;) {
      hadWork = false;
      for (const id of this.nodes.keys()) hadWork = this.drain(id) || hadWork;
      const batch = this.inbox;
      this.inbox = [];
      for (const message of batch) {
        if (this.isolatedIds.has(message.from) !== this.isolatedIds.has(message.to)) continue;
        hadWork = true;
        this.nodes.get(message.to)?.step(message);
      }
    }
  }

  /** Processes a node's `Ready` output and queues its messages. Returns whether there was any. */
  drain(id: NodeId): boolean {
    const node = this.node(id);
    const log = this.log(id);
    let hadWork = false;
    while (node.hasReady) {
      hadWork = true;
      const { send, reads, persist, apply } = node.ready();
      this.inbox.push(...send);
      this.reads.get(id)!.push(...reads);
      if (persist !== undefined) {
        if (persist.snapshot !== undefined) log.applySnapshot(persist.snapshot);
        if (persist.hard !== undefined) log.setHardState(persist.hard);
        log.append(persist.entries);
        for (const ack of persist.acks) {
          if (ack.to === id) node.step(ack);
          else this.inbox.push(ack);
        }
      }
      if (apply === undefined) continue;
      for (const { type, data, index } of apply.entries) {
        if (type !== 'normal') this.confs.set(id, node.applyChange(data, index));
        else if (data.length > 0) this.applied.get(id)!.push(String.fromCharCode(...data));
      }
      node.step(apply.ack);
    }
    return hadWork;
  }
}

/** Builds a configuration change for one member. */
export function change(type: MemberChangeType, id: number): ConfChange {
  return { transition: 'auto', changes: [{ type, id }], context: new Uint8Array(0) };
}
