/**
 * Assembles the parts of a real member on its data directory: log, snapshots, state, transport, and
 * the driver that connects them.
 *
 * A new data directory gets its identity here. The transport follows the replicated membership: it
 * dials added members and rejects removed members.
 */
import { WatchHub, type MemberRecord, type StateMachine } from '../../kv';
import type { NodeId } from '../../raft/types';
import { NodeRuntime } from '../../../base/runtime/nodeRuntime';
import type { Runtime } from '../../../base/runtime/runtime';
import { FileDisk } from '../../storage/fileDisk';
import { LogStore } from '../../storage/logStore';
import { SnapshotStore } from '../../storage/snapshotStore';
import { RemovalQuorum } from '../../transport/removalQuorum';
import { TcpTransport } from '../../transport/tcpTransport';
import { AttributesPublisher } from './attributesPublisher';
import { bootstrapLog, isNewLog } from '../../member/membership/bootstrap';
import { ConfigError, type ClusterConfig } from '../config/clusterConfig';
import { encodeHash, hashResponse } from '../maintenance/peerHash';
import type { DataDirectory, Identity } from '../config/dataDirectory';
import { Driver } from '../../member/driver';
import type { DriverHooks } from '../../member/driverParts';
import { followMembership, type PeerList } from '../../member/membership/followMembership';
import { peerAddressOf, encodeMembersResponse, initialIdentity, joiningIdentity } from './joining';
import type { Logger } from '../config/logger';
import type { MemberConfig } from './memberConfig';
import { openMemberState, type MemberStateStore } from './memberState';
import { MemberTelemetry } from './memberTelemetry';
import { untilDone } from './promises';

/** Why a member stopped without being asked to. */
export type MemberExitReason = 'failed' | 'removed';

export interface MemberParts {
  readonly identity: Identity;
  readonly directory: DataDirectory;
  readonly log: LogStore;
  readonly snapshots: SnapshotStore;
  readonly state: MemberStateStore;
  readonly runtime: Runtime;
  readonly transport: TcpTransport;
  readonly driver: Driver;
  readonly watches: WatchHub;
  readonly telemetry: MemberTelemetry;
  readonly publisher: AttributesPublisher;
  readonly logger: Logger;
  readonly ended: Promise<MemberExitReason>;
}

export async function assembleMember(
  config: MemberConfig,
  directory: DataDirectory,
  logger: Logger,
): Promise<MemberParts> {
  const identity = await identityOf(config, directory, logger);
  const disk = new FileDisk();
  const log = LogStore.open(disk, directory.wal);
  const snapshots = SnapshotStore.open(disk, directory.snapshots, {
    onDamage: (error) => logger.error('damaged snapshot', { error: error.message }),
  });
  try {
    const initialPeers = await initializeLog(config, identity, log, logger);
    // The state store can fail before the driver exists. In that case, startup fails.
    let onFailure = (error: Error): void =>
      logger.error('state store failed', { error: error.message });
    const backend = config.backend ?? 'lmdb';
    const reportFailure = (error: Error): void => onFailure(error);
    const state = await openMemberState(directory.state, backend, logger, reportFailure);
    const parts = connectParts(
      config,
      { identity, directory, log, snapshots, state, logger },
      initialPeers,
    );
    onFailure = (error) => parts.driver.fail(error);
    return parts;
  } catch (error) {
    log.close();
    snapshots.close();
    throw error;
  }
}

type Stores = Pick<
  MemberParts,
  'identity' | 'directory' | 'log' | 'snapshots' | 'state' | 'logger'
>;

/** Creates the transport and driver. Dials `initialPeers` until the state lists the members. */
function connectParts(
  config: MemberConfig,
  stores: Stores,
  initialPeers: readonly MemberRecord[],
): MemberParts {
  const { identity, directory, log, snapshots, state, logger } = stores;
  const { machine } = state;
  const runtime = new NodeRuntime();
  const watches = new WatchHub(machine, { fragmentBytes: config.maxRequestBytes });
  const telemetry = new MemberTelemetry(runtime);
  const exitSignal = createExitSignal(directory, identity, logger);
  const [listen, ...alsoListen] = config.peerListen;
  const removalQuorum = new RemovalQuorum();
  const transport = new TcpTransport({
    runtime,
    clusterId: String(identity.clusterId),
    id: identity.memberId,
    listen: listen!,
    alsoListen,
    tls: config.peerTls,
    peers: initialPeers.flatMap((member) => peerAddressOf(member) ?? []),
    handleQuery: (query) =>
      query.kind === 'hashKv'
        ? encodeHash(hashResponse(machine, query.revision))
        : encodeMembersResponse({
            clusterId: identity.clusterId,
            appliedIndex: machine.appliedIndex,
            members: machine.cluster.members,
          }),
    onRemoved: (rejectedBy, voters) => {
      const isPeer = (peer: NodeId): boolean => transport.peerIds.includes(peer);
      if (removalQuorum.recordRejection(rejectedBy, voters, isPeer)) exitSignal.removed();
    },
    log: (level, text) => logger[level](text),
  });
  const id = identity.memberId;
  const peers = peerListOf(transport);
  const parts = { id, machine, watches, telemetry, peers, logger, exitSignal };
  const driver: Driver = new Driver({
    options: { ...config.driver, id: identity.memberId },
    log,
    snapshots,
    machine,
    transport,
    runtime,
    hooks: hooksOf(parts, () => publisher.publishIfNeeded()),
  });
  const ownAttributes = { id, name: identity.name, clientUrls: config.clientUrls };
  const publisher = new AttributesPublisher(driver, runtime, ownAttributes);
  followMembership(peers, machine.cluster, id);
  // Watches start at the revision of the recovered state.
  watches.restored();
  const { ended } = exitSignal;
  return { ...stores, runtime, transport, driver, watches, telemetry, publisher, ended };
}

async function identityOf(
  config: MemberConfig,
  directory: DataDirectory,
  logger: Logger,
): Promise<Identity> {
  if (directory.identity !== undefined) return directory.identity;
  const { cluster, peerTls } = config;
  const identity = config.newCluster
    ? await initialIdentity(cluster, peerTls)
    : (await joiningIdentity(cluster, peerTls, true, logger)).identity;
  directory.writeIdentity(identity);
  return identity;
}

/** Initializes the log if it is new. Returns the peers to dial until the state lists members. */
async function initializeLog(
  { cluster, peerTls }: MemberConfig,
  identity: Identity,
  log: LogStore,
  logger: Logger,
): Promise<readonly MemberRecord[]> {
  if (!isNewLog(log)) return [];
  if (identity.joined) return (await joiningIdentity(cluster, peerTls, false, logger)).members;
  if (cluster.clusterId !== identity.clusterId) {
    throw new ConfigError(
      `--initial-cluster describes cluster ${cluster.clusterId.toString(16)}, but this data ` +
        `directory belongs to cluster ${identity.clusterId.toString(16)}`,
    );
  }
  const members = initialMembers(cluster);
  await untilDone((done) => bootstrapLog(log, members, done));
  return members;
}

export function initialMembers({ members }: ClusterConfig): readonly MemberRecord[] {
  return members.map(({ id, name, peerUrls }) => ({
    id,
    name,
    peerUrls,
    clientUrls: [],
    isLearner: false,
  }));
}

/** Adapts the transport to `PeerList`. A member without a usable URL is not dialled. */
function peerListOf(transport: TcpTransport): PeerList {
  return {
    setPeer: (member) => {
      const address = peerAddressOf(member);
      if (address !== undefined) transport.setPeer(address);
    },
    leavePeer: (id) => transport.leavePeer(id),
    removePeer: (id, voters) => transport.removePeer(id, voters),
  };
}

interface ExitSignal {
  readonly ended: Promise<MemberExitReason>;
  failed(error: unknown): void;
  removed(): void;
}

/** Reports a member's first exit reason. A removal is persisted, so the member never restarts. */
function createExitSignal(
  directory: DataDirectory,
  identity: Identity,
  logger: Logger,
): ExitSignal {
  let settle: (exit: MemberExitReason) => void = () => undefined;
  const ended = new Promise<MemberExitReason>((resolve) => (settle = resolve));
  let hasExited = false;
  const exit = (reason: MemberExitReason, logReason: () => void): void => {
    if (hasExited) return;
    hasExited = true;
    logReason();
    settle(reason);
  };
  return {
    ended,
    failed: (error) =>
      exit('failed', () => {
        const text = error instanceof Error ? error.message : String(error);
        logger.error('the member failed; stopping', { error: text });
      }),
    removed: () =>
      exit('removed', () => {
        directory.writeIdentity({ ...identity, removed: true });
        logger.error('member removed from the cluster; stopping permanently');
      }),
  };
}

interface HookParts {
  readonly id: NodeId;
  readonly machine: StateMachine;
  readonly watches: WatchHub;
  readonly telemetry: MemberTelemetry;
  readonly peers: PeerList;
  readonly logger: Logger;
  readonly exitSignal: ExitSignal;
}

function hooksOf(parts: HookParts, publish: () => void): DriverHooks {
  const { id: self, machine, watches, telemetry, peers, logger, exitSignal } = parts;
  const nameOf = (id: number): string =>
    machine.cluster.members.find((member) => member.id === id)?.name ?? id.toString(16);
  return {
    leaderChanged: ({ leader, role }, term) => {
      telemetry.leaderChanged(leader);
      const name = leader === 0 ? 'none' : nameOf(leader);
      logger.info('leader changed', { leader: name, role, term });
      publish();
    },
    synced: (durationMs) => telemetry.synced(durationMs),
    applied: (_, outcome) => {
      if (outcome === undefined || outcome.events.length === 0) return;
      telemetry.applied(outcome.events);
      watches.publish(outcome.revision, outcome.events);
    },
    transfer: (phase, index) => logger.info(`${phase} a snapshot`, { index }),
    installed: (index) => {
      watches.restored();
      logger.info('installed a snapshot', { index });
    },
    membershipChanged: (cluster) => {
      followMembership(peers, cluster, self);
      publish();
    },
    removalPending: () =>
      logger.warn(
        'member removed; keeps running until a majority of voters has acknowledged the removal',
      ),
    removed: () => exitSignal.removed(),
    failed: (error) => exitSignal.failed(error),
  };
}
