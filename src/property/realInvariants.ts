/**
 * Invariants of a real-time store, polled while its clients run.
 *
 * Invariant: an error is not a result, since the store may be down. A property whose `always` never
 * returned a result therefore has no evidence.
 */

import type { RunEvidence } from './evidence';
import { NoEvidence } from './failure';
import { violationIn } from './invariants';
import { sleepRealTime, withTimeout } from './settled';

export interface RealInvariantOptions {
  /** Polled while clients run, and once at the end. Return `false` or a message to fail. */
  readonly always?: () => unknown;
  /** A condition that must become true after all faults are healed. */
  readonly eventually?: () => unknown;
  /** States that at least one run must reach; otherwise the property throws `NoEvidence`. */
  readonly sometimes?: Readonly<Record<string, () => unknown>>;
  /** Time allowed for `eventually` to become true. Default 10,000. */
  readonly eventuallyMs?: number;
}

type Evaluation = { readonly result: unknown } | { readonly error: string };

const POLL_INTERVAL_MS = 10;
const EVENTUALLY_MS_DEFAULT = 10_000;

/** Evaluates an invariant with a timeout, since a query to a killed store may hang forever. */
async function evaluate(invariant: () => unknown, timeoutMs: number): Promise<Evaluation> {
  const run = async (): Promise<Evaluation> => ({ result: await invariant() });
  try {
    return await withTimeout(run(), timeoutMs, { error: `no response in ${timeoutMs} ms` });
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) };
  }
}

export class RealInvariants {
  private hasResult = false;
  private latestError: string | undefined;

  constructor(
    private readonly options: RealInvariantOptions,
    private readonly evidence: RunEvidence,
    private readonly timeoutMs: number,
  ) {}

  /** Polls until `work` is done, then waits for `eventually`. Returns the violation, if any. */
  async during(work: Promise<unknown>): Promise<string | undefined> {
    let isDone = false;
    const done = work.then(() => (isDone = true));
    const { always, sometimes = {} } = this.options;
    let violation: string | undefined;
    if (always !== undefined || Object.keys(sometimes).length > 0) {
      for (let isLast = false; !isLast && violation === undefined;) {
        isLast = isDone;
        violation = await this.poll();
        if (!isLast) await Promise.race([done, sleepRealTime(POLL_INTERVAL_MS)]);
      }
    }
    await done;
    return violation ?? (await this.converge());
  }

  /** @throws NoEvidence if `always` was evaluated but never returned a result. */
  requireEvidence(): void {
    if (this.hasResult || this.latestError === undefined) return;
    throw new NoEvidence(`"always" never returned a result; last error: ${this.latestError}`);
  }

  private async poll(): Promise<string | undefined> {
    const { always, sometimes = {} } = this.options;
    for (const [name, isReached] of Object.entries(sometimes)) {
      if (!this.evidence.shouldCheckState(name)) continue;
      const evaluation = await evaluate(isReached, this.timeoutMs);
      if ('result' in evaluation && evaluation.result === true) this.evidence.recordMark(name);
    }
    if (always === undefined) return undefined;
    const evaluation = await evaluate(always, this.timeoutMs);
    if ('error' in evaluation) {
      this.latestError = evaluation.error;
      return undefined;
    }
    this.hasResult = true;
    return violationIn('always', evaluation.result);
  }

  private async converge(): Promise<string | undefined> {
    const { eventually, eventuallyMs = EVENTUALLY_MS_DEFAULT } = this.options;
    if (eventually === undefined) return undefined;
    const deadline = performance.now() + eventuallyMs;
    for (;;) {
      const evaluation = await evaluate(eventually, this.timeoutMs);
      const message =
        'error' in evaluation ? evaluation.error : violationIn('eventually', evaluation.result);
      if ('result' in evaluation && message === undefined) return undefined;
      if (performance.now() >= deadline)
        return `${message}, ${eventuallyMs} ms after all faults were healed`;
      await sleepRealTime(POLL_INTERVAL_MS);
    }
  }
}
