/** Plans draw the size of the cluster, the order of messages and the store's settings. */

import fc from 'fast-check';

import { raftTest } from '../../properties/propertyApi/protocols';
import { ExampleRaftNode, type SavedState } from '../../properties/propertyApi/stores/raft';
import { linearizable, type NodeStart } from '.';
import { propertyFailureOf } from './testing';

const fixed = { ...raftTest({}, { count: 3 }), seed: 1, diagram: false } as const;
const links = fc.constantFrom('ordered', 'unordered');
const operations = [{ f: 'put', argument: 'x' }];

/** Its bug needs at least four nodes, and a limit of at least 5. */
const drawn = {
  ...fixed,
  links,
  settings: fc.record({ limit: fc.nat(20), other: fc.nat(20) }),
  nodes: {
    ...fixed.nodes,
    count: fc.integer({ min: 3, max: 6 }),
    start: (self: NodeStart<SavedState> & { settings: { limit: number } }) => {
      const hasBug = self.voters.length >= 4 && self.settings.limit >= 5;
      return new ExampleRaftNode(self, { bug: hasBug ? 'the log is not saved' : undefined });
    },
  },
};

it('a failure shrinks to the simplest cluster, prints it, and replays on it', async () => {
  const { message, plan, path } = await propertyFailureOf(linearizable(drawn));
  expect(message.split('\n')[1]).toBe('Cluster: 4 nodes, ordered links, limit=5, other=0');
  for (const replay of [{ path }, { path: JSON.stringify(plan) }]) {
    const again = await propertyFailureOf(linearizable({ ...drawn, ...replay, shrinks: false }));
    expect(again.plan).toEqual(plan);
  }
});

it('a written plan gets the simplest value of whatever it omits', async () => {
  const examples = [{ operations, cluster: { settings: { other: 2 } } }];
  const { plan } = await propertyFailureOf(
    linearizable({ ...drawn, examples, always: () => false }),
  );
  expect(plan.cluster).toEqual({ count: 3, links: 'ordered', settings: { limit: 0, other: 2 } });
});

it('only the plans with unordered links reorder or repeat messages', async () => {
  const start = ({ peers }: NodeStart<never>) => {
    let [sent, latest] = [0, 0];
    return {
      tick: () => ({ messages: [{ to: peers[0]!, message: ++sent }] }),
      step: (number: number) => {
        if (number <= latest) throw new Error('out of order');
        latest = number;
      },
      request: (_: unknown, id: number) => ({ answers: [{ id }] }),
    };
  };
  const test = {
    ...fixed,
    operations: { get: fc.constant('x') },
    nodes: { count: 2, start },
    faults: { crash: false },
    numRuns: 100,
  };
  await linearizable({ ...test, links: fc.constant('ordered') });
  await expect(linearizable({ ...test, links })).rejects.toThrow(
    /out of order.*\nCluster: unordered links/,
  );
});

it('a drawn cluster without a minority gets no outage', async () => {
  const nodes = { ...fixed.nodes, count: fc.integer({ min: 1, max: 3 }) };
  await expect(
    linearizable({ ...fixed, nodes, failover: true, numRuns: 60 }),
  ).resolves.toBeUndefined();
});

it.each([
  [{ settings: { limit: 1 } }, '"settings" needs a fast-check arbitrary'],
  [{ settings: fc.nat() }, '"settings" must be an object'],
  [{ links: ['ordered'] }, 'use fc.constantFrom'],
  [{ links: 'udp' }, '"links" must be ordered or unordered'],
  [{ links: fc.constant('udp') }, '"links" must be ordered or unordered'],
  [{ examples: [{ operations, cluster: { count: 0 } }] }, '"count" must be a positive integer'],
  [{ examples: [{ operations, cluster: { size: 3 } }] }, 'unknown field "size"'],
])('mistake %# gets an error that names it', async (options: object, message) => {
  await expect(linearizable({ ...fixed, ...options })).rejects.toThrow(message);
});
