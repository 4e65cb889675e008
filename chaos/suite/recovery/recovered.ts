/** Checks a recovered cluster: at once, after a restart, and at a member that joins it. */
import type { FindingKind } from '../../../models';
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { AlarmRequest_AlarmAction as AlarmAction, ClusterService } from '../../../src/api';
import { Undecided, type FailVerdict, type Stage } from '../../stage';
import { hasLostPort } from '../../targets/exitReason';
import { endOfLog } from '../../targets/memberProcess';
import { caseFailure, type Mismatch } from '../cases';
import { PASSWORD } from '../permissions/calls';
import { STALL_SECONDS, stalls } from '../stalls';
import {
  alarmCall,
  LEASE,
  LEASED_KEY,
  listed,
  readContents,
  servedOrRejected,
  type Access,
  type Aspect,
  type Contents,
} from './contents';

export interface Recovery {
  /** Completes the title "... after ...". */
  readonly what: string;
  /** The members of the new cluster, and a former member that joins it later. */
  readonly members: readonly string[];
  readonly joiner: string | undefined;
  readonly before: Contents;
  readonly compacted: number;
  readonly revisionMin: number;
  /** The alarm that must remain. Those of members that are gone may remain or be dropped. */
  readonly ownAlarm?: string;
  /** What reads of old revisions return, if the recovery changes that. */
  readonly history?: string;
}

export const SNAPSHOT_COUNT = 50;
const JOIN_ATTEMPTS_MAX = 3;

const problems = {
  members: ['outage', 'The member list was wrong'],
  data: ['data', 'Keys were lost or changed'],
  history: ['reads', 'Reads of earlier revisions were wrong'],
  revision: ['reads', 'The revision was too low'],
  leases: ['locks', 'Leases were lost or changed'],
  users: ['access', 'Users or their permissions were wrong'],
  alarms: ['api', 'Alarms were wrong'],
  start: ['outage', 'The cluster served no requests'],
  join: ['outage', 'A new member could not join'],
} as const satisfies Record<string, readonly [FindingKind['category'], string]>;

export class RecoveredCluster {
  /** The first failure of each kind. */
  readonly failures = new Map<keyof typeof problems, FailVerdict | undefined>();
  comparisons = 0;
  private members: readonly string[];
  /** The expected alarms; unknown until they have been read once. */
  private alarms: string | undefined;

  constructor(
    private readonly stage: Stage,
    private readonly recovery: Recovery,
  ) {
    this.members = recovery.members;
  }

  async check(): Promise<void> {
    const { stage, recovery } = this;
    let access = await this.compareAll('after the recovery');
    if (access === undefined) return;
    // These entries change nothing, so the restart begins from a snapshot with no write behind it.
    for (let i = 0; i <= SNAPSHOT_COUNT; i += 1) await alarmCall(stage, access, AlarmAction.GET);
    await stage.restart(this.members, 'kill');
    access = await this.compareAll('after another restart');
    if (access === undefined) return;
    await this.disarm(access);
    const { joiner } = recovery;
    if (joiner !== undefined && !this.failures.has('members')) {
      if (!(await this.join(joiner, access))) return;
      this.members = [...this.members, joiner];
    }
    access = await this.compareAll('in the end');
    if (access !== undefined) await this.revokeLease(access);
  }

  private report(problem: keyof typeof problems, mismatch: Mismatch): void {
    if (this.failures.has(problem)) return;
    const [category, title] = problems[problem];
    const kind = {
      kind: `recovered-${problem}`,
      category,
      failureTitle: `${title} after ${this.recovery.what}`,
    };
    this.failures.set(problem, caseFailure(kind, mismatch));
  }

  /** Compares each member with the old cluster. Returns access to the last, if all respond. */
  private async compareAll(when: string): Promise<Access | undefined> {
    const { stage, recovery } = this;
    let access: Access | undefined;
    for (const name of this.members) {
      access = await this.login(name, when);
      if (access === undefined) return undefined;
      const options = access;
      const step = await stage.retried(() => stage.client.range({ key: LEASED_KEY }, options));
      if (step.revision < recovery.revisionMin) {
        const expected = `at least ${recovery.revisionMin}`;
        this.report('revision', { actual: `revision ${step.revision} ${when}`, expected, step });
      }
      const contents = await readContents(stage, access, recovery.compacted);
      this.alarms ??= this.remainingAlarms(contents.alarms.items);
      const changed = {
        members: listed(this.members),
        alarms: this.alarms,
        history: recovery.history,
      };
      for (const aspect of Object.keys(contents) as Aspect[]) {
        const { text, step: read } = contents[aspect];
        const expected =
          (changed as Partial<Record<Aspect, string>>)[aspect] ?? recovery.before[aspect].text;
        if (text !== expected)
          this.report(aspect, { actual: `${text} ${when}`, expected, step: read });
      }
      this.comparisons += 1;
    }
    return access;
  }

  private remainingAlarms(actual: readonly string[] = []): string {
    const { before, ownAlarm } = this.recovery;
    const old = before.alarms.items ?? [];
    return listed(old.filter((alarm) => alarm === ownAlarm || actual.includes(alarm)));
  }

  /** Logs in as root, which needs a leader. Returns undefined after reporting a failure. */
  private async login(name: string, when: string): Promise<Access | undefined> {
    const { stage } = this;
    const endpoint = stage.names.indexOf(name);
    const root = { name: ROOT_ROLE, password: PASSWORD };
    const send = () => stage.client.authenticate(root, { endpoint });
    const login = servedOrRejected(stage, send, /authentication/);
    // etcd responds to nothing before it has a leader, so only our own speed shows the load.
    const ping = () => Promise.resolve(stage.running.includes(name));
    if (await stalls(stage, login, { count: () => 0, ping })) {
      const actual = `${name} served no login for ${STALL_SECONDS} s ${when}`;
      this.report('start', { actual, expected: 'a cluster with a leader' });
      return undefined;
    }
    const step = await login;
    if (step.type === 'ok') return { endpoint, token: step.value };
    this.report('users', { actual: `root cannot log in ${when}`, expected: 'a token', step });
    return undefined;
  }

  /** Checks that writes are rejected exactly while an alarm is listed, and disarms all alarms. */
  private async disarm(access: Access): Promise<void> {
    const { stage } = this;
    const checkWrite = async (expected: string): Promise<void> => {
      const put = () => stage.client.put({ key: 'probe', value: '1' }, access);
      const step = await servedOrRejected(stage, put, /space exceeded/);
      const actual = step.type === 'ok' ? 'accepted' : 'rejected';
      if (actual === expected) return;
      this.report('alarms', { actual: `${actual} with alarms: ${this.alarms}`, expected, step });
    };
    const { alarms } = (await alarmCall(stage, access, AlarmAction.GET)).value;
    await checkWrite(alarms.length > 0 ? 'rejected' : 'accepted');
    for (const { memberID } of alarms)
      await alarmCall(stage, access, AlarmAction.DEACTIVATE, memberID);
    this.alarms = listed([]);
    await checkWrite('accepted');
  }

  /** Adds an empty member as a learner, and promotes it. Returns false after a failure. */
  private async join(name: string, access: Access): Promise<boolean> {
    const { stage } = this;
    const { client, cluster } = stage;
    const url = cluster.peerUrl(name);
    const find = async () =>
      (await stage.retried(() => client.memberList({}, access))).value.members.find(
        ({ peerURLs }) => peerURLs.includes(url),
      );
    await stage.until(`${name} to be added`, async () => {
      await client.memberAdd({ peerUrls: [url], isLearner: true }, access);
      return (await find()) !== undefined || stage.sleep(250).then(() => false);
    });
    const { ID } = (await find())!;
    const peers = [...this.members, name].map((one) => `${one}=${cluster.peerUrl(one)}`).join(',');
    await cluster.wipe(name);
    for (let attempt = 1; attempt <= JOIN_ATTEMPTS_MAX; attempt += 1) {
      await cluster.startAnew(name, peers);
      // On a busy machine, a new member exits if it gets no member list in time.
      cluster.allowExit(name);
      const hasExited = (): boolean => !stage.running.includes(name);
      await stage.until(`${name} to be promoted`, async () => {
        await stage.sleep(250);
        // Some versions promote only at the leader, and name it only to a user who is logged in.
        for (const voter of this.members) {
          const options = { ...access, endpoint: stage.names.indexOf(voter) };
          await client.call(ClusterService.memberPromote, { ID }, options);
        }
        return hasExited() || (await find())?.isLearner === false;
      });
      if (hasExited()) continue;
      cluster.allowExit(name, false);
      return true;
    }
    const logTail = endOfLog(cluster.log(name)!);
    if (hasLostPort({ logTail })) throw new Undecided(`a port of ${name} was taken`);
    const actual = `${name} exited on each of ${JOIN_ATTEMPTS_MAX} starts; see ${name}.log`;
    this.report('join', { actual, expected: 'a running member' });
    return false;
  }

  private async revokeLease(access: Access): Promise<void> {
    const { stage } = this;
    await servedOrRejected(stage, () => stage.client.leaseRevoke(LEASE, access), /not found/);
    const step = await stage.done(stage.client.range({ key: LEASED_KEY }, access));
    if (step.value.kvs.length === 0) return;
    this.report('leases', { actual: 'the key of a revoked lease', expected: 'no key', step });
  }
}
