/**
 * The keys, leases, users, members and alarms that every recorded call finds.
 *
 * Invariant: whatever a call changes is put back before the next one, and revisions count from the
 * last such reset. So a fact does not depend on the calls before it, and can be recorded alone.
 */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import type * as api from '../../../src/api';
import type { WireCall } from '../../../src/etcd/client/wireTap';
import { abridged, contentsOf, SET, type Rewrite } from './observe';
import type { Admin } from './admin';
import type { Json } from './forms';
import { base64, leases, PASSWORD, writes, type Placeholder } from './samples';
import { allRpcs } from '../../../src/api/schema';
import type { RawClient } from '../../../src/etcd/client/rawClient';
import type { Seen } from './seen';

/** The kinds of data, in the order in which they are restored. */
export const domains = ['leases', 'keys', 'users', 'members', 'alarms'] as const;
export type Domain = (typeof domains)[number];

/** What the calls of each service may change beside the keys. A new service may change anything. */
const domainsOfServices: Readonly<Record<string, readonly Domain[]>> = {
  KV: [],
  Lease: ['leases'],
  Lock: ['leases'],
  Election: ['leases'],
  Auth: ['users'],
  Cluster: ['members'],
  Maintenance: ['alarms'],
};

const allKeys = { key: base64('\0'), range_end: base64('\0') };
/** The requests that show each kind of data. */
const readers: Readonly<Record<Domain, readonly (readonly [string, Json?])[]>> = {
  keys: [['Range', allKeys]],
  leases: [['LeaseLeases'], ['LeaseTimeToLive', { ID: leases.own, keys: true }]],
  users: [['UserList'], ['RoleList'], ['UserGet', { name: 'old' }], ['RoleGet', { role: 'old' }]],
  members: [['MemberList']],
  alarms: [['Alarm']],
};

function permission(permType: string, key: string, end: string): Json {
  return { permType, key: base64(key), range_end: base64(end) };
}

/** The users who send calls, with the permission of the role of the same name. */
const permissions = {
  [ROOT_ROLE]: undefined,
  guest: undefined,
  reader: permission('READ', 'a', 'n'),
  writer: permission('WRITE', 'a', 'n'),
  editor: permission('READWRITE', '\0', '\0'),
};

export class Fixture {
  /** The alarm that is to be active. */
  alarm: string | undefined;
  leaderId = 0n;
  /** The term of the last read of the keys. */
  term: bigint | undefined;
  hasLeases = false;
  private isAuthOn = false;
  /** The members that were there before any call could add one. */
  private realIds: readonly bigint[] | undefined;
  private spareId = 2n ** 63n;
  private firstRevision = 0;
  private lastRevision = 0;
  private urlCount = 0;
  private readonly expected = new Map<Domain, readonly string[]>();

  constructor(
    private readonly admin: Admin,
    /** Whether the cluster gets a learner that never starts, for calls to change. */
    private readonly hasSpare: boolean,
  ) {}

  async create(): Promise<void> {
    await Promise.all(Object.entries(permissions).map((user) => this.addUser(...user)));
    await this.restore(['keys']);
    await this.admin.send('Compact', { revision: this.lastRevision });
    await this.restore(domains.filter((one) => one !== 'members'));
  }

  /** The request that drops all revisions from before the last reset. */
  get firstCompaction(): Json {
    return { revision: this.firstRevision, physical: true };
  }

  /** Returns the text of a request, with the values of its placeholders. */
  resolve(request: Json): string {
    const values: Readonly<Partial<Record<Placeholder, number | bigint>>> = {
      '<first>': this.firstRevision,
      '<past>': this.lastRevision - 2,
      '<current>': this.lastRevision,
      '<future>': this.lastRevision + 100,
      '<leader>': this.leaderId,
      '<spare>': this.spareId,
    };
    return JSON.stringify(request).replaceAll(/<\w+>/g, (name) =>
      String(values[name as Placeholder] ?? this.newUrl()),
    );
  }

  readonly rewrite: Rewrite = (field, value) => {
    if (field === 'peerURLs') return value.replace(/1\.\d+:9$/, '1.N:9');
    if (field === 'hash' || field === 'authRevision') return SET;
    if (!/rev(?:ision)?$/i.test(field) || !/^\d{1,9}$/.test(value)) return value;
    return Number(value) < this.firstRevision
      ? 'earlier'
      : String(Number(value) - this.firstRevision + 1);
  };

  /** Returns the response to the request that has switched authentication on or off, if any. */
  async setAuth(isOn: boolean, isForced = false): Promise<WireCall | undefined> {
    if (isOn === this.isAuthOn && !isForced) return undefined;
    const call = await this.admin.send(isOn ? 'AuthEnable' : 'AuthDisable');
    this.isAuthOn = isOn && call.error === undefined;
    this.admin.forgetTokens();
    return call;
  }

  /** Takes the present data as that which calls must find. */
  async remember(changed: readonly Domain[] = domains): Promise<void> {
    for (const domain of changed) this.expected.set(domain, await this.read(domain));
  }

  /** Returns the fields that a member no longer shows. A newer build may well show more. */
  async lossesAt(client: RawClient): Promise<Seen> {
    const losses: Record<string, string> = {};
    for (const domain of new Set(['keys', ...domains] as const)) {
      const now = await this.read(domain, client);
      const lost = this.expected
        .get(domain)!
        .filter((line) => !now.includes(line) && !/^(?:outcome|code|error|header)\b/.test(line));
      if (lost.length > 0) losses[domain] = abridged(`without ${lost.join('; ')}`);
    }
    return losses;
  }

  /** Says how each kind of data differs from what it was. */
  private async changesIn(others: readonly Domain[]): Promise<ReadonlyMap<Domain, string>> {
    const changes = new Map<Domain, string>();
    // Only the read of the keys is linearizable, and it brings the member up to date for the rest.
    for (const domain of new Set(['keys', ...others] as const)) {
      const [before, now] = [this.expected.get(domain)!, await this.read(domain)];
      const added = now.filter((line) => !before.includes(line));
      const lost = before.filter((line) => !now.includes(line));
      if (added.length > 0 || now.length < before.length)
        changes.set(domain, added.join('; ') || `without ${lost.join('; ')}`);
    }
    return changes;
  }

  /** Returns what some calls have changed, and puts it back. */
  async undo(calls: readonly WireCall[]): Promise<ReadonlyMap<Domain, string>> {
    const domainsOf = ({ rpc }: WireCall): readonly Domain[] =>
      domainsOfServices[allRpcs.get(rpc)!.parent.name] ?? domains;
    const changes = await this.changesIn(calls.flatMap(domainsOf));
    if (this.admin.disturbedRpc) return changes;
    const dirty = new Set(changes.keys());
    // No read shows a compaction, a password or whether authentication is on.
    const served = calls.flatMap(({ rpc, error }) => (error ? [] : rpc));
    if (dirty.has('leases') || served.includes('Compact')) dirty.add('keys');
    if (served.includes('UserChangePassword')) dirty.add('users');
    if (served.includes(this.isAuthOn ? 'AuthDisable' : 'AuthEnable'))
      await this.setAuth(this.isAuthOn, true);
    if (dirty.size > 0) await this.restore([...dirty]);
    return changes;
  }

  async restore(dirty: readonly Domain[]): Promise<void> {
    const { admin, alarm } = this;
    const isAlarmReset =
      dirty.includes('alarms') || (alarm !== undefined && dirty.includes('keys'));
    const { alarms = [] } = isAlarmReset ? await admin.ask<api.AlarmResponse>('Alarm') : {};
    for (const one of alarms)
      await admin.send('Alarm', { ...one, action: 'DEACTIVATE', memberID: String(one.memberID) });
    if (dirty.includes('leases')) await this.restoreLeases();
    if (dirty.includes('keys')) await this.restoreKeys();
    if (dirty.includes('users')) await this.restoreUsers();
    if (dirty.includes('members')) await this.restoreMembers();
    if (isAlarmReset && alarm !== undefined)
      await admin.send('Alarm', { action: 'ACTIVATE', memberID: String(this.leaderId), alarm });
    // A store that cannot delete everything is left with other data than before.
    await this.remember(dirty);
  }

  private async read(domain: Domain, client = this.admin.client): Promise<readonly string[]> {
    const calls = await Promise.all(
      readers[domain].map(([rpc, request]) => this.admin.send(rpc, request, client)),
    );
    const [response] = calls[0]!.messages as readonly api.RangeResponse[];
    if (domain === 'keys') this.term = response?.header?.raftTerm ?? this.term;
    return calls
      .flatMap((call) => Object.entries(contentsOf(call, this.rewrite)))
      .filter(
        ([field]) =>
          !field.startsWith('header.') || (domain === 'keys' && field === 'header.revision'),
      )
      .map(([field, value]) => `${field}: ${value}`);
  }

  private async restoreLeases(): Promise<void> {
    const { admin } = this;
    const { leases: present } = await admin.ask<api.LeaseLeasesResponse>('LeaseLeases');
    const ids = present?.map(({ ID }) => ID) ?? Object.values(leases);
    await Promise.all(ids.map((ID) => admin.send('LeaseRevoke', { ID: String(ID) })));
    for (const ID of [leases.own, leases.foreign])
      this.hasLeases = (await admin.send('LeaseGrant', { ID, TTL: ID })).error === undefined;
  }

  private async restoreKeys(): Promise<void> {
    const { error } = await this.admin.send('DeleteRange', allKeys);
    const keys = error ? ['missing', '\0', '', ...writes.map(([key]) => key)] : [];
    for (const key of new Set(keys))
      await this.writeGuarded('request_delete_range', { key: base64(key) });
    for (const [i, [key, value, lease]] of writes.entries()) {
      const put = { key: base64(key), value: base64(value), ...(this.hasLeases && { lease }) };
      const { header = await this.writeGuarded('request_put', put) } =
        await this.admin.ask<api.PutResponse>('Put', put);
      this.lastRevision = Number(header?.revision ?? 0);
      if (i === 0) this.firstRevision = this.lastRevision;
    }
  }

  /** Some stores write only in the transactions that Kubernetes sends. */
  private async writeGuarded(operation: string, request: { readonly key: string }) {
    const { key } = request;
    const { kvs: [old] = [] } = await this.admin.ask<api.RangeResponse>('Range', { key });
    if (old === undefined && !('value' in request)) return undefined;
    const { header } = await this.admin.ask<api.TxnResponse>('Txn', {
      compare: [{ key, target: 'MOD', mod_revision: String(old?.modRevision ?? 0) }],
      success: [{ [operation]: request }],
      failure: old ? [{ request_range: { key } }] : [],
    });
    return header;
  }

  private async restoreUsers(): Promise<void> {
    const { admin } = this;
    const isExtra = (name: string): boolean => !Object.hasOwn(permissions, name);
    const { users = [] } = await admin.ask<{ users: string[] }>('UserList');
    const { roles = [] } = await admin.ask<{ roles: string[] }>('RoleList');
    for (const name of users.filter(isExtra)) await admin.send('UserDelete', { name });
    for (const role of roles.filter(isExtra)) await admin.send('RoleDelete', { role });
    await this.addUser('old', permission('WRITE', 'a', 'c'));
  }

  private async addUser(name: string, perm: Json | undefined): Promise<void> {
    const { admin } = this;
    await admin.send('UserAdd', { name, password: PASSWORD });
    if (name === 'guest') return;
    await admin.send('RoleAdd', { name });
    await admin.send('UserGrantRole', { user: name, role: name });
    if (perm) await admin.send('RoleGrantPermission', { name, perm });
  }

  /** etcd derives a member's id from its URL and the time in seconds, and never reuses one. */
  private newUrl(): string {
    // Port 9 is the discard port, so no store listens there.
    return `http://127.0.1.${(this.urlCount++ % 250) + 1}:9`;
  }

  private async restoreMembers(): Promise<void> {
    const { admin } = this;
    const { members = [] } = await admin.ask<api.MemberListResponse>('MemberList');
    this.realIds ??= members.map(({ ID }) => ID);
    for (const { ID } of members)
      if (!this.realIds.includes(ID)) await admin.send('MemberRemove', { ID: String(ID) });
    if (!this.hasSpare) return;
    const peerURLs = [this.newUrl()];
    const { member } = await admin.ask<api.MemberAddResponse>('MemberAdd', {
      peerURLs,
      isLearner: true,
    });
    this.spareId = member?.ID ?? this.spareId;
  }
}
