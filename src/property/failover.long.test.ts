/** While a minority stays down or cut off, the other members must serve. */

import fc from 'fast-check';

import { kv } from '../../models';
import { raftTest } from '../../properties/propertyApi/protocols';
import { linearizable, type Environment, type NodeStart, type Reached } from '.';
import { propertyFailureOf } from './testing';

const search = { seed: 1, numRuns: 200, diagram: false } as const;
const reads = { ...search, model: kv(), operations: { get: fc.constant('x') } };

/** Nodes without replication, of which those that pass `serves` respond. */
function nodes(serves: (id: number) => boolean, count = 3) {
  const start = ({ id: self }: NodeStart<never>) => ({
    step: () => undefined,
    tick: () => undefined,
    request: (_: unknown, id: number) => ({
      answers: [serves(self) ? { id } : { id, refused: 'not the primary' }],
    }),
  });
  return { count, start };
}

describe('the failover check', () => {
  let warn: jest.SpyInstance;
  beforeEach(() => (warn = jest.spyOn(console, 'warn').mockImplementation()));
  afterEach(() => warn.mockRestore());

  it.each([
    ['cut off', { crash: false }],
    ['down', { partition: false }],
  ])('fails a lone primary that is %s, but only on request', async (state, faults) => {
    const test = { ...reads, faults, nodes: nodes((id) => id === 0) };
    await linearizable(test);
    const { message, plan } = await propertyFailureOf(linearizable({ ...test, failover: true }));
    expect(message).toMatch(new RegExp(`^no failover: "get" .* while only node 0 was ${state}`));
    expect(message).toMatch(/the last from node [12]: not the primary/);
    expect(plan.faults).toMatchObject([{ fault: 'outage', argument: { members: [0] } }]);
  });

  it('fails a lone primary that was built with members', async () => {
    const start = ({ members }: Environment) => {
      const primary = members(3, () => null)[0]!;
      return { get: () => primary.ask('get', () => null) };
    };
    await expect(linearizable({ ...reads, start, failover: true })).rejects.toThrow('no failover');
  });

  it('passes a store that binds each client to one member', async () => {
    const start = ({ members }: Environment) => {
      const all = members(3, () => null);
      return { request: (client: number) => all[client % 3]!.ask('get', () => null) };
    };
    await expect(linearizable({ ...reads, start, failover: true })).resolves.toBeUndefined();
  });

  it.each([3, 4, 5])('passes Raft with %d nodes, whose leader changes', async (count) => {
    let marks: Reached['marks'] = {};
    const report = (reached: Reached) => {
      ({ marks } = reached);
    };
    await linearizable({ ...raftTest({}, { count }), ...search, failover: true, report });
    expect(marks['the leader changed']).toBeGreaterThan(20);
    expect(warn).not.toHaveBeenCalled();
  });

  it('says so if the leader never changed', async () => {
    await linearizable({ ...reads, nodes: nodes(() => true), failover: true });
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('No change of leader was seen'));
  });

  it('never takes a majority away', async () => {
    const outageOf = (id: number) => ({
      fault: 'outage',
      argument: { how: 'crashed', members: [id] },
    });
    const examples = [
      { operations: [{ f: 'get', argument: 'x' }], faults: [outageOf(0), outageOf(1)] },
    ];
    await linearizable({ ...reads, nodes: nodes((id) => id < 2), examples, numRuns: 1 });
    const pair = linearizable({ ...reads, nodes: nodes(() => true, 2), failover: true });
    await expect(pair).rejects.toThrow('needs a minority of the members');
    const growing = linearizable({ ...raftTest({}, { count: 3, spares: 1 }), failover: true });
    await expect(growing).rejects.toThrow('needs a fixed majority');
  });
});
