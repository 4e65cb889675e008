/** Generates histories of any length for each model, in which some operations get no response. */

import { mulberry } from '../../src/base/helpers/mulberry';
import type { Operation } from '../../src/history';
import { execute, type PlannedCall, type SequentialObject } from './randomHistories';
import * as objects from './sequentialObjects';

/** Returns a random integer below `limit`. */
export type Draw = (limit: number) => number;

export type Request = Pick<PlannedCall, 'f' | 'input'> & { readonly key?: string };

export interface LongWorkload {
  readonly subject: () => SequentialObject;
  /** Makes the request with this number, on one of the keys. */
  readonly request: (draw: Draw, key: string, number: number) => Request;
}

export interface LongHistoryOptions {
  readonly operations: number;
  readonly seed?: number;
  readonly keys?: number;
  /** The percentage of operations without a response. Three quarters of them take effect. */
  readonly unansweredPercent?: number;
}

const CLIENTS = 10;

export function longHistory(workload: LongWorkload, options: LongHistoryOptions): Operation[] {
  const { operations, seed = 1, keys = 10, unansweredPercent = 1 } = options;
  const next = mulberry(seed);
  const draw: Draw = (limit) => next() % limit;
  const plan = Array.from({ length: operations }, (_, number): PlannedCall => {
    const { f, key, input } = workload.request(draw, `k${draw(keys)}`, number);
    const effect = draw(4) === 0 ? 'beforeEffect' : 'afterEffect';
    const crash = draw(100) < unansweredPercent ? effect : 'no';
    return { f, key, input, delay: draw(5), hold: draw(5), crash, wrongOutput: undefined };
  });
  return execute(plan, workload.subject(), CLIENTS);
}

const registerRequest: LongWorkload['request'] = (draw, key, number) =>
  draw(2) === 0 ? { f: 'read', key, input: null } : { f: 'write', key, input: number };

/** The workloads by the name of their model. */
export const longWorkloads = {
  register: { subject: objects.registerSubject, request: registerRequest },
  'etcd-register': { subject: objects.etcdRegisterSubject, request: registerRequest },
  etcd: {
    subject: objects.etcdSubject,
    request: (draw, key, number) => {
      if (draw(2) === 0) return { f: 'range', key, input: {} };
      if (draw(10) === 0) return { f: 'delete', key, input: {} };
      return { f: 'put', key, input: { value: `v${number}` } };
    },
  },
  kv: {
    subject: objects.kvSubject,
    request: (draw, key, number) => {
      if (draw(2) === 0) return { f: 'get', key, input: null };
      return { f: draw(2) === 0 ? 'put' : 'append', key, input: `v${number} ` };
    },
  },
  map: {
    subject: objects.mapSubject,
    request: (draw, key, number) =>
      draw(2) === 0 ? { f: 'get', key, input: null } : { f: 'put', key, input: number },
  },
  set: {
    subject: objects.setSubject,
    request: (draw, _, number) =>
      draw(2) === 0 ? { f: 'add', input: number } : { f: 'contains', input: draw(number + 10) },
  },
  queue: {
    subject: objects.queueSubject,
    request: (draw, _, number) =>
      draw(2) === 0 ? { f: 'enqueue', input: number } : { f: 'dequeue', input: null },
  },
  lock: {
    subject: objects.lockSubject,
    request: (draw) => ({ f: draw(2) === 0 ? 'acquire' : 'release', input: `c${draw(3)}` }),
  },
  counter: {
    subject: () => objects.answeringCounterSubject('after'),
    request: (draw) => (draw(2) === 0 ? { f: 'add', input: 1 } : { f: 'read', input: null }),
  },
} as const satisfies Readonly<Record<string, LongWorkload>>;
