/**
 * Compares the state machine's members and alarms with a list-based model: which changes are
 * rejected and why, the members after each step, and which commands an active alarm blocks.
 */
import fc from 'fast-check';
import { emptyConf } from '../../src/reference/raft';
import {
  MemoryTables,
  OverlayStore,
  KvError,
  StateMachine,
  type AlarmMember,
  type ClusterCommand,
  type KeyCommand,
  type MemberRecord,
  type MembershipChange,
  type PutRequest,
} from '../../src/reference/kv';
import { assertSame } from '../checks/assertions';

export const conf = { ...emptyConf, voters: [1] };

const ids = fc.integer({ min: 1, max: 5 });
const urls = fc.uniqueArray(
  fc.constantFrom('http://a:1', 'http://b:1', 'http://c:1', 'http://ü:1'),
  { minLength: 1, maxLength: 2 },
);
const names = fc.constantFrom('', 'n1', 'ñ2');

export const membershipChanges: fc.Arbitrary<MembershipChange> = fc.oneof(
  fc
    .record({ id: ids, name: names, peerUrls: urls, clientUrls: urls, isLearner: fc.boolean() })
    .map((member): MembershipChange => ({ kind: 'add', member })),
  ids.map((id): MembershipChange => ({ kind: 'promote', id })),
  ids.map((id): MembershipChange => ({ kind: 'remove', id })),
  fc.record({ kind: fc.constant('update' as const), id: ids, peerUrls: urls }),
);

const alarms = fc.record({
  memberId: fc.constantFrom(0n, 1n, 2n ** 64n - 1n),
  alarm: fc.constantFrom('nospace' as const, 'corrupt' as const),
});

export const clusterCommands: fc.Arbitrary<Exclude<ClusterCommand, { readonly kind: 'access' }>> =
  fc.oneof(
    fc.record({
      kind: fc.constant('memberAttributes' as const),
      id: ids,
      name: names,
      clientUrls: urls,
    }),
    fc.record({ kind: fc.constant('alarm' as const), raised: fc.boolean(), alarm: alarms }),
  );

const put: PutRequest = {
  key: 'k',
  value: new Uint8Array(1),
  lease: 0n,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
};
const putInTxn = { compare: [], success: [], failure: [{ kind: 'put', request: put }] } as const;

/** Commands that grow the state, including puts nested in transactions. */
const growing: readonly KeyCommand[] = [
  { kind: 'put', request: put },
  { kind: 'txn', request: putInTxn },
  {
    kind: 'txn',
    request: { compare: [], success: [{ kind: 'txn', request: putInTxn }], failure: [] },
  },
  { kind: 'leaseGrant', id: 5n, ttlSeconds: 60 },
];
const deletion = {
  kind: 'deleteRange',
  request: { key: 'k', rangeEnd: '', prevKv: false },
} as const;
const freeing: readonly KeyCommand[] = [
  deletion,
  { kind: 'txn', request: { compare: [], success: [deletion], failure: [] } },
  { kind: 'leaseRevoke', id: 5n },
];
const alarmErrors = ['etcdserver: corrupt cluster', 'etcdserver: mvcc: database space exceeded'];

/** Users and roles are checked separately, in `permissions.ts`. */
type PlainCommand = KeyCommand | Exclude<ClusterCommand, { readonly kind: 'access' }>;

type ClusterStep =
  | { readonly change: MembershipChange }
  | { readonly command: PlainCommand }
  | { readonly do: 'restart' };

const toCommand = (command: PlainCommand): ClusterStep => ({ command });

export const clusterSteps: fc.Arbitrary<readonly ClusterStep[]> = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: membershipChanges.map((change): ClusterStep => ({ change })) },
    { weight: 4, arbitrary: clusterCommands.map(toCommand) },
    { weight: 3, arbitrary: fc.constantFrom(...growing, ...freeing).map(toCommand) },
    { weight: 1, arbitrary: fc.constant<ClusterStep>({ do: 'restart' }) },
  ),
  { maxLength: 40, size: 'max' },
);

class ClusterModel {
  private members: readonly MemberRecord[] = [];
  private readonly removed = new Set<number>();
  private alarms: readonly AlarmMember[] = [];

  /** The model's members and alarms, in the format that the state machine reports. */
  get state(): unknown {
    const byId = (a: { id: number }, b: { id: number }): number => a.id - b.id;
    return {
      members: [...this.members].sort(byId),
      removed: [...this.removed].sort((a, b) => a - b),
      alarms: this.alarms.map(alarmName).sort(),
    };
  }

  rejectionOf(change: MembershipChange): string | undefined {
    const id = change.kind === 'add' ? change.member.id : change.id;
    const member = this.members.find((candidate) => candidate.id === id);
    const others = this.members.filter((candidate) => candidate !== member);
    const isTaken = (urls: readonly string[]): boolean =>
      others.some(({ peerUrls }) => peerUrls.some((url) => urls.includes(url)));
    if (change.kind === 'add') {
      if (member !== undefined || this.removed.has(id)) return 'member ID already exist';
      if (isTaken(change.member.peerUrls)) return 'Peer URLs already exists';
      const isSecondLearner = change.member.isLearner && others.some(({ isLearner }) => isLearner);
      return isSecondLearner ? 'too many learner members in cluster' : undefined;
    }
    if (member === undefined) return 'member not found';
    if (change.kind === 'promote') {
      return member.isLearner ? undefined : 'can only promote a learner member';
    }
    if (change.kind === 'update') {
      return isTaken(change.peerUrls) ? 'Peer URLs already exists' : undefined;
    }
    const isLastVoter = !member.isLearner && others.every(({ isLearner }) => isLearner);
    return isLastVoter ? 're-configuration failed due to not enough started members' : undefined;
  }

  change(change: MembershipChange): void {
    if (change.kind === 'add') this.members = [...this.members, change.member];
    else if (change.kind === 'promote') this.replace(change.id, { isLearner: false });
    else if (change.kind === 'update') this.replace(change.id, { peerUrls: change.peerUrls });
    else {
      this.members = this.members.filter(({ id }) => id !== change.id);
      this.removed.add(change.id);
    }
  }

  /** Returns the expected result or error message, or undefined if that depends on the keys. */
  apply(command: PlainCommand): unknown {
    if (command.kind === 'memberAttributes') {
      const { kind, id, name, clientUrls } = command;
      this.replace(id, { name, clientUrls });
      return { kind };
    }
    if (command.kind === 'alarm') return this.alarm(command.raised, command.alarm);
    const hasAlarm = (type: string): boolean => this.alarms.some(({ alarm }) => alarm === type);
    if (hasAlarm('corrupt')) return alarmErrors[0];
    return hasAlarm('nospace') && growing.includes(command) ? alarmErrors[1] : undefined;
  }

  private alarm(isRaised: boolean, alarm: AlarmMember): unknown {
    const others = this.alarms.filter((candidate) => alarmName(candidate) !== alarmName(alarm));
    const wasRaised = others.length < this.alarms.length;
    this.alarms = isRaised ? [...others, alarm] : others;
    return { kind: 'alarm', alarms: isRaised || wasRaised ? [alarm] : [] };
  }

  private replace(id: number, by: Partial<MemberRecord>): void {
    this.members = this.members.map((member) => (member.id === id ? { ...member, ...by } : member));
  }
}

function alarmName({ alarm, memberId }: AlarmMember): string {
  return `${alarm} of ${memberId}`;
}

/** Throws if the state machine's members, alarms or results differ from the model's. */
export function runCluster(steps: readonly ClusterStep[]): void {
  const tables = new MemoryTables((written) => written());
  const openMachine = (): StateMachine =>
    new StateMachine({ store: new OverlayStore(tables.open(), { flushBytes: 1 }) });
  const model = new ClusterModel();
  let machine = openMachine();
  for (const step of steps) {
    const index = machine.appliedIndex + 1;
    if ('do' in step) machine = openMachine();
    else if ('change' in step) {
      const { change } = step;
      const rejection = machine.membershipRejection(change)?.message;
      const expected = model.rejectionOf(change);
      assertSame('the rejection', rejection, expected && `etcdserver: ${expected}`);
      if (expected === undefined) model.change(change);
      machine.applyMembership(index, expected === undefined ? change : undefined, conf);
    } else {
      const { result } = machine.apply(step.command, index)!;
      const expected = model.apply(step.command);
      const actual = result instanceof KvError ? result.message : result;
      if (expected !== undefined)
        assertSame(`the result of ${step.command.kind}`, actual, expected);
      else if (typeof actual === 'string') {
        assertSame('an alarm error while no alarm is active', alarmErrors.includes(actual), false);
      }
    }
    const { members, removed, alarms: raised } = machine.cluster;
    const actual = { members, removed, alarms: raised.map(alarmName).sort() };
    assertSame('the members and alarms', actual, model.state);
  }
}
