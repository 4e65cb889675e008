/**
 * Requests membership changes while the leader changes, is slow or loses proposals. Each must get
 * one response in time, and is retried only after a delay, because every retry adds a log entry.
 */
import fc from 'fast-check';
import { emptyConf, type RaftNode } from '../../src/reference/raft';
import type { StateMachine } from '../../src/reference/kv';
import { encodeChange } from '../../src/reference/raft/changeCodec';
import type { ConfChange } from '../../src/reference/raft/membership';
import { resolveDriverOptions } from '../../src/reference/member/driverOptions';
import { MembershipChanges } from '../../src/reference/member/membership/membershipChanges';
import { NotServed } from '../../src/reference/member/notServed';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'membershipRequests',
  sentence: 'A membership change gets exactly one response and is retried only after a delay.',
};
const RUNS = 20;
const SELF = 1;
const TICK_MS = 100;
const TIMEOUT_MS = 3_000;
const RETRY_MS = 700;
const options = resolveDriverOptions({
  id: SELF,
  tickMs: TICK_MS,
  requestTimeoutMs: TIMEOUT_MS,
  readRetryMs: RETRY_MS,
});
const conf = { ...emptyConf, voters: [SELF, 2] };

const inputs = listOf(
  fc.oneof(
    weighted(2, 'request'),
    weighted(6, 'pass', { ticks: fc.nat(12) }),
    fc.record({
      do: fc.constantFrom('apply' as const, 'lose' as const, 'toggleRejection' as const),
    }),
    fc.record({ do: fc.constant('lead' as const), id: fc.constantFrom(0, SELF, 2) }),
  ),
  5,
  30,
);

export const checkMembershipRequests = propertyCheck(claim, inputs, run, RUNS);

interface ChangeRequest {
  readonly atMs: number;
  responseCount: number;
  proposals: number;
}

const machine = {
  membershipRejection: () => undefined,
  applyMembership: () => undefined,
  cluster: { members: [] },
};

function run(list: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  const requests = new Map<number, ChangeRequest>();
  /** Changes that were proposed but not applied yet. */
  let pendingChanges: ConfChange[] = [];
  let index = 0;
  let isRejecting = false;
  const node = {
    id: SELF,
    role: 'follower',
    leader: 2,
    term: 1,
    wouldRejectChange: () => isRejecting && node.role === 'leader',
    applyChange: () => conf,
    proposeChange(change: ConfChange) {
      if (node.leader === 0) return 'noLeader';
      const request = requests.get(change.changes[0]!.id)!;
      request.proposals++;
      pendingChanges.push(change);
      return node.role === 'leader' ? 'accepted' : 'forwarded';
    },
  };
  const changes = new MembershipChanges({
    node: node as unknown as RaftNode,
    machine: machine as unknown as StateMachine,
    runtime,
    options,
  });
  const requestChange = (): void => {
    const id = 100 + requests.size;
    const request: ChangeRequest = { atMs: runtime.nowMs(), responseCount: 0, proposals: 0 };
    requests.set(id, request);
    changes.propose({ kind: 'update', id, peerUrls: [] }, () => void request.responseCount++);
  };
  const advanceTicks = (ticks: number): void => {
    for (let i = 0; i < ticks; i++) {
      runtime.advance(TICK_MS);
      changes.tick(runtime.nowMs());
      assertOneResponse(requests, runtime.nowMs(), node.term);
    }
  };
  for (const step of list) {
    if (step.do === 'request') requestChange();
    else if (step.do === 'pass') advanceTicks(step.ticks);
    else if (step.do === 'lose') pendingChanges = [];
    else if (step.do === 'toggleRejection') isRejecting = !isRejecting;
    else if (step.do === 'lead') {
      const role = step.id === SELF ? 'leader' : 'follower';
      Object.assign(node, { role, leader: step.id, term: node.term + 1 });
    } else {
      for (const change of pendingChanges.splice(0)) {
        changes.apply({
          index: ++index,
          term: node.term,
          type: 'change',
          data: encodeChange(change),
        });
      }
    }
  }
  changes.stop((isCertain) => new NotServed('stopped', isCertain, 'stopping'));
  assertSame(
    'the list of changes without exactly one response',
    [...requests].filter(([, { responseCount }]) => responseCount !== 1),
    [],
  );
}

function assertOneResponse(
  requests: ReadonlyMap<number, ChangeRequest>,
  nowMs: number,
  term: number,
): void {
  for (const [id, { atMs, responseCount, proposals }] of requests) {
    const waitedMs = nowMs - atMs;
    assertTrue(responseCount <= 1, `the change of member ${id} got ${responseCount} responses`);
    assertTrue(
      responseCount === 1 || waitedMs <= TIMEOUT_MS,
      `the change of member ${id} got no response by its timeout`,
    );
    // Each new term allows one more proposal, because a new leader appends it to its own log.
    const maxProposals = 1 + Math.floor(waitedMs / RETRY_MS) + term;
    assertTrue(
      proposals <= maxProposals,
      `a change was retried too often: ${proposals} times in ${waitedMs} ms`,
    );
  }
}
