/** A store may reject an odd URL, permission, lease or alarm, but one that it accepts must work. */
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService,
  ClusterService,
  LeaseService,
  MaintenanceService,
  Permission_Type,
} from '../../../src/api';
import { toBuffer, toText } from '../../../src/client';
import { op } from '../../../src/history';
import {
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type TestVerdict,
  type Stage,
} from '../../stage';
import { readValue, valueAt } from '../leases/leasedKeys';
import { listMembers } from '../members/membership';
import { GuardedStore } from '../permissions/store';
import { listedLease } from '../resources/aftermath';
import type { Situation } from '../situation';

const singleMember = {
  needs: ['ownStore', 'stop'],
  clusterOptions: { memberCount: 1 },
} satisfies Partial<Situation>;

async function restart(stage: Stage): Promise<void> {
  await stage.restart(stage.names);
  await stage.until('the restarted member to become healthy', () => stage.client.healthy());
}

const peerUrls: Situation = {
  ...singleMember,
  name: 'stored-peer-urls',
  promise: 'MemberUpdate rejects the peer URLs that MemberAdd rejects',
  failureTitle: 'A member update stored peer URLs that are rejected for a new member',
  category: 'api',
  trigger: 'administrator',
  isSentByKubernetes: false,
  seconds: 2,
  run: async (stage) => {
    const { client } = stage;
    const [member] = await listMembers(stage, 0);
    if (member === undefined) return noVerdict('the store lists no member');
    let refused = 0;
    for (const peerURLs of [['127.0.0.2:9'], ['http://127.0.0.2'], ['ftp://127.0.0.2:9'], []]) {
      // Add it as a learner, so that the quorum is unaffected if the URL is accepted.
      const added = await stage.responseTo(
        client.memberAdd({ peerUrls: peerURLs, isLearner: true }),
      );
      if (added.type === 'ok' || added.code !== 'invalidArgument') continue;
      const request = { ID: member.ID, peerURLs };
      const updated = await stage.responseTo(client.call(ClusterService.memberUpdate, request));
      const listedUrls = (await listMembers(stage, 0)).find(({ ID }) => ID === member.ID)?.peerURLs;
      if (updated.type !== 'ok') refused += 1;
      else if (String(listedUrls) === String(peerURLs)) {
        const actual = `ok, and the member is listed with ${JSON.stringify(listedUrls)}`;
        return violation(actual, 'a rejection, as when adding a member', { step: updated });
      }
    }
    return pass({ refused });
  },
};

/** Empty key ranges. They sort both before and after the valid range that the test grants. */
const emptyRanges = [
  ['', ''],
  ['z', 'a'],
  ['c', 'b'],
  ['bb', 'bb'],
] as const;

/** Grants, lists, revokes and regrants a permission. Returns `false` if it was rejected. */
async function grantTwice(stage: Stage, key: string, end: string): Promise<TestVerdict | boolean> {
  const { client } = stage;
  const range = { key: toBuffer(key), rangeEnd: toBuffer(end) };
  const perm = { ...range, permType: Permission_Type.READWRITE };
  const grant = () => client.call(AuthService.roleGrantPermission, { name: 'r', perm });
  const isListed = async (): Promise<boolean> => {
    const { value } = await stage.done(client.call(AuthService.roleGet, { role: 'r' }));
    return value.perm.some((p) => toText(p.key) === key && toText(p.rangeEnd) === end);
  };
  if ((await stage.responseTo(grant())).type !== 'ok') return false;
  if (!(await isListed())) return suspiciousVerdict('a permission that was granted is not listed');
  const step = await stage.responseTo(
    client.call(AuthService.roleRevokePermission, { role: 'r', ...range }),
  );
  if (await isListed()) {
    const title = 'A permission with an empty key range was granted but could not be revoked';
    return violation('the role still has the permission', 'revoked, or never granted', {
      step,
      title,
    });
  }
  await stage.done(grant());
  return true;
}

const permissions: Situation = {
  ...singleMember,
  name: 'stored-permissions',
  promise: 'A permission with an empty key range is either rejected, or harmless and revocable',
  failureTitle: 'A permission with an empty key range changed which keys a user can read',
  category: 'access',
  trigger: 'administrator',
  isSentByKubernetes: false,
  seconds: 5,
  tags: ['permissions'],
  run: async (stage) => {
    await stage.done(stage.client.call(AuthService.roleAdd, { name: 'r' }));
    for (const [key, end] of emptyRanges) {
      const granted = await grantTwice(stage, key, end);
      if (typeof granted !== 'boolean') return granted;
    }
    const store = new GuardedStore(stage);
    await store.begin();
    await store.grant('r', { access: 'read', key: 'b', end: 'bb' });
    await store.addUser('u', ['r']);
    const expected = { a: 'denied', b: 'served', bb: 'denied', c: 'denied', d: 'denied' } as const;
    for (const isRestarted of [false, true]) {
      if (isRestarted) {
        await stage.restart(stage.names);
        await stage.until("root's read to succeed", async () => (await store.contents()) !== '');
      }
      for (const [key, type] of Object.entries(expected)) {
        const result = await store.send('u', op.range(key));
        if (result.type === 'lost' || result.type === 'refused') return noVerdict(result.text);
        if (result.type !== type) return violation(result.type, type, { step: store.lastRequest });
      }
    }
    return pass({ permissions: emptyRanges.length, reads: 2 * Object.keys(expected).length });
  },
};

const INT64_MAX = 2n ** 63n - 1n;
const extremeLeases = [
  { ID: INT64_MAX, TTL: 600n },
  { ID: -INT64_MAX - 1n, TTL: 600n },
  { ID: -1n, TTL: 600n },
  { ID: 1n, TTL: 9_000_000_000n },
  { ID: 2n, TTL: 9_223_372_037n },
  { ID: 3n, TTL: INT64_MAX },
] as const;

/** The control: if this lease fails too, extreme values have nothing to do with it. */
const ordinaryLease = { ID: 7n, TTL: 600n };

const leases: Situation = {
  ...singleMember,
  name: 'stored-leases',
  promise: 'A lease with an extreme id or TTL is either rejected or works normally',
  failureTitle:
    'The key of a lease with an extreme id or TTL did not last exactly as long as the lease',
  category: 'locks',
  trigger: 'fault',
  isSentByKubernetes: false,
  seconds: 4,
  run: async (stage) => {
    const { client } = stage;
    const granted: string[] = [];
    for (const request of [ordinaryLease, ...extremeLeases]) {
      const result = await stage.responseTo(client.call(LeaseService.leaseGrant, request));
      // A store may grant a different TTL than the requested one.
      if (result.type !== 'ok' || !(result.value.TTL >= 600n)) continue;
      const lease = String(result.value.ID);
      await stage.done(client.put({ key: `of ${lease}`, value: '1', lease }));
      granted.push(lease);
    }
    await restart(stage);
    for (const lease of granted) {
      const key = `of ${lease}`;
      // A store may choose its own id, which is not extreme either.
      const details = extremeLeases.some(({ ID }) => String(ID) === lease)
        ? { traits: ['extreme lease'] }
        : { title: 'After a restart, a key did not last exactly as long as its lease' };
      const { value, step } = await readValue(stage, key, 0);
      if (value !== '1')
        return violation(value, "1, as the key's lease is still valid", { ...details, step });
      const revoked = await stage.responseTo(client.leaseRevoke(lease));
      if ((await valueAt(stage, key, 0)) === 'nothing') continue;
      if (revoked.type === 'info') return noVerdict(revoked.error);
      return violation(`"${key}" still exists`, 'the key is deleted with its lease', {
        ...details,
        step: revoked,
      });
    }
    return (await listedLease(stage, granted)) ?? pass({ leases: granted.length });
  },
};

const alarms: Situation = {
  ...singleMember,
  name: 'stored-alarms',
  promise: 'An alarm for an unknown member is either rejected or can be disarmed after a restart',
  failureTitle: 'An alarm for an unknown member stayed in effect after it was disarmed',
  category: 'outage',
  trigger: 'administrator',
  isSentByKubernetes: false,
  seconds: 4,
  run: async (stage) => {
    const { client } = stage;
    const { ACTIVATE, DEACTIVATE, GET } = AlarmRequest_AlarmAction;
    const send = (action: AlarmRequest_AlarmAction, memberID: bigint, alarm = AlarmType.NOSPACE) =>
      client.call(MaintenanceService.alarm, { action, memberID, alarm });
    const list = () => stage.done(send(GET, 0n, AlarmType.NONE));
    const put = { key: 'a', value: '1' };
    await stage.retried(() => client.put(put));
    const unknownIds = [0n, 1n, 2n ** 63n, 2n ** 64n - 1n];
    for (const id of unknownIds) await stage.responseTo(send(ACTIVATE, id));
    await restart(stage);
    for (const { memberID, alarm } of (await list()).value.alarms) {
      await stage.responseTo(send(DEACTIVATE, memberID, alarm));
    }
    await restart(stage);
    const step = await list();
    const [leftover] = step.value.alarms;
    if (leftover !== undefined) {
      return violation(`an alarm of member ${leftover.memberID}`, 'no alarm', { step });
    }
    const written = await stage.responseTo(client.put(put));
    if (written.type === 'fail') {
      return violation(written.error, 'a successful put, as no alarm is listed', { step: written });
    }
    const isStored = (await valueAt(stage, put.key, 0)) === put.value;
    return pass({ alarms: unknownIds.length, 'keys read': Number(isStored) });
  },
};

export const acceptedValueSituations: readonly Situation[] = [
  peerUrls,
  permissions,
  leases,
  alarms,
];
