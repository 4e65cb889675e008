/**
 * Records the calls of a client object through a proxy.
 *
 * Invariant: a process has one open operation at a time, so concurrent calls get separate
 * processes. A process whose call threw is retired, since its operation may still take effect.
 */

import { HistoryError } from './errors';
import type { Invocation } from './pairing';
import type { RecordedCompletion } from './types';

interface Recorder {
  invoke(invocation: Invocation): number;
  complete(id: number, completion: RecordedCompletion): void;
}

/** The operation to record for a call. `f` defaults to the method name. */
export interface WrappedCall {
  readonly f?: string;
  readonly key?: string;
  readonly value?: unknown;
}

type ArgumentsOf<Method> = Method extends (...args: infer Args) => unknown ? Args : never;

/** For each method to record, a function that maps its arguments to an operation. */
export type WrappedMethods<Client> = {
  // A conditional type around the function would leave the parameters of inline functions untyped.
  readonly [Name in keyof Client]?: (...args: ArgumentsOf<Client[Name]>) => WrappedCall;
};

export function wrapClient<Client extends object>(
  recorder: Recorder,
  client: Client,
  methods: WrappedMethods<Client>,
  newProcess: () => number,
  outcomeOf: (error: unknown) => 'fail' | 'info' = () => 'info',
): Client {
  const idleProcesses: number[] = [];
  const record = (invocation: Invocation, run: () => unknown, takesCallback: boolean): unknown => {
    const id = recorder.invoke(invocation);
    const onError = (error: unknown): never => {
      recorder.complete(id, { type: outcomeOf(error), error: String(error) });
      throw error;
    };
    const onValue = (value: unknown): unknown => {
      recorder.complete(id, { type: 'ok', value: value ?? null });
      idleProcesses.push(invocation.process);
      return value;
    };
    let result: unknown;
    try {
      result = run();
    } catch (error) {
      return onError(error);
    }
    if (result === undefined && takesCallback) {
      throw new HistoryError(
        'misuse',
        `${invocation.f} uses a callback, which cannot be recorded: wrap a promise-based method`,
      );
    }
    // Avoid `instanceof`: query builders are thenables, and Jest's `fetch` is from another realm.
    const isThenable = typeof (result as Partial<PromiseLike<unknown>> | null)?.then === 'function';
    return isThenable ? Promise.resolve(result).then(onValue, onError) : onValue(result);
  };
  return new Proxy(client, {
    get(target, name) {
      const method: unknown = Reflect.get(target, name, target);
      if (typeof method !== 'function') return method;
      const toOperation = methods[name as keyof Client] as
        | ((...args: unknown[]) => WrappedCall)
        | undefined;
      return (...args: unknown[]): unknown => {
        const run = (): unknown => Reflect.apply(method, target, args);
        if (toOperation === undefined) return run();
        const process = idleProcesses.pop() ?? newProcess();
        const takesCallback = typeof args.at(-1) === 'function';
        return record({ process, f: String(name), ...toOperation(...args) }, run, takesCallback);
      };
    },
  });
}
