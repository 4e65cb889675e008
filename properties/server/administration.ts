/** Checks the admin RPCs through their wire encoding: alarms, hashes, status and member changes. */
import fc from 'fast-check';
import type * as api from '../../src/api';
import { AlarmRequest_AlarmAction as AlarmAction } from '../../src/api';
import type {
  MemberInfo,
  MembershipBackend,
  MemberStatus,
} from '../../src/reference/server/services';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { UnaryCalls, type MethodName } from './unaryCalls';

const claim = {
  check: 'administration',
  sentence: 'Admin RPCs report the true state and pass their arguments to the member unchanged.',
};
const RUNS = 5;
const NO_ALARM = 0;
const allAlarms = [1, 2] as const;
const REVISION_COUNT = 6;

const ids = fc.constantFrom(0n, 5n, 2n ** 64n - 1n);
const urls = fc.subarray(['http://a:1', 'http://b:1', 'http://ü:1']);

const actions = fc.oneof(
  fc.record({
    do: fc.constant('alarm'),
    action: fc.constantFrom(AlarmAction.GET, AlarmAction.ACTIVATE, AlarmAction.DEACTIVATE),
    alarm: fc.constantFrom(NO_ALARM, ...allAlarms),
    memberID: ids,
  }),
  fc.record({ do: fc.constant('compact'), revision: fc.integer({ min: 1, max: REVISION_COUNT }) }),
  fc.record({ do: fc.constant('hash'), revision: fc.nat(REVISION_COUNT + 2) }),
  fc.record({
    do: fc.constant('members'),
    change: fc.constantFrom('memberAdd', 'memberPromote', 'memberRemove', 'memberUpdate'),
    ID: ids,
    peerURLs: urls,
    isLearner: fc.boolean(),
  }),
);

type Action = ValueOf<typeof actions>;

const inputs = fc.array(actions, { maxLength: 20, size: 'max' });

export const checkAdministration = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly Action[]): void {
  const harness = new AdminHarness();
  for (const action of list) harness.act(action);
  harness.checkStatus();
  harness.checkNewcomer();
}

type Field = keyof MemberStatus;

/** A backend that records the last membership request. */
class RecordingBackend extends SoloBackend {
  lastRequest: unknown;
  readonly info: MemberInfo = {
    id: 2n ** 63n,
    name: 'ñ',
    peerUrls: ['http://a:1'],
    clientUrls: ['http://b:1', 'http://c:1'],
    isLearner: true,
  };
  override readonly membership: MembershipBackend = {
    add: async (peerURLs, isLearner) => {
      await this.record({ peerURLs, isLearner });
      return { member: this.info, members: [this.info] };
    },
    promote: (ID) => this.record({ ID }),
    remove: (ID) => this.record({ ID }),
    update: (ID, peerURLs) => this.record({ ID, peerURLs }),
  };

  private record(lastRequest: unknown): Promise<readonly MemberInfo[]> {
    this.lastRequest = lastRequest;
    return Promise.resolve([this.info]);
  }
}

class AdminHarness {
  private readonly backend = new RecordingBackend();
  private readonly calls = new UnaryCalls(this.backend);
  /** The model's active alarms, each as `<type> of <member id>`. */
  private readonly alarms = new Set<string>();

  constructor() {
    const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    for (let i = 1; i < REVISION_COUNT; i++) {
      const request = { ...flags, key: `${i % 2}`, value: Uint8Array.of(i) };
      void this.backend.propose({ kind: 'put', request });
    }
    settlePromises();
  }

  act(action: Action): void {
    switch (action.do) {
      case 'alarm':
        return this.alarm(action.action, action.alarm, action.memberID);
      case 'compact':
        this.calls.call('compact', { revision: BigInt(action.revision), physical: false });
        return;
      case 'hash':
        return this.hash(action.revision);
      case 'members':
        return this.changeMembers(action);
    }
  }

  checkStatus(): void {
    const reported = this.callExpectingSuccess<api.StatusResponse>('status', {});
    for (const [name, value] of Object.entries(this.backend.status()) as [Field, unknown][]) {
      const expected = typeof value === 'number' ? BigInt(value) : value;
      assertSame(`the ${name} of a member`, reported[name], expected);
    }
  }

  /** Checks that a member that has not joined yet serves only status requests. */
  checkNewcomer(): void {
    this.backend.isMember = false;
    const requests = {
      hashKv: { revision: 0n },
      alarm: { action: AlarmAction.GET, alarm: NO_ALARM, memberID: 0n },
      memberList: { linearizable: false },
      leaseLeases: {},
    };
    for (const [name, request] of Object.entries(requests)) {
      const result = this.calls.call(name as MethodName, request);
      assertTrue('grpcError' in result, `${name} was served before the member joined`);
    }
    this.callExpectingSuccess('status', {});
    this.calls.checkCounts();
  }

  private alarm(action: AlarmAction, alarm: number, memberID: bigint): void {
    const { alarms } = this.callExpectingSuccess<api.AlarmResponse>('alarm', {
      action,
      alarm,
      memberID,
    });
    const reported = alarms.map((entry) => `${entry.alarm} of ${entry.memberID}`).sort();
    const name = `${alarm} of ${memberID}`;
    if (action === AlarmAction.GET) {
      const matchesFilter = (entry: string): boolean =>
        alarm === NO_ALARM || entry.startsWith(`${alarm}`);
      assertSame('the alarm list', reported, [...this.alarms].filter(matchesFilter).sort());
      return;
    }
    if (alarm === NO_ALARM) return assertSame('the list of changed alarms', reported, []);
    if (action === AlarmAction.ACTIVATE) {
      this.alarms.add(name);
      return assertSame('the list of raised alarms', reported, [name]);
    }
    // Disarming member id 0 covers all members.
    const disarmed = [...this.alarms].filter((entry) =>
      memberID === 0n ? entry.startsWith(`${alarm} `) : entry === name,
    );
    for (const entry of disarmed) this.alarms.delete(entry);
    assertSame('the list of disarmed alarms', reported, disarmed.sort());
  }

  /** As in etcd, only revisions after the compacted revision can be hashed. */
  private hash(revision: number): void {
    const { machine, view } = this.backend;
    const result = this.calls.call('hashKv', { revision: BigInt(revision) });
    const isCompacted = revision > 0 && revision <= machine.compactedRevision;
    if (isCompacted || revision > machine.revision) {
      assertTrue('grpcError' in result, `hashKv accepted the unavailable revision ${revision}`);
      return;
    }
    const expected = view.hashKv(revision);
    assertTrue('response' in result, `hashKv rejected revision ${revision}`);
    const { hash, compactRevision, hashRevision } = result.response as api.HashKVResponse;
    assertSame(
      'the HashKV response',
      [hash, Number(compactRevision), Number(hashRevision)],
      [expected.hash % 2 ** 32, expected.compactRevision, expected.revision],
    );
  }

  private changeMembers({ change, ID, peerURLs, isLearner }: Action & { do: 'members' }): void {
    const expected = {
      memberAdd: { peerURLs, isLearner },
      memberPromote: { ID },
      memberRemove: { ID },
      memberUpdate: { ID, peerURLs },
    }[change];
    const { members } = this.callExpectingSuccess<api.MemberListResponse>(change, expected);
    assertSame(`the ${change} request`, this.backend.lastRequest, expected);
    const { id, name, peerUrls, clientUrls, isLearner: learns } = this.backend.info;
    const member = { ID: id, name, peerURLs: peerUrls, clientURLs: clientUrls, isLearner: learns };
    assertSame('the member list', members, [member]);
  }

  private callExpectingSuccess<Response>(name: MethodName, request: object): Response {
    const result = this.calls.call(name, request);
    assertTrue('response' in result, `${name} was rejected`);
    return result.response as Response;
  }
}
