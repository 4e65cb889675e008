/** Checks on worker threads give the same verdicts, report progress and can be cancelled. */

import { clientHistory } from '../../properties/checker/clientHistories';
import { queueSubject } from '../../properties/checker/sequentialObjects';
import { checkLinearizable, modelNamed, queue } from '../../models';
import type { History, Operation } from '../history';
import { checkInThreads, type CheckProgress } from './checkInThreads';

const model = modelNamed('queue')!;

/** Builds a history of one queue that is expensive for the general search. */
function queueOf(key: string, clients: number, operations: number, seed: number): Operation[] {
  const plain = clientHistory({
    seed,
    clients,
    operations,
    subject: queueSubject(),
    request: (random, client, count) =>
      random() < 0.5
        ? { f: 'enqueue', input: 1000 * client + count }
        : { f: 'dequeue', input: null },
  });
  return plain.map((operation) => ({ ...operation, key }));
}

/** Makes a late dequeue return an element that was already dequeued. */
function withDuplicate(operations: readonly Operation[]): Operation[] {
  const dequeues = operations.filter(({ f, output }) => f === 'dequeue' && output !== null);
  const last = dequeues.at(-5)!;
  return operations.map((op) => (op === last ? { ...op, output: dequeues[3]!.output } : op));
}

/** Concatenates partitions in time, so that the order of their events stays consistent. */
function historyOf(parts: readonly (readonly Operation[])[]): History {
  const operations: Operation[] = [];
  for (const part of parts) {
    const [id, start] = [operations.length, 2 * operations.length];
    for (const operation of part) {
      operations.push({
        ...operation,
        id: operation.id + id,
        call: operation.call + start,
        return: operation.return + start,
        callIndex: undefined,
        returnIndex: undefined,
      });
    }
  }
  return { meta: {}, operations, faults: [] };
}

const intractable = historyOf([queueOf('q', 10, 400, 3)]);

describe('checkInThreads', () => {
  test('returns the same verdict, orders and explanations as a single-threaded check', async () => {
    const history = historyOf([
      queueOf('a', 4, 100, 1),
      withDuplicate(queueOf('b', 4, 100, 2)),
      queueOf('c', 4, 100, 3),
    ]);
    const limits = { deciders: false, nodesMax: 1_000_000 };
    const expected = checkLinearizable(history, queue(), limits);
    const actual = await checkInThreads(history, model, { ...limits, threads: 2, trialNodes: 50 });
    expect(actual.verdict).toBe('fail');
    expect({ ...actual, ms: 0 }).toEqual({ ...expected, ms: 0 });
    const { explanation, partitions } = actual;
    expect(history.operations).toContain(explanation!.operation);
    const ok = partitions.find(({ verdict }) => verdict === 'ok')!;
    expect(history.operations).toContain(ok.order![0]);
  });

  test('reports progress and stops when its signal is aborted', async () => {
    const controller = new AbortController();
    const updates: CheckProgress[] = [];
    const { verdict, reason } = await checkInThreads(intractable, model, {
      deciders: false,
      threads: 1,
      trialNodes: 100,
      signal: controller.signal,
      onProgress: (progress) => {
        updates.push(progress);
        controller.abort();
      },
    });
    expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: 'the check was cancelled' });
    expect(updates[0]).toMatchObject({ key: 'q', parts: 1, partsDone: 0 });
    expect(updates[0]!.nodes).toBeGreaterThan(100);
  });

  test('returns unknown if the signal is already aborted', async () => {
    const options = { deciders: false, trialNodes: 100, signal: AbortSignal.abort() };
    const { verdict, reason } = await checkInThreads(intractable, model, options);
    expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: 'the check was cancelled' });
  });

  test('divides the memory limit among the threads', async () => {
    const history = historyOf([queueOf('a', 10, 300, 3), queueOf('b', 10, 300, 4)]);
    const limits = { deciders: false, threads: 2, trialNodes: 100, bytesMax: 4_000_000 };
    const { verdict, partitions } = await checkInThreads(history, model, limits);
    expect(verdict).toBe('unknown');
    const reason = 'the search reached its memory limit of 2,000,000 bytes';
    expect(partitions.map((part) => part.reason)).toEqual([reason, reason]);
  });

  test('checks on the calling thread when threads is 0', async () => {
    const limits = { deciders: false, threads: 0, nodesMax: 3000 };
    const { verdict, reason, nodes } = await checkInThreads(intractable, model, limits);
    expect({ verdict, reason, nodes }).toEqual({
      verdict: 'unknown',
      reason: 'the search reached its limit of 3,000 configurations',
      nodes: 3000,
    });
  });
});
