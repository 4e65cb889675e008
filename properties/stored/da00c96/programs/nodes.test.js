const fc = require('fast-check');
const { models } = require('raft-crucible');
const { linearizable } = require('raft-crucible/property');
const { Replica } = require('./replica');

const key = fc.constantFrom('x', 'y');
const property = {
  model: models.kv(),
  operations: { get: key, put: key },
  nodes: { count: 3, start: (self) => new Replica(self) },
  numRuns: 100,
  seed: 1,
};

test('a replicated protocol passes', () => linearizable(property));

test.each(['stall', 'outage'])('a custom fault named %s keeps to sizes.faults', async (name) => {
  const counts = new Map();
  const inject = (store) => void counts.set(store, (counts.get(store) ?? 0) + 1);
  await linearizable({ ...property, faults: { [name]: inject }, sizes: { faults: 1 } });
  expect(Math.max(...counts.values())).toBe(1);
});
