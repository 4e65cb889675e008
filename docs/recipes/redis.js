// A Redis primary with two replicas, and three sentinels.
const Redis = require('ioredis');

const open = ({ host, port }) =>
  new Redis({ host, port, retryStrategy: null }).on('error', () => {});
const info = (member, redis = open(member)) => redis.info().finally(() => redis.disconnect());
const listen = (own) => `bind ${own.host}\nport ${own.clientPort}\ndir "${own.dataDirectory}"`;

const sentinel = {
  count: 3,
  files: ({ advertised, peers: [first], ...own }) => ({
    'redis.conf': `${listen(own)}
      sentinel announce-port ${advertised.port}
      sentinel monitor main ${first.host} ${first.port} 2
      sentinel down-after-milliseconds main 3000
      sentinel failover-timeout main 5000`,
  }),
  command: ({ configDirectory }) => ['redis-server', `${configDirectory}/redis.conf`, '--sentinel'],
  ready: async (helper) => /status=ok.*slaves=2,sentinels=3/.test(await info(helper)),
};

const store = {
  name: 'Redis',
  singlePort: true,
  helpers: { sentinel },
  files: ({ index, advertised, peers: [first], ...own }) => ({
    'redis.conf': `${listen(own)}
      appendonly yes
      repl-diskless-sync-delay 0
      replica-announce-port ${advertised.port}
      ${index === 0 ? '' : `replicaof ${first.host} ${first.port}`}`,
  }),
  command: ({ configDirectory }) => ['redis-server', `${configDirectory}/redis.conf`],
  ready: async (member) => /role:master|master_link_status:up/.test(await info(member)),
  leader: async (member) => (await info(member)).includes('role:master'),
};

module.exports = { open, store };
