/**
 * A real member: the Raft driver on a real disk, network and clock, serving the etcd v3 API.
 *
 * Startup order: data directory identity and lock, log recovery, state recovery, peer port, client
 * port. So a member is reachable only once it is able to work.
 */
import { collectGarbage } from '../../../base/runtime/collectGarbage';
import { AutoCompactor, type AutoCompaction } from '../maintenance/autoCompactor';
import { ConfigError } from '../config/clusterConfig';
import { CorruptionMonitor, HASH_METHOD } from '../maintenance/corruptionMonitor';
import { openDataDirectory } from '../config/dataDirectory';
import type { Driver } from '../../member/driver';
import { IdleTrim } from '../maintenance/idleTrim';
import { initialCorruptCheck } from '../maintenance/initialCorruptCheck';
import type { Logger } from '../config/logger';
import { MemberMetrics } from '../metrics/memberMetrics';
import { MemberBackend } from './memberBackend';
import { assembleMember, type MemberExitReason, type MemberParts } from './memberParts';
import type { MemberConfig } from './memberConfig';
import { hashResponse } from '../maintenance/peerHash';
import { MembershipOperations } from './membershipOperations';
import { quotaBytes } from '../maintenance/quota';
import { HeapProfile } from '../metrics/heapProfile';
import { MetricsListeners, httpEndpoints } from '../metrics/httpEndpoints';
import { startGrpcServer, type RunningGrpcServer } from '../services';
import { nextLeaderOf } from '../../member/membership/successor';

export class Member {
  readonly driver: Driver;
  /** Resolves when the member fails or is removed. The reason has already been logged. */
  readonly ended: Promise<MemberExitReason>;
  private server: RunningGrpcServer | undefined;
  private backend: MemberBackend | undefined;
  private metricsListeners: MetricsListeners | undefined;
  private autoCompactor: AutoCompactor | undefined;
  private corruptionMonitor: CorruptionMonitor | undefined;
  private idleTrim: IdleTrim | undefined;

  private constructor(private readonly parts: MemberParts) {
    this.driver = parts.driver;
    this.ended = parts.ended;
  }

  /** Starts a member. Throws ConfigError for problems the user can fix, such as a port in use. */
  static async start(config: MemberConfig, parentLogger: Logger): Promise<Member> {
    const { self, token } = config.cluster;
    const logger = parentLogger.with({ member: self.name });
    const directory = openDataDirectory(config.dataDir, { name: self.name, token });
    let member: Member | undefined;
    try {
      member = new Member(await assembleMember(config, directory, logger));
      await member.serve(config);
    } catch (error) {
      if (member === undefined) directory.release();
      else await member.close();
      throw error;
    }
    return member;
  }

  /**
   * Bytes of garbage allowed between two full garbage collections. It is proportional to the number
   * of unapplied entries (a measure of the number of clients), whatever their size.
   */
  get garbageAllowanceBytes(): number {
    const { node, machine } = this.driver;
    return (node.lastIndex - machine.appliedIndex) * GARBAGE_BYTES_PER_ENTRY;
  }

  /** Hands leadership to an active voter, if any, to avoid an election. Call before `close`. */
  transferLeadership(): Promise<void> {
    const { driver } = this;
    const { node } = driver;
    const successor = node.role === 'leader' ? nextLeaderOf(node) : undefined;
    if (successor === undefined || node.progressOf(successor)?.recentActive !== true) {
      return Promise.resolve();
    }
    return new Promise((resolve) => {
      // Use a timeout: the transfer never completes if the other members are stopping too.
      const timer = this.parts.runtime.after(TRANSFER_TIMEOUT_MS, resolve);
      driver.transferLeader(successor, (outcome) => {
        const { logger } = this.parts;
        if (outcome === undefined) logger.info('transferred leadership');
        else logger.warn('could not transfer leadership', { error: outcome.message });
        // A pending timer would keep the process alive.
        timer.cancel();
        resolve();
      });
    });
  }

  async close(): Promise<void> {
    const { publisher, transport, log, snapshots, state, directory, logger } = this.parts;
    this.autoCompactor?.stop();
    this.corruptionMonitor?.stop();
    this.idleTrim?.stop();
    this.metricsListeners?.close();
    publisher.stop();
    this.backend?.stop();
    await this.server?.close();
    this.driver.stop();
    transport.close();
    await transport.closed();
    log.close();
    snapshots.close();
    await state.close();
    directory.release();
    logger.info('stopped');
  }

  private async serve(config: MemberConfig): Promise<void> {
    const { driver, transport, telemetry, publisher, identity, logger } = this.parts;
    const { clusterId, memberId } = identity;
    if (config.initialCorruptCheck === true) {
      const { machine } = driver;
      await initialCorruptCheck({ machine, self: memberId, tls: config.peerTls, logger });
    }
    await asConfigError('--listen-peer-urls', transport.start());
    driver.calls.handle(HASH_METHOD, (revision) => hashResponse(driver.machine, revision));
    driver.start();
    publisher.publishIfNeeded();
    // A cache that is emptied between two profiles could hide a leak.
    if (!config.isProfiled) this.idleTrim = this.trimWhenIdle();
    if (config.autoCompaction !== undefined) this.startAutoCompaction(config.autoCompaction);
    const { corruptCheckMs = 0 } = config;
    if (corruptCheckMs > 0) this.corruptionMonitor = this.startCorruptionMonitor(corruptCheckMs);
    const backend = (this.backend = this.makeBackend(config));
    const metrics = new MemberMetrics({ ...this.parts, backend });
    const heap = config.isProfiled ? new HeapProfile(() => this.tidy()) : undefined;
    const httpListener = httpEndpoints({ backend, metrics, heap });
    const [firstAddress, ...alsoListen] = config.clientListen.map(({ host, port, tls }) => ({
      host,
      port,
      tls: tls ? config.clientTls : undefined,
    }));
    this.server = await asConfigError(
      '--listen-client-urls',
      startGrpcServer(backend, {
        ...firstAddress!,
        extraAddresses: alsoListen,
        maxRequestBytes: config.maxRequestBytes,
        maxTxnOps: config.maxTxnOps,
        progressIntervalMs: config.progressIntervalMs,
        hashCost: config.hashCost,
        calls: telemetry.calls,
        http: httpListener,
      }),
    );
    this.metricsListeners = await asConfigError(
      '--listen-metrics-urls',
      MetricsListeners.open(config.metricsListen ?? [], httpListener, config.clientTls),
    );
    logger.info('serving', {
      cluster: clusterId.toString(16),
      memberId: memberId.toString(16),
      clientUrls: config.clientUrls,
      peerUrls: config.cluster.self.peerUrls,
      members: driver.machine.cluster.members.map(({ name, peerUrls }) => name || peerUrls[0]),
      ...driver.status(),
    });
  }

  private makeBackend(config: MemberConfig): MemberBackend {
    const { driver, snapshots, state, transport, watches, identity } = this.parts;
    const { clusterId, memberId } = identity;
    const membership = new MembershipOperations({
      driver,
      clusterId,
      self: memberId,
      connectedForMs: (id) => transport.connectedForMs(id),
      wallMs: () => Date.now(),
      strictReconfigCheck: config.strictReconfigCheck ?? true,
      healthyAfterMs: config.healthyAfterMs ?? 5_000,
    });
    return new MemberBackend(driver, watches, {
      clusterId,
      memberId,
      membership,
      defer: (run) => void setImmediate(run),
      snapshots,
      diskBytes: state.diskBytes,
      quotaBytes: quotaBytes(config.quotaBackendBytes ?? 0),
    });
  }

  private startCorruptionMonitor(intervalMs: number): CorruptionMonitor {
    const { driver } = this;
    return new CorruptionMonitor({
      runtime: this.parts.runtime,
      intervalMs,
      self: this.parts.identity.memberId,
      machine: driver.machine,
      isLeader: () => driver.node.role === 'leader',
      queryHash: (to, revision, done) => driver.calls.call(to, HASH_METHOD, revision, done),
      readBarrier: (done) => driver.readBarrier(done),
      propose: (command) => driver.propose(command, () => undefined),
      logger: this.parts.logger,
    });
  }

  /** Finishes the compaction, and drops the copies in memory of what is on the disk. */
  private async tidy(): Promise<void> {
    const { machine } = this.driver;
    while (machine.compactionPending) await new Promise((done) => setTimeout(done, 10));
    const { durability } = machine;
    if (durability) await new Promise((done) => durability.sync(done));
  }

  private trimWhenIdle(): IdleTrim {
    const { log, runtime } = this.parts;
    return new IdleTrim({
      runtime,
      quietMs: IDLE_MS,
      bytesWritten: () => log.bytesWritten,
      trim: () => {
        log.clearCache();
        collectGarbage();
      },
    });
  }

  private startAutoCompaction(settings: AutoCompaction): void {
    const { driver } = this;
    this.autoCompactor = new AutoCompactor({
      runtime: this.parts.runtime,
      settings,
      isLeader: () => driver.node.role === 'leader',
      revision: () => driver.machine.revision,
      propose: (command, done) => driver.propose(command, done),
      compacted: (revision) => this.parts.logger.info('compacted', { revision, ...settings }),
    });
  }
}

/** Tuned so that 16 clients get the minimum GC allowance (with no slowdown), 256 the maximum. */
const GARBAGE_BYTES_PER_ENTRY = 512 * 1024;
/** After this long without load, a member returns unused memory to the system. */
const IDLE_MS = 5_000;
/** Timeout of a leadership transfer: two election timeouts with the default settings. */
const TRANSFER_TIMEOUT_MS = 2_000;

async function asConfigError<T>(flag: string, startup: Promise<T>): Promise<T> {
  try {
    return await startup;
  } catch (error) {
    throw new ConfigError(`${flag}: ${(error as Error).message}`);
  }
}
