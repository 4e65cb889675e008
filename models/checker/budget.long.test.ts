/** A search that exceeds its budget returns `unknown` and names the limit. */

import { clientHistory } from '../../properties/checker/clientHistories';
import { queueSubject } from '../../properties/checker/sequentialObjects';
import { checkLinearizable, queue, type CheckOptions, type SearchProgress } from '../index';

/** A queue history of ten clients, with too many possible orders for the search to try. */
const intractableHistory = clientHistory({
  seed: 3,
  clients: 10,
  operations: 400,
  subject: queueSubject(),
  request: (random, client, count) =>
    random() < 0.5 ? { f: 'enqueue', input: 1000 * client + count } : { f: 'dequeue', input: null },
});

function search(options: CheckOptions) {
  return checkLinearizable(intractableHistory, queue(), { deciders: false, ...options });
}

describe('the budget of a linearizability search that cannot finish', () => {
  test('stops the search at the limit on visited configurations', () => {
    const { verdict, reason, nodes } = search({ nodesMax: 5000 });
    expect({ verdict, reason, nodes }).toEqual({
      verdict: 'unknown',
      reason: 'the search reached its limit of 5,000 configurations',
      nodes: 5000,
    });
  });

  test('stops the search at the memory limit', () => {
    const { verdict, reason, nodes } = search({ bytesMax: 1_000_000 });
    expect(verdict).toBe('unknown');
    expect(reason).toBe('the search reached its memory limit of 1,000,000 bytes');
    expect(nodes).toBeLessThan(20_000);
  });

  test('counts long strings in states toward the memory limit', () => {
    const longString = 'x'.repeat(10_000);
    const operations = intractableHistory.map((operation) => {
      const pad = (value: unknown): unknown =>
        value === null ? null : `${value as number}${longString}`;
      return { ...operation, input: pad(operation.input), output: pad(operation.output) };
    });
    const options = { deciders: false, bytesMax: 20_000_000 };
    const { verdict, nodes } = checkLinearizable(operations, queue(), options);
    expect(verdict).toBe('unknown');
    expect(nodes).toBeLessThan(2000);
  });

  test('stops the search when the heap is nearly full', () => {
    let usedBytes = 0;
    const heap = () => ({ usedBytes: (usedBytes += 2 ** 20), limitBytes: 50 * 2 ** 20 });
    const { verdict, reason } = search({ heap });
    expect(verdict).toBe('unknown');
    expect(reason).toBe('the heap is over 90% full (46 of 50 MiB)');
  });

  test('reports the progress of the search and stops it on abort', () => {
    const controller = new AbortController();
    const updates: SearchProgress[] = [];
    let ms = 0;
    const { verdict, reason } = search({
      now: () => (ms += 20),
      signal: controller.signal,
      onProgress: (progress) => {
        updates.push(progress);
        if (updates.length === 3) controller.abort();
      },
    });
    expect(verdict).toBe('unknown');
    expect(reason).toBe('the check was cancelled');
    expect(updates).toHaveLength(3);
    expect(updates[0]!.nodes).toBeLessThan(updates[2]!.nodes);
    expect(updates[2]!.reached).toBeGreaterThan(0);
    expect(updates[2]!.reached).toBeLessThan(updates[2]!.returns);
    expect(updates[2]!.bytes).toBeGreaterThan(0);
  });
});
