/**
 * The target of a chaos run: a store of several members, seen only from outside.
 *
 * A `Cluster` is a description that can be started. A `RunningCluster` is what faults and clients
 * act on; disposing of it leaves nothing behind. A scenario that needs more than a target's
 * `capabilities` is skipped with the reason, and never passes silently.
 */

import type { Crash } from '../../../models';
import type { EtcdClientOptions } from '../../../src/etcd/client';
import type { MemberInfo, NamedPorts } from './addresses';
import type { UnsyncedLog } from '../../../src/base/disk/crashState';
import type { FileCallHandler, MessageHandler } from './intercepted';
import type { Transcript } from '../transcript';

/**
 * The capabilities that a target can have, with their descriptions. If only some of the clusters
 * that we start have one, its doc comment says which; docs/reference/checks.md shows that comment.
 */
export const capabilities = {
  kill: 'the process can be killed and restarted with its data',
  stop: 'the process can be stopped gracefully and restarted with its data',
  pause: 'the process can be paused and resumed',
  /** Containers, or processes on Linux. */
  partition: 'the links between members can be cut, separately for each pair and direction',
  /** Processes on Linux. */
  reset: 'the connections between members can be reset, losing data in flight',
  /** Containers with kernel support for netem, or processes on Linux. */
  delay: 'traffic on a link can be delayed',
  /** Containers with kernel support for HTB, or processes on Linux. */
  bandwidth: 'the bandwidth of a link can be limited',
  /** Containers with kernel support for netem or random packet drops. */
  loss: 'packets of a link can be dropped at random',
  /** Containers with kernel support for netem. */
  duplicate: 'packets of a link can arrive twice',
  /** Containers with kernel support for netem. */
  reorder: 'packets of a link can be reordered',
  /** Processes on Linux, as root with `CAP_SYS_ADMIN`. */
  disk: 'each member has its own disk, which can fill up, hang, fail or lose power',
  /** Processes with `fileCalls` or `disk`. */
  power: 'a member can lose what it has not synced',
  /** Processes on Linux, as root with `CAP_SYS_ADMIN` and cgroups. */
  slowDisk: 'writes to the disk of a member can be slowed down',
  /** Processes on Linux, as root with cgroups. */
  memory: 'the memory of a member can be limited while it runs',
  /** Containers, or processes on Linux as root with cgroups. */
  cpu: 'the CPU share of a member can be limited',
  /** Processes under libfaketime, which has no effect on Go programs such as etcd. */
  clock: 'the wall clock of a member can be moved',
  /** Processes. */
  files: 'the data files of a member can be read and changed',
  /** Processes on Linux 5.5 or newer, on x86-64 or arm64, with Perl. */
  fileCalls: 'a member can be stopped at a system call that changes one of its files',
  /** Processes on Linux with the peer protocol of etcd or the reference store, without TLS. */
  messages: 'single Raft messages can be held, dropped or repeated',
  leader: 'the members elect a leader and report it',
  /** Cluster files that define a companion. */
  companion: 'a dependency of the members, such as a database, can be stopped and partitioned',
  rejoin: 'a member can be removed, lose its data, and join the cluster again',
  /** Processes that start together, without `init`, users, companions or a second version. */
  firstStart: 'all members can lose their data, and start again as a new cluster',
  /** The reference store or one version of etcd, as processes. */
  copy: "a cluster can start with a copy of an earlier one's data, at its peer ports",
  compaction: 'old revisions of the whole store may be compacted',
  defragment: 'a member may be asked to defragment its database, and stop responding meanwhile',
  moveLeader: 'the leader may be asked to transfer leadership to another member',
  hash: 'each member may be asked to hash its whole database',
  ownStore: 'this run has exclusive use of the store: its keys, quota and memory',
  /** Processes started with `--target etcd:OLD,NEW`. */
  upgrade: 'members can be started again as another version of the store, with their data',
  /** etcd as processes, without TLS. */
  grpcProxy: "etcd's gRPC proxy can be started in front of a member",
  /** etcd as processes. */
  recovery: 'a new cluster can be started from the data of one member, or from a snapshot',
} as const;

export type Capability = keyof typeof capabilities;

/** Traffic shaping for a link. Omitted fields leave that aspect unchanged. */
export interface LinkShape {
  readonly delayMs?: number;
  /** The delay varies by up to this much, up and down. */
  readonly jitterMs?: number;
  readonly bytesPerSecond?: number;
  /** Fraction of packets to drop, from 0 to 1. `duplicate` and `reorder` are fractions too. */
  readonly loss?: number;
  readonly duplicate?: number;
  readonly reorder?: number;
}

/** Resource limits of a member. Omitted fields are unlimited. */
export interface MemberLimits {
  readonly memoryBytes?: number;
  /** Number of CPUs, e.g. 0.1. */
  readonly cpus?: number;
  readonly diskBytesPerSecond?: number;
}

/** A member's dedicated disk. */
export interface MemberDisk {
  /** Uses up all free space. */
  fill(): Promise<void>;
  /** Frees the space that `fill` used. */
  release(): Promise<void>;
  /** Blocks all writes until `thaw`. */
  freeze(): Promise<void>;
  thaw(): Promise<void>;
  /** Makes every access fail until `replug`. */
  fail(): Promise<void>;
  /** Simulates a power failure: the member dies and loses unsynced data, and the disk recovers. */
  cutPower(): Promise<void>;
  /** Kills the member if it is still running, and repairs a failed disk. */
  replug(): Promise<void>;
}

/** The state of a member's process, as tracked by the target. */
export type MemberState = 'running' | 'paused' | 'down';

/** The current address and state of one member. */
export interface Member {
  readonly name: string;
  /** `http://host:port` of the client API. */
  readonly clientUrl: string;
  /** The additional named ports, on the host of `clientUrl`. Default none. */
  readonly ports?: NamedPorts | undefined;
  /** The process id, if the member has a live local process. */
  readonly pid: number | undefined;
  /** Anonymous memory as the container engine reports it, for a member whose pid we cannot see. */
  readonly reportedMemoryBytes?: number | undefined;
  readonly state: MemberState;
}

/** Why and where a process has panicked. */
export type Panic = Pick<Crash, 'reason' | 'function' | 'line' | 'caller' | 'formerPlace'>;

/** A member, or a process that members depend on, that exited without being stopped by the test. */
export interface UnexpectedExit {
  /** Name of the member or companion process that exited. */
  readonly member: string;
  /** Set if the process is not a member but a dependency of the members, such as a database. */
  readonly isCompanion?: true;
  readonly exitCode: number | null;
  readonly signal: string | null;
  /** The last lines of the process's log. Their secrets are not masked. */
  readonly logTail: string;
  /** What the whole log says of a panic, whose stack may not fit `logTail`. Default: what fits. */
  readonly panic?: Panic | undefined;
  /**
   * Set if the process has not exited, but logged a panic, a data race or a sanitizer's report.
   * `atMs` is on the clock of `performance`. Only a panic leaves the process damaged.
   */
  readonly survived?: { readonly atMs: number; readonly isDamaged: boolean };
}

/** A member's response to Maintenance.Status. */
export interface MemberStatus {
  readonly memberId: bigint;
  /** Absent if the store does not report a cluster id. */
  readonly clusterId?: bigint;
  /** Id of the leader; zero while the member knows no leader. */
  readonly leaderId: bigint;
  /** Set if the member reports that it does not lead, but cannot name the leader. */
  readonly isFollower?: true;
  readonly raftTerm: bigint;
  readonly raftIndex: bigint;
  readonly revision: bigint;
  readonly version: string;
}

export interface ClusterDescription {
  /** A short name for reports: `etcd`, `reference`. */
  readonly target: string;
  /** How the members are run, in words, e.g. the path of the binary. */
  readonly how: string;
  readonly memberCount: number;
  /** Whether the run starts the members in containers. Default false. */
  readonly isInContainers?: boolean;
  /** Whether the run has exclusive use of a cluster that it did not start. Default false. */
  readonly isOwn?: boolean;
  /** Whether the members lack etcd's API, so that only `status` works. Default false. */
  readonly hasOwnApi?: boolean;
}

/** What is known about the flags of a store. */
export interface FlagChoices {
  /** The full help of each program that members may run, if these take etcd's flags. */
  readonly helpTexts: readonly string[];
  /** Whether all those programs accept a flag that their help omits. Default: they do not. */
  readonly accepts?: (flag: string) => boolean;
  /** The flags that the user listed for tests to draw from. */
  readonly listed: readonly string[];
  /** Groups of those flags, of which a member accepts only one. Default none. */
  readonly exclusive?: readonly (readonly string[])[] | undefined;
  /** The flags that every member has anyway. */
  readonly fixed: readonly string[];
}

export interface Cluster {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  /** Why each capability is missing, e.g. `needs root`; no entry if it is never possible. */
  readonly missing?: ReadonlyMap<Capability, string>;
  /** The missing capabilities that the same cluster would have on another machine. */
  readonly machineLacks?: ReadonlySet<Capability> | undefined;
  /** Describes the flags that a test may add. Absent if it may add none. */
  flagChoices?(): FlagChoices;
  /**
   * Starts the members and waits until all of them respond and there is a leader.
   * @throws TargetError if the binary is missing or the members are not ready in time.
   */
  start(signal?: AbortSignal): Promise<RunningCluster>;
}

/** What every client needs: credentials, the latency and, on a live cluster, a request filter. */
export type StoreAccess = Pick<
  EtcdClientOptions,
  'tls' | 'login' | 'rootLogin' | 'gate' | 'healthKey' | 'latency' | 'tap' | 'leavesOut' | 'route'
>;

/** A trait that a row of the conformance table has shown to be broken. */
export interface Flaw {
  /** A trait of requests, or a field of responses, such as `field version`. */
  readonly feature: string;
  /** The title of the row. */
  readonly row: string;
}

/** The keys and lease ids that are reserved for a run in a shared store. */
export interface StorePart {
  /** Prefix of every key. */
  readonly keyPrefix: string;
  /** First of the 2 ** 25 lease ids that the run may use. */
  readonly leaseRoot: bigint;
  /** Signal that is aborted, with the reason, when the run has used up its write budget. */
  readonly spent: AbortSignal;
}

export interface CompanionView {
  readonly name: string;
  readonly state: MemberState;
}

/** Controls the processes that the members depend on, such as a database or a proxy. */
export interface Companions {
  list(): readonly CompanionView[];
  kill(name: string): Promise<void>;
  stop(name: string): Promise<void>;
  start(name: string): Promise<void>;
  pause(name: string): Promise<void>;
  resume(name: string): Promise<void>;
  /** Silently drops all traffic between the named process and the members. */
  cut(name: string): void;
  /** Resets the members' current connections to the named process. */
  breakConnections(name: string): void;
  mendAll(): void;
}

/** Two versions of a store, and which of them each member runs. */
export interface MemberVersions {
  readonly older: string;
  readonly newer: string;
  /** The versions that a member has run, in order. The last is its current or next version. */
  of(name: string): readonly string[];
  /**
   * Sets the version for a stopped member's next start. Returns false and changes nothing for a
   * downgrade after all members were upgraded, which the cluster would reject.
   */
  choose(name: string, version: string): boolean;
}

export interface RunningCluster extends AsyncDisposable {
  /** Client credentials; empty without access control. */
  readonly access: StoreAccess;
  /** What the conformance table has shown to be broken, and tests leave out. Default nothing. */
  readonly flaws?: readonly Flaw[];
  /** Why a request was left out, by the name of its call. Default: none was. */
  readonly leftOut?: ReadonlyMap<string, string>;
  /** The record from which a bug report's script is written. Only processes have one. */
  readonly transcript?: Transcript | undefined;
  /** The keys and lease ids reserved for this run; absent if it owns the whole store. */
  readonly part?: StorePart;
  /** Controls the processes that the members depend on. Needs the capability `companion`. */
  readonly companions?: Companions | undefined;
  /** Controls which version each member runs. Needs the capability `upgrade`. */
  readonly versions?: MemberVersions | undefined;
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  /** Returns the current state of the members, in a fixed order. */
  members(): readonly Member[];
  /** Returns the processes that run beside the members. Faults apply to them by name. */
  helpers?(): readonly Member[];
  /** Describes a member or helper that this run has started. */
  info?(name: string): MemberInfo;
  /** When a member was started while all were down, on the clock of `performance`. */
  readonly coldStartsMs?: readonly number[];
  /** Returns the crashes of members and their companion processes so far, oldest first. */
  unexpectedExits(): readonly UnexpectedExit[];
  /** Forgets those crashes and the survived panics, for a test that starts again. */
  forgetExits?(): void;
  /** Returns the panics and reports after which a member kept running. Needs its log. */
  survivedPanics?(): readonly UnexpectedExit[];
  /** Resolves once `survivedPanics` has every report that a member has begun to log. */
  untilLogsRead?(): Promise<void>;
  /** Queries a member's status. Rejects if it does not respond in time. */
  status(name: string, timeoutMs?: number): Promise<MemberStatus>;
  /** Returns the member that claims leadership in the highest term, if any. */
  leader(timeoutMs?: number): Promise<string | undefined>;
  /** Returns the log file of a member or companion process, if it has one. */
  log(name: string): string | undefined;
  /** Kills the process immediately (SIGKILL). */
  kill(name: string): Promise<void>;
  /**
   * Stops the process gracefully and waits for it to exit. After `limitMs`, it is killed. A number
   * that could be the index of a member is ignored, so that `names.map(cluster.stop)` works.
   */
  stop(name: string, limitMs?: number): Promise<void>;
  /** Restarts a stopped member with its data. Resolves once the process is running. */
  start(name: string): Promise<void>;
  /** Suspends the process (SIGSTOP) and waits until it is suspended. */
  pause(name: string): Promise<void>;
  resume(name: string): Promise<void>;
  /** Drops traffic from `from` to `to`, so that connections hang. Needs `partition`. */
  cut(from: string, to: string): Promise<void>;
  /** Makes traffic from `from` to `to` slow or unreliable, until `mendAll`. */
  shape(from: string, to: string, shape: LinkShape): Promise<void>;
  /** Whether the link's latest cut or shaping affected any traffic; undefined if not observable. */
  wasHit?(from: string, to: string): Promise<boolean | undefined>;
  /** Resets a member's current peer connections. New connections work. */
  breakConnections(name: string): Promise<void>;
  mendAll(): Promise<void>;
  /** The disk of a member; needs the capability `disk`. */
  disk(name: string): MemberDisk;
  /** Returns the disk space that a member's data takes, if this run has started the member. */
  dataBytes?(name: string): Promise<number | undefined>;
  /** Sets the resource limits of a running member. An empty object removes all limits. */
  limit(name: string, limits: MemberLimits): Promise<void>;
  /** Offsets a member's wall clock from the real time. */
  setClock(name: string, offsetMs: number): Promise<void>;
  /** Stops treating the member's exit as a crash, until it restarts or `isAllowed` is false. */
  allowExit(name: string, isAllowed?: boolean): void;
  /** Removes all data of a member that is down. */
  wipe(name: string): Promise<void>;
  /** Starts a member without data as a new member of the running cluster. */
  startAnew(name: string, initialCluster: string): Promise<void>;
  /** Starts a stopped member once with `--force-new-cluster`. Needs the capability `recovery`. */
  forceNewCluster?(name: string): Promise<void>;
  /** Makes the next start of a process use the program and the settings of another cluster. */
  useBuildOf?(name: string, other: Cluster): void;
  /** Returns a member's binary and flags. Needs the capability `recovery`. */
  program?(name: string): { readonly command: string; readonly argv: readonly string[] };
  /** Returns the URL at which other members reach this member. */
  peerUrl(name: string): string;
  /** Returns the path of a member's data directory. Needs the capability `files`. */
  dataDirectory?(name: string): string;
  /**
   * Passes a member's file system calls to `handler`, also after a restart. The returned function
   * ends that, and lets all waiting calls proceed. Needs the capability `fileCalls`.
   */
  interceptFileCalls?(name: string, handler: FileCallHandler): () => void;
  /** Returns why the gate misses some of a member's calls, and its log if it keeps one. */
  gateOf?(
    name: string,
  ):
    | { readonly blindReason: string | undefined; readonly log?: UnsyncedLog | undefined }
    | undefined;
  /**
   * Passes all Raft messages to `handler`, until the returned function is called. Needs the
   * capability `messages`. Without `byIds`, the running members are asked for their ids.
   */
  interceptMessages?(
    handler: MessageHandler,
    byIds?: ReadonlyMap<bigint, string>,
  ): Promise<() => void>;
}

/** Returns the members, followed by the helpers. */
export function membersAndHelpers(cluster: RunningCluster): readonly Member[] {
  return [...cluster.members(), ...(cluster.helpers?.() ?? [])];
}

/** Returns the names of the members and the helpers. */
export function allNames(cluster: RunningCluster): readonly string[] {
  return membersAndHelpers(cluster).map(({ name }) => name);
}

/** Returns why a target does not support the needed capabilities; undefined if it does. */
export function unsupportedReason(
  needs: readonly Capability[],
  { capabilities: supported, missing }: Pick<Cluster, 'capabilities' | 'missing'>,
): string | undefined {
  const unsupported = needs.filter((need) => !supported.has(need));
  if (unsupported.length === 0) return undefined;
  const reasons = unsupported.map(
    (need) => missing?.get(need) ?? `the target does not support ${need}`,
  );
  return [...new Set(reasons)].join(', ');
}

export type TargetErrorCode =
  | 'notFound' // the binary does not exist
  | 'notReady' // the cluster did not become ready within the limit
  | 'noSuchMember'
  | 'wrongState' // e.g. pausing a member that is down
  | 'notCapable' // the target cannot do this at all
  | 'aborted';

/** An operation on a target failed. */
export class TargetError extends Error {
  /** If a cluster did not start: the ends of its logs, which the message quotes too. */
  logs: readonly LogTail[] = [];

  constructor(
    readonly code: TargetErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.name = 'TargetError';
  }
}

/** The machine lacks a permission, a tool or a kernel feature. Only this skips a user's test. */
export class MachineLimit extends TargetError {
  constructor(message: string, options?: ErrorOptions) {
    super('notCapable', message, options);
  }
}

/** A mistake in a test or in its set-up. It fails the test; the message says what to change. */
export class TestMistake extends Error {
  override readonly name = 'TestMistake';
}

export function isTargetError(error: unknown): error is TargetError {
  return error instanceof TargetError;
}

/** Whether the error means that the target does not support the operation. */
export function isNotCapable(error: unknown): error is TargetError {
  return error instanceof TargetError && error.code === 'notCapable';
}

export interface LogTail {
  readonly name: string;
  readonly state: MemberState;
  readonly logFile: string;
  readonly text: string;
}
