/** Reads all state of a member, to compare it with other members or with itself after a restart. */
import { findingKinds, type FindingKind } from '../../../../models';
import { describeFields, describeKv } from '../../../../models/etcd/etcdDescribe';
import { rangeOfAllKeys } from '../../../../models/oracle/requests';
import { AuthService, LeaseService, MaintenanceService } from '../../../../src/api';
import { plainMessage, toText } from '../../../../src/etcd/client';
import { mapFields, op, type EtcdKeyValue, type RequestOf } from '../../../../src/history';
import { abbreviateHuge } from '../../calls/text';
import { kinds } from '../../format/kinds';
import { isBulkLease } from '../../format/plan';
import type { StatePart } from '../../format/symptoms';
import { ResponsiveTime } from '../../../time/clock';
import { CaseFailure } from '../failure';
import { memberListAt } from '../sending/memberList';
import { CATCH_UP_MS } from './missedWrites';
import type { Execution } from '../execution';
import type { Reply } from '../checking/reply';
import { allAlarms, backgroundKeys } from '../sending/sender';
import type { FeatureName } from '../../format/features';
import { withoutPadding } from '../../format/describe';

/** The parts that change only by a request, and not by an expiry or a full quota. */
const lastingParts: readonly StatePart[] = [
  'keys',
  'other-keys',
  'leases',
  'users-and-roles',
  'authentication',
  'alarms',
  'members',
];

/** One write that only some members apply can show in any of these parts. */
const keyParts: readonly StatePart[] = ['keys', 'leased-keys', 'other-keys', 'revision'];
/** How far back the members are compared too. */
const PAST_REVISIONS = 3;

/** The parts of a member's state as text. A part that the store lacks is absent. */
type Parts = Readonly<Partial<Record<StatePart, string>>>;

export interface Contents {
  readonly parts: Parts;
  readonly unleased?: readonly EtcdKeyValue[];
  /** As in etcd's own check, two hashes are comparable only if they begin at the same revision. */
  readonly hashedFrom?: bigint;
}

/** A lease with a shorter TTL may expire while a member restarts. */
const LASTING_SECONDS = 60n;
/** Members that differ for this long, each without a change, will not converge. */
const DIVERGED_MS = 1_500;

export class NoContents extends Error {}

export class ContentsReader {
  /** How many keys were seen to survive the last restart. */
  keptKeyCount = 0;

  /** `allKeys` reads the keys of the case, before they are given its prefix. */
  constructor(
    private readonly execution: Execution,
    private readonly allKeys: RequestOf<'range'>,
    private readonly isKubernetes: boolean,
  ) {}

  /** Ends the case if the members keep differing in any part of their state. */
  async assertAgreement(members: readonly number[]): Promise<void> {
    if (members.length < 2) return;
    const { execution } = this;
    let part: StatePart | undefined;
    let previous = '';
    using unchanged = new ResponsiveTime();
    let hasDiverged = false;
    await execution.waitFor(async () => {
      const all = await Promise.all(members.map((member) => this.read(member)));
      if (all.includes(undefined)) return 'a member does not report its state';
      const differing = all.flatMap((one) => all.flatMap((other) => differingParts(one!, other!)));
      // The keys come first, whichever two members differ in them.
      part = all
        .flatMap((one) => Object.keys(one!.parts) as StatePart[])
        .find((one) => differing.includes(one));
      if (part === undefined) return undefined;
      const text = all
        .map((one, i) => `${execution.names[members[i]!]} has ${one!.parts[part!] ?? 'none'}`)
        .join('; ');
      if (text !== previous) unchanged.restart();
      previous = text;
      hasDiverged = unchanged.elapsedMs > DIVERGED_MS;
      return hasDiverged ? undefined : `the ${inWords(part)} of the members keep changing`;
    });
    if (!hasDiverged) return;
    const subject = keyParts.includes(part!) ? 'keys' : part!;
    const expected = `the same ${inWords(part!)} on every member`;
    const kind = part === 'hash' ? kinds.hashes : findingKinds.diverged;
    const failure = { kind, symptom: `diverged:${subject}`, expected } as const;
    throw new CaseFailure({ ...failure, actual: previous }, execution.lastPollMs, {
      type: 'agreement',
    });
  }

  /** Ends the case if a member's lasting state is not what it was before a restart. */
  async assertUnchanged(before: Contents, member: number, all: readonly number[]): Promise<void> {
    const sinceMs = performance.now();
    const after = await this.read(member);
    const part = after && lastingParts.find((one) => differingParts(before, after).includes(one));
    if (part === undefined) {
      this.keptKeyCount = after?.unleased?.length ?? 0;
      return;
    }
    const failure = {
      kind: await this.kindOfChange(before, after!, member, all),
      symptom: `changed:${part}`,
      expected: `${inWords(part)} as before: ${before.parts[part]}`,
      actual: `${this.execution.names[member]} has ${after!.parts[part]}`,
    } as const;
    throw new CaseFailure(failure, sinceMs, { type: 'unchanged' });
  }

  /** Writes are lost only if every member keeps lacking them. */
  private async kindOfChange(
    before: Contents,
    after: Contents,
    member: number,
    all: readonly number[],
  ): Promise<FindingKind> {
    const lacksWrite = (contents: Contents | undefined): boolean | undefined =>
      contents?.unleased &&
      before.unleased?.some(
        ({ key, mod }) => !contents.unleased!.some((kv) => kv.key === key && kv.mod >= mod),
      );
    if (!lacksWrite(after)) return kinds.changedByRestart;
    const problemOf = async () =>
      lacksWrite(await this.read(member)) === false ? undefined : 'lacking';
    if (!(await this.execution.problemAfterWait(problemOf, CATCH_UP_MS))) return findingKinds.stale;
    const everywhere = await Promise.all(all.map((one) => this.read(one)));
    return everywhere.every(lacksWrite) ? findingKinds.lost : kinds.changedByRestart;
  }

  /** Returns the state of a member; undefined if one of the requests got no response. */
  async read(member: number): Promise<Contents | undefined> {
    const { execution } = this;
    const has = (...names: readonly FeatureName[]): boolean =>
      !this.isKubernetes && execution.uses(...names, 'calls');
    try {
      const keys = await this.keys(member);
      const parts = {
        ...keys.parts,
        ...(has('leases', 'expiry') && (await this.leases(member))),
        ...(has('auth', 'users') && (await this.access(member))),
        ...(has('alarms', 'quota') && (await this.alarms(member))),
        ...(has('membership', 'unsafeChanges') && (await this.membership(member))),
      };
      return { ...keys, parts };
    } catch (error) {
      if (error instanceof NoContents) return undefined;
      throw error;
    }
  }

  private async keys(member: number): Promise<Contents> {
    const { execution } = this;
    const { cluster, sender } = execution;
    // Raw calls send their keys without the prefix of the case.
    const own = mapFields(this.allKeys, sender.namespace.toStore);
    const reply = await execution.send(member, execution.uses('calls') ? rangeOfAllKeys : own);
    if (reply.type === 'rejected') return { parts: {} };
    if (reply.type !== 'served') throw new NoContents();
    const leased = reply.value.kvs.filter(({ lease }) => lease !== undefined);
    const unleased = reply.value.kvs.filter(({ lease }) => lease === undefined);
    const keys = { keys: textOfKeys(unleased), 'leased-keys': textOfKeys(leased) };
    if (this.isKubernetes) return { parts: keys, unleased };
    const count = op.range(backgroundKeys.key, { end: backgroundKeys.end, countOnly: true });
    const others = execution.uses('data') && (await valueOf(execution.send(member, count)));
    // Two versions may hash the same data differently.
    const hasHash = cluster.capabilities.has('hash') && cluster.versions === undefined;
    const revision = BigInt(reply.revision);
    const hash =
      hasHash && (await valueOf(execution.call(member, MaintenanceService.hashKv, { revision })));
    const at = reply.revision - PAST_REVISIONS;
    const past =
      at > 1 && (await execution.send(member, op.range(own.key, { ...own.value, revision: at })));
    const parts = {
      ...keys,
      revision: `revision ${reply.revision}`,
      ...(others && { 'other-keys': `${others.count} other keys` }),
      ...(past &&
        past.type === 'served' && {
          'past-keys': `${textOfKeys(past.value.kvs)} at revision ${at}`,
        }),
      ...(hash && { hash: `the hash ${hash.hash} from revision ${hash.compactRevision}` }),
    };
    return { parts, unleased, ...(hash && { hashedFrom: hash.compactRevision }) };
  }

  private async leases(member: number): Promise<Parts> {
    const { execution } = this;
    const list = await valueOf(execution.call(member, LeaseService.leaseLeases, {}));
    const lasting: string[] = [];
    const short: string[] = [];
    for (const { ID } of list?.leases.filter((one) => !isBulkLease(one.ID)) ?? []) {
      const lease = await valueOf(
        execution.call(member, LeaseService.leaseTimeToLive, { ID, keys: true }),
      );
      const { grantedTTL = 0n, keys = [] } = lease ?? {};
      const texts = grantedTTL < LASTING_SECONDS ? short : lasting;
      texts.push(`${ID} (${grantedTTL} s, ${textOf(keys.map(toText).sort())})`);
    }
    return { leases: sortedList('leases', lasting), 'short-leases': sortedList('leases', short) };
  }

  private async access(member: number): Promise<Parts> {
    const { execution } = this;
    const { authStatus, userList, userGet, roleList, roleGet } = AuthService;
    const status = await valueOf(execution.call(member, authStatus, {}));
    const { users = [] } = (await valueOf(execution.call(member, userList, {}))) ?? {};
    const { roles = [] } = (await valueOf(execution.call(member, roleList, {}))) ?? {};
    const entries = await Promise.all([
      ...users.map(async (name) => [
        name,
        await valueOf(execution.call(member, userGet, { name })),
      ]),
      ...roles.map(async (role) => [
        role,
        await valueOf(execution.call(member, roleGet, { role })),
      ]),
    ]);
    return {
      'users-and-roles': textOf(entries),
      ...(status && { authentication: textOf(status) }),
    };
  }

  private async alarms(member: number): Promise<Parts> {
    const { alarms = [] } =
      (await valueOf(this.execution.call(member, MaintenanceService.alarm, allAlarms))) ?? {};
    const listOf = (isOwn: boolean): string =>
      sortedList(
        'alarms',
        alarms.filter(({ memberID }) => (memberID === 0n) === isOwn).map(textOf),
      );
    return { alarms: listOf(true), 'raised-alarms': listOf(false) };
  }

  private async membership(member: number): Promise<Parts> {
    const list = await valueOf(memberListAt(this.execution, member));
    const entries = list?.members.map(({ ID, peerURLs, isLearner }) =>
      textOf({ ID, peerURLs, isLearner }),
    );
    return entries ? { members: entries.sort().join(', ') } : {};
  }
}

/** Returns a response; undefined if the store rejects the request or does not support it. */
async function valueOf<T>(pending: Promise<Reply<T>>): Promise<T | undefined> {
  const reply = await pending;
  if (reply.type === 'served') return reply.value;
  const isFinal = reply.type === 'rejected' ? reply.isCertain : 'isUnsupported' in reply;
  if (isFinal) return undefined;
  throw new NoContents();
}

function differingParts(one: Contents, other: Contents): readonly StatePart[] {
  const isComparable = (part: StatePart): boolean =>
    part in other.parts && (part !== 'hash' || one.hashedFrom === other.hashedFrom);
  const parts = Object.keys(one.parts) as StatePart[];
  return parts.filter((part) => isComparable(part) && one.parts[part] !== other.parts[part]);
}

function textOfKeys(kvs: readonly EtcdKeyValue[]): string {
  const text = kvs.map((kv) => describeKv(kv, true)).join(', ');
  return abbreviateHuge(withoutPadding(text)) || 'no keys';
}

function sortedList(name: string, texts: readonly string[]): string {
  return `the ${name} [${texts.toSorted().join(', ')}]`;
}

function textOf(message: unknown): string {
  return abbreviateHuge(describeFields(plainMessage(message, ['header']), true));
}

function inWords(part: StatePart): string {
  return part.replaceAll('-', ' ');
}
