// The same replicas in virtual time: messages are lost, late and doubled, members crash.
const fc = require('fast-check');
const { models } = require('raft-crucible');
const { linearizable } = require('raft-crucible/property');
const { Replica } = require('./replica');

const key = fc.constantFrom('x', 'y');

test(
  'the protocol is linearizable',
  () =>
    linearizable({
      model: models.kv(),
      operations: { get: key, put: key },
      nodes: { count: fc.integer({ min: 3, max: 5 }), start: (self) => new Replica(self) },
      links: fc.constantFrom('ordered', 'unordered'),
      numRuns: Number(process.env.RUNS ?? 500),
    }),
  1_800_000,
);
