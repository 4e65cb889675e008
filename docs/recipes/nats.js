// Three NATS servers with one replicated stream.
const { jetstreamManager } = require('@nats-io/jetstream');
const { connect } = require('@nats-io/transport-node');

const open = ({ host, port }) => connect({ servers: `${host}:${port}`, reconnect: false });

async function manage(member, work) {
  const nats = await open(member);
  const result = jetstreamManager(nats, { timeout: 1000 }).then(({ streams }) => work(streams));
  return result.finally(() => nats.close());
}

const store = {
  name: 'NATS',
  files: ({ name, host, clientPort, peerPort, advertised, peers, dataDirectory }) => ({
    'nats.conf': `server_name: ${name}
      listen: "${host}:${clientPort}"
      jetstream { store_dir: "${dataDirectory}" }
      cluster {
        name: test
        listen: "${host}:${peerPort}"
        advertise: "${advertised.host}:${advertised.port}"
        routes: [${peers.map((peer) => `"nats://${peer.host}:${peer.port}"`)}]
      }`,
  }),
  command: (own) => ['nats-server', '--addr', own.host, '-c', `${own.configDirectory}/nats.conf`],
  ready: (member) => open(member).then((nats) => nats.close()),
  init: (member) => manage(member, (streams) => streams.add({ name: 'numbers', num_replicas: 3 })),
  leader: async (member) => (await manage(member, (all) => all.info('numbers'))).cluster.leader,
};

module.exports = { open, store };
