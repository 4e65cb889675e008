// A property test of the npm package @markwylde/liferaft, run by libraries.system.test.ts.
const Raft = require('@markwylde/liferaft');
const Log = require('@markwylde/liferaft/log');
const { models } = require('raft-crucible');
const { linearizable, raftInvariants } = require('raft-crucible/property');

function boot(self) {
  const db = self.storage('log', require('memdown'));
  const timing = { heartbeat: 3, 'election min': 8, 'election max': 16 };
  const node = new Raft(`n${self.id}`, { Log, adapter: () => db, ...timing });
  const send = (to, data) => data?.type && self.send(to, data.type, (n) => n.take(self.id, data));
  node.take = (from, data) => node.emit('data', data, (reply) => send(from, reply));
  for (const to of self.peers) node.join(`n${to}`, (data) => send(to, data));
  return Object.assign(node, { id: self.id, db });
}
const isLeader = (node) => node.state === Raft.LEADER;
const append = (node, value) =>
  new Promise((resolve, reject) => {
    node.on('commit', (command) => command === value && resolve()).command(value);
    setTimeout(reject, 50, new Error('not committed in 50 ms'));
  });
function start({ members, leaderOf }) {
  const leader = leaderOf(members(3, boot), isLeader);
  return { put: (_, value) => leader.ask('put', (node) => append(node, value)) };
}
const always = raftInvariants((node) => {
  const entries = node.db._store.values.map((text) => JSON.parse(text));
  const log = entries.map(({ term, command }) => ({ term, command }));
  const { id, term } = node;
  return { id, term, isLeader: isLeader(node), log, committed: node.log.committedIndex };
});
const operations = { put: require('fast-check').constant('x') };
const options = { model: models.kv(), operations, start, always, faults: { leaderLoss: true } };
test('liferaft is safe', () => linearizable(options), 60_000);
