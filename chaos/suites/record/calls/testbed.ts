/** A cluster with the fixture, in one state, and with the ways into it. */
import { mkdir, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';

import { getOrInsert } from '../../../../models/lookups';
import type * as api from '../../../../src/api';
import { RawClient, type RawCall } from '../../../../src/etcd/client/rawClient';
import { crashesIn } from '../../../stage/checks/crash';
import { inParallel, MemberCrash, Unsupported } from '../../../stage';
import { CertificateAuthority } from '../../../cluster/targets/certificates';
import { startProxy } from '../../../cluster/targets/grpcProxy';
import { shortLog, type TargetOptions } from '../../../cluster/targets/makeTarget';
import {
  isNotCapable,
  unsupportedReason,
  type Cluster,
  type RunningCluster,
} from '../../../cluster/targets/target';
import { clientTlsOf } from '../../../cluster/targets/tlsFiles';
import { pause, pollUntil, waitFor } from '../../../time/wait';
import type { PartContext } from '../facts';
import { flagChoicesOf, requireFlag, wantedFlags } from '../parts/flags';
import { Admin, SERVICE_LIMIT_MS } from '../../sampleCalls/admin';
import { Fixture } from '../../sampleCalls/fixture';
import type { Json } from '../../sampleCalls/forms';
import { base64, PASSWORD } from '../../sampleCalls/samples';
import type { Caller, Setting, Way } from './settings';

export interface RecordTestbedOptions extends Pick<Setting, 'state' | 'login'> {
  readonly memberCount: number;
  readonly ways: readonly (Way | undefined)[];
}

/** More entries than a member with a short log keeps. */
const MISSED_WRITES = 160;
const FIRST_TIMEOUT_MS = 300;
const EXIT_MS = 300;
/** etcd rejects new members for five seconds after a start, unless we can set its flags. */
const YOUTH_MS = 6_000;
const CALL_MS = 3_000;
const anyRead = { key: base64('a') };

/** Returns the options of a cluster that starts quickly, and keeps its leader on a busy machine. */
export function quickCluster(memberCount: number): TargetOptions {
  const speed = {
    cheapHashes: true,
    cheapStarts: true,
    oneCore: true,
    quickChanges: true,
    partitions: false,
  };
  // Each heartbeat to a learner that never starts costs a connection.
  return {
    ...speed,
    memberCount,
    electionTicks: 5,
    electionMs: memberCount === 1 ? 500 : 1_000,
    upgraded: 0,
  };
}

export class RecordTestbed implements AsyncDisposable {
  readonly admin: Admin;
  readonly fixture: Fixture;
  /** Stays set if the members have not served after the restart of their state. */
  isRestarting = false;
  /** The member behind each way. A way that is missing is not available. */
  private readonly members = new Map<Way | undefined, string>();
  /** How many requests root had sent when each way was last up to date. */
  private readonly settledAt = new Map<Way | undefined, number>();
  private matureAtMs = 0;
  private staleToken: string | undefined;
  private readonly urls: Map<string, string>;
  private readonly clients = new Map<string, RawClient>();

  constructor(
    public cluster: RunningCluster,
    private readonly signal: AbortSignal,
    hasSpare = false,
    private readonly authority?: CertificateAuthority,
  ) {
    this.urls = new Map(cluster.members().map(({ name, clientUrl }) => [name, clientUrl]));
    this.admin = new Admin(this.clientOf(this.names[0]!), signal);
    this.fixture = new Fixture(this.admin, hasSpare);
  }

  /** Starts a cluster for `prepare`. @throws Unsupported if the target cannot have that state. */
  static async start(
    place: PartContext,
    { memberCount, state, login }: RecordTestbedOptions,
  ): Promise<RecordTestbed> {
    const { makeCluster, directory, signal } = place;
    const flags = await place.allowed(wantedFlags);
    if (isBySnapshot(state)) await requireFlag(place, '--snapshot-count');
    if (login === 'certificate') await requireFlag(place, '--client-cert-auth');
    if (login === 'jwt') {
      await requireFlag(place, '--auth-token');
      await mkdir(directory, { recursive: true });
      await writeFile(resolve(directory, 'secret'), 'the key that signs tokens in this test');
      flags.push(`--auth-token=jwt,sign-method=HS256,priv-key=${resolve(directory, 'secret')}`);
    }
    const authority = login === 'certificate' ? new CertificateAuthority() : undefined;
    const target = await makeCluster(directory, {
      ...quickCluster(memberCount),
      ...(isBySnapshot(state) && shortLog),
      ...(authority && { authority, tls: true, certifiedUser: 'root' }),
      flags,
    });
    const reason = whyUnfit(target, state);
    if (reason !== undefined) throw new Unsupported(reason);
    const hasSpare = (await flagChoicesOf(place)) !== undefined;
    return new RecordTestbed(await target.start(signal), signal, hasSpare, authority);
  }

  get names(): readonly string[] {
    return this.cluster.members().map(({ name }) => name);
  }

  async prepare({ state, ways }: RecordTestbedOptions): Promise<void> {
    const { cluster, fixture, admin, members } = this;
    const [follower, third] = await this.findLeader();
    if (isBySnapshot(state)) await this.leaveBehind(follower!, state === 'securedSnapshot');
    else await fixture.create();
    if (third && ways.includes('learner') && cluster.capabilities.has('rejoin')) {
      const learner = (await this.findLeader()).find((name) => name !== follower)!;
      await this.rejoinAsLearner(learner);
      members.set('learner', learner);
    }
    await fixture.restore(['members']);
    if (state === 'restart') {
      await fixture.setAuth(true);
      this.isRestarting = true;
      await this.restart(this.names);
      this.isRestarting = false;
    }
    const others = (await this.findLeader()).filter((name) => name !== members.get('learner'));
    if (others[0] !== undefined)
      members.set('follower', others.find((one) => one === follower) ?? others[0]);
    const leader = members.get(undefined)!;
    members.set('gateway', leader);
    if (ways.includes('peer')) this.addPeerPort(leader);
    if (ways.includes('proxy') && cluster.capabilities.has('grpcProxy'))
      await this.addProxy(leader);
    await fixture.remember(['keys']);
    if (state === 'NOSPACE' || state === 'CORRUPT') {
      fixture.alarm = state;
      await fixture.restore(['alarms']);
      if (!(await admin.ask<api.AlarmResponse>('Alarm')).alarms?.length)
        throw new Unsupported(`the store has no ${state} alarm`);
    }
    await fixture.remember();
    if (follower && !cluster.capabilities.has('rejoin'))
      this.matureAtMs = performance.now() + YOUTH_MS;
  }

  has(way: Way | undefined): boolean {
    return this.members.has(way);
  }

  clientAt({ way, caller }: Setting): RawClient {
    return this.clientOf(this.members.get(way)!, caller);
  }

  /** Returns a function that starts a call in a setting. */
  async senderFor(setting: Setting): Promise<(rpc: string, request: Json) => RawCall> {
    const { caller = 'nobody', login, way } = setting;
    await this.fixture.setAuth(setting.caller !== undefined);
    // Any change of users or roles makes a JWT token stale.
    if (login === 'jwt') this.admin.forgetTokens();
    const needsToken = caller !== 'nobody' && login !== 'certificate';
    const own = needsToken && (await this.tokenOf(caller));
    const token = own ? (login === 'bearer' ? `Bearer ${own}` : own) : undefined;
    const options = { token, timeoutMs: CALL_MS, viaGateway: way === 'gateway' };
    return (rpc, request) =>
      this.clientAt(setting).start(rpc, this.fixture.resolve(request), options);
  }

  /** Waits until the member behind a way has applied what the leader has. */
  async settle(way: Way | undefined): Promise<void> {
    const { admin } = this;
    if (this.settledAt.get(way) === admin.sentCount) return;
    await this.catchUp(way);
    this.settledAt.set(way, admin.sentCount);
  }

  private async catchUp(way: Way | undefined): Promise<void> {
    const { admin, signal } = this;
    if (way === 'follower') await admin.send('Range', anyRead, this.clientAt({ way }));
    if (way !== 'learner') return;
    const indexAt = async (client: RawClient): Promise<bigint> =>
      (await admin.ask<api.StatusResponse>('Status', {}, client)).raftAppliedIndex ?? 0n;
    const index = await indexAt(admin.client);
    const hasApplied = async () =>
      admin.disturbedRpc !== undefined || (await indexAt(this.clientAt({ way }))) >= index;
    await pollUntil(hasApplied, { limitMs: CALL_MS, intervalMs: 2, signal });
  }

  /** A connection breaks a little before the exit is noticed, so a suspicion is worth a wait. */
  async hasCrashed(isSuspected: boolean): Promise<boolean> {
    const hasCrash = (): boolean => crashesIn(this.cluster).length > 0;
    if (isSuspected) await pollUntil(hasCrash, { limitMs: EXIT_MS });
    await this.cluster.untilLogsRead?.();
    return hasCrash();
  }

  /** Waits until a cluster may accept changes of its members. Returns whether it had to. */
  async untilMature(): Promise<boolean> {
    const leftMs = this.matureAtMs - performance.now();
    if (leftMs > 0) await pause(leftMs, this.signal);
    return leftMs > 0;
  }

  /** Kills the other voters, and waits until the leader has stepped down. */
  async loseQuorum(): Promise<void> {
    const { members, admin, signal } = this;
    const kept = [members.get(undefined), members.get('learner')];
    for (const name of this.names) if (!kept.includes(name)) await this.cluster.kill(name);
    const hasNoLeader = async () => !(await admin.ask<api.StatusResponse>('Status')).leader;
    await pollUntil(hasNoLeader, { limitMs: SERVICE_LIMIT_MS, signal });
  }

  /** Makes the leader the usual way in, and returns the other members. */
  async findLeader(): Promise<readonly string[]> {
    const { cluster, admin, names } = this;
    const statusOf = (name: string) => {
      // A login needs a running member.
      admin.client = this.clientOf(name);
      return admin.ask<api.StatusResponse>('Status');
    };
    const leaderOf = async (): Promise<string | undefined> => {
      for (const { name } of cluster.members().filter(({ state }) => state === 'running')) {
        const { header, leader } = await statusOf(name);
        this.fixture.leaderId = header?.memberId ?? 0n;
        const isAlone = names.length === 1 || !cluster.capabilities.has('leader');
        if (isAlone || (leader && leader === header?.memberId)) return name;
      }
      return undefined;
    };
    const leader = await this.waitFor('a leader', leaderOf);
    this.members.set(undefined, leader);
    return names.filter((name) => name !== leader);
  }

  /** Removes a member, and adds it again without its data. Returns its new id. */
  async rejoinAsLearner(name: string): Promise<bigint> {
    const { cluster, admin } = this;
    const peerURLs = [cluster.peerUrl(name)];
    const { members: all } = await admin.insist<api.MemberListResponse>('MemberList');
    await cluster.kill(name);
    await cluster.wipe(name);
    await admin.insist('MemberRemove', {
      ID: String(all.find((one) => one.peerURLs[0] === peerURLs[0])?.ID ?? 0),
    });
    const { member, members } = await admin.insist<api.MemberAddResponse>('MemberAdd', {
      peerURLs,
      isLearner: true,
    });
    // The new member asks any other for the list, so each must have applied the change.
    for (const other of this.names) if (other !== name) await this.untilServing(other);
    await cluster.startAnew(
      name,
      members.map((one) => `${one.name || name}=${one.peerURLs[0]}`).join(),
    );
    await this.untilServing(name, true);
    await this.waitFor('the new member to announce itself', async () =>
      (await admin.ask<api.MemberListResponse>('MemberList')).members?.find(
        (one) => one.name === name,
      ),
    );
    return member?.ID ?? 0n;
  }

  async restart(names: readonly string[], how: 'kill' | 'stop' = 'kill'): Promise<void> {
    const { cluster } = this;
    await Promise.all(names.map((name) => cluster[how](name)));
    for (const name of names) await cluster.start(name);
    this.admin.forgetTokens();
    for (const name of names) await this.untilServing(name, name === this.members.get('learner'));
  }

  clientOf(name: string, caller?: string): RawClient {
    const { authority, cluster } = this;
    const user = authority && caller;
    return getOrInsert(this.clients, `${name} ${user}`, () => {
      const tls = user ? clientTlsOf(authority.cert, authority.issue(user)) : cluster.access.tls;
      return new RawClient(this.urls.get(name)!, tls);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.clients.values()) client[Symbol.dispose]();
    await this.cluster[Symbol.asyncDispose]();
  }

  private async tokenOf(caller: Caller): Promise<string | undefined> {
    const { admin } = this;
    if (caller === 'forger') return 'forged.1';
    if (caller !== 'laggard') return admin.tokenOf(caller);
    if (this.staleToken === undefined) {
      this.staleToken = await admin.tokenOf('editor');
      // This outdates the user's tokens, although the password stays the same.
      await admin.send('UserChangePassword', { name: 'editor', password: PASSWORD });
    }
    return this.staleToken;
  }

  private addPeerPort(name: string): void {
    try {
      this.urls.set('peer', this.cluster.peerUrl(name));
      this.members.set('peer', 'peer');
    } catch (error) {
      if (!isNotCapable(error)) throw error;
    }
  }

  private async addProxy(name: string): Promise<void> {
    const memberOf = (cluster: RunningCluster) =>
      cluster.members().find((one) => one.name === name)!;
    const { cluster, signal } = this;
    await this.fixture.setAuth(false);
    try {
      this.cluster = await startProxy(cluster, {
        ...cluster.program!(name),
        signal,
        member: memberOf(cluster),
      });
      this.urls.set('proxy', memberOf(this.cluster).clientUrl);
      this.members.set('proxy', 'proxy');
    } catch (error) {
      if (!isNotCapable(error)) throw error;
    }
  }

  private async untilServing(name: string, serializable = false): Promise<void> {
    const { admin } = this;
    const { timeoutMs } = admin;
    const read = () =>
      admin.ask<api.RangeResponse>('Range', { ...anyRead, serializable }, this.clientOf(name));
    // A request that meets an election is lost, and must not wait long.
    admin.timeoutMs = FIRST_TIMEOUT_MS;
    await this.waitFor('a member to serve after its start', async () => {
      admin.timeoutMs += 10;
      return (await read()).kvs;
    });
    admin.timeoutMs = timeoutMs;
  }

  /** A crash ends the wait. Requests that fail meanwhile are no disturbance. */
  private waitFor<T>(what: string, attempt: () => Promise<T | undefined>): Promise<T> {
    const { admin } = this;
    const { disturbedRpc } = admin;
    const checked = (): Promise<T | undefined> => {
      if (crashesIn(this.cluster).length > 0) throw new MemberCrash('a member crashed');
      return attempt().finally(() => (admin.disturbedRpc = disturbedRpc));
    };
    return waitFor(checked, {
      what,
      limitMs: SERVICE_LIMIT_MS,
      signal: this.signal,
      isFinal: () => true,
    });
  }

  /** Creates the fixture while a follower is down, so that it gets all of it in a snapshot. */
  private async leaveBehind(follower: string, hasAuth: boolean): Promise<void> {
    const { cluster, admin, fixture } = this;
    await cluster.kill(follower);
    await fixture.create();
    await fixture.setAuth(hasAuth);
    const request = { key: base64('missing') };
    await inParallel(
      MISSED_WRITES,
      20,
      async () => void (await admin.send('DeleteRange', request)),
    );
    // etcd keeps 5,000 entries for its followers, but after a restart only those since a snapshot.
    await this.restart(this.names.filter((name) => name !== follower));
    await cluster.start(follower);
    this.isRestarting = true;
    await this.untilServing(follower);
    this.isRestarting = false;
  }
}

function isBySnapshot(state: Setting['state']): boolean {
  return state === 'snapshot' || state === 'securedSnapshot';
}

function whyUnfit(target: Cluster, state: Setting['state']): string | undefined {
  if (state === 'noQuorum' && target.description.memberCount < 3) return 'the store has no peers';
  return state && unsupportedReason(state === 'noQuorum' ? ['kill', 'leader'] : ['kill'], target);
}
