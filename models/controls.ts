/**
 * What the control runs of a finding showed. Each control changes one thing in the finding's plan.
 *
 * Invariant: a field is absent if its control did not run, or did not reach a verdict.
 */

/** Who sends requests while authentication is on, from the most to the least privileged. */
export const senders = ['root', 'writer', 'reader', 'planned', 'user', 'anonymous'] as const;

/** `planned` is the plan's own user, and `user` one without any permission. */
export type Sender = (typeof senders)[number];

/** Whether the failure recurred, for each sender that was tried. */
export type BySender = Readonly<Partial<Record<Sender, boolean>>>;

/** What a crash did to its cluster. */
export interface Outage {
  readonly members: number;
  /** How many of them crashed; 0 if only a companion did, such as their database. */
  readonly crashed: number;
  /** Whether the other members then served linearizable reads. */
  readonly othersServe?: boolean | undefined;
  /** What the crashed members did when they were restarted. */
  readonly afterRestart?: 'serves' | 'crashes' | undefined;
}

/** Each boolean says whether the failure recurred. */
export interface Controls {
  readonly withoutFaults?: boolean | undefined;
  readonly onThreeMembers?: boolean | undefined;
  /** All members are killed and restarted just before the step that shows the failure. */
  readonly afterRestart?: boolean | undefined;
  /** All requests of the plan come from this sender. */
  readonly allRequests?: BySender | undefined;
  /** Only the last request comes from this sender. */
  readonly lastRequest?: BySender | undefined;
  readonly outage?: Outage | undefined;
  /** The last request of a plan that crashes no member without it. It may be an exploit. */
  readonly crashRequest?: string | undefined;
}

/** Returns the least privileged sender with whom the failure recurred. */
export function weakestSender(results: BySender = {}): Sender | undefined {
  return senders.findLast((sender) => results[sender] === true);
}
