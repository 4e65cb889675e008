/**
 * A lagging member must catch up with all committed entries before it responds, and then respond
 * like an up-to-date member. A stub with a state machine and a log replaces the driver.
 */
import fc from 'fast-check';
import { RangeRequest, TxnRequest } from '../../src/api';
import {
  StateMachine,
  WatchHub,
  type KeyCommand,
  type LeaseId,
  type MembershipChange,
} from '../../src/reference/kv';
import type { Driver } from '../../src/reference/member/driver';
import type {
  LeaseRequestKind,
  LeaseLookup,
} from '../../src/reference/member/leases/leaseRequests';
import {
  MemberBackend,
  type MemberBackendConfig,
} from '../../src/reference/server/assembly/memberBackend';
import { assertSame } from '../checks/assertions';
import { membershipChanges, conf } from '../kv/clusterModel';
import { propertyCheck, type ValueOf } from '../checks/check';
import { commands } from '../kv/commands';
import { UnaryCalls, type MethodName } from './unaryCalls';

const claim = {
  check: 'laggingMember',
  sentence: 'A lagging member catches up before it serves a linearizable request.',
};
const RUNS = 2;
/** A partial backend configuration; this test needs no snapshot or membership settings. */
const config = {
  clusterId: 7,
  memberId: 1,
  diskBytes: () => undefined,
  quotaBytes: Infinity,
  defer: queueMicrotask,
} as unknown as MemberBackendConfig;

const everything = RangeRequest.fromPartial({ key: Buffer.of(0), rangeEnd: Buffer.of(0) });
const readAll = { request: { $case: 'requestRange', value: everything } } as const;
/** The requests that must be linearizable. */
const linearizableRequests: readonly (readonly [MethodName, object])[] = [
  ['range', everything],
  ['txn', TxnRequest.fromPartial({ success: [readAll] })],
  ['memberList', { linearizable: true }],
  ['leaseTimeToLive', { ID: 1n, keys: true }],
  ['leaseTimeToLive', { ID: 2n, keys: true }],
];

type Entry = { readonly command: KeyCommand } | { readonly change: MembershipChange };

const entries: fc.Arbitrary<Entry> = fc.oneof(
  { weight: 5, arbitrary: commands.map((command) => ({ command })) },
  { weight: 1, arbitrary: membershipChanges.map((change) => ({ change })) },
);
const inputs = fc.record({
  seen: fc.array(entries, { maxLength: 20, size: 'max' }),
  unseen: fc.array(entries, { minLength: 1, maxLength: 10, size: 'max' }),
});

export const checkLaggingMember = propertyCheck(claim, inputs, run, RUNS);

function run({ seen, unseen }: ValueOf<typeof inputs>): void {
  const grants = [1n, 2n].map((id): Entry => {
    return { command: { kind: 'leaseGrant', id, ttlSeconds: 60 } };
  });
  const log = [...grants, ...seen, ...unseen];
  for (const [method, request] of linearizableRequests) {
    const upToDate = new StubMember(log, log.length);
    const lagging = new StubMember(log, log.length - unseen.length);
    const expected = upToDate.calls.call(method, request);
    assertSame(`the ${method} response`, lagging.calls.call(method, request), expected);
  }
}

/** A member with a stub driver, which has the whole log and has applied a prefix of it. */
class StubMember {
  readonly calls: UnaryCalls;
  private readonly machine = new StateMachine();

  constructor(
    private readonly log: readonly Entry[],
    applied: number,
  ) {
    this.applyTo(applied);
    const { machine } = this;
    const driver = {
      machine,
      node: { term: 1, leader: 1, role: 'follower', id: 1, conf },
      leases: { ttlSecondsMin: 1, sendRequest: this.queryLease },
      readBarrier: (done: () => void) => {
        this.applyTo(log.length);
        done();
      },
    };
    const watches = new WatchHub(machine, {});
    this.calls = new UnaryCalls(new MemberBackend(driver as unknown as Driver, watches, config));
  }

  private applyTo(index: number): void {
    for (const entry of this.log.slice(this.machine.appliedIndex, index)) {
      const next = this.machine.appliedIndex + 1;
      if ('command' in entry) this.machine.apply(entry.command, next);
      else {
        const isRejected = this.machine.membershipRejection(entry.change) !== undefined;
        this.machine.applyMembership(next, isRejected ? undefined : entry.change, conf);
      }
    }
  }

  /** Stubs the leader's response to a TTL query, which does not involve this member's log. */
  private readonly queryLease = (
    _kind: LeaseRequestKind,
    _id: LeaseId,
    done: (lookup: LeaseLookup) => void,
  ): void => done({ outcome: 'known', grantedSeconds: 60, remainingSeconds: 50 });
}
