/**
 * Captures unhandled promise rejections from a store's background work.
 *
 * Node reports them at the end of an event loop turn and exits. During a run they are store
 * failures, so other listeners must not see them: Jest and Vitest would fail without a seed.
 */

import { realProcess } from './realProcess';

type Listener = (...args: unknown[]) => void;

const emitter = realProcess as NodeJS.EventEmitter;
const EVENT = 'unhandledRejection';

type RejectionHandler = (error: unknown) => void;

/** Handlers of the active runs. An error is attributed to the most recent run. */
const handlers: RejectionHandler[] = [];
let originalListeners: readonly Listener[] = [];
let activeCount = 0;

function listen(...args: unknown[]): void {
  const handler = handlers.at(-1);
  if (handler !== undefined) handler(args[0]);
  else if (originalListeners.length > 0) originalListeners.forEach((listener) => listener(...args));
  // Match Node's behaviour when there is no listener.
  else throw args[0];
}

/** Intercepts unhandled rejections ahead of all other listeners while a property runs. */
export async function withUnhandledRejections<T>(run: () => Promise<T>): Promise<T> {
  if (activeCount++ === 0) {
    originalListeners = emitter.rawListeners(EVENT) as Listener[];
    emitter.removeAllListeners(EVENT);
    emitter.on(EVENT, listen);
  }
  try {
    return await run();
  } finally {
    // Restore the original listeners, unless the test framework did so after a timeout.
    if (--activeCount === 0 && emitter.rawListeners(EVENT).includes(listen)) {
      emitter.removeAllListeners(EVENT);
      for (const listener of originalListeners) emitter.on(EVENT, listener);
    }
  }
}

/** Passes unhandled rejections to the handler until the returned function is called. */
export function onUnhandledRejection(handler: RejectionHandler): () => void {
  handlers.push(handler);
  return () => handlers.splice(handlers.lastIndexOf(handler), 1);
}
