/** Long histories of a store like ZooKeeper: one log of writes, and replicas that lag behind it. */
import type { Operation } from '../../src/history';
import { randomFrom } from './hardHistories';

export interface ReplicaOptions {
  readonly seed: number;
  readonly length: number;
  readonly clients?: number;
  /** The number of different values to write. Default: every value is new. */
  readonly values?: number;
  /** The shares of writes that are deletes, compare-and-sets, and without a response. */
  readonly deletes?: number;
  readonly cas?: number;
  readonly timeouts?: number;
}

/** Returns a history of one key that is sequentially consistent, but has stale reads. */
export function replicaHistory(options: ReplicaOptions): readonly Operation[] {
  const { length, clients = 10, values, deletes = 0, cas = 0, timeouts = 0 } = options;
  const random = randomFrom(options.seed);
  const below = (count: number): number => Math.floor(random() * count);
  const log: (number | null)[] = [null];
  const sessions = Array.from({ length: clients }, (_, process) => ({ process, seen: 0, end: 0 }));
  return Array.from({ length }, (_, id): Operation => {
    const session = sessions[below(clients)]!;
    // Requests overlap, so the order of their calls is not that of the log.
    const call = Math.max(session.end + 1, 100 * id - below(100 * clients));
    session.end = 100 * id + 50;
    const common = { id, process: session.process, key: 'x', call, return: session.end };
    if (random() < 0.6) {
      session.seen += below(log.length - session.seen);
      return { ...common, f: 'read', input: null, output: log[session.seen], outcome: 'ok' };
    }
    const value = random() < deletes ? null : values === undefined ? id : below(values);
    const request =
      random() < cas ? { f: 'cas', input: [log.at(-1), value] } : { f: 'write', input: value };
    const isTimedOut = random() < timeouts;
    if (!isTimedOut || random() < 0.5) session.seen = log.push(value) - 1;
    if (!isTimedOut) return { ...common, ...request, output: null, outcome: 'ok' };
    session.process += clients;
    return { ...common, ...request, output: undefined, outcome: 'info', return: Infinity };
  });
}
