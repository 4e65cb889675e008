/** Invariants of a run, evaluated after each event. */

import { errorText } from './methods';
import { TestMistake } from './testMistake';

/** The current run, as passed to invariants. Each run gets a new object. */
export interface RunView {
  /** Returns the virtual milliseconds since the run started. */
  readonly now: () => number;
  /** Records that the run reached a named state, for the `sometimes` and `report` options. */
  readonly mark: (name: string) => void;
  /** Adds a line to the trace that is shown on failure. `member` places it in the diagram. */
  readonly note: (text: string, member?: number) => void;
  /** Returns the members that are running, as their `boot` function returned them. */
  readonly members?: () => readonly unknown[];
  /** Returns the only node that the last event can have changed; undefined if any may have. */
  readonly changedNode?: (() => unknown) | undefined;
  /** Whether this run records a trace. If not, `note` does nothing. */
  readonly isTold: boolean;
}

export interface Invariants<Store> {
  readonly always: ((store: Store, run: RunView) => unknown) | undefined;
  readonly eventually: ((store: Store, run: RunView) => unknown) | undefined;
  /** Named states that at least one run must reach: a predicate, or `true` if `mark()` is used. */
  readonly sometimes: Readonly<Record<string, ((store: Store, run: RunView) => boolean) | true>>;
}

const defaultMessages = {
  always: 'the "always" invariant failed',
  eventually: 'the "eventually" condition is still false',
};
type InvariantName = keyof typeof defaultMessages;

/** An invariant passes by returning `true` or nothing, and fails with `false` or a message. */
export function violationIn(name: InvariantName, result: unknown): string | undefined {
  if (result === undefined || result === true) return undefined;
  return typeof result === 'string' ? result : defaultMessages[name];
}

/** Evaluates an invariant. Returns the violation message, or undefined if it passed. */
function violationOf(name: InvariantName, evaluate: () => unknown): string | undefined {
  let result: unknown;
  try {
    result = evaluate();
  } catch (error) {
    if (error instanceof TestMistake) throw error;
    return `"${name}" failed: ${errorText(error)}`;
  }
  const violation = violationIn(name, result);
  if (violation !== undefined && result instanceof Promise) {
    throw new TestMistake(
      `"${name}" returned a promise, but must be synchronous because virtual time is stopped`,
    );
  }
  return violation;
}

export class InvariantMonitor<Store> {
  private readonly unreachedStates: (readonly [string, (store: Store, run: RunView) => boolean])[] =
    [];

  constructor(
    private readonly invariants: Invariants<Store>,
    private readonly run: RunView,
    /** Whether to check for a `sometimes` state; false if an earlier run already reached it. */
    isWanted: (name: string) => boolean,
  ) {
    for (const [name, reaches] of Object.entries(invariants.sometimes)) {
      if (reaches !== true && isWanted(name)) this.unreachedStates.push([name, reaches]);
    }
  }

  get isIdle(): boolean {
    return this.invariants.always === undefined && this.unreachedStates.length === 0;
  }

  /** Marks newly reached `sometimes` states. Returns a message if `always` is violated. */
  checkAlways(store: Store): string | undefined {
    const { run, unreachedStates: toReach } = this;
    for (let i = toReach.length - 1; i >= 0; i--) {
      const [name, isReached] = toReach[i]!;
      if (!isReached(store, run)) continue;
      run.mark(name);
      toReach.splice(i, 1);
    }
    const { always } = this.invariants;
    if (always === undefined) return undefined;
    return violationOf('always', () => always(store, run));
  }

  /** Returns why `eventually` is not satisfied yet, or undefined if it is. */
  checkEventually(store: Store): string | undefined {
    const { eventually } = this.invariants;
    if (eventually === undefined) return undefined;
    return violationOf('eventually', () => eventually(store, this.run));
  }
}
