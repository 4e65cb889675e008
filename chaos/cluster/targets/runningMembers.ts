/** Base class of all running clusters. Disposal is idempotent. */
import { statSync } from 'node:fs';

import { ResponsiveTime } from '../../time/clock';
import { Latency } from '../../../src/etcd/client';
import { LeaderRoute } from '../../../src/etcd/client/leaderRoute';
import { HEALTH_KEY } from '../../../src/etcd/kubernetes';
import type { MemberInfo, NamedPorts } from './addresses';
import { MemberProbe } from './memberProbe';
import {
  isTargetError,
  TargetError,
  type Capability,
  type ClusterDescription,
  type LinkShape,
  type LogTail,
  type Member,
  type MemberDisk,
  type MemberLimits,
  type MemberStatus,
  type RunningCluster,
  type StoreAccess,
  type UnexpectedExit,
} from './target';
import { pause, settleAll, waitFor, WaitTimeout, type WaitOptions } from '../../time/wait';
import type { RunningCompanions } from './clusterFile/companions';
import { fatalLineIn, whyExited } from './logs/exitReason';
import { maskLog } from './logs/logFiles';
import { fileTail } from './processes/memberProcess';
import { UnitGroup, type MemberUnit, type UnitAction } from './memberUnit';
import {
  LeaderClaims,
  memberAddressOf,
  statusProbeOf,
  type CustomApi,
  type StatusProbe,
} from './customStore';
import type { MemberSetup } from './memberSetup';
import { SETTLE_MS } from './logs/survivedPanics';

/** A member with its addresses, and its process or container. */
export interface PlacedMember<Unit extends MemberUnit = MemberUnit> {
  readonly name: string;
  readonly clientUrl: string;
  readonly peerUrl?: string;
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

/** Bounds each wait during the start of a cluster. */
export type StartWait = Pick<WaitOptions, 'limitMs' | 'signal'>;

export interface ClusterParts<Placed> {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  /** The members, followed by the helpers. */
  readonly placed: readonly Placed[];
  /** The processes that the members depend on, such as a database. Default none. */
  readonly companions?: RunningCompanions | undefined;
  /** Client credentials. Default none. */
  readonly access?: StoreAccess;
  /** How to probe members that lack etcd's API. Default: members speak etcd's API. */
  readonly api?: CustomApi | undefined;
  /** Removes temporary resources after all members have stopped. */
  readonly cleanUp?: () => Promise<void>;
}

const LOG_TAIL_BYTES = 2_048;
const EXIT_POLL_MS = 100;
const STUCK_MS = 5_000;

export abstract class RunningMembers<Placed extends PlacedMember = PlacedMember>
  extends UnitGroup
  implements RunningCluster
{
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  readonly access: StoreAccess;
  readonly coldStartsMs: number[] = [];
  /** The members without the helpers. */
  private readonly storeMembers: readonly Placed[];
  private readonly probes: ReadonlyMap<string, StatusProbe>;
  /** Exits in the order they were first seen, so that callers can pick out the new ones. */
  private readonly exits = new Map<UnexpectedExit, UnexpectedExit>();
  /** An earlier attempt to start the cluster may have left its error in a log. */
  private readonly earlierLogBytes: ReadonlyMap<string, number>;
  private readonly lastLogs = new Map<string, { log: string; sinceMs: number }>();
  private disposal: Promise<void> | undefined;

  constructor(protected readonly parts: ClusterParts<Placed>) {
    super();
    this.description = parts.description;
    this.capabilities = parts.capabilities;
    // Kubernetes reads this key too, so a store that serves only its requests accepts it.
    const access = { latency: new Latency(), healthKey: HEALTH_KEY, ...parts.access };
    this.access = { route: new LeaderRoute(), ...access };
    const { api, placed } = parts;
    this.storeMembers = placed.slice(0, this.description.memberCount);
    this.earlierLogBytes = new Map(placed.map(({ name, unit }) => [name, sizeOf(unit.logFile)]));
    const claims = new LeaderClaims();
    const probe = (member: Placed): StatusProbe => {
      const { name, clientUrl, unit, ready = () => unit.state === 'running' } = member;
      if (!this.storeMembers.includes(member)) return statusProbeOf({ ready }, this.info(name));
      return api ? statusProbeOf(api, this.info(name), claims) : new MemberProbe(clientUrl, access);
    };
    this.probes = new Map(placed.map((member) => [member.name, probe(member)]));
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
    return this.storeMembers.map(currentState);
  }

  helpers(): readonly Member[] {
    return this.parts.placed.slice(this.storeMembers.length).map(currentState);
  }

  info(name: string): MemberInfo {
    const member = this.memberNamed(name);
    const { dataDirectory, setup } = member;
    const { index = this.parts.placed.indexOf(member), peers = [], helpers = [] } = setup ?? {};
    const members = this.storeMembers.map(memberAddressOf);
    return { ...memberAddressOf(member), index, members, peers, helpers, dataDirectory };
  }

  unexpectedExits(): readonly UnexpectedExit[] {
    const { companions, placed } = this.parts;
    // List crashes of companion processes first, since they often cause a member's exit.
    for (const exit of companions?.units.flatMap((unit) => unit.unexpectedExits) ?? []) {
      if (!this.exits.has(exit)) this.exits.set(exit, { ...exit, isCompanion: true });
    }
    for (const exit of placed.flatMap(({ unit }) => unit.unexpectedExits))
      this.exits.set(exit, exit);
    return [...this.exits.values()];
  }

  forgetExits(): void {
    this.exits.clear();
    for (const { unit } of this.parts.placed) {
      unit.unexpectedExits.length = 0;
      unit.survivedPanics?.forget();
    }
  }

  async untilLogsRead(): Promise<void> {
    this.survivedPanics();
    if (this.parts.placed.some(({ unit }) => unit.survivedPanics?.isSettling))
      await pause(SETTLE_MS + 10);
  }

  survivedPanics(): readonly UnexpectedExit[] {
    return this.parts.placed.flatMap(({ unit }) => unit.survivedPanics?.poll() ?? []);
  }

  status(name: string, timeoutMs?: number): Promise<MemberStatus> {
    const probe = this.probes.get(name);
    return probe ? probe.status(timeoutMs) : Promise.reject(noSuchMember(name));
  }

  leader(timeoutMs?: number): Promise<string | undefined> {
    return leaderAmong(this, timeoutMs);
  }

  log(name: string): string | undefined {
    const companion = this.parts.companions?.units.find((unit) => unit.name === name);
    return (companion ?? this.memberNamed(name).unit).logFile;
  }

  peerUrl(name: string): string {
    return this.memberNamed(name).peerUrl ?? this.lack('known peer URLs');
  }

  disk(name: string): MemberDisk {
    return this.memberNamed(name).disk ?? this.lack('dedicated member disks');
  }

  allowExit(name: string, isAllowed = true): void {
    this.memberNamed(name).unit.allowExit(isAllowed);
  }

  [Symbol.asyncDispose](): Promise<void> {
    const { placed, cleanUp } = this.parts;
    this.disposal ??= this.stopAll()
      .then(cleanUp)
      .finally(() => placed.forEach(({ unit }) => maskLog(unit.logFile)));
    return this.disposal;
  }

  /**
   * Starts all members and helpers; with `oneByOne`, each member after the previous one responds.
   * Then it runs `init`, if there is one, once all members respond, and again while it throws.
   */
  async startAll(wait: StartWait, oneByOne = false): Promise<void> {
    const { storeMembers, parts } = this;
    if (oneByOne) {
      for (const member of parts.placed) {
        await member.unit.start();
        if (storeMembers.includes(member)) await this.untilUp(member.name, wait);
      }
    } else await settleAll(parts.placed.map(({ unit }) => unit.start()));
    const { name, init } = storeMembers[0]!;
    if (init === undefined) return;
    for (const member of storeMembers) await this.untilUp(member.name, wait);
    await this.retry('`init` to succeed', () => init(this.info(name)), wait);
  }

  /** Throws if any process has crashed during startup, as the cluster will never be ready. */
  assertNoneExited(): void {
    const exit = this.unexpectedExits()[0];
    if (!exit) return;
    const status = exit.signal === null ? `exit code ${exit.exitCode}` : exit.signal;
    const reason = whyExited(exit.logTail, exit.panic);
    const message = `${exit.member} exited during startup (${status})${reason && `: ${reason}`}`;
    throw new TargetError('notReady', message);
  }

  /**
   * Throws if a member that does not respond has logged a fatal error, and then nothing for a
   * while. One of its threads may have failed, while the others keep the process alive.
   */
  assertNotStuck(name: string): void {
    const file = this.log(name) ?? '';
    const newBytes = sizeOf(file) - (this.earlierLogBytes.get(name) ?? 0);
    const log = newBytes > 0 ? fileTail(file, Math.min(newBytes, LOG_TAIL_BYTES)) : '';
    const line = fatalLineIn(log);
    const last = this.lastLogs.get(name);
    if (last?.log !== log) this.lastLogs.set(name, { log, sinceMs: performance.now() });
    else if (line !== undefined && performance.now() - last.sinceMs > STUCK_MS)
      throw new TargetError('notReady', `${name} runs, but does not respond after: ${line}`);
  }

  /** Returns the last lines of every log, for an error message. */
  logTails(): readonly LogTail[] {
    const { placed, companions } = this.parts;
    const units = [...placed.map(({ unit }) => unit), ...(companions?.units ?? [])];
    return units.map(({ name, logFile = '', state }) => {
      return { name, logFile, state, text: fileTail(logFile, LOG_TAIL_BYTES).trimEnd() };
    });
  }

  protected async act(name: string, action: UnitAction, limitMs?: number): Promise<void> {
    // A test that timed out may still be running, and must not start a member that would leak.
    if (action === 'start' && this.disposal)
      throw new TargetError('wrongState', `cannot start ${name}: cluster closed`);
    if (action === 'start' && this.members().every(({ state }) => state === 'down'))
      this.coldStartsMs.push(performance.now());
    const { unit } = this.memberNamed(name);
    // `names.map(cluster.stop)` passes the index of each name, which must not cut the stop short.
    const isLimit = limitMs !== undefined && limitMs >= this.parts.placed.length;
    await (action === 'stop' && isLimit ? unit.stop(limitMs) : unit[action]());
  }

  protected memberNamed(name: string): Placed {
    const member = this.parts.placed.find((candidate) => candidate.name === name);
    if (!member) throw noSuchMember(name);
    return member;
  }

  protected lack(feature: string): never {
    const { target, how } = this.description;
    throw new TargetError('notCapable', `${target} (${how}) has no ${feature} here`);
  }

  /** Like `lack`, as a rejection. */
  protected reject(feature: string): Promise<never> {
    return Promise.resolve().then(() => this.lack(feature));
  }

  protected closeProbes(): void {
    for (const probe of this.probes.values()) probe[Symbol.dispose]?.();
  }

  /** Waits until a member responds. It is not asked for the leader, as there may be none yet. */
  private untilUp(name: string, wait: StartWait): Promise<void> {
    const { api } = this.parts;
    const probe = api
      ? statusProbeOf({ ready: api.ready }, this.info(name))
      : this.probes.get(name);
    const ask = (): Promise<unknown> =>
      probe!.status(500).catch((error: Error) => {
        this.assertNotStuck(name);
        throw error;
      });
    return this.retry(`${name} to respond`, ask, wait);
  }

  private async retry(what: string, work: () => unknown, wait: StartWait): Promise<void> {
    const { limitMs, signal } = wait;
    const attempt = async (): Promise<true> => {
      this.assertNoneExited();
      // `init` may wait for a member that exits meanwhile.
      const working = Promise.resolve(work()).then(() => true);
      using time = new ResponsiveTime();
      while (!(await Promise.race([working, pause(EXIT_POLL_MS)]))) {
        this.assertNoneExited();
        signal?.throwIfAborted();
        if (time.hasReached(limitMs)) throw new WaitTimeout('it to return', limitMs);
      }
      return true;
    };
    try {
      await waitFor(attempt, { what, limitMs, intervalMs: 100, signal, isFinal: isTargetError });
    } catch (error) {
      if (!(error instanceof WaitTimeout)) throw error;
      throw new WaitTimeout(`${what}: ${String(error.cause)}`, limitMs, { cause: error.cause });
    }
  }
}

function sizeOf(file: string | undefined): number {
  return file ? (statSync(file, { throwIfNoEntry: false })?.size ?? 0) : 0;
}

function currentState({ name, clientUrl, ports, unit }: PlacedMember): Member {
  return {
    name,
    clientUrl,
    ports,
    state: unit.state,
    reportedMemoryBytes: unit.engineMemory?.bytes,
    // `pid` is lazy, because it reads /proc and `members()` may be called for every request.
    get pid() {
      return unit.pid;
    },
  };
}

export function noSuchMember(name: string): TargetError {
  return new TargetError('noSuchMember', `there is no member called ${name}`);
}

/**
 * Returns the name of the leader. A partitioned old leader still claims to lead for a while, so the
 * highest term wins or, in a store without terms, the claim with most support.
 */
export async function leaderAmong(
  cluster: Pick<RunningCluster, 'members' | 'status'>,
  timeoutMs?: number,
): Promise<string | undefined> {
  const names = cluster
    .members()
    .filter(({ state }) => state === 'running')
    .map(({ name }) => name);
  const results = await Promise.allSettled(names.map((name) => cluster.status(name, timeoutMs)));
  const statuses = results.flatMap((result, i) =>
    result.status === 'fulfilled' ? [{ ...result.value, name: names[i]! }] : [],
  );
  const votesFor = ({ memberId }: MemberStatus): number =>
    statuses.filter(({ leaderId }) => leaderId === memberId).length;
  const claims = statuses.filter(
    ({ memberId, leaderId }) => memberId !== 0n && leaderId === memberId,
  );
  return claims.sort((a, b) => Number(b.raftTerm - a.raftTerm) || votesFor(b) - votesFor(a))[0]
    ?.name;
}
