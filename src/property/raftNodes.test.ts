/** Tests `nodes.raft`, with its faults and plans, on the example Raft. */

import { raftTest } from '../../properties/propertyApi/protocols';
import { exampleRaft, type ExampleRaftNode } from '../../properties/propertyApi/stores/raft';
import { linearizable, raftInvariants, type Reached, type RunView, type WrittenFault } from '.';
import { propertyFailureOf } from './testing';

const search = { seed: 1, shrinks: false, diagram: false } as const;
const correct = { ...raftTest({}, { count: 3 }), ...search };

function only(fault: WrittenFault) {
  const operations = [
    { f: 'put', argument: 'x' },
    { f: 'get', argument: 'x', at: 100 },
  ];
  return { ...search, examples: [{ operations, faults: [fault] }], numRuns: 1 };
}

async function faultsOf(options: object): Promise<readonly string[]> {
  let faults = {};
  const report = (reached: Reached): unknown => (faults = reached.faults);
  await linearizable({ ...correct, ...options, numRuns: 20, report });
  return Object.keys(faults);
}

it.each([
  ['vote', 'a vote is not saved', 'has forgotten its vote'],
  ['ack', 'the log is not saved', 'has lost entry 1, which it acknowledged'],
  ['commit', 'the log is not saved', 'has lost entry 1, which it committed'],
] as const)("one crash after a node's %s shows that %s", async (type, bug, message) => {
  const plan = only({ fault: 'crashAtPromise', argument: { type } });
  await expect(linearizable({ ...raftTest({ bug }, { count: 3 }), ...plan })).rejects.toThrow(
    message,
  );
  await linearizable({ ...correct, ...plan });
});

it.each([
  ['lost', 'appended', /appended is lost/],
  ['late', 3, /appended arrives, \d\d ms late/],
])('the fault "blocked" makes one type of message %s until it ends', async (how, type, line) => {
  let commitMs = 0;
  const always = (nodes: readonly ExampleRaftNode[], run: RunView): boolean => {
    commitMs = run.now();
    return nodes.every(({ commit }) => commit === 0);
  };
  const plan = only({ fault: 'blocked', argument: { type, how }, for: 80 });
  const { story } = await propertyFailureOf(linearizable({ ...correct, ...plan, always }));
  expect(story).toContain('FAULT every "appended" is');
  expect(story).toMatch(line);
  expect(commitMs).toBeGreaterThanOrEqual(80);
});

it('a few plans make logs diverge by several entries', async () => {
  const diverged = (nodes: readonly ExampleRaftNode[]): boolean =>
    nodes.some(
      ({ log }) =>
        log.filter(({ term }, i) => term !== (nodes[0]!.log[i]?.term ?? term)).length > 3,
    );
  await linearizable({ ...correct, numRuns: 20, sometimes: { diverged } });
});

it('only nodes that state their promises get the faults for them', async () => {
  const added = ['blocked', 'crashAtPromise'];
  expect(await faultsOf({})).toEqual(expect.arrayContaining(added));
  const plain = await faultsOf({ nodes: { count: 3, start: correct.nodes.start } });
  const gentle = await faultsOf({ faults: { crash: false, late: false } });
  expect([...plain, ...gentle].filter((fault) => added.includes(fault))).toEqual([]);
});

it('a saved seed of a test without promises still gives its plan', async () => {
  const { start } = raftTest({ bug: 'the log match ignores the term' }, { count: 3 }).nodes;
  const always = raftInvariants((node: ExampleRaftNode) => ({
    ...exampleRaft.stateOf(node),
    id: node.id,
  }));
  const test = linearizable({ ...correct, nodes: { count: 3, start }, always, path: '0' });
  const { plan, message } = await propertyFailureOf(test);
  expect(plan.seed).toBe(527_185);
  expect(message).toContain('agree on the term of entry 3, but differ in entry 2');
});

it('nodes whose membership changes must report their voters', async () => {
  const stateOf = (node: ExampleRaftNode) => ({ ...exampleRaft.stateOf(node), voters: undefined });
  const nodes = { ...correct.nodes, spares: 1, raft: { ...exampleRaft, stateOf } };
  await expect(linearizable({ ...correct, nodes })).rejects.toThrow('must return the "voters"');
});
