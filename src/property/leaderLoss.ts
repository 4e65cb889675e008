/**
 * Removes a leader as soon as it acts, then removes its successor and restores the previous leader.
 * Each leader then has entries or configurations that the others are missing, as in figure 8 of the
 * Raft paper. Randomly timed faults rarely hit several leaders in a row.
 */

import fc from 'fast-check';

import type { LeaderSign } from './leaders';
import type { FaultTarget } from './memberViews';
import type { StoreEnvironment } from './storeEnvironment';

/** The fault behind each way to lose a leader. A way is used only if its fault is on. */
const faultOfLossKind = { 'cut off': 'partition', crashed: 'crash', paused: 'pause' } as const;
type LossKind = keyof typeof faultOfLossKind;
const lossKinds = Object.keys(faultOfLossKind) as LossKind[];

/** Describes how one leader is lost. Numeric fields default to 0. */
export interface LeaderLoss {
  readonly how: LossKind;
  /** The leader action that triggers the loss. Default: whichever comes first. */
  readonly on?: LeaderSign;
  /** Milliseconds from the triggering action until the leader is lost. */
  readonly after?: number;
  /** Number of voters that are cut off together with the leader. */
  readonly followers?: number;
  /** Number of voters on the other side that the operator asks the leader to remove. */
  readonly leaves?: number;
  /** Number of spare nodes on the leader's side of the partition that it is asked to add. */
  readonly joins?: number;
}

const DELAY_MS_MAX = 5;
const LOSSES_MAX = 4;

/** Generates sequences of leader losses. `settings` says which faults are on or off. */
export function leaderLosses(
  settings: Readonly<Record<string, unknown>>,
): fc.Arbitrary<readonly LeaderLoss[]> {
  const allowed = allowedLossKinds(settings);
  if (allowed.length === 0) return fc.constant([]);
  const simpleLoss = fc.record(
    {
      how: fc.constantFrom(...allowed),
      on: fc.constant('request' as const),
      after: fc.oneof(fc.constant(0), fc.nat(DELAY_MS_MAX)),
      followers: fc.constantFrom(0, 0, 0, 1),
    },
    { requiredKeys: ['how', 'after', 'followers'] },
  );
  const sequences = [fc.array<LeaderLoss>(simpleLoss, { minLength: 1, maxLength: LOSSES_MAX })];
  if (settings['membership'] === true && allowed.includes('cut off')) sequences.push(withChanges());
  return fc.noBias(fc.oneof(...sequences)).map((losses) => losses.map(withoutDefaults));
}

/**
 * If none of the three faults is on, the leader is cut off or else paused, which only delays it. A
 * crash is never implied, because a store that keeps its data in memory does not claim to survive.
 */
function allowedLossKinds(settings: Readonly<Record<string, unknown>>): readonly LossKind[] {
  const enabled = lossKinds.filter((kind) => settings[faultOfLossKind[kind]] === true);
  if (enabled.length > 0) return enabled;
  const harmless: readonly LossKind[] = ['cut off', 'paused'];
  return harmless.filter((kind) => settings[faultOfLossKind[kind]] !== false).slice(0, 1);
}

/** Generates leader partitions plus membership changes that would give its side a majority. */
function withChanges(): fc.Arbitrary<LeaderLoss[]> {
  const loss = (followers: fc.Arbitrary<number>): fc.Arbitrary<LeaderLoss> =>
    fc.record({
      how: fc.constant('cut off' as const),
      on: fc.constantFrom('request' as const, 'broadcast' as const),
      followers,
      leaves: fc.constantFrom(0, 1, 1, 2, 3),
      joins: fc.nat(1),
    });
  // With two losses, the first leader is cut off alone, so the others can elect a successor.
  const last = loss(fc.constantFrom(0, 1, 1));
  return fc
    .tuple(fc.option(loss(fc.constant(0))), last)
    .map(([first, second]) => (first === null ? [second] : [first, second]));
}

function withoutDefaults(loss: LeaderLoss): LeaderLoss {
  const nonDefault = Object.entries(loss).filter(([, value]) => value !== 0);
  return { ...Object.fromEntries(nonDefault), how: loss.how };
}

export function isLeaderLoss(value: unknown): boolean {
  const { how, on = 'request', ...numbers } = (value ?? {}) as LeaderLoss;
  const isCount = ([name, count]: [string, number]): boolean =>
    ['after', 'followers', 'leaves', 'joins'].includes(name) && count >= 0;
  const isValidTrigger = ['request', 'broadcast'].includes(on);
  return lossKinds.includes(how) && isValidTrigger && Object.entries(numbers).every(isCount);
}

interface LostLeader {
  readonly member: FaultTarget;
  readonly heal: () => void;
}

/** Watches for leaders until every planned loss has been injected. */
export class LeaderLosses {
  private readonly remaining: LeaderLoss[];
  private lost: LostLeader | undefined;
  private isScheduled = false;
  private stopWatching: (() => void) | undefined;

  constructor(
    losses: readonly LeaderLoss[],
    private readonly world: StoreEnvironment,
    private readonly members: readonly FaultTarget[],
    /** How long a lost leader stays down, unless the loss of its successor restores it earlier. */
    private readonly ms: number,
    private readonly onFired: () => void,
  ) {
    this.remaining = [...losses];
  }

  start(): void {
    this.stopWatching = this.world.leaders.watch((id, sign) =>
      this.onLeaderAction(this.members[id]!, sign),
    );
  }

  end(): void {
    this.remaining.length = 0;
    this.stopWatching?.();
    this.restore(this.lost);
  }

  private onLeaderAction(member: FaultTarget, sign: LeaderSign): void {
    const { world } = this;
    const [loss] = this.remaining;
    if (loss === undefined || member === this.lost?.member || this.isScheduled) return;
    if ((loss.on ?? sign) !== sign) return;
    this.isScheduled = true;
    world.after(loss.after ?? 0, () => {
      this.isScheduled = false;
      if (!member.isUp || this.remaining.shift() === undefined) return;
      const previousLeader = this.lost?.member.id;
      this.restore(this.lost);
      const lost = { member, heal: this.inject(loss, member, previousLeader) };
      this.lost = lost;
      this.onFired();
      world.after(this.ms, () => this.restore(lost));
    });
  }

  private restore(lost: LostLeader | undefined): void {
    if (lost === undefined || lost !== this.lost) return;
    this.lost = undefined;
    this.world.log(`healed: ${lost.member.name} is back`, lost.member.id);
    lost.heal();
  }

  private inject(loss: LeaderLoss, member: FaultTarget, previousLeader?: number): () => void {
    if (loss.how === 'cut off') return this.cutOff(loss, member.id, previousLeader);
    if (loss.how === 'crashed') {
      this.world.log(`FAULT ${member.name} crashes`, member.id);
      member.crash();
      return () => member.start();
    }
    this.world.log(`FAULT ${member.name} is paused`, member.id);
    member.pause(this.ms);
    return () => member.resume();
  }

  private cutOff(loss: LeaderLoss, leader: number, previousLeader: number | undefined): () => void {
    const { world, members } = this;
    const { followers = 0, leaves = 0, joins = 0 } = loss;
    const firstSpare = world.operator?.voters ?? members.length;
    const others = members.map((_, i) => (leader + i) % members.length).slice(1);
    const voters = others.filter((id) => id < firstSpare);
    const joining = others.filter((id) => id >= firstSpare).slice(0, joins);
    // Do not cut off the previous leader with this one, so that it can be elected again.
    const following = voters.filter((id) => id !== previousLeader).slice(0, followers);
    const side = [leader, ...following, ...joining];
    const otherSide = members.map(({ id }) => id).filter((id) => !side.includes(id));
    world.log(`FAULT ${side.join(' and ')} cut off from ${otherSide.join(' and ') || 'no member'}`);
    const cut = { side: side.reduce((bits, id) => bits | (1 << id), 0), isOneWay: false };
    world.partition(cut);
    const leaving = voters.filter((id) => !side.includes(id)).slice(0, leaves);
    for (const id of leaving) world.reconfigure({ leaves: id }, leader);
    for (const id of joining) world.reconfigure({ joins: id }, leader);
    return () => world.healPartition(cut);
  }
}
