/**
 * Shows the states, messages and reads of JavaScript nodes to Raft's invariants and promises.
 *
 * Invariant: async code is observed only when it is idle, and what it did is checked after that.
 * In between, a correct library may have changed only half of its state.
 */

import type { RunView } from './invariants';
import type { FaultTarget, RaftObserver } from './memberViews';
import { isPromise } from './methods';
import {
  blamingSlip,
  callGlue,
  calmViolationText,
  jsGlue,
  misnamedFieldIn,
  noCampaignText,
  slipIn,
} from './raftGlue';
import { invariantsOfStates, type RaftState } from './raftInvariants';
import { isQuorum, RaftPromises, type RaftPromise } from './raftPromises';
import type { RequestEvent, ServingNode } from './raftState';
import type { StoreEnvironment } from './storeEnvironment';
import { TestMistake } from './testMistake';

/** Describes nodes and their messages in the terms of the Raft paper. */
export interface RaftOptions<Message, Node> {
  /** `vote` and `voters` use the ids of the test, which start at 0. */
  readonly stateOf: (node: Node) => Omit<RaftState, 'id'>;
  /** If the message is the response to a member's `call`, `request` is what that call sent. */
  readonly promiseOf: (message: Message, request?: Message) => RaftPromise | undefined;
  /** Whether the node has loaded its saved state. Until then, it is not checked. Default true. */
  readonly isReady?: (node: Node) => boolean;
}

export interface RaftSetup {
  readonly rules: RaftOptions<unknown, unknown>;
  /** Whether the model requires a read to return the latest value. */
  readonly checksReads: boolean;
  readonly hasSpares: boolean;
}

export class RaftNodes implements RaftObserver {
  private readonly promises: RaftPromises;
  private readonly invariants = invariantsOfStates((state: RaftState) => state);
  private readonly run: RunView;
  /** The latest node of each member, even if it has just crashed. */
  private readonly nodes: unknown[] = [];
  private requests: (Set<RequestEvent> | undefined)[] = [];
  private slip: string | undefined;
  private hasCheckedNames = false;

  constructor(
    private readonly setup: RaftSetup,
    voterCount: number,
    private readonly members: readonly FaultTarget[],
    private readonly world: StoreEnvironment,
    run: RunView,
  ) {
    if (typeof setup.rules.stateOf !== 'function' || typeof setup.rules.promiseOf !== 'function')
      throw new TestMistake('"raft" needs the functions "stateOf" and "promiseOf"');
    // `changedNode` shows a restart only once, and the test's own `always` may need it.
    this.run = { ...run, changedNode: undefined };
    const voters = Array.from({ length: voterCount }, (_, id) => id);
    this.promises = new RaftPromises(voters, world.events, (text) => this.fail(text));
    world.leaders.isLeader = (id) =>
      world.hasPromises ? this.stateOf(id)?.isLeader === true : this.promises.isLeader(id);
  }

  started(id: number, node: unknown): void {
    this.nodes[id] = node;
    this.promises.started(id);
    this.world.whenIdle(() => this.observe(id));
  }

  sent(from: number, to: number, message: unknown, request?: unknown): () => void {
    const isEmpty = message === undefined || message === null;
    const { promises, setup, world } = this;
    const promise = isEmpty
      ? undefined
      : callGlue(jsGlue.promises, () => setup.rules.promiseOf(message, request));
    if (promises.lacksCampaigns) world.warnings.campaigns ??= noCampaignText(jsGlue);
    const arrive = this.checking(() => promises.sent(from, to, promise));
    return () => this.checking(arrive);
  }

  requested(id: number, f: string): (isServed: boolean) => void {
    const isRead = this.setup.checksReads && (f === 'get' || f === 'read');
    const serveRead = isRead ? this.promises.beginRead(id) : undefined;
    const events = this.promises.isLeader(id) ? (this.requests[id] ??= new Set()) : undefined;
    events?.add('received');
    return (isServed) => {
      events?.add(isServed ? 'served' : 'rejected');
      if (isServed && serveRead !== undefined) this.checking(serveRead);
    };
  }

  forgetRequests(): void {
    this.requests = [];
  }

  voters(): readonly number[] {
    const states = this.members.flatMap(({ id, isUp }) => (isUp && this.stateOf(id)) || []);
    const [newest] = this.checking(() => states.sort((a, b) => b.committed - a.committed));
    const voters = newest && this.promises.configurationOf(newest)[0];
    return this.members.map(({ id }) => id).filter((id) => voters?.includes(id));
  }

  servingNodes(ids: readonly number[]): readonly ServingNode[] {
    const states = ids.flatMap((id) => this.stateOf(id) ?? []);
    return states.map((state) => ({
      state,
      requests: this.requests[state.id] ?? new Set(),
      hasQuorum: isQuorum(this.promises.configurationOf(state), (id) => ids.includes(id)),
    }));
  }

  /** Async code may change its state without any output. */
  onIdle(): void {
    const { hasPromises, activeMember } = this.world;
    if (!hasPromises) return;
    for (const { id, isUp } of this.members)
      if (isUp && id === (activeMember?.id ?? id)) this.observe(id);
  }

  /** Runs checks that compute with the states that the glue has returned. */
  private checking<T>(check: () => T): T {
    try {
      return check();
    } catch (error) {
      throw blamingSlip(error, this.slip);
    }
  }

  private fail(violation: string): void {
    const { slip, world } = this;
    if (slip !== undefined) throw new TestMistake(`${slip}\nThat may be why ${violation}`);
    world.defect ??= world.isCalm ? calmViolationText(violation, jsGlue) : violation;
  }

  private stateOf(id: number): RaftState | undefined {
    return callGlue(jsGlue.states, () => this.copyState(id));
  }

  private copyState(id: number): RaftState | undefined {
    const node = this.nodes[id];
    const { rules, hasSpares } = this.setup;
    if (node === undefined) return undefined;
    if (isPromise(node))
      throw new TestMistake('with "raft", a member must be created at once, not by a promise');
    if (rules.isReady !== undefined && !callGlue('"raft.isReady"', () => rules.isReady!(node)))
      return undefined;
    const live = rules.stateOf(node);
    if (isPromise(live) || live?.log === undefined || isPromise(live.log)) {
      throw new TestMistake(
        '"raft.stateOf" must return the state with its "log" at once, and not as a promise. ' +
          'For a node that is still starting, add "raft.isReady"',
      );
    }
    const [voters, oldVoters] = [live.voters?.slice(), live.oldVoters?.slice()];
    if (voters === undefined && hasSpares)
      throw new TestMistake('with "spares", "raft.stateOf" must return the "voters"');
    // V8 is slow to extend a spread object, which would halve the speed of a test.
    const {
      term,
      isLeader,
      dropped = 0,
      committed,
      applied,
      stateMachine,
      vote,
      confirmsReads,
    } = live;
    const log = live.log.slice();
    const state = {
      id,
      term,
      isLeader,
      log,
      dropped,
      committed,
      applied,
      stateMachine,
      vote,
      voters,
      oldVoters,
      confirmsReads,
    } satisfies Record<keyof RaftState, unknown>;
    const { warnings } = this.world;
    this.slip ??= slipIn(live, this.members.length);
    warnings.state ??= this.slip;
    if (!this.hasCheckedNames) warnings.names ??= misnamedFieldIn(live, Object.keys(state));
    this.hasCheckedNames = true;
    return state;
  }

  observe(id: number): void {
    const { promises, world } = this;
    const state = this.stateOf(id);
    if (state === undefined) return;
    if (state.isLeader && !promises.isLeader(id)) world.events.reportLeader(id, true);
    this.checking(() => {
      const verdict = this.invariants([state], this.run);
      if (verdict !== true) this.fail(verdict);
      promises.observe(state);
    });
  }
}
