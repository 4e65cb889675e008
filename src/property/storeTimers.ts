/** Timer functions that forward to the current run, or to the real functions outside of a run. */

import { current, forwarder, type SimulatedGlobals } from './simulation';

type Functions = Record<string, unknown>;
type SetTimer = (run: (...args: unknown[]) => void, ...args: unknown[]) => unknown;
type TimerKind = 'timeout' | 'interval' | 'immediate';

/** Marks simulated timers. Unlike `instanceof`, it works across copies of this package. */
const isSimulated = Symbol.for('raft-crucible.property.timer');

/** A simulated stand-in for Node's `Timeout` and `Immediate`. */
class StoreTimer {
  private generation = 0;

  constructor(
    private readonly owner: SimulatedGlobals,
    private readonly kind: TimerKind,
    private readonly ms: number,
    private readonly run: () => void,
  ) {
    this.refresh();
  }

  get [isSimulated](): boolean {
    return true;
  }

  refresh(): this {
    const generation = ++this.generation;
    const fire = (): void => {
      if (this.generation !== generation) return;
      if (this.kind === 'interval') this.refresh();
      this.run();
    };
    if (this.kind === 'immediate') this.owner.immediately(fire);
    else this.owner.after(this.ms, fire);
    return this;
  }

  close(): this {
    this.generation++;
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }
}

/** Like Node, treats delays below 1 ms and invalid delays as 1 ms. */
function delayOf(ms: unknown): number {
  const delay = Number(ms);
  return delay >= 1 ? delay : 1;
}

interface WaitOptions {
  readonly signal?: AbortSignal;
}

/** Waits as the functions of `node:timers/promises` do, including their reaction to a signal. */
function wait(
  simulation: SimulatedGlobals,
  kind: TimerKind,
  [ms, value, options]: readonly unknown[],
): Promise<unknown> {
  const signal = (options as WaitOptions | undefined)?.signal;
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    if (signal?.aborted === true) abort();
    signal?.addEventListener('abort', abort, { once: true });
    new StoreTimer(simulation, kind, delayOf(ms), () => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
  });
}

function wrapWait(original: unknown, kind: TimerKind): unknown {
  return forwarder(original, (...args: unknown[]) => {
    const { simulation } = current;
    if (simulation === undefined) return (original as (...args: unknown[]) => unknown)(...args);
    if (kind === 'interval') return ticks(simulation, args);
    return wait(simulation, kind, kind === 'immediate' ? [0, ...args] : args);
  });
}

/** The symbol under which `util.promisify` looks for a custom implementation. */
const promisified = Symbol.for('nodejs.util.promisify.custom');

function wrapSetTimer(original: unknown, kind: TimerKind): unknown {
  const set: SetTimer = (run, ...args) => {
    const { simulation } = current;
    if (simulation === undefined) return (original as SetTimer)(run, ...args);
    const ms = kind === 'immediate' ? 0 : delayOf(args.shift());
    return new StoreTimer(simulation, kind, ms, () => run(...args));
  };
  const promise = (original as Record<symbol, unknown> | undefined)?.[promisified];
  if (promise !== undefined) Object.assign(set, { [promisified]: wrapWait(promise, kind) });
  return forwarder(original, set);
}

function wrapClearTimer(original: unknown): unknown {
  return forwarder(original, (timer: Partial<StoreTimer> | undefined) => {
    if (timer?.[isSimulated] === true) timer.close!();
    else (original as (timer: unknown) => void)(timer);
  });
}

/** Returns replacements for the timer functions of `globalThis` or `node:timers`. */
export function timersOf(original: Functions): Functions {
  return {
    setTimeout: wrapSetTimer(original['setTimeout'], 'timeout'),
    setInterval: wrapSetTimer(original['setInterval'], 'interval'),
    setImmediate: wrapSetTimer(original['setImmediate'], 'immediate'),
    clearTimeout: wrapClearTimer(original['clearTimeout']),
    clearInterval: wrapClearTimer(original['clearInterval']),
    clearImmediate: wrapClearTimer(original['clearImmediate']),
  };
}

async function* ticks(simulation: SimulatedGlobals, args: readonly unknown[]): AsyncGenerator {
  for (;;) yield await wait(simulation, 'timeout', args);
}

/** Returns replacements for the functions of `node:timers/promises`. */
export function promiseTimersOf(original: Functions): Functions {
  return {
    setTimeout: wrapWait(original['setTimeout'], 'timeout'),
    setImmediate: wrapWait(original['setImmediate'], 'immediate'),
    setInterval: wrapWait(original['setInterval'], 'interval'),
  };
}

/** Returns a replacement for `AbortSignal.timeout`, which uses none of the public timers. */
export function signalTimeoutOf(original: (ms: number) => AbortSignal): unknown {
  return forwarder(original, (ms: number) => {
    const { simulation } = current;
    if (simulation === undefined) return original.call(AbortSignal, ms);
    const controller = new AbortController();
    const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
    simulation.after(delayOf(ms), () => controller.abort(reason));
    return controller.signal;
  });
}
