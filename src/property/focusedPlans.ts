/**
 * Draws the plans that aim at events, stall goroutines or bring a burst of load.
 *
 * Invariant: these plans know which fault leads to which event, but nothing about any bug.
 */

import type { Random } from 'fast-check';

import type { ClusterEvent } from './clusterEvents';
import type { PlannedFault, PlannedOperation, PlanSizes } from './plan';
import { oneIn, pick, randomDuration } from './randomNumbers';

/** Adds steps to a plan, and draws their arguments. */
export interface PlanDraft {
  readonly random: Random;
  readonly sizes: PlanSizes;
  readonly nodes: number;
  readonly operationNames: readonly string[];
  readonly faultNames: readonly string[];
  readonly addOperation: (step: Omit<PlannedOperation, 'argument'>) => void;
  readonly addFault: (step: Omit<PlannedFault, 'argument'>, member?: number) => void;
  /** Draws the delays of a step's messages. */
  readonly held: () => readonly number[];
}

/** The faults that lead to each event. */
const causesOf: Readonly<Record<ClusterEvent, readonly string[]>> = {
  leader: ['leaderLoss', 'transfer'],
  transfer: ['transfer'],
  snapshot: ['take_snapshot'],
  restart: ['crash', 'tornWrites'],
};

/** Returns the events that the given faults can cause, once for each such fault. */
export function eventsOf(
  faultNames: readonly string[],
): readonly (readonly [ClusterEvent, string])[] {
  return Object.entries(causesOf).flatMap(([event, causes]) =>
    causes.filter((f) => faultNames.includes(f)).map((f) => [event as ClusterEvent, f] as const),
  );
}

/** Half of the steps follow their event at once, and the others within a round trip or later. */
function delayAfterEvent({ random, sizes }: PlanDraft): number {
  return oneIn(random, 2) ? 0 : randomDuration(random, oneIn(random, 2) ? 4 : sizes.gapMs);
}

/** Provokes an event while one client works, and aims the other clients and faults at it. */
export function drawAimedSteps(draft: PlanDraft): void {
  const { random, sizes, nodes, operationNames, faultNames, held } = draft;
  const [on, cause] = pick(random, eventsOf(faultNames));
  const share = Math.ceil(sizes.operations / 2);
  const earlierCount = random.nextInt(1, share);
  let at = 0;
  let causeAt = 0;
  for (let i = 1; i <= earlierCount; i++) {
    // The cause races with one of these operations, whose effect the aimed steps then test.
    if (oneIn(random, i)) causeAt = at;
    draft.addOperation({ client: 0, at, f: pick(random, operationNames), held: [] });
    at += randomDuration(random, sizes.gapMs >> 2);
  }
  const lasting = random.nextInt(sizes.heldMs >> 1, sizes.heldMs);
  const causeMs = on === 'restart' ? randomDuration(random, sizes.heldMs) : lasting;
  const causeStep = { fault: cause, at: causeAt, for: causeMs, held: [] };
  // What one member loses in a crash, the others still have. So half of the crashes hit them all.
  const victims = on === 'restart' && oneIn(random, 2) ? Math.min(nodes, sizes.faults) : 0;
  for (let member = 0; member < victims; member++) draft.addFault(causeStep, member);
  if (victims === 0) draft.addFault(causeStep);
  // Only a member that has fallen behind is sent a snapshot, which is the later of two events.
  const absences = faultNames.filter((name) => name === 'partition' || name === 'crash');
  const isSent = on === 'snapshot' && absences.length > 0 && oneIn(random, 2);
  if (isSent) draft.addFault({ fault: pick(random, absences), at: 1, for: at, held: [] });
  const aim = () => ({
    at: isSent ? at + 1 : causeAt,
    on,
    after: delayAfterEvent(draft),
    held: held(),
  });
  for (let i = random.nextInt(1, Math.max(1, sizes.operations - share)); i > 0; i--) {
    const client = random.nextInt(Math.min(1, sizes.clients - 1), sizes.clients - 1);
    const target = nodes > 0 && oneIn(random, 3) ? { node: random.nextInt(0, nodes - 1) } : {};
    draft.addOperation({ client, f: pick(random, operationNames), ...target, ...aim() });
  }
  for (let i = random.nextInt(0, sizes.faults - Math.max(1, victims)); i > 0; i--) {
    const durationMs = randomDuration(random, sizes.heldMs);
    draft.addFault({ fault: pick(random, faultNames), for: durationMs, ...aim() });
  }
}

/** Stalls goroutines as requests arrive, for long enough that other requests overtake them. */
export function drawStalls(draft: PlanDraft, operations: readonly PlannedOperation[]): void {
  const { random, sizes } = draft;
  for (let i = 0; i < sizes.faults; i++) {
    const { at } = pick(random, operations);
    draft.addFault({ fault: 'stall', at, for: random.nextInt(1, sizes.heldMs), held: [] });
  }
}

/** Many clients send at once, mostly one kind of operation, which fills queues and windows. */
export function drawBurst(draft: PlanDraft, at: number): void {
  const { random, sizes, operationNames } = draft;
  const main = pick(random, operationNames);
  const spreadMs = oneIn(random, 2) ? 0 : randomDuration(random, sizes.gapMs >> 2);
  const size = sizes.burst ?? 0;
  for (let i = random.nextInt(Math.ceil(size / 4), size); i > 0; i--) {
    const f = oneIn(random, 4) ? pick(random, operationNames) : main;
    const client = sizes.clients + i - 1;
    draft.addOperation({ client, at: at + random.nextInt(0, spreadMs), f, held: [] });
  }
}
