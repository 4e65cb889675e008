/** Steps that wait for an event, and the plans that are drawn with them. */

import fc from 'fast-check';

import { kv } from '../../models';
import { linearizable, type NodeStart, type Request, type WrittenPlan } from '.';
import { clusterEvents } from './clusterEvents';
import { PlanArbitrary } from './planArbitrary';
import { propertyFailureOf } from './testing';

const common = { model: kv(), operations: { get: fc.constant('x') }, diagram: false } as const;

/** Runs a plan on three nodes, and returns the node and the time of each request. */
async function requestsIn(plan: WrittenPlan): Promise<readonly string[]> {
  const requests: string[] = [];
  const start = ({ id: self }: NodeStart<never>) => ({
    step: () => undefined,
    tick: () => undefined,
    request: (_: Request, id: number) => {
      requests.push(`node ${self} at ${performance.now()}`);
      return { answers: [{ id }] };
    },
  });
  const nodes = { count: 3, start };
  await linearizable({ ...common, nodes, examples: [plan], numRuns: 1, progress: false });
  return requests;
}

describe('an aimed step', () => {
  const get = { f: 'get', argument: 'x', on: 'restart', after: 3 } as const;
  const faults = [{ fault: 'crash', argument: 2, at: 5, for: 20 }];

  it('follows its event, at the node where that happened', async () => {
    expect(await requestsIn({ operations: [get], faults })).toEqual(['node 2 at 29']);
  });

  it('notices its event while its client is busy', async () => {
    const slow = { f: 'get', argument: 'x', held: [40] };
    const requests = await requestsIn({ operations: [slow, get], faults });
    expect(requests).toEqual(['node 0 at 41', 'node 2 at 43']);
  });

  it('ignores an earlier event, and starts after two timeouts', async () => {
    expect(await requestsIn({ operations: [{ ...get, at: 30 }], faults })).toEqual([
      'node 0 at 134',
    ]);
  });

  it('must name a known event', async () => {
    const operations = [{ ...get, on: 'election' as never }];
    await expect(requestsIn({ operations })).rejects.toThrow('unknown event "election"');
  });

  it('loses its aim in shrinking, unless the failure needs it', async () => {
    const start = () => ({
      step: () => undefined,
      tick: () => undefined,
      request: (_: Request, id: number) => ({ answers: [{ id, value: 'never written' }] }),
    });
    const examples = [{ operations: [get], faults }];
    const run = linearizable({ ...common, nodes: { count: 3, start }, examples });
    expect((await propertyFailureOf(run)).plan.operations[0]).not.toHaveProperty('on');
  });
});

describe('generated plans', () => {
  const sizes = { clients: 3, operations: 12, faults: 4, heldMs: 60, gapMs: 15, jitterMs: 8 };
  const names = ['leaderLoss', 'crash', 'transfer', 'take_snapshot'];
  const sample = (parts: object) => {
    const faultsOf = Object.fromEntries(names.map((name) => [name, fc.nat(9)]));
    const operationsOf = { get: fc.constant('x') };
    const plans = new PlanArbitrary({
      ...sizes,
      operationsOf,
      faultsOf,
      nodes: 3,
      isVirtual: true,
      ...parts,
    });
    return fc.sample(plans, { seed: 1, numRuns: 300 });
  };

  it.each(['operations', 'faults'] as const)('aim %s at every kind of event', (kind) => {
    const aims = sample({ isAimed: true }).flatMap((plan) =>
      plan[kind].flatMap(({ on }) => on ?? []),
    );
    expect(new Set(aims)).toEqual(new Set(clusterEvents));
  });

  it('exceed their size only in a burst that was asked for', () => {
    const mostOperations = (parts: object): number =>
      Math.max(...sample({ isAimed: true, ...parts }).map(({ operations }) => operations.length));
    expect(mostOperations({})).toBe(12);
    expect(mostOperations({ operations: 1 })).toBe(1);
    expect(mostOperations({ burst: 32 })).toBeGreaterThan(32);
  });
});
