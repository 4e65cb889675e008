/** The capabilities of the clusters that a run starts, and the reasons for missing ones. */
import type { Capability, Cluster } from './target';
import type {
  MissingReason,
  ProcessClusterOptions,
  Reasons,
  StartedClusterOptions,
} from './clusterOptions';
import type { PodTools } from './containers/linkCutter';
import { fakeClockLibrary, fakeClockSkipReason } from './processes/fakeClock';
import { fileGateSkipReason } from './fileCalls/fileGate';
import { limitSkipReason } from './processes/limits';
import { loopDiskSkipReason } from './processes/loopDisk';
import { pauseSkipReason } from './processes/memberProcess';
import { canIdentifySockets } from './network/socketTable';

/** The options with which a first start takes more than starting all members. */
const setUpSteps = ['init', 'oneByOne', 'fillData', 'companions', 'versions'] as const;

export type Abilities = Required<Pick<Cluster, 'capabilities' | 'missing' | 'machineLacks'>>;

/** Marks a reason as a limit of this machine, for which a user's test is skipped. */
export function onThisMachine(reason: string | undefined): MissingReason {
  return reason === undefined ? undefined : { onThisMachine: reason };
}

const NO_PACKET_FAULTS = 'members are linked by TCP proxies, which cannot affect single packets';
export const HAS_SET_UP =
  'the first start of this cluster has further steps, which cannot be repeated';
const NO_GATE = 'faults at file system calls need the option `fileCalls: true`';
const NO_MESSAGE_PROXIES = 'faults at Raft messages need the option `messages: true`';

export function processAbilities(options: ProcessClusterOptions): Abilities {
  const { partitions = canIdentifySockets(), disks = 'shared' } = options;
  const noProxies = partitions ? undefined : noProxiesReason();
  const noGate = options.fileCalls ? onThisMachine(fileGateSkipReason()) : NO_GATE;
  const noDisk =
    disks !== 'own' && disks !== 'lying'
      ? 'members share the disk of this machine'
      : onThisMachine(loopDiskSkipReason());
  const noPlainText = options.tls ? 'Raft messages cannot be read through TLS' : undefined;
  return abilitiesOf({
    kill: undefined,
    stop: undefined,
    pause: onThisMachine(pauseSkipReason()),
    rejoin: undefined,
    ...testClusterAbilities,
    ...lacking(needProxies, noProxies),
    ...lacking(needPackets, NO_PACKET_FAULTS),
    disk: noDisk,
    // The log stands in for a loop disk that cannot be mounted.
    power: noDisk && disks !== 'shared' && options.fileCalls ? noGate : noDisk,
    firstStart:
      setUpSteps.some((step) => options[step]) || options.access?.login ? HAS_SET_UP : undefined,
    copy:
      (options.programOf ?? options.memberCommand ?? options.versions ?? options.access?.login)
        ? 'the members keep more than their data directories between starts'
        : undefined,
    slowDisk: noDisk ?? onThisMachine(limitSkipReason('blkio')),
    memory: onThisMachine(limitSkipReason('memory')),
    cpu: onThisMachine(limitSkipReason('cpu')),
    clock: options.fakeClock
      ? noFakeClock(options.command)
      : 'members share the clock of this machine',
    files: undefined,
    fileCalls: noGate,
    messages: options.messages ? (noPlainText ?? noProxies) : NO_MESSAGE_PROXIES,
    ...(options.versions === undefined ? {} : { upgrade: undefined }),
    ...unsupportedByStore(options),
    ...options.known,
  });
}

function noProxiesReason(): MissingReason {
  if (canIdentifySockets()) return 'the option `partitions: false` turns network faults off';
  return onThisMachine(
    'network faults between processes need Linux; containers have them on any system',
  );
}

function noFakeClock(program: string): MissingReason {
  const reason = fakeClockSkipReason(program);
  return fakeClockLibrary() === undefined ? onThisMachine(reason) : reason;
}

/** Capabilities of every cluster that was started for the run. */
export const testClusterAbilities = {
  compaction: undefined,
  defragment: undefined,
  moveLeader: undefined,
  hash: undefined,
  ownStore: undefined,
  leader: undefined,
  companion: 'the members have no companion process',
  upgrade: 'the target has only one version of the store',
  grpcProxy: "the gRPC proxy is started only for etcd's own binary, as a process without TLS",
  recovery:
    "--force-new-cluster and snapshot restore are tested only on etcd's binary as a process",
} as const;

export const needProxies = ['partition', 'reset', 'delay', 'bandwidth'] as const;
const needPackets = ['loss', 'duplicate', 'reorder'] as const;
const needPeers = [...needProxies, ...needPackets, 'messages', 'moveLeader', 'rejoin'] as const;
const needEtcdApi = ['rejoin', 'compaction', 'defragment', 'moveLeader', 'hash'] as const;

/** Returns what a custom store or a single member lacks, wherever it runs. */
function unsupportedByStore(options: Partial<StartedClusterOptions>): Reasons {
  const { api, memberCommand, memberCount, helpers = {} } = options;
  const isAlone = memberCount === 1 && Object.keys(helpers).length === 0;
  return {
    ...(memberCommand && { rejoin: 'a custom command cannot describe how a new member joins' }),
    ...(api && lacking(needEtcdApi, "the store does not speak etcd's API")),
    ...(api && !api.leader && { leader: 'the store has no `leader` function' }),
    ...(isAlone && lacking(needPeers, 'a single member has no peers')),
  };
}

/** Gives several capabilities the same reason. */
export function lacking<Name extends Capability, Reason>(names: readonly Name[], reason: Reason) {
  return Object.fromEntries(names.map((name) => [name, reason])) as Record<Name, Reason>;
}

/** Splits capabilities into supported (no reason) and missing (with a reason). */
export function abilitiesOf(reasons: Readonly<Record<Capability, MissingReason>>): Abilities {
  const capabilities = new Set<Capability>();
  const missing = new Map<Capability, string>();
  const machineLacks = new Set<Capability>();
  for (const [name, reason] of Object.entries(reasons) as [Capability, MissingReason][]) {
    if (reason === undefined) capabilities.add(name);
    else missing.set(name, typeof reason === 'string' ? reason : reason.onThisMachine);
    if (typeof reason === 'object') machineLacks.add(name);
  }
  return { capabilities, missing, machineLacks };
}

const NO_DISK = 'containers share one disk; for disk faults, run the members as processes as root';

/** Returns what a container cluster supports. Without probed `tools`, all are assumed to work. */
export function containerAbilities(
  options: Partial<StartedClusterOptions>,
  tools?: PodTools,
): Abilities {
  const reasonUnless = <Value>(value: Value | undefined, reason: string): MissingReason =>
    tools !== undefined && !value ? onThisMachine(reason) : undefined;
  const noNetem = reasonUnless(tools?.hasNetem, 'the kernel has no netem');
  const canDrop = tools?.hasNetem === true || tools?.cutter?.lose !== undefined;
  return abilitiesOf({
    kill: undefined,
    stop: undefined,
    pause: undefined,
    rejoin: undefined,
    cpu: undefined,
    ...testClusterAbilities,
    partition: reasonUnless(tools?.cutter, 'the pods have no tool that can cut links'),
    reset: 'there is no proxy between containers that could reset their connections',
    bandwidth: reasonUnless(tools?.canSlow, 'the kernel has no traffic classes (htb, u32)'),
    loss: reasonUnless(canDrop, 'the kernel has neither netem nor a filter that drops at random'),
    ...lacking(['delay', 'duplicate', 'reorder'], noNetem),
    ...lacking(['disk', 'power', 'slowDisk'], NO_DISK),
    firstStart: 'the first start is repeated only for members that run as processes',
    copy: 'the data is inside the containers; run the members as processes',
    memory: "a container's memory limit cannot be below its usage; run members as processes",
    clock: "containers share the host's clock",
    files: 'the data files are inside the containers; run the members as processes',
    fileCalls: 'the gate on file system calls would have to be in the image; use processes',
    messages: 'there is no proxy between containers that could read their messages',
    ...unsupportedByStore(options),
  });
}
