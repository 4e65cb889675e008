/**
 * `crucible serve`: runs one member of the reference store until it is stopped.
 *
 * Flags have etcd's names wherever etcd has one, so that tools that start etcd can start this.
 */
import { logVerbosity, setLogVerbosity } from '@grpc/grpc-js';
import { Command, InvalidArgumentError, Option } from 'commander';
import { paceCollector } from '../../runtime/collectorPace';
import { inlineLess } from '../../runtime/inlining';
import { optimizeLater } from '../../runtime/optimizeLater';
import { resolveDriverOptions } from '../../reference/member/driverOptions';
import {
  parseAutoCompaction,
  type AutoCompaction,
} from '../../reference/server/maintenance/autoCompactor';
import { ConfigError, parseCluster, parseUrls } from '../../reference/server/config/clusterConfig';
import { CorruptStateError } from '../../reference/server/maintenance/initialCorruptCheck';
import { Logger, type LogLevel } from '../../reference/server/config/logger';
import { RemovedMemberError } from '../../reference/server/config/dataDirectory';
import { Member } from '../../reference/server/assembly/member';
import type { MemberConfig } from '../../reference/server/assembly/memberConfig';
import type { StateBackend } from '../../reference/server/assembly/memberState';
import type { MemberExitReason } from '../../reference/server/assembly/memberParts';
import { hashCosts } from '../../reference/server/services/passwords';
import { boolean, duration, goPositiveInteger, milliseconds } from '../etcdFlags';
import { positiveIntegerOr, positiveSize, size } from '../etcdFlags';
import { saveCompileCache } from '../../runtime/command/compileCache';
import { exitCodes } from '../../runtime/command/exitCodes';
import { outputClosed } from '../../runtime/command/brokenPipe';
import { addSecurityOptions, clientTls, peerTls, type SecurityOptions } from '../serveSecurity';
import { UsageError } from '../../runtime/command/usageError';
import { MIB } from '../../basics/sizes';
import { addHelpSections, examples, paragraph } from '../help/layout';
import { groupOptions } from '../help/optionGroups';
import { sizeOption } from '../units';

interface ServeOptions extends SecurityOptions {
  readonly name: string;
  readonly dataDir?: string;
  readonly listenClientUrls: string;
  readonly advertiseClientUrls?: string;
  readonly listenPeerUrls: string;
  readonly initialAdvertisePeerUrls?: string;
  readonly listenMetricsUrls?: string;
  readonly initialCluster?: string;
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  readonly heartbeatInterval: number;
  readonly electionTimeout: number;
  readonly snapshotCount: number;
  readonly snapshotCatchupEntries: number;
  readonly snapshotCatchupBytes: number;
  readonly backend: StateBackend;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  readonly bcryptCost: number;
  readonly quotaBackendBytes: number;
  readonly strictReconfigCheck: boolean;
  readonly experimentalInitialCorruptCheck: boolean;
  readonly experimentalCorruptCheckTime: number;
  readonly autoCompactionMode: 'periodic' | 'revision';
  readonly autoCompactionRetention: string;
  readonly logLevel: LogLevel;
}

/** The flags' defaults are those of the member's driver, which the simulator uses too. */
const defaults = resolveDriverOptions({ id: 0 });

function memberExample(n: number, cluster = '$PEERS'): string {
  const urls =
    `--listen-peer-urls http://127.0.0.1:${n}2380 ` +
    `--listen-client-urls http://127.0.0.1:${n}2379`;
  return `crucible serve --name n${n} --initial-cluster ${cluster} ${urls}`;
}

const helpSections = [
  examples(
    [
      'Three members on one machine, each in its own terminal',
      'PEERS=n1=http://127.0.0.1:12380,n2=http://127.0.0.1:22380',
      'PEERS=$PEERS,n3=http://127.0.0.1:32380',
      ...[1, 2, 3].map((n) => memberExample(n)),
    ],
    ['Any etcd client works', 'etcdctl --endpoints 127.0.0.1:12379 put greeting hello'],
    [
      'A fourth member joins the running cluster',
      'etcdctl --endpoints 127.0.0.1:12379 member add n4 --peer-urls http://127.0.0.1:42380',
      memberExample(4, '$PEERS,n4=http://127.0.0.1:42380 --initial-cluster-state existing'),
    ],
    [
      'On Linux, return memory to the OS after a load',
      'MALLOC_MMAP_THRESHOLD_=32768 MALLOC_TRIM_THRESHOLD_=65536 crucible serve',
    ],
  ),
  paragraph(
    'Exit codes: 0 stopped by a signal (leadership was handed over first), 1 the member failed, ' +
      '3 it was removed from the cluster and must not be started again, 64 bad flags.',
  ),
];

const optionGroups = {
  Member:
    '--name --data-dir --listen-client-urls --advertise-client-urls --listen-peer-urls ' +
    '--listen-metrics-urls --log-level --bcrypt-cost',
  Cluster:
    '--initial-cluster --initial-advertise-peer-urls --initial-cluster-state ' +
    '--initial-cluster-token --heartbeat-interval --election-timeout --strict-reconfig-check',
  Storage:
    '--backend --quota-backend-bytes --max-request-bytes --max-txn-ops --snapshot-count ' +
    '--snapshot-catchup-entries --snapshot-catchup-bytes --auto-compaction-mode ' +
    '--auto-compaction-retention --experimental-initial-corrupt-check ' +
    '--experimental-corrupt-check-time',
  TLS:
    '--cert-file --key-file --trusted-ca-file --client-cert-auth --peer-cert-file ' +
    '--peer-key-file --peer-trusted-ca-file --peer-client-cert-auth',
};

export function serveCommand(): Command {
  const command = addHelpSections(new Command('serve'), ...helpSections).action(serve);
  addSecurityOptions(addStoreOptions(addClusterOptions(command)));
  return groupOptions(command, optionGroups);
}

function addClusterOptions(command: Command): Command {
  return command
    .option('--name <name>', 'name of this member', 'default')
    .option('--data-dir <dir>', 'directory for log, snapshots and state (default: NAME.crucible)')
    .option('--listen-client-urls <urls>', 'URLs for clients', 'http://127.0.0.1:2379')
    .option('--advertise-client-urls <url>', 'client URLs to advertise (default: the listen URLs)')
    .option('--listen-peer-urls <urls>', 'URLs for other members', 'http://127.0.0.1:2380')
    .option(
      '--initial-advertise-peer-urls <url>',
      'URLs at which other members reach this one (default: the listen URLs)',
    )
    .option('--listen-metrics-urls <urls>', 'additional URLs for /metrics and /health')
    .option(
      '--initial-cluster <list>',
      'NAME=PEER_URL pairs, separated by commas (default: this member alone)',
    )
    .addOption(
      new Option('--initial-cluster-state <state>', 'whether to start or join a cluster')
        .choices(['new', 'existing'])
        .default('new'),
    )
    .option('--initial-cluster-token <token>', 'unique token of the cluster', 'crucible-cluster')
    .option(
      '--heartbeat-interval <ms>',
      'interval between heartbeats of a leader',
      milliseconds,
      defaults.tickMs,
    )
    .option(
      '--election-timeout <ms>',
      'time without a leader before an election',
      milliseconds,
      defaults.tickMs * defaults.electionTicks,
    );
}

function addStoreOptions(command: Command): Command {
  return command
    .option(
      '--snapshot-count <n>',
      'applied entries between snapshots; 0 means the default',
      positiveIntegerOr(defaults.snapshotEntries),
      defaults.snapshotEntries,
    )
    .option(
      '--snapshot-catchup-entries <n>',
      'entries kept for slow followers',
      goPositiveInteger,
      defaults.catchUpEntries,
    )
    .addOption(
      sizeOption(
        '--snapshot-catchup-bytes',
        'maximum size of the log kept for slow followers',
        positiveSize,
        defaults.catchUpBytes,
      ),
    )
    .addOption(
      new Option('--backend <kind>', 'where the state is kept')
        .choices(['lmdb', 'memory'])
        .default('lmdb'),
    )
    .addOption(sizeOption('--max-request-bytes', 'maximum request size', positiveSize, 1.5 * MIB))
    .option('--bcrypt-cost <n>', 'cost of password hashes, from 4 to 12', hashCost, hashCosts.usual)
    .option('--max-txn-ops <n>', 'maximum operations per transaction', goPositiveInteger, 128)
    .addOption(
      sizeOption('--quota-backend-bytes', 'maximum state size; -1 means no limit', size, 0).default(
        0,
        '2GiB',
      ),
    )
    .option(
      '--strict-reconfig-check [bool]',
      'reject membership changes that endanger the quorum',
      boolean,
      true,
    )
    .option(
      '--experimental-initial-corrupt-check [bool]',
      'compare the state with the other members before serving',
      boolean,
      false,
    )
    .option(
      '--experimental-corrupt-check-time <duration>',
      'interval between corruption checks, such as 1h; 0 means never',
      duration,
      0,
    )
    .addOption(
      new Option('--auto-compaction-mode <mode>', 'whether the retention is a time or a count')
        .choices(['periodic', 'revision'])
        .default('periodic'),
    )
    .option(
      '--auto-compaction-retention <n>',
      'history to keep: revisions, hours or a duration such as 30m; 0 turns auto-compaction off',
      '0',
    )
    .addOption(
      new Option('--log-level <level>', 'minimum level to log')
        .choices(['debug', 'info', 'warn', 'error'])
        .default('info'),
    );
}

function hashCost(text: string): number {
  const [cost, { min, max }] = [goPositiveInteger(text), hashCosts];
  if (cost < min || cost > max) throw new InvalidArgumentError(`Expected ${min} to ${max}.`);
  return cost;
}

function autoCompaction(options: ServeOptions): AutoCompaction | undefined {
  try {
    return parseAutoCompaction(options.autoCompactionMode, options.autoCompactionRetention);
  } catch (error) {
    throw new ConfigError(`--auto-compaction-retention: ${(error as Error).message}`);
  }
}

function toConfig(options: ServeOptions): MemberConfig {
  const advertisedPeer = options.initialAdvertisePeerUrls ?? options.listenPeerUrls;
  const ownEntries = advertisedPeer.split(',').map((url) => `${options.name}=${url.trim()}`);
  const initialCluster = options.initialCluster ?? ownEntries.join(',');
  const { heartbeatInterval, electionTimeout } = options;
  if (electionTimeout < 5 * heartbeatInterval) {
    throw new ConfigError(
      `--election-timeout ${electionTimeout} ms is less than five times ` +
        `--heartbeat-interval ${heartbeatInterval} ms`,
    );
  }
  const clientListen = parseUrls('--listen-client-urls', options.listenClientUrls);
  const peerListen = parseUrls('--listen-peer-urls', options.listenPeerUrls);
  const metricsListen =
    options.listenMetricsUrls === undefined
      ? []
      : parseUrls('--listen-metrics-urls', options.listenMetricsUrls);
  return {
    cluster: parseCluster(options.name, initialCluster, options.initialClusterToken),
    dataDir: options.dataDir ?? `${options.name}.crucible`,
    clientListen,
    clientTls: clientTls(options, [...clientListen, ...metricsListen]),
    clientUrls: (options.advertiseClientUrls ?? options.listenClientUrls).split(','),
    peerListen,
    peerTls: peerTls(options, peerListen),
    metricsListen,
    newCluster: options.initialClusterState === 'new',
    maxRequestBytes: options.maxRequestBytes,
    maxTxnOps: options.maxTxnOps,
    hashCost: options.bcryptCost,
    quotaBackendBytes: options.quotaBackendBytes,
    strictReconfigCheck: options.strictReconfigCheck,
    initialCorruptCheck: options.experimentalInitialCorruptCheck,
    corruptCheckMs: options.experimentalCorruptCheckTime,
    autoCompaction: autoCompaction(options),
    backend: options.backend,
    driver: {
      tickMs: heartbeatInterval,
      electionTicks: Math.round(electionTimeout / heartbeatInterval),
      snapshotEntries: options.snapshotCount,
      catchUpEntries: options.snapshotCatchupEntries,
      catchUpBytes: options.snapshotCatchupBytes,
      snapshotHoldBytes: 2 * options.snapshotCatchupBytes,
    },
  };
}

async function serve(options: ServeOptions): Promise<void> {
  const logger = new Logger(
    options.logLevel,
    (line) => process.stderr.write(line),
    () => Date.now(),
  );
  // Silence grpc-js: its messages also arrive as errors, which are logged or shown.
  setLogVerbosity(logVerbosity.NONE);
  let member: Member;
  try {
    member = await Member.start(toConfig(options), logger);
  } catch (error) {
    if (error instanceof RemovedMemberError) {
      logger.error(error.message);
      process.exitCode = exitCodes.removed;
      return;
    }
    if (error instanceof CorruptStateError) {
      logger.error(error.message);
      process.exitCode = exitCodes.violated;
      return;
    }
    // Bad flags, a port in use or an unwritable directory are usage errors.
    throw error instanceof ConfigError ? new UsageError(error.message) : error;
  }
  saveCompileCache();
  // Set V8 flags only now: once one is set, Node stops using its cached compiled modules.
  inlineLess();
  optimizeLater();
  const stopPacing = paceCollector(() => member.garbageAllowanceBytes);
  const reason = await untilStopped(member);
  if (reason === 'signal') await member.transferLeadership();
  await member.close();
  stopPacing();
  if (reason === 'failed') process.exitCode = exitCodes.violated;
  if (reason === 'removed') process.exitCode = exitCodes.removed;
}

function untilStopped(member: Member): Promise<'signal' | MemberExitReason> {
  return new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.once(signal, () => resolve('signal'));
    }
    // If standard error (the log) closes, the member transfers its leadership and stops.
    if (outputClosed.aborted) resolve('signal');
    outputClosed.addEventListener('abort', () => resolve('signal'));
    void member.ended.then(resolve);
  });
}
