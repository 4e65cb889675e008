/** Reads all state of a member, to compare it with other members or with itself after a restart. */
import { findingKinds } from '../../../models';
import { describeFields, describeKv } from '../../../models/etcd/etcdDescribe';
import { AuthService, ClusterService, LeaseService, MaintenanceService } from '../../../src/api';
import { plainMessage } from '../../../src/client';
import { mapFields, op, type RequestOf } from '../../../src/history';
import { abbreviateHuge } from '../calls/text';
import { durabilityCheck } from './checks';
import type { FeatureName } from '../draw/features';
import { withoutPadding } from '../format/traits';
import { CaseFailure, kinds } from './failure';
import type { Scene } from './scene';
import { allAlarms, backgroundKeys, type Reply } from './sender';

/** The parts that change only by a request, and not by an expiry or a full quota. */
const lastingParts = [
  'keys',
  'other keys',
  'leases',
  'users and roles',
  'authentication',
  'alarms',
  'members',
] as const;
type TransientPart = 'leased keys' | 'short leases' | 'revision' | 'raised alarms' | 'hash';
type Part = (typeof lastingParts)[number] | TransientPart;
/** One write that only some members apply can show in any of these parts. */
const keyParts: readonly Part[] = ['keys', 'leased keys', 'other keys', 'revision'];

/** The parts of a member's state as text. A part that the store lacks is absent. */
type Parts = Readonly<Partial<Record<Part, string>>>;

export interface Contents {
  readonly parts: Parts;
  /** As in etcd's own check, two hashes are comparable only if they begin at the same revision. */
  readonly hashedFrom?: bigint;
}

/** A lease with a shorter TTL may expire while a member restarts. */
const LASTING_SECONDS = 60n;
/** Members that differ for this long, each without a change, will not converge. */
const DIVERGED_MS = 1_500;

class NoContents extends Error {}

export class ContentsReader {
  /** `allKeys` reads the keys of the case, before they are given its prefix. */
  constructor(
    private readonly scene: Scene,
    private readonly allKeys: RequestOf<'range'>,
    private readonly isKubernetes: boolean,
  ) {}

  /** Ends the case if the members keep differing in any part of their state. */
  async assertAgreement(members: readonly number[]): Promise<void> {
    if (members.length < 2) return;
    const { scene } = this;
    let part: Part | undefined;
    let [previous, sinceMs] = ['', 0];
    let hasDiverged = false;
    await scene.waitFor(async () => {
      const all = await Promise.all(members.map((member) => this.read(member)));
      if (all.includes(undefined)) return 'a member does not report its state';
      const differing = all.flatMap((one) => all.flatMap((other) => differingParts(one!, other!)));
      // The keys come first, whichever two members differ in them.
      part = all
        .flatMap((one) => Object.keys(one!.parts) as Part[])
        .find((one) => differing.includes(one));
      if (part === undefined) return undefined;
      const text = all
        .map((one, i) => `${scene.names[members[i]!]} has ${one!.parts[part!] ?? 'none'}`)
        .join('; ');
      if (text !== previous) [previous, sinceMs] = [text, performance.now()];
      hasDiverged = performance.now() - sinceMs > DIVERGED_MS;
      return hasDiverged ? undefined : `the ${part} of the members keep changing`;
    });
    if (!hasDiverged) return;
    const subject = keyParts.includes(part!) ? 'keys' : part;
    const expected = `the same ${part} on every member`;
    const kind = part === 'hash' ? kinds.hashes : findingKinds.diverged;
    const failure = { kind, symptom: `diverged ${subject}`, expected };
    throw new CaseFailure({ ...failure, actual: previous }, scene.lastPollMs, {
      type: 'agreement',
    });
  }

  /** Ends the case if a member's lasting state is not what it was before a restart. */
  async assertUnchanged(before: Contents, member: number): Promise<void> {
    const sinceMs = performance.now();
    const after = (await this.read(member)) ?? before;
    const part = lastingParts.find((one) => differingParts(before, after).includes(one));
    if (part === undefined) return;
    const failure = {
      kind: durabilityCheck,
      symptom: `changed ${part}`,
      expected: `${part} as before: ${before.parts[part]}`,
      actual: `${this.scene.names[member]} has ${after.parts[part]}`,
    };
    throw new CaseFailure(failure, sinceMs, { type: 'unchanged' });
  }

  /** Returns the state of a member; undefined if one of the requests got no response. */
  async read(member: number): Promise<Contents | undefined> {
    const { scene } = this;
    const has = (...names: readonly FeatureName[]): boolean =>
      !this.isKubernetes && scene.uses(...names, 'calls');
    try {
      const keys = await this.keys(member);
      const parts = {
        ...keys.parts,
        ...(has('leases', 'expiry') && (await this.leases(member))),
        ...(has('auth', 'users') && (await this.access(member))),
        ...(has('alarms', 'quota') && (await this.alarms(member))),
        ...(has('membership') && (await this.membership(member))),
      };
      return { ...keys, parts };
    } catch (error) {
      if (error instanceof NoContents) return undefined;
      throw error;
    }
  }

  private async keys(member: number): Promise<Contents> {
    const { scene } = this;
    const { cluster, sender } = scene;
    const reply = await scene.send(member, mapFields(this.allKeys, sender.namespace.toStore));
    if (reply.type === 'rejected') return { parts: {} };
    if (reply.type !== 'served') throw new NoContents();
    const textOf = (isLeased: boolean): string => {
      const kvs = reply.value.kvs.filter(({ lease }) => (lease !== undefined) === isLeased);
      return (
        abbreviateHuge(withoutPadding(kvs.map((kv) => describeKv(kv, true)).join(', '))) ||
        'no keys'
      );
    };
    const keys = { keys: textOf(false), 'leased keys': textOf(true) };
    if (this.isKubernetes) return { parts: keys };
    const count = op.range(backgroundKeys.key, { end: backgroundKeys.end, countOnly: true });
    const others = scene.uses('data', 'load') && (await valueOf(scene.send(member, count)));
    // Two versions may hash the same data differently.
    const hasHash = cluster.capabilities.has('hash') && cluster.versions === undefined;
    const revision = BigInt(reply.revision);
    const hash =
      hasHash && (await valueOf(scene.call(member, MaintenanceService.hashKv, { revision })));
    const parts = {
      ...keys,
      revision: `revision ${reply.revision}`,
      ...(others && { 'other keys': `${others.count} other keys` }),
      ...(hash && { hash: `the hash ${hash.hash} from revision ${hash.compactRevision}` }),
    };
    return { parts, ...(hash && { hashedFrom: hash.compactRevision }) };
  }

  private async leases(member: number): Promise<Parts> {
    const { scene } = this;
    const list = await valueOf(scene.call(member, LeaseService.leaseLeases, {}));
    const [lasting, short]: [string[], string[]] = [[], []];
    for (const { ID } of list?.leases ?? []) {
      const lease = await valueOf(
        scene.call(member, LeaseService.leaseTimeToLive, { ID, keys: true }),
      );
      const { grantedTTL = 0n, keys = [] } = lease ?? {};
      const texts = grantedTTL < LASTING_SECONDS ? short : lasting;
      texts.push(`${ID} (${grantedTTL} s, ${keys.length} keys)`);
    }
    return { leases: sortedList('leases', lasting), 'short leases': sortedList('leases', short) };
  }

  private async access(member: number): Promise<Parts> {
    const { scene } = this;
    const { authStatus, userList, userGet, roleList, roleGet } = AuthService;
    const status = await valueOf(scene.call(member, authStatus, {}));
    const { users = [] } = (await valueOf(scene.call(member, userList, {}))) ?? {};
    const { roles = [] } = (await valueOf(scene.call(member, roleList, {}))) ?? {};
    const entries = await Promise.all([
      ...users.map(async (name) => [name, await valueOf(scene.call(member, userGet, { name }))]),
      ...roles.map(async (role) => [role, await valueOf(scene.call(member, roleGet, { role }))]),
    ]);
    return {
      'users and roles': textOf(entries),
      ...(status && { authentication: textOf(status) }),
    };
  }

  private async alarms(member: number): Promise<Parts> {
    const { alarms = [] } =
      (await valueOf(this.scene.call(member, MaintenanceService.alarm, allAlarms))) ?? {};
    const listOf = (isOwn: boolean): string =>
      sortedList(
        'alarms',
        alarms.filter(({ memberID }) => (memberID === 0n) === isOwn).map(textOf),
      );
    return { alarms: listOf(true), 'raised alarms': listOf(false) };
  }

  private async membership(member: number): Promise<Parts> {
    const list = await valueOf(
      this.scene.call(member, ClusterService.memberList, { linearizable: false }),
    );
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

function differingParts(one: Contents, other: Contents): readonly Part[] {
  const isComparable = (part: Part): boolean =>
    part in other.parts && (part !== 'hash' || one.hashedFrom === other.hashedFrom);
  const parts = Object.keys(one.parts) as Part[];
  return parts.filter((part) => isComparable(part) && one.parts[part] !== other.parts[part]);
}

function sortedList(name: string, texts: readonly string[]): string {
  return `the ${name} [${texts.toSorted().join(', ')}]`;
}

function textOf(message: unknown): string {
  return abbreviateHuge(describeFields(plainMessage(message, ['header']), true));
}
