/**
 * Starts the model again from the state that the members agree on, after steps that it could not
 * follow. Nothing is written, so a plan does the same to the store with or without this.
 */
import type { AccessRules } from '../../../../models/etcd/accessRules';
import type { Grant } from '../../../../models/etcd/permissions';
import { NaiveModel } from '../../../../models/oracle/naiveModel';
import { rangeOfAllKeys } from '../../../../models/oracle/requests';
import { AuthService, MaintenanceService } from '../../../../src/api';
import type { RangeOutput } from '../../../../src/history';
import { isBulkLease, LONG_TTL_SECONDS } from '../../format/plan';
import { NoContents, type ContentsReader } from './contents';
import type { Model } from '../checking/model';
import type { Reply } from '../checking/reply';
import type { Execution } from '../execution';
import { allAlarms, grantOf } from '../sending/sender';

/** A request that its client has abandoned, such as a lock, may still write for a moment. */
const LINGER_MS = 100;

/** The store lacks a request that reads its state, or has keys outside those of the plan. */
class UnreadableState extends NoContents {}

/** Leaves the model off if it cannot express the state. Returns whether a later try is of use. */
export async function adoptState(
  execution: Execution,
  members: readonly number[],
  contents: ContentsReader,
  model: Model,
): Promise<boolean> {
  const member = members[0]!;
  await execution.sleep(LINGER_MS);
  await contents.assertAgreement(members);
  try {
    const { alarms } = valueOf(await execution.call(member, MaintenanceService.alarm, allAlarms));
    if (alarms.length > 0) return true;
    // The leases come first, since one that is gone by then has taken its keys along.
    const { ttls, untilMs } = await leasesAt(execution, member);
    const rules = await rulesAt(execution, member);
    const kv = await keysAt(execution, member);
    if (performance.now() >= untilMs) return true;
    for (const lease of Object.keys(ttls)) kv.leases.add(lease);
    model.adopt({ kv, rules, ttls, alarms: [], passwords: {} }, untilMs);
    return true;
  } catch (error) {
    if (!(error instanceof NoContents)) throw error;
    return !(error instanceof UnreadableState);
  }
}

function valueOf<T>(reply: Reply<T>): T {
  if ('isUnsupported' in reply) throw new UnreadableState();
  if (reply.type !== 'served') throw new NoContents();
  return reply.value;
}

async function keysAt(execution: Execution, member: number): Promise<NaiveModel> {
  const { prefix } = execution.sender;
  // Raw calls write outside the prefix, where an open-ended range of the plan would see it.
  const beyond = { ...rangeOfAllKeys, key: `${prefix.slice(0, -1)}0` };
  if (prefix && valueOf(await execution.send(member, beyond)).kvs.length > 0)
    throw new UnreadableState();
  const reply = await execution.sendPlanned(member, rangeOfAllKeys);
  if (reply.type !== 'served') throw new NoContents();
  const kv = new NaiveModel().copy(reply.revision);
  kv.states.fill((reply.value as RangeOutput).kvs);
  return kv;
}

/** Returns the TTL with which each lease was granted, and when the first of them may expire. */
async function leasesAt(
  execution: Execution,
  member: number,
): Promise<{ readonly ttls: Record<string, number>; readonly untilMs: number }> {
  const ttls: Record<string, number> = {};
  const startMs = performance.now();
  let untilMs = Infinity;
  const { leases } = valueOf(await execution.send(member, { f: 'leaseLeases', value: {} }));
  for (const lease of leases.filter((id) => !isBulkLease(BigInt(id)))) {
    const request = { f: 'leaseTimeToLive', value: { lease, keys: true } } as const;
    const {
      ttlSeconds,
      grantedTtlSeconds = 0,
      keys,
    } = valueOf(await execution.send(member, request));
    if (keys?.some((key) => !key.startsWith(execution.sender.prefix))) throw new UnreadableState();
    ttls[lease] = grantedTtlSeconds;
    // A store may round the remaining time up. A new leader reports more than the granted TTL.
    const leftMs = (Math.min(ttlSeconds, grantedTtlSeconds) - 1) * 1_000;
    if (grantedTtlSeconds < LONG_TTL_SECONDS) untilMs = Math.min(untilMs, startMs + leftMs);
  }
  return { ttls, untilMs };
}

async function rulesAt(execution: Execution, member: number): Promise<AccessRules> {
  const { authStatus, userList, userGet, roleList, roleGet } = AuthService;
  const rolesByUser = new Map<string, readonly string[]>();
  const grantsByRole = new Map<string, readonly Grant[]>();
  const rules = { isEnabled: false, version: 0, rolesByUser, grantsByRole };
  const list = await execution.call(member, userList, {});
  if ('isUnsupported' in list) return rules;
  for (const name of valueOf(list).users)
    rolesByUser.set(name, valueOf(await execution.call(member, userGet, { name })).roles);
  for (const role of valueOf(await execution.call(member, roleList, {})).roles) {
    const { perm } = valueOf(await execution.call(member, roleGet, { role }));
    grantsByRole.set(
      role,
      perm.map((one) => grantOf(one, execution.sender.namespace)),
    );
  }
  const mayBeOn = execution.sender.logsIn;
  return {
    ...rules,
    isEnabled: mayBeOn && valueOf(await execution.call(member, authStatus, {})).enabled,
  };
}
