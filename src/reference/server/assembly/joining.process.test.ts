/** How a member with an empty data directory handles conflicting responses from its peers. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import type { MemberRecord } from '../../kv';
import { frameHeader } from '../../transport/frames';
import { closeAll, startMember } from '../../transport/testing/tcpMember';
import { ConfigError, parseCluster, type ClusterConfig } from '../config/clusterConfig';
import { encodeMembersResponse, initialIdentity, joiningIdentity } from './joining';

afterEach(closeAll);

const OWN_URL = 'http://127.0.0.1:1';
const clientUrls = ['http://127.0.0.1:2'];

function memberAtOwnUrl(id: number, clientUrls: readonly string[]): MemberRecord {
  return { id, name: '', peerUrls: [OWN_URL], clientUrls, isLearner: false };
}

const silentLogger = { warn: (): void => undefined };

const otherMember = { ...memberAtOwnUrl(7, clientUrls), peerUrls: ['http://127.0.0.1:3'] };

/** Configures member n1 with two peers; the first peer that n1 queries lags behind the second. */
async function clusterWithTwoPeers(
  laggingView: (self: number) => readonly MemberRecord[],
  currentView: (self: number) => readonly MemberRecord[],
): Promise<ClusterConfig> {
  const views = [laggingView, currentView];
  const peers = views.map((members, i) =>
    startMember(i + 2, {
      handleQuery: () => {
        const { clusterId, self } = cluster;
        return encodeMembersResponse({ clusterId, appliedIndex: 5 + i, members: members(self.id) });
      },
    }),
  );
  const urls = (await Promise.all(peers)).map(
    ({ id, transport }) => `n${id}=http://127.0.0.1:${transport.port}`,
  );
  const parsedCluster = parseCluster('n1', [`n1=${OWN_URL}`, ...urls].join(','), 'test');
  const members = [...parsedCluster.members].sort((a, b) => a.name.localeCompare(b.name));
  const cluster = { ...parsedCluster, members };
  return cluster;
}

describe('joining a running cluster as an added member', () => {
  it('finds the member id even if one peer has not applied the addition yet', async () => {
    const addedMember = memberAtOwnUrl(9, []);
    const cluster = await clusterWithTwoPeers(
      () => [otherMember],
      () => [otherMember, addedMember],
    );
    const { identity, members } = await joiningIdentity(cluster, undefined, true, silentLogger);
    expect(identity).toMatchObject({ memberId: 9, joined: true });
    expect(members).toEqual([otherMember, addedMember]);
  });

  it('does not reuse the id of a removed member that had the same peer URL', async () => {
    const cluster = await clusterWithTwoPeers(
      () => [otherMember, memberAtOwnUrl(8, clientUrls)],
      () => [otherMember, memberAtOwnUrl(9, [])],
    );
    const { identity } = await joiningIdentity(cluster, undefined, true, silentLogger);
    expect(identity.memberId).toBe(9);
  });
});

describe('joining a cluster whose peers respond slowly', () => {
  it('logs a warning and keeps waiting for the member list', async () => {
    const response = encodeMembersResponse({
      clusterId: 3,
      appliedIndex: 5,
      members: [otherMember, memberAtOwnUrl(9, [])],
    });
    const sockets: Socket[] = [];
    const slowPeer = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1');
    slowPeer.unref();
    await once(slowPeer, 'listening');
    const { port } = slowPeer.address() as AddressInfo;
    const cluster = parseCluster('n1', `n1=${OWN_URL},n2=http://127.0.0.1:${port}`, 'test');
    const warnings: string[] = [];
    const logger = {
      warn: (text: string): void => {
        warnings.push(text);
        for (const socket of sockets) {
          socket.write(frameHeader(response.length));
          socket.write(response);
        }
      },
    };
    const { identity } = await joiningIdentity(cluster, undefined, true, logger);
    expect(identity).toMatchObject({ clusterId: 3, memberId: 9 });
    expect(warnings).toEqual(['still waiting for the member list']);
    slowPeer.close();
  });
});

describe('an initial member with an empty data directory', () => {
  it('is rejected if it has run before, even if one peer does not know that yet', async () => {
    const cluster = await clusterWithTwoPeers(
      (self) => [otherMember, memberAtOwnUrl(self, [])],
      (self) => [otherMember, memberAtOwnUrl(self, clientUrls)],
    );
    await expect(initialIdentity(cluster, undefined)).rejects.toThrow(ConfigError);
  });

  it('starts if no peer has a record of an earlier start', async () => {
    const cluster = await clusterWithTwoPeers(
      () => [],
      (self) => [memberAtOwnUrl(self, [])],
    );
    const identity = await initialIdentity(cluster, undefined);
    expect(identity).toMatchObject({ memberId: cluster.self.id, joined: false });
  });
});
