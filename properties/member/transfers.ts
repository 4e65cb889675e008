/**
 * Requests leadership transfers while the Raft core aborts them and the leader changes. Each gets
 * one response, a success only if the target leads. The core must not be asked again during a
 * transfer: it would restart the transfer and could reject proposals forever.
 */
import fc from 'fast-check';
import type { RaftNode } from '../../src/reference/raft';
import { resolveDriverOptions } from '../../src/reference/member/driverOptions';
import { LeaderTransfers } from '../../src/reference/member/membership/leaderTransfers';
import { NotServed } from '../../src/reference/member/notServed';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'transfers',
  sentence: 'Leadership transfers run one at a time, and each gets one response in time.',
};
const RUNS = 20;
const SELF = 1;
const TICK_MS = 100;
const TIMEOUT_MS = 1_000;
const options = resolveDriverOptions({ id: SELF, requestTimeoutMs: TIMEOUT_MS, tickMs: TICK_MS });

const member = fc.integer({ min: 1, max: 3 });
const steps = fc.oneof(
  weighted(2, 'request', { to: member }),
  weighted(3, 'pass', { to: member }),
  // The core aborts the transfer, another member becomes leader, or there is no leader.
  fc.record({
    do: fc.constantFrom('abort' as const, 'lead' as const, 'none' as const),
    to: member,
  }),
);
const inputs = listOf(steps, 5, 60);

interface TransferRequest {
  readonly to: number;
  readonly deadlineMs: number;
  readonly responses: (NotServed | undefined)[];
}

export const checkTransfers = propertyCheck(claim, inputs, run, RUNS);

function run(list: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  const requests: TransferRequest[] = [];
  const core = {
    role: 'leader',
    leader: SELF,
    transferee: 0,
    transferLeader(to: number): void {
      assertTrue(core.role === 'leader', 'a follower started a leadership transfer');
      assertTrue(core.transferee === 0, `transfers to n${to} and n${core.transferee} overlap`);
      if (to !== SELF) core.transferee = to;
    },
  };
  const transfers = new LeaderTransfers(core as unknown as RaftNode, runtime, options);
  const lead = (leader: number): void => {
    Object.assign(core, { leader, role: leader === SELF ? 'leader' : 'follower', transferee: 0 });
  };
  const tickAndCheck = (): void => {
    runtime.advance(TICK_MS);
    transfers.tick(runtime.nowMs());
    for (const { to, deadlineMs, responses } of requests) {
      assertTrue(responses.length <= 1, `a transfer to n${to} got ${responses.length} responses`);
      const isLate = runtime.nowMs() > deadlineMs;
      assertTrue(responses.length === 1 || !isLate, `a transfer to n${to} did not time out`);
      const mustRespond = core.leader === to || isLate;
      assertTrue(responses.length === 1 || !mustRespond, `no response although n${to} is leader`);
    }
  };
  for (const step of list) {
    if (step.do === 'request') {
      const { to } = step;
      const responses: (NotServed | undefined)[] = [];
      requests.push({ to, deadlineMs: runtime.nowMs() + TIMEOUT_MS, responses });
      transfers.start(to, (outcome) => {
        const hasSucceeded = core.leader === to;
        assertTrue(
          hasSucceeded === (outcome === undefined),
          `wrong result for a transfer to n${to}`,
        );
        responses.push(outcome);
      });
    } else if (step.do === 'abort') core.transferee = 0;
    else if (step.do === 'lead') lead(step.to);
    else if (step.do === 'none') lead(0);
    tickAndCheck();
  }
  // Requests that are still pending must fail when the member stops.
  const pending = requests.filter(({ responses }) => responses.length === 0).length;
  lead(0);
  transfers.stop(new NotServed('stopped', false, 'stopping'));
  const unanswered = requests.filter(({ responses }) => responses.length === 0).length;
  assertTrue(unanswered === 0, `${unanswered} of ${pending} pending transfers got no response`);
}
