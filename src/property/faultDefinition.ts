/** What a built-in fault declares, and what the runner gets when it injects any fault. */

import type fc from 'fast-check';

import type { FaultTarget } from './memberViews';
import type { StoreEnvironment } from './storeEnvironment';

/** A fault that is ready to inject, with the function that heals it. */
export interface FaultInjection {
  readonly text: string;
  /** Trace text for when the fault is healed. Default: `text`. */
  readonly healedText?: string;
  /** Whether `text` announces a fault that fires later, in a separate trace step. */
  readonly isAnnouncement?: boolean;
  readonly inject: () => unknown;
  readonly heal?: () => unknown;
  /** Whether the fault heals itself. If so, `heal` is called only in the run's final cleanup. */
  readonly healsItself?: boolean;
  /** True if injecting has no effect yet. If the fault takes effect later, it calls `onFired`. */
  readonly hasNoEffectYet?: boolean;
  /** Set if the fault lasts until the other members have served. */
  readonly outage?: { readonly text: string; readonly survivors: readonly number[] };
}

export interface FaultContext {
  readonly world: StoreEnvironment;
  readonly members: readonly FaultTarget[];
  /** Duration of the fault. */
  readonly ms: number;
  /** Must be called when a deferred fault fires. */
  readonly onFired: () => void;
}

export interface BuiltInFaultDefinition<Argument = unknown> {
  /** Returns a generator for the argument. `settings` has the on/off state of all faults. */
  arbitrary(settings: Readonly<Record<string, unknown>>): fc.Arbitrary<unknown>;
  /** Decodes a generated number to a readable fault argument, such as a member id. */
  decode?(choice: number, members: number): Argument;
  /** Whether a hand-written argument has the right shape; `example` shows a valid argument. */
  accepts(argument: unknown): boolean;
  readonly example: string;
  prepare(argument: Argument, context: FaultContext): FaultInjection;
  /** Whether the fault targets messages, and so works for stores without members. */
  readonly needsNoMembers?: boolean;
}
