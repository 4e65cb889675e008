/**
 * The checks of progress and failover that the option `raft` implies.
 *
 * Invariant: the test did not ask for them, so they leave its plans as they are, and fail it only
 * if the state of the nodes shows that the library has stopped. Any other stall is a warning.
 */

import type { Faults } from './faults';
import type { Outage } from './outage';
import type { Plan } from './plan';
import { SAMPLED_ONE_IN } from './progress';
import type { ServingNode } from './raftState';

interface ServiceOptions {
  readonly faults: Faults<never>;
  readonly checksProgress: boolean;
  readonly checksFailover: boolean;
  readonly isReplay: boolean;
  /** The number of clients that the test's store must expect. */
  readonly clients: number;
}

/** So many uncommitted entries come from retries, and cannot all be in flight. */
const BACKLOG_ENTRIES = 5;
/** Operations that no state of the data is a reason to reject. */
const plainWrites = ['put', 'write', 'append', 'add'];

export class RaftService {
  /**
   * How long shrinking waits: beyond each recovery so far, and until the first stall was certain.
   * The full wait has proven that stall, and would be too slow for each further run.
   */
  shrinkingWaitMs = 0;

  /** The nodes that were seen to campaign, in any run. */
  private readonly candidates = new Set<number>();

  constructor(readonly options: ServiceOptions) {}

  noteCandidates(nodes: readonly ServingNode[]): void {
    for (const { state } of nodes)
      if (state.isLeader || state.vote === state.id) this.candidates.add(state.id);
  }

  /** Whether every correct library serves again after the faults of the plan. */
  canRecoverFrom(plan: Plan): boolean {
    const { faults } = this.options;
    const lasting = ['clockJump', 'membership', ...(faults['membership'] ? ['leaderLoss'] : [])];
    return !plan.faults.some(({ fault }) => lasting.includes(fault) || this.isCustom(fault));
  }

  /** Returns the outage that follows a sample of the plans. It spares hand-written ones. */
  outageAfter({ seed }: Plan, voters: readonly number[]): Outage | undefined {
    const { faults, checksFailover } = this.options;
    const ways: Outage['how'][] = [];
    if (faults['partition'] === true) ways.push('cut off');
    if (faults['crash'] === true) ways.push('crashed');
    const isPossible = checksFailover && ways.length > 0 && voters.length >= 3;
    if (!isPossible || seed % SAMPLED_ONE_IN !== 1) return undefined;
    const choice = Math.floor(seed / SAMPLED_ONE_IN);
    const length = (voters.length - 1) >> 1;
    return {
      how: ways[Math.floor(choice / voters.length) % ways.length]!,
      members: Array.from({ length }, (_, i) => voters[(choice + i) % voters.length]!),
    };
  }

  /** Says why the nodes do not serve `f`, and whether only the library can be the cause. */
  diagnose(f: string, nodes: readonly ServingNode[]): { cause: string; isCertain: boolean } {
    if (nodes.some(({ hasQuorum }) => !hasQuorum))
      return { cause: 'The voters have changed', isCertain: false };
    const leaders = nodes.filter(({ state }) => state.isLeader);
    const [leader] = leaders.sort((left, right) => right.state.term - left.state.term);
    if (leader === undefined) {
      this.noteCandidates(nodes);
      // A test may have a witness, or one designated leader. A replay has no other runs to go by.
      const passive = nodes.find(({ state }) => !this.candidates.has(state.id))?.state;
      if (passive && !this.options.isReplay) {
        const cause = `The majority has no leader, but node ${passive.id} may not be meant to lead`;
        return { cause, isCertain: false };
      }
      // A test may start its elections with a fault of its own.
      const isCertain = !Object.keys(this.options.faults).some((name) => this.isCustom(name));
      return { cause: 'The majority has no leader', isCertain };
    }
    const { state, requests } = leader;
    const { id, term, log, committed, dropped = 0 } = state;
    const leads = `Node ${id} leads term ${term}`;
    if (
      log.at(-BACKLOG_ENTRIES)?.term === term &&
      dropped + log.length - committed >= BACKLOG_ENTRIES
    )
      return { cause: `${leads}, but does not commit entry ${committed + 1}`, isCertain: true };
    if (!requests.has('received') || requests.has('served'))
      return { cause: `${leads}, but the client may not find it or wait for it`, isCertain: false };
    // A read may be rejected for a missing key, or wait for the first write of the term.
    const isIgnored = !requests.has('rejected') && log.at(-1)?.term === term;
    return {
      cause: `${leads}, but does not serve it`,
      isCertain: isIgnored || plainWrites.includes(f),
    };
  }

  private isCustom(fault: string): boolean {
    return typeof (this.options.faults[fault] ?? true) !== 'boolean';
  }
}
