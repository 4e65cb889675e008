/** Base class of running process and container clusters. Disposal is idempotent. */
import { Latency } from '../../src/client';
import type { MemberInfo, NamedPorts } from '../addresses';
import { MemberProbe } from './memberProbe';
import {
  TargetError,
  type Capability,
  type ClusterDescription,
  type LinkShape,
  type Member,
  type MemberDisk,
  type MemberLimits,
  type MemberStatus,
  type RunningCluster,
  type StoreAccess,
  type UnexpectedExit,
  type LogTail,
} from '../target';
import { pause, WaitTimeout, waitFor } from '../wait';
import { exitReason, lastLine } from './exitReason';
import { leaderAmong } from './leader';
import { fileTail } from './memberProcess';
import type { MemberUnit } from './memberUnit';
import { LeaderClaims, memberAddressOf, statusProbeOf } from './customStore';
import type { CustomApi, StatusProbe } from './customStore';
import type { MemberSetup } from './memberSetup';

/** A member with its addresses, log file, and process or container. */
export interface PlacedMember<Unit extends MemberUnit> {
  readonly name: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly logFile: string;
  readonly unit: Unit;
  /** The member's dedicated disk, if it has one. */
  readonly disk?: MemberDisk | undefined;
  /** The named ports at which a test reaches the member. Default none. */
  readonly ports?: NamedPorts;
  /** The data directory, if it is on this machine. */
  readonly dataDirectory?: string;
  /** The addresses that the member was given. Default: it was given none. */
  readonly setup?: Pick<MemberSetup, 'index' | 'peers' | 'helpers'>;
  /** The readiness probe of a helper. Default: it is ready while it runs. */
  readonly ready?: ((helper: MemberInfo) => unknown) | undefined;
  /** Initializes the cluster through this member. Only the first member's function is called. */
  readonly init?: ((member: MemberInfo) => unknown) | undefined;
}

/** A process whose crash counts as a crash of the store. */
export type LoggedUnit = Pick<PlacedMember<MemberUnit>, 'name' | 'logFile' | 'unit'>;

export interface ClusterParts<Placed> {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  readonly members: readonly Placed[];
  /** The processes that run beside the members and get no clients. Default none. */
  readonly helpers?: readonly Placed[];
  /** The processes that the members depend on, such as a database. Default none. */
  readonly companionUnits?: readonly LoggedUnit[];
  /** Client credentials. Default none. */
  readonly access?: StoreAccess;
  /** How to probe members that lack etcd's API. Default: members speak etcd's API. */
  readonly api?: CustomApi | undefined;
  /** Removes temporary resources after all members have stopped. */
  readonly cleanUp: () => Promise<void>;
}

const LOG_TAIL_BYTES = 2_048;
const EXIT_POLL_MS = 100;

export abstract class RunningMembers<
  Unit extends MemberUnit,
  Placed extends PlacedMember<Unit>,
> implements RunningCluster {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  readonly access: StoreAccess;
  readonly coldStartsMs: number[] = [];
  /** The members, followed by the helpers. */
  protected readonly placed: readonly Placed[];
  private readonly probes: ReadonlyMap<string, StatusProbe>;
  /** Exits in the order they were first seen, so that callers can pick out the new ones. */
  private readonly exits = new Map<UnexpectedExit, UnexpectedExit>();
  private disposal: Promise<void> | undefined;

  constructor(protected readonly parts: ClusterParts<Placed>) {
    this.description = parts.description;
    this.capabilities = parts.capabilities;
    const access = { ...parts.access, latency: new Latency() };
    this.access = access;
    const { api, members, helpers = [] } = parts;
    this.placed = [...members, ...helpers];
    const claims = new LeaderClaims();
    const probe = (member: Placed): StatusProbe => {
      const { name, clientUrl, unit, ready = () => unit.state === 'running' } = member;
      if (helpers.includes(member)) return statusProbeOf({ ready }, this.info(name));
      return api ? statusProbeOf(api, this.info(name), claims) : new MemberProbe(clientUrl, access);
    };
    this.probes = new Map(this.placed.map((member) => [member.name, probe(member)]));
  }

  abstract cut(from: string, to: string): Promise<void>;
  abstract shape(from: string, to: string, shape: LinkShape): Promise<void>;
  abstract breakConnections(name: string): Promise<void>;
  abstract mendAll(): Promise<void>;
  abstract limit(name: string, limits: MemberLimits): Promise<void>;
  abstract setClock(name: string, offsetMs: number): Promise<void>;
  abstract wipe(name: string): Promise<void>;
  abstract startAnew(name: string, initialCluster: string): Promise<void>;
  /** Stops all members and releases this process's resources for them. */
  protected abstract stopAll(): Promise<void>;

  members(): readonly Member[] {
    return this.parts.members.map(currentState);
  }

  helpers(): readonly Member[] {
    return this.parts.helpers?.map(currentState) ?? [];
  }

  info(name: string): MemberInfo {
    const member = this.memberNamed(name);
    const { index = this.placed.indexOf(member), peers = [], helpers = [] } = member.setup ?? {};
    const members = this.parts.members.map(memberAddressOf);
    const { dataDirectory } = member;
    return { ...memberAddressOf(member), index, members, peers, helpers, dataDirectory };
  }

  unexpectedExits(): readonly UnexpectedExit[] {
    const { companionUnits = [] } = this.parts;
    const exitsOf = (all: readonly LoggedUnit[]) => all.flatMap(({ unit }) => unit.unexpectedExits);
    // List crashes of companion processes first, since they often cause a member's exit.
    for (const exit of exitsOf(companionUnits)) {
      if (!this.exits.has(exit)) this.exits.set(exit, { ...exit, isCompanion: true });
    }
    for (const exit of exitsOf(this.placed)) this.exits.set(exit, exit);
    return [...this.exits.values()];
  }

  status(name: string, timeoutMs?: number): Promise<MemberStatus> {
    const probe = this.probes.get(name);
    return probe ? probe.status(timeoutMs) : Promise.reject(noSuchMember(name));
  }

  leader(timeoutMs?: number): Promise<string | undefined> {
    return leaderAmong(this, timeoutMs);
  }

  log(name: string): string {
    const companion = this.parts.companionUnits?.find((unit) => unit.name === name);
    return (companion ?? this.memberNamed(name)).logFile;
  }

  peerUrl(name: string): string {
    return this.memberNamed(name).peerUrl;
  }

  async kill(name: string): Promise<void> {
    await this.memberNamed(name).unit.kill();
  }

  async stop(name: string): Promise<void> {
    await this.memberNamed(name).unit.stop();
  }

  async start(name: string): Promise<void> {
    // A test that timed out may still be running, and must not start a member that would leak.
    if (this.disposal) throw new TargetError('wrongState', `cannot start ${name}: cluster closed`);
    if (this.members().every(({ state }) => state === 'down'))
      this.coldStartsMs.push(performance.now());
    await this.memberNamed(name).unit.start();
  }

  async pause(name: string): Promise<void> {
    await this.memberNamed(name).unit.pause();
  }

  async resume(name: string): Promise<void> {
    await this.memberNamed(name).unit.resume();
  }

  disk(name: string): MemberDisk {
    const { disk } = this.memberNamed(name);
    if (!disk) throw this.notCapable('dedicated member disks');
    return disk;
  }

  allowExit(name: string, isAllowed = true): void {
    this.memberNamed(name).unit.allowExit(isAllowed);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.disposal ??= this.dispose();
    return this.disposal;
  }

  /** Starts all members and helpers. Throws the first error once all starts have settled. */
  async startAll(): Promise<void> {
    const startPromises = this.placed.map(({ unit }) => unit.start());
    for (const outcome of await Promise.allSettled(startPromises)) {
      if (outcome.status === 'rejected') throw outcome.reason;
    }
  }

  /** Starts each member after the previous one responds, and then the helpers. */
  async startOneByOne(limitMs: number, signal: AbortSignal | undefined): Promise<void> {
    for (const { name, unit } of this.parts.members) {
      await unit.start();
      await this.untilUp(name, limitMs, signal);
    }
    for (const { unit } of this.parts.helpers ?? []) await unit.start();
  }

  /** Runs `init`, if there is one, once all members respond. It is retried while it throws. */
  async initialize(limitMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { members } = this.parts;
    const { name, init } = members[0]!;
    if (init === undefined) return;
    for (const member of members) await this.untilUp(member.name, limitMs, signal);
    const attempt = (): Promise<unknown> => Promise.resolve(init(this.info(name)));
    await this.retryDuringStart('`init` to succeed', attempt, limitMs, signal);
  }

  /** Throws if any process has crashed during startup, as the cluster will never be ready. */
  assertNoneExited(): void {
    const exit = this.unexpectedExits()[0];
    if (!exit) return;
    const status = exit.signal === null ? `exit code ${exit.exitCode}` : exit.signal;
    const reason = exitReason(exit.logTail) ?? lastLine(exit.logTail);
    const message = `${exit.member} exited during startup (${status})${reason && `: ${reason}`}`;
    throw new TargetError('notReady', message);
  }

  /** Returns the last lines of every log, for an error message. */
  logTails(): readonly LogTail[] {
    return [...this.placed, ...(this.parts.companionUnits ?? [])].map(({ name, logFile, unit }) => {
      return {
        name,
        logFile,
        state: unit.state,
        text: fileTail(logFile, LOG_TAIL_BYTES).trimEnd(),
      };
    });
  }

  protected memberNamed(name: string): Placed {
    const member = this.placed.find((candidate) => candidate.name === name);
    if (!member) throw noSuchMember(name);
    return member;
  }

  protected notCapable(feature: string): TargetError {
    const { target, how: status } = this.description;
    return new TargetError('notCapable', `${target} (${status}) has no ${feature} here`);
  }

  protected closeProbes(): void {
    for (const probe of this.probes.values()) probe.close();
  }

  /** Waits until a member responds. It is not asked for the leader, as there may be none yet. */
  private untilUp(name: string, limitMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { api } = this.parts;
    const probe = api
      ? statusProbeOf({ ready: api.ready }, this.info(name))
      : this.probes.get(name);
    return this.retryDuringStart(`${name} to respond`, () => probe!.status(500), limitMs, signal);
  }

  private async retryDuringStart(
    what: string,
    work: () => Promise<unknown>,
    limitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const attempt = async (): Promise<true> => {
      this.assertNoneExited();
      // `init` may wait for a member that exits meanwhile.
      const working = work().then(() => true);
      const endMs = performance.now() + limitMs;
      while (!(await Promise.race([working, pause(EXIT_POLL_MS)]))) {
        this.assertNoneExited();
        signal?.throwIfAborted();
        if (performance.now() > endMs) throw new WaitTimeout('it to return', limitMs);
      }
      return true;
    };
    const isFinal = (error: unknown): boolean => error instanceof TargetError;
    try {
      await waitFor(attempt, { what, limitMs, intervalMs: 100, signal, isFinal });
    } catch (error) {
      if (!(error instanceof WaitTimeout)) throw error;
      throw new WaitTimeout(`${what}: ${String(error.cause)}`, limitMs, { cause: error.cause });
    }
  }

  private async dispose(): Promise<void> {
    this.closeProbes();
    await this.stopAll();
    await this.parts.cleanUp();
  }
}

function currentState({ name, clientUrl, ports, unit }: PlacedMember<MemberUnit>): Member {
  return {
    name,
    clientUrl,
    ports,
    state: unit.state,
    reportedMemoryBytes: unit.reportedMemoryBytes,
    // `pid` is lazy, because it reads /proc and `members()` may be called for every request.
    get pid() {
      return unit.pid;
    },
  };
}

export function noSuchMember(name: string): TargetError {
  return new TargetError('noSuchMember', `there is no member called ${name}`);
}
