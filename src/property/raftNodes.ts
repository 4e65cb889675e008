/** Shows the states, messages and reads of sans-I/O nodes to Raft's invariants and promises. */

import type { RunView } from './invariants';
import type { NodeAnswer } from './nodeRequests';
import { raftInvariants, type RaftState } from './raftInvariants';
import { RaftPromises, type RaftPromise } from './raftPromises';
import type { StoreEnvironment } from './storeEnvironment';
import { TestMistake } from './testMistake';
import type { Request } from './vocabulary';

/** Describes nodes and their messages in the terms of the Raft paper. */
export interface RaftOptions<Message, Node> {
  /** `vote` and `voters` use the ids of the test, which start at 0. */
  readonly stateOf: (node: Node) => Omit<RaftState, 'id'>;
  readonly promiseOf: (message: Message) => RaftPromise | undefined;
}

interface RaftCluster {
  readonly count: number;
  readonly spares?: number;
  /** Whether the model requires a read to return the latest value. */
  readonly checksReads: boolean;
}

export class RaftNodes<Message, Node> {
  readonly promises: RaftPromises;
  private readonly invariants = raftInvariants((state: RaftState) => state);
  private readonly run: RunView;
  private readonly reads = new Map<number, { readonly node: number; readonly serve: () => void }>();

  constructor(
    private readonly options: RaftOptions<Message, Node>,
    private readonly cluster: RaftCluster,
    private readonly world: StoreEnvironment,
    run: RunView,
  ) {
    if (typeof options.stateOf !== 'function' || typeof options.promiseOf !== 'function')
      throw new TestMistake('"nodes.raft" needs the functions "stateOf" and "promiseOf"');
    // `changedNode` shows a restart only once, and the test's own `always` may need it.
    this.run = { ...run, changedNode: undefined };
    const voters = Array.from({ length: cluster.count }, (_, id) => id);
    this.promises = new RaftPromises(voters, world.events, (text) => (world.defect ??= text));
    world.leaders.isLeader = (id) => this.promises.isLeader(id);
  }

  observe(id: number, node: Node, answers: readonly NodeAnswer[] = []): void {
    const { promises, world } = this;
    const live = this.options.stateOf(node);
    const state = { ...live, id, log: live.log.slice(), voters: live.voters?.slice() };
    if (state.voters === undefined && this.cluster.spares !== undefined)
      throw new TestMistake('with "spares", "nodes.raft.stateOf" must return the "voters"');
    if (state.isLeader && !promises.isLeader(id)) world.events.reportLeader(id, true);
    const verdict = this.invariants([state], this.run);
    if (verdict !== true) world.defect ??= verdict;
    promises.observe(state);
    for (const answer of answers) {
      const read = this.reads.get(answer.id);
      this.reads.delete(answer.id);
      if (read?.node === id && !('refused' in answer)) read.serve();
    }
  }

  requested(node: number, { f }: Request, id: number): void {
    if (this.cluster.checksReads && (f === 'get' || f === 'read'))
      this.reads.set(id, { node, serve: this.promises.beginRead(node) });
  }
}
