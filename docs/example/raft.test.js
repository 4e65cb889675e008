// Raft's rules on async code. Each plan draws a size, an order of messages and the node's settings.
const fc = require('fast-check');
const { models } = require('raft-crucible');
const { linearizable } = require('raft-crucible/property');
const { RaftNode } = require('./raft');

const raft = {
  stateOf: ({ term, role, vote, log, commit }) => {
    return { term, isLeader: role === 'leader', vote, log, committed: commit, confirmsReads: true };
  },
  promiseOf: ({ type, term, success }, request) => {
    if (type === 'vote') return { type: 'campaign', term };
    if (!success) return undefined;
    if (request.type === 'vote') return { type: 'vote', term };
    return { type: 'ack', term, index: request.prevIndex + request.entries.length };
  },
};

function start({ members, leaderOf, settings }) {
  const nodes = members(settings.count, (self) => new RaftNode(self, settings));
  const leader = leaderOf(nodes, (node) => node.role === 'leader');
  return { request: (_, command) => leader.ask(command.f, (node) => node.request(command)) };
}

const key = fc.constantFrom('x', 'y');
const options = {
  model: models.kv(),
  operations: { get: key, put: key },
  start,
  raft,
  links: fc.constantFrom('ordered', 'unordered'),
  settings: fc.record({
    count: fc.integer({ min: 3, max: 5 }),
    batchSize: fc.constantFrom(64, 2, 1),
    hasNoOp: fc.boolean(),
  }),
  numRuns: Number(process.env.RUNS ?? 200),
};

test('the Raft keeps its promises', () => linearizable(options), 1_800_000);
