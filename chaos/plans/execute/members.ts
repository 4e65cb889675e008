/** The faults and roles of the members in a case, and the steps that change them. */
import { findingKinds } from '../../../models';
import { listed } from '../../../src/base/helpers/words';
import { ROOT } from '../../../src/etcd/kubernetes';
import { update } from '../../../src/etcd/kubernetes/requests';
import type { BuiltState } from '../../../src/base/disk/crashState';
import { Undecided } from '../../stage';
import { snapshotsInstalled } from '../../stage/gauges/snapshotLog';
import { watchForPanic } from '../../cluster/targets/logs/logFiles';
import { pollUntil } from '../../time/wait';
import { injectLasting } from '../faults/inject';
import { lastingFaults, type Healing, type LastingFault } from '../format/faultShapes';
import { kinds } from '../format/kinds';
import type { FaultName, MemberChoice } from '../format/plan';
import type { Role } from '../format/symptoms';
import { CaseFailure, failureOfPanic } from './failure';
import type { Execution } from './execution';

/** A write that changes nothing, but adds an entry to the log of any store. */
export const emptyWrite = update(`${ROOT}absent/a`, 1, '1');
/** More entries than plans allow between two snapshots. */
const SNAPSHOT_ENTRIES = 24;

/** A member may first wait for a successor and then for its clients, several seconds each. */
const STOP_MS = 30_000;

/** A member that starts may first wait for each of its peers, so it gets this much more time. */
export const START_FACTOR = 3;

const noReads = { kind: findingKinds.hang, symptom: 'no-reads' } as const;
const noToken = { kind: kinds.tokens, symptom: 'no-valid-token' } as const;

/** When the progress of the members is judged. */
export interface Moment {
  /** Completes the sentence of a failure, as in `after the faults were healed`. */
  readonly when: string;
  /** Which requests the members get first. Without it and without traffic, nothing is judged. */
  readonly first?: 'writes' | 'reads' | undefined;
  /** Whether a party is still silent, so that a member may yet recover. Default false. */
  readonly isSilent?: boolean;
}

interface Recovery {
  /** `hasShortLog` says that the members keep no entries for slow followers. */
  readonly snapshot?: { readonly hasShortLog: boolean } | undefined;
  readonly first?: Moment['first'];
  /** Runs the healing itself, so that a fault can interrupt it. Default: none does. */
  readonly around?: (heal: () => Promise<void>) => Promise<void>;
}

export class Members {
  readonly roles: Role[];
  readonly faults = new Map<number, FaultName>();
  /** Whether a fault is active under which Raft guarantees progress at no member. */
  isDisturbed = false;
  /** The members that have recovered or joined, the latest last. */
  readonly recovered = new Set<number>();
  /** The member that last got all its state from another one, by a snapshot or by joining. */
  rebuilt: number | undefined;
  /** Judges the members after a fault, before any other request can end a hang. */
  expectProgress: (moment: Moment) => Promise<void> = () => Promise.resolve();
  private firstLeader = 0;
  /** Whether a member has been started, and has not served since. */
  private isStarting = false;

  /** `onInterruption` learns of the members that are about to stop or start. */
  constructor(
    private readonly execution: Execution,
    readonly onInterruption: (names: readonly string[]) => void = () => undefined,
  ) {
    this.roles = execution.names.map(() => 'voter');
  }

  /** Numbers the members from the leader on, so that a plan means the same in every run. */
  async begin(keepsOrder = false): Promise<void> {
    await this.settle();
    if (keepsOrder) return;
    const { capabilities, part } = this.execution.cluster;
    // The endpoints of a live cluster may be proxies, or only some of its members.
    if (this.roles.length === 1 || !capabilities.has('leader') || part !== undefined) return;
    this.firstLeader = await this.leader();
    this.execution.lines.push(`${this.execution.names[this.firstLeader]} leads`);
  }

  withRole(...roles: readonly Role[]): readonly number[] {
    return [...this.roles.keys()].filter((member) => roles.includes(this.roles[member]!));
  }

  isHealthy(member: number): boolean {
    return this.roles[member] === 'voter' && !this.faults.has(member);
  }

  /** The responsive time after which a member that does not serve has failed. */
  get patienceMs(): number {
    return (this.isStarting ? START_FACTOR : 1) * this.execution.patienceMs;
  }

  /** The members that must serve every request: voters without a fault, if they have a quorum. */
  get serving(): readonly number[] {
    if (this.isDisturbed) return [];
    const voters = this.withRole('voter');
    const healthy = voters.filter((member) => !this.faults.has(member));
    const needsQuorum = this.execution.cluster.capabilities.has('leader');
    return needsQuorum && 2 * healthy.length <= voters.length ? [] : healthy;
  }

  /** Returns the member that a plan means, even if it has been removed. */
  async chosen(choice: MemberChoice = 0): Promise<number> {
    if (typeof choice === 'number') return (this.firstLeader + choice) % this.roles.length;
    if (choice === 'recovered') return [...this.recovered].at(-1) ?? this.firstLeader;
    const canAsk = this.serving.length > 1 && this.execution.cluster.capabilities.has('leader');
    return canAsk ? this.leader() : (this.serving[0] ?? this.firstLeader);
  }

  /** Like `chosen`, but takes another member in place of a removed one. */
  async present(choice: MemberChoice | undefined): Promise<number> {
    const member = await this.chosen(choice);
    return this.roles[member] === 'removed' ? this.withRole('voter')[0]! : member;
  }

  /** Waits until each serving member has applied all that was committed before. */
  async settle(): Promise<void> {
    const { execution, patienceMs, serving } = this;
    execution.assertAlive();
    const silence = await execution.firstSilent(serving, patienceMs);
    if (serving.length > 0) this.isStarting = false;
    if (silence === undefined) return;
    const { member, reply, sentMs } = silence;
    const problem = `${execution.names[member]} has a quorum, but serves no read (${reply.error})`;
    const failure = {
      ...('isTokenRejected' in reply ? noToken : noReads),
      expected: 'a response',
      actual: `${problem}, after ${patienceMs / 1_000} s`,
    };
    throw new CaseFailure({ ...failure, needsRepeat: true, isTimeout: true }, sentMs);
  }

  /** Waits a while until each of these members serves a read, or is down. */
  async untilUpOrDown(
    members: readonly number[],
    limitMs = this.execution.patienceMs / 4,
  ): Promise<void> {
    await this.execution.firstSilent(members, limitMs, (member) => this.isDown(member));
  }

  /** Injects a lasting fault into those targets that have none. Returns the crash states. */
  async inject(fault: LastingFault, targets: readonly number[]): Promise<readonly BuiltState[]> {
    const { cluster, names, lines } = this.execution;
    const unharmed = targets.filter((member) => !this.faults.has(member));
    if (unharmed.length === 0) return [];
    const victims = unharmed.map((member) => names[member]!);
    for (const member of unharmed) this.faults.set(member, fault.f);
    this.isDisturbed ||= 'direction' in fault;
    // The line must precede those of the requests that overlap the fault.
    const line = lines.push(`${fault.f} ${this.list(unharmed)}`) - 1;
    if (fault.f === 'stop') return this.stop(unharmed).then(() => []);
    // A member that has crashed meanwhile explains any error.
    const { text, states } = await injectLasting(cluster, fault, victims).finally(() =>
      this.execution.assertAlive(),
    );
    lines[line] = text;
    return states;
  }

  private async stop(members: readonly number[]): Promise<void> {
    const { cluster, names, signal } = this.execution;
    // A member may have exited earlier as its plan allows, for example on a damaged file.
    const logs = members.map((member) => {
      const name = names[member]!;
      return { name, newPanic: watchForPanic(cluster.log(name) ?? '') };
    });
    // The cluster gets a longer limit, so that its SIGKILL cannot pass for a graceful exit.
    const stopping = this.forEach(members, (name) => cluster.stop(name, 2 * STOP_MS));
    let hasExited = false;
    void Promise.allSettled([stopping]).then(() => (hasExited = true));
    if (await pollUntil(() => hasExited, { limitMs: STOP_MS, intervalMs: 10, signal }))
      await stopping;
    for (const { name, newPanic } of logs) {
      const failure = failureOfPanic(name, newPanic(), 'during a graceful stop');
      if (failure !== undefined) throw new CaseFailure(failure);
    }
    if (hasExited) return;
    const actual = `${this.list(members)} had not exited after ${STOP_MS / 1_000} s`;
    const failure = {
      kind: kinds.endlessStop,
      symptom: 'endless-stop',
      expected: 'an exit',
    } as const;
    throw new CaseFailure({ ...failure, actual, needsRepeat: true, isTimeout: true });
  }

  /** Heals all faults, and waits until the members serve. */
  async recover({ snapshot, first, around = (heal) => heal() }: Recovery = {}): Promise<void> {
    const { cluster, names, lines, used } = this.execution;
    const absent = [...this.faults.keys()];
    if (absent.length === 0) return around(() => Promise.resolve());
    const installs = () => absent.map((one) => snapshotsInstalled(cluster, names[one]!));
    const before = snapshot && this.serving.length > 0 ? installs() : undefined;
    if (before !== undefined) await this.dropLog(snapshot!.hasShortLog);
    const line =
      lines.push(`${this.list(absent)} ${absent.length === 1 ? 'comes' : 'come'} back`) - 1;
    try {
      await around(() => this.heal(absent, before !== undefined));
      await this.expectProgress({ when: 'after the faults were healed', first });
      await this.settle();
    } finally {
      const receiver = before && absent[installs().findIndex((count, i) => count !== before[i])];
      if (receiver !== undefined) {
        this.rebuilt = receiver;
        used.add('snapshot');
        lines[line] += ', and gets a snapshot';
      }
    }
  }

  private async heal(absent: readonly number[], needsSnapshot: boolean): Promise<void> {
    const { cluster } = this.execution;
    if (absent.some((member) => this.healingOf(member) === 'mendLinks')) await cluster.mendAll();
    const healings: Record<Healing, (name: string) => unknown> = {
      start: (name) => this.start(name),
      resume: (name) => cluster.resume(name),
      // The old connections would still deliver the entries that they have buffered.
      mendLinks: (name) => needsSnapshot && cluster.breakConnections(name),
    };
    await this.forEach(absent, (name, member) => healings[this.healingOf(member) ?? 'start'](name));
    this.faults.clear();
    this.isDisturbed = false;
    for (const member of absent) this.markRecovered(member);
  }

  /** Starts members that a fault of a step has crashed. */
  async restart(crashed: readonly number[]): Promise<void> {
    if (crashed.length > 0) this.execution.lines.push(`restart ${this.list(crashed)}`);
    await this.forEach(crashed, (name) => this.start(name));
    for (const member of crashed) {
      this.markRecovered(member);
      // The fault may have killed a paused member.
      if (this.healingOf(member) === 'resume') this.faults.delete(member);
    }
    await this.expectProgress({ when: 'after the fault of a step' });
    await this.settle();
  }

  private start(name: string): Promise<void> {
    this.isStarting = true;
    return this.execution.cluster.start(name);
  }

  /** Returns how the fault of a member is healed, if it has one. */
  healingOf(member: number): Healing | undefined {
    const fault = this.faults.get(member);
    return fault && lastingFaults[fault].healedBy;
  }

  isDown(member: number): boolean {
    return this.execution.cluster.members()[member]!.state === 'down';
  }

  /** Returns the number by which a plan means this member. */
  numberOf(member: number): number {
    return (member + this.roles.length - this.firstLeader) % this.roles.length;
  }

  async upgrade(member: number): Promise<void> {
    const { cluster, names, lines } = this.execution;
    const { versions } = cluster;
    if (versions === undefined) throw new Undecided('an upgrade needs a target with two versions');
    await this.recover();
    await this.inject({ f: 'stop' }, [member]);
    lines.push(`switch ${names[member]} to version ${versions.newer}`);
    versions.choose(names[member]!, versions.newer);
    await this.recover();
  }

  markRecovered(member: number): void {
    this.recovered.delete(member);
    this.recovered.add(member);
  }

  /** Makes a serving member the leader. */
  async lead(member: number): Promise<void> {
    const { execution } = this;
    const { client } = execution.sender;
    if (!this.serving.includes(member) || (await this.leader()) === member) return;
    execution.lines.push(`leadership is moved to ${execution.names[member]}`);
    const failure = {
      kind: kinds.broken,
      symptom: 'no-transfer',
      expected: 'a new leader',
    } as const;
    await execution.expect(failure, async () => {
      const status = await execution.ask(member, (options) => client.status(options));
      const leader = await this.leader();
      if (leader === member) return undefined;
      if (status.type !== 'served') return status.error;
      const id = status.value.header?.memberId ?? 0n;
      const reply = await execution.ask(leader, (options) => client.moveLeader(id, options));
      return reply.type === 'served' ? undefined : `MoveLeader fails (${reply.error})`;
    });
    await this.settle();
  }

  async leader(): Promise<number> {
    const { execution } = this;
    let leader = -1;
    await execution.waitFor(async () => {
      const claims = await Promise.all(
        this.serving.map(async (member) => {
          const reply = await execution.ask(member, (options) =>
            execution.sender.client.status(options),
          );
          const leads =
            reply.type === 'served' && reply.value.leader === reply.value.header?.memberId;
          return leads ? [member] : [];
        }),
      );
      [leader = -1] = claims.flat();
      return claims.flat().length === 1 ? undefined : 'no single member reports that it leads';
    });
    return leader;
  }

  async appendEntry(): Promise<void> {
    await this.execution.send(this.serving[0]!, emptyWrite);
  }

  /** Makes the serving members take a snapshot, and forget the entries before it. */
  private async dropLog(hasShortLog: boolean): Promise<void> {
    const { execution, serving } = this;
    const { cluster, lines } = execution;
    lines.push(`${SNAPSHOT_ENTRIES} transactions that change nothing`);
    // Members take a snapshot only between two batches of entries.
    for (let i = 0; i < SNAPSHOT_ENTRIES; i += 4)
      await Promise.all(Array.from({ length: 4 }, () => this.appendEntry()));
    if (hasShortLog) return;
    lines.push(`kill and restart ${this.list(serving)}, so that the log begins at the snapshot`);
    await this.settle();
    execution.assertAlive();
    await this.forEach(serving, (name) => cluster.kill(name));
    await this.forEach(serving, (name) => this.start(name));
    await this.settle();
  }

  /** Acts on members at once. A member that has crashed meanwhile explains any error. */
  private async forEach(
    members: readonly number[],
    act: (name: string, member: number) => unknown,
  ): Promise<void> {
    this.onInterruption(members.map((member) => this.execution.names[member]!));
    const acts = members.map(async (member) => await act(this.execution.names[member]!, member));
    const failure = (await Promise.allSettled(acts)).find((one) => one.status === 'rejected');
    this.execution.assertAlive();
    if (failure !== undefined) throw failure.reason;
  }

  private list(members: readonly number[]): string {
    return listed(members.map((member) => this.execution.names[member]!).sort());
  }
}
