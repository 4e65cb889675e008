/**
 * `crucible serve`: runs one member of the reference store until it is stopped.
 *
 * Flags have etcd's names wherever etcd has one, so that tools that start etcd can start this.
 */
import { logVerbosity, setLogVerbosity } from '@grpc/grpc-js';
import { type Command, InvalidArgumentError } from 'commander';
import { paceCollector } from '../../base/runtime/collectorPace';
import { inlineLess } from '../../base/runtime/inlining';
import { resolveDriverOptions } from '../../reference/member/driverOptions';
import { parseAutoCompaction } from '../../reference/server/maintenance/autoCompactor';
import { ConfigError, parseCluster, parseUrls } from '../../reference/server/config/clusterConfig';
import { CorruptStateError } from '../../reference/server/maintenance/initialCorruptCheck';
import { Logger } from '../../reference/server/config/logger';
import { RemovedMemberError } from '../../reference/server/config/dataDirectory';
import { Member } from '../../reference/server/assembly/member';
import type { MemberConfig } from '../../reference/server/assembly/memberConfig';
import type { MemberExitReason } from '../../reference/server/assembly/memberParts';
import { hashCosts } from '../../reference/server/services/passwords';
import {
  boolean,
  duration,
  goPositiveInteger,
  milliseconds,
  positiveIntegerOr,
  positiveSize,
  size,
} from '../etcdFlags';
import { saveCompileCache } from '../../base/runtime/command/compileCache';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { outputClosed } from '../../base/runtime/command/brokenPipe';
import { securityFlags, tlsOf } from '../serveSecurity';
import { orUsageError } from '../../base/runtime/command/usageError';
import { MIB } from '../../base/helpers/sizes';
import { examples, paragraph } from '../help/layout';
import { defaultSize } from '../units';
import { type Flags, type OptionsOf, newCommand } from '../flags';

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
  'Common options':
    '--name --data-dir --listen-client-urls --listen-peer-urls --initial-cluster ' +
    '--initial-cluster-state --log-level',
  Member:
    '--advertise-client-urls --listen-metrics-urls --enable-pprof --bcrypt-cost ' +
    '--watch-progress-notify-interval',
  Cluster:
    '--initial-advertise-peer-urls --initial-cluster-token --heartbeat-interval ' +
    '--election-timeout --strict-reconfig-check',
  Storage:
    '--backend --quota-backend-bytes --max-request-bytes --max-txn-ops --snapshot-count ' +
    '--snapshot-catchup-entries --snapshot-catchup-bytes --auto-compaction-mode ' +
    '--auto-compaction-retention --experimental-initial-corrupt-check ' +
    '--experimental-corrupt-check-time',
  TLS:
    '--cert-file --key-file --trusted-ca-file --client-cert-auth --peer-cert-file ' +
    '--peer-key-file --peer-trusted-ca-file --peer-client-cert-auth',
};

const flags = {
  ...securityFlags,
  '--name <name>': { help: 'name of this member', default: 'default' },
  '--data-dir <dir>': 'directory for log, snapshots and state (default: NAME.crucible)',
  '--listen-client-urls <urls>': { help: 'URLs for clients', default: 'http://127.0.0.1:2379' },
  '--advertise-client-urls <url>': 'client URLs to advertise (default: the listen URLs)',
  '--listen-peer-urls <urls>': { help: 'URLs for other members', default: 'http://127.0.0.1:2380' },
  '--initial-advertise-peer-urls <url>':
    'URLs at which other members reach this one (default: the listen URLs)',
  '--listen-metrics-urls <urls>': 'additional URLs for /metrics and /health',
  '--enable-pprof [bool]': {
    help: 'serve the live heap at /debug/pprof/heap',
    parse: boolean,
    default: false,
  },
  '--initial-cluster <list>':
    'NAME=PEER_URL pairs, separated by commas (default: this member alone)',
  '--initial-cluster-state <state>': {
    help: 'whether to start or join a cluster',
    choices: ['new', 'existing'],
    default: 'new',
  },
  '--initial-cluster-token <token>': {
    help: 'unique token of the cluster',
    default: 'crucible-cluster',
  },
  '--heartbeat-interval <ms>': {
    help: 'interval between heartbeats of a leader',
    parse: milliseconds,
    default: defaults.tickMs,
  },
  '--election-timeout <ms>': {
    help: 'time without a leader before an election',
    parse: milliseconds,
    default: defaults.tickMs * defaults.electionTicks,
  },
  '--snapshot-count <n>': {
    help: 'applied entries between snapshots; 0 means the default',
    parse: positiveIntegerOr(defaults.snapshotEntries),
    default: defaults.snapshotEntries,
  },
  '--snapshot-catchup-entries <n>': {
    help: 'entries kept for slow followers',
    parse: goPositiveInteger,
    default: defaults.catchUpEntries,
  },
  '--backend <kind>': {
    help: 'where the state is kept',
    choices: ['lmdb', 'memory'],
    default: 'lmdb',
  },
  '--bcrypt-cost <n>': {
    help: 'cost of password hashes, from 4 to 12',
    parse: hashCost,
    default: hashCosts.usual,
  },
  '--watch-progress-notify-interval <duration>': {
    help: 'time between the progress notifications of idle watches, in whole seconds; default 10m',
    parse: duration,
  },
  '--max-txn-ops <n>': {
    help: 'maximum operations per transaction',
    parse: goPositiveInteger,
    default: 128,
  },
  '--strict-reconfig-check [bool]': {
    help: 'reject membership changes that endanger the quorum',
    parse: boolean,
    default: true,
  },
  '--experimental-initial-corrupt-check [bool]': {
    help: 'compare the state with the other members before serving',
    parse: boolean,
    default: false,
  },
  '--experimental-corrupt-check-time <duration>': {
    help: 'interval between corruption checks, such as 1h; 0 means never',
    parse: duration,
    default: 0,
  },
  '--auto-compaction-mode <mode>': {
    help: 'whether the retention is a time or a count',
    choices: ['periodic', 'revision'],
    default: 'periodic',
  },
  '--auto-compaction-retention <n>': {
    help:
      'history to keep: revisions, hours or a duration such as 30m; ' +
      '0 turns auto-compaction off',
    default: '0',
  },
  '--log-level <level>': {
    help: 'minimum level to log',
    choices: ['debug', 'info', 'warn', 'error'],
    default: 'info',
  },
  '--snapshot-catchup-bytes <size>': {
    help: 'maximum size of the log kept for slow followers',
    parse: positiveSize,
    ...defaultSize(defaults.catchUpBytes),
  },
  '--max-request-bytes <size>': {
    help: 'maximum request size',
    parse: positiveSize,
    ...defaultSize(1.5 * MIB),
  },
  '--quota-backend-bytes <size>': {
    help: 'maximum state size; -1 means no limit',
    parse: size,
    default: 0,
    defaultText: '2GiB',
  },
} as const satisfies Flags;

type ServeOptions = OptionsOf<typeof flags>;

export function serveCommand(): Command {
  return newCommand('serve', flags, helpSections, optionGroups).action(serve);
}

function hashCost(text: string): number {
  const [cost, { min, max }] = [goPositiveInteger(text), hashCosts];
  if (cost < min || cost > max) throw new InvalidArgumentError(`Expected ${min} to ${max}.`);
  return cost;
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
    clientTls: tlsOf(options, '', [...clientListen, ...metricsListen]),
    clientUrls: (options.advertiseClientUrls ?? options.listenClientUrls).split(','),
    peerListen,
    peerTls: tlsOf(options, 'peer-', peerListen),
    metricsListen,
    isProfiled: options.enablePprof,
    newCluster: options.initialClusterState === 'new',
    maxRequestBytes: options.maxRequestBytes,
    maxTxnOps: options.maxTxnOps,
    hashCost: options.bcryptCost,
    progressIntervalMs: options.watchProgressNotifyInterval || undefined,
    quotaBackendBytes: options.quotaBackendBytes,
    strictReconfigCheck: options.strictReconfigCheck,
    initialCorruptCheck: options.experimentalInitialCorruptCheck,
    corruptCheckMs: options.experimentalCorruptCheckTime,
    autoCompaction: orUsageError('--auto-compaction-retention', () =>
      parseAutoCompaction(options.autoCompactionMode, options.autoCompactionRetention),
    ),
    backend: options.backend,
    driver: {
      tickMs: heartbeatInterval,
      electionTicks: Math.round(electionTimeout / heartbeatInterval),
      snapshotEntries: options.snapshotCount,
      catchUpEntries: options.snapshotCatchupEntries,
      catchUpBytes: options.snapshotCatchupBytes,
      // The heap profile waits for the end of a compaction.
      ...(options.enablePprof && { compactedPerTick: 10 * defaults.compactedPerTick }),
      snapshotHoldBytes: 2 * options.snapshotCatchupBytes,
    },
  };
}

async function serve(options: ServeOptions): Promise<void> {
  const logger = new Logger(options.logLevel, (line) => process.stderr.write(line), Date.now);
  // Silence grpc-js: its messages also arrive as errors, which are logged or shown.
  setLogVerbosity(logVerbosity.NONE);
  let member: Member;
  try {
    member = await Member.start(toConfig(options), logger);
  } catch (error) {
    const isRemoved = error instanceof RemovedMemberError;
    if (!isRemoved && !(error instanceof CorruptStateError)) throw error;
    logger.error(error.message);
    process.exitCode = isRemoved ? exitCodes.removed : exitCodes.violated;
    return;
  }
  saveCompileCache();
  // Set V8 flags only now: once one is set, Node stops using its cached compiled modules.
  inlineLess();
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
