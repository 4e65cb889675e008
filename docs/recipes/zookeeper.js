// Three ZooKeeper servers, from Debian's package, with three nodes to read and write.
const { modeOf, openSession } = require('./zookeeperClient');

const keys = ['a', 'b', 'c'];
const classPath = '/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar';
const java = ['java', '-Xmx256m', '-XX:TieredStopAtLevel=1', '-cp', classPath];
const socks = ['-DsocksProxyHost=127.0.0.1', '-DsocksNonProxyHosts='];
const entryOf = ({ host, port, ports }, i) => `server.${i + 1}=${host}:${port}:${ports.election}`;

const store = {
  name: 'ZooKeeper',
  ports: ['election'],
  listensOnOwnEntry: true,
  files: ({ index, host, clientPort, peers, dataDirectory }) => ({
    [`${dataDirectory}/myid`]: `${index + 1}`,
    'zoo.cfg': `dataDir=${dataDirectory}
      clientPortAddress=${host}
      clientPort=${clientPort}
      admin.enableServer=false
      tickTime=500
      initLimit=20
      syncLimit=6
      ${peers.map(entryOf).join('\n')}`,
  }),
  command: ({ configDirectory, socksPort }) => [
    ...java,
    ...(socksPort ? [...socks, `-DsocksProxyPort=${socksPort}`] : []),
    'org.apache.zookeeper.server.quorum.QuorumPeerMain',
    `${configDirectory}/zoo.cfg`,
  ],
  ready: async (member) => (await modeOf(member)) !== undefined,
  init: (member) =>
    openSession(member).then((zk) => Promise.all(keys.map(zk.create)).finally(zk.close)),
  leader: async (member) => (await modeOf(member)) === 'leader',
};

module.exports = { keys, store };
