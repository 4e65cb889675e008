/** Capabilities of process clusters on this machine, and the reasons for missing ones. */
import type { Capability, StoreAccess } from '../target';
import { fakeClockLibrary, fakeClockSkipReason } from './fakeClock';
import { fileGateSkipReason } from './fileCalls/fileGate';
import { limitSkipReason } from './limits';
import { canIdentifySockets } from './socketTable';
import { loopDiskSkipReason } from './loopDisk';
import { pauseSkipReason } from './memberProcess';
import { rolesOf } from './memberSetup';
import { unsupportedByCustomStore, type CustomStoreOptions } from './customStore';

/**
 * `shared`: the machine's disk. `own`: a loop disk per member that can be made to fail. `logged`:
 * the machine's disk with an undo log, which needs `fileCalls`. `lying` and `logged-lying` ignore
 * every sync, to test that data loss is detected.
 */
export type DiskKind = 'shared' | 'own' | 'lying' | 'logged' | 'logged-lying';

/** The options with which a first start takes more than starting all members. */
const setUpSteps = ['init', 'oneByOne', 'fillData', 'startCompanions', 'versions'] as const;

export interface AbilityOptions extends CustomStoreOptions {
  readonly oneByOne?: unknown;
  readonly fillData?: unknown;
  readonly startCompanions?: unknown;
  readonly access?: StoreAccess | undefined;
  /** The program that members run. */
  readonly command: string;
  readonly partitions?: boolean;
  readonly disks?: DiskKind;
  readonly fakeClock?: boolean;
  readonly fileCalls?: boolean;
  readonly messages?: boolean;
  readonly tls?: boolean;
  readonly memberCount?: number;
  /** Set if the members can be upgraded to a second version; the value itself is not used here. */
  readonly versions?: unknown;
  /** Store-specific overrides: the reason for a missing capability, or undefined to add one. */
  readonly known?: Partial<Readonly<Record<Capability, string | undefined>>>;
}

export interface Abilities {
  readonly capabilities: ReadonlySet<Capability>;
  readonly missing: ReadonlyMap<Capability, string>;
  readonly machineLacks?: ReadonlySet<Capability>;
}

/** Why a capability is missing; undefined if it is not. A plain string holds on every machine. */
export type MissingReason = string | { readonly onThisMachine: string } | undefined;

/** Marks a reason as a limit of this machine, for which a user's test is skipped. */
export function onThisMachine(reason: string | undefined): MissingReason {
  return reason === undefined ? undefined : { onThisMachine: reason };
}

const NO_PACKET_FAULTS = 'members are linked by TCP proxies, which cannot affect single packets';
export const HAS_SET_UP =
  'the first start of this cluster has further steps, which cannot be repeated';
const NO_GATE = 'faults at file system calls need the option `fileCalls: true`';
const NO_MESSAGE_PROXIES = 'faults at Raft messages need the option `messages: true`';

export function processAbilities(options: AbilityOptions): Abilities {
  const { partitions = canIdentifySockets(), disks = 'shared' } = options;
  const noProxies = partitions ? undefined : noProxiesReason();
  const noGate = options.fileCalls ? onThisMachine(fileGateSkipReason()) : NO_GATE;
  const noDisk =
    disks !== 'own' && disks !== 'lying'
      ? 'members share the disk of this machine'
      : onThisMachine(loopDiskSkipReason());
  const noPlainText = options.tls ? 'Raft messages cannot be read through TLS' : undefined;
  const reasons: Readonly<Record<Capability, MissingReason>> = {
    kill: undefined,
    stop: undefined,
    pause: onThisMachine(pauseSkipReason()),
    rejoin: undefined,
    ...testClusterAbilities,
    partition: noProxies,
    reset: noProxies,
    delay: noProxies,
    bandwidth: noProxies,
    loss: NO_PACKET_FAULTS,
    duplicate: NO_PACKET_FAULTS,
    reorder: NO_PACKET_FAULTS,
    disk: noDisk,
    // The log stands in for a loop disk that cannot be mounted.
    power: noDisk && disks !== 'shared' && options.fileCalls ? noGate : noDisk,
    firstStart:
      setUpSteps.some((step) => options[step]) || options.access?.login ? HAS_SET_UP : undefined,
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
    ...unsupportedByCustomStore(options),
    ...unsupportedAlone(rolesOf(options.memberCount ?? 3, options.helpers).length),
    ...options.known,
  };
  return abilitiesOf(reasons);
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

const needPeers: readonly Capability[] = [
  'partition',
  'reset',
  'delay',
  'bandwidth',
  'loss',
  'duplicate',
  'reorder',
  'messages',
  'moveLeader',
  'rejoin',
];

/** Returns the capabilities that a cluster lacks if it has only one member, with the reason. */
export function unsupportedAlone(memberCount = 3): Partial<Record<Capability, string>> {
  const lacking = memberCount === 1 ? needPeers : [];
  return Object.fromEntries(lacking.map((name) => [name, 'a single member has no peers']));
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
