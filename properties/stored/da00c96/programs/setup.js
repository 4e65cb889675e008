// Starts tinyStore.js as a cluster of one member, and describes its clients.
const { models } = require('raft-crucible');

let base;
const call = async (path) => (await fetch(`${base}/${path}`)).json();

const store = {
  members: 1,
  command: ({ clientPort, dataDirectory }) => {
    return [process.execPath, `${__dirname}/tinyStore.js`, clientPort, dataDirectory];
  },
  ready: ({ url }) => ((base = url), call('pid')),
};

const workload = {
  model: models.set(),
  connect: () => ({ add: (number) => call(`add/${number}`), read: () => call('all') }),
  record: { add: (value) => ({ value }), read: () => ({}) },
  step: (client, turn) => client.add(turn.unique()),
  readBack: (client) => client.read(),
};

module.exports = { call, store, workload, oneClient: { clients: 1, pauseMs: 5, timeoutMs: 5_000 } };
