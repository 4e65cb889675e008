/**
 * Applies committed entries to a state machine that sometimes blocks. Entries must be applied once
 * and in order, only a few per event loop turn, and each batch acknowledged when it is complete.
 */
import fc from 'fast-check';
import { emptyMessage } from '../../src/reference/raft';
import type { Entry } from '../../src/reference/raft/types';
import { ApplyLane } from '../../src/reference/member/applyLane';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'applyTurns',
  sentence: 'Entries are applied in order and in short turns, and each batch is acknowledged once.',
};
const RUNS = 20;
const ENTRIES_PER_TURN = 10;

const inputs = listOf(
  fc.oneof(
    /** Queues one batch with this many entries. */
    fc.record({ do: fc.constant('push' as const), entries: fc.nat(3 * ENTRIES_PER_TURN) }),
    fc.record({ do: fc.constantFrom('hold' as const, 'free' as const, 'turn' as const) }),
  ),
  5,
  40,
);

export const checkApplyTurns = propertyCheck(claim, inputs, run, RUNS);

function run(list: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  const turns: (() => void)[] = [];
  runtime.defer = (turn) => void turns.push(turn);
  let isBlocked = false;
  let resume: (() => void) | undefined;
  let pushedIndex = 0;
  let applied = 0;
  /** The last index of each unacknowledged batch. */
  const unacknowledged: number[] = [];
  const lane = new ApplyLane(runtime, ENTRIES_PER_TURN, {
    apply: ({ index }) => {
      assertTrue(!isBlocked, `entry ${index} was applied while the state machine was blocked`);
      assertSame('the index of the applied entry', index, ++applied);
    },
    acknowledge: ({ index }) => {
      assertSame('the acknowledged index', index, unacknowledged.shift());
      assertTrue(index <= applied, `entry ${index} was acknowledged at applied index ${applied}`);
    },
    isBacklogged: () => isBlocked,
    whenDrained: (run) => (resume = run),
    failed: (error) => {
      throw error;
    },
  });
  const turn = (): void => {
    const indexBefore = applied;
    for (const next of turns.splice(0)) next();
    const count = applied - indexBefore;
    assertTrue(
      count <= ENTRIES_PER_TURN,
      `${count} entries were applied in one event loop turn; the limit is ${ENTRIES_PER_TURN}`,
    );
  };
  const unblock = (): void => {
    isBlocked = false;
    resume?.();
    resume = undefined;
  };
  for (const step of list) {
    if (step.do === 'push') {
      const entries = Array.from({ length: step.entries }, (): Entry => {
        return { index: ++pushedIndex, term: 1, type: 'normal', data: new Uint8Array(0) };
      });
      unacknowledged.push(pushedIndex);
      lane.push({ entries, ack: { ...emptyMessage('applied', 1, 1, 1), index: pushedIndex } });
    } else if (step.do === 'hold') isBlocked = true;
    else if (step.do === 'free') unblock();
    else turn();
  }
  unblock();
  while (turns.length > 0) turn();
  assertSame('the final applied index', applied, pushedIndex);
  assertSame('the list of unacknowledged batches', unacknowledged, []);
}
