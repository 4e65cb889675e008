/**
 * Compares a leader's bookkeeping with simple models: unacknowledged appends, quorum indexes (also
 * in joint configurations) and heartbeat start times. Cluster tests rarely reach these edge cases.
 */
import fc from 'fast-check';
import { Inflights } from '../../src/reference/raft/inflights';
import { ReadQueue } from '../../src/reference/raft/readQueue';
import { Tracker } from '../../src/reference/raft/tracker';
import { emptyConf } from '../../src/reference/raft';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'tallies',
  sentence: 'A leader correctly tracks in-flight appends, quorums and heartbeat rounds.',
};
const RUNS = 20;
const MESSAGES_MAX = 40;
const BYTES_MAX = 2_000;
/** Minimum number of recent heartbeat rounds whose start time the leader must remember. */
const ROUNDS_RETAINED = 1_000;
const ids = [1, 2, 3, 4, 5];

const inputs = fc.record({
  /** Each step: appends to send, appends to acknowledge, and the size of an append. */
  moves: fc.array(fc.tuple(fc.nat(20), fc.nat(20), fc.constantFrom(0, 10, 300)), {
    minLength: 5,
    maxLength: 30,
  }),
  rounds: fc.constantFrom(3, ROUNDS_RETAINED, 3 * ROUNDS_RETAINED),
  voters: fc.shuffledSubarray(ids, { minLength: 1 }),
  votersOutgoing: fc.shuffledSubarray(ids),
  /** For each node, a number used as both its match index and its last acknowledged heartbeat. */
  positions: fc.array(fc.nat(6), { minLength: ids.length, maxLength: ids.length }),
});

type Input = ValueOf<typeof inputs>;

export const checkBookkeeping = propertyCheck(claim, inputs, run, RUNS);

function run(input: Input): void {
  checkInflights(input);
  checkRounds(input);
  checkQuorums(input);
}

function checkInflights({ moves }: Input): void {
  const inflights = new Inflights(MESSAGES_MAX, BYTES_MAX);
  let sent: { readonly index: number; readonly bytes: number }[] = [];
  let index = 0;
  for (const [sendCount, acknowledged, bytes] of moves) {
    for (let i = 0; i < sendCount && !inflights.full; i++) {
      inflights.add(++index, bytes + i);
      sent.push({ index, bytes: bytes + i });
    }
    const upTo = sent[acknowledged - 1]?.index ?? 0;
    inflights.freeThrough(upTo);
    sent = sent.filter((message) => message.index > upTo);
    const total = sent.reduce((sum, message) => sum + message.bytes, 0);
    const isFull = sent.length >= MESSAGES_MAX || total >= BYTES_MAX;
    const { count, bytes: inFlightBytes, full } = inflights;
    assertSame('the in-flight state', [count, inFlightBytes, full], [sent.length, total, isFull]);
  }
}

/** Checks heartbeat round start times in two terms. The second must count from 1 again. */
function checkRounds({ rounds }: Input): void {
  const reads = new ReadQueue(() => 0);
  for (const startMs of [0, 1_000_000]) {
    reads.reset();
    for (let round = 1; round <= rounds; round++) reads.begin(startMs + round);
    for (let round = rounds; round > Math.max(0, rounds - ROUNDS_RETAINED); round--) {
      const start = reads.startOf(round);
      assertTrue(
        start === startMs + round,
        `heartbeat round ${round} began at ${startMs + round} ms, but is recorded at ${start}`,
      );
    }
  }
}

/** A joint configuration needs a majority of both the old and the new voters. */
function checkQuorums({ voters, votersOutgoing, positions }: Input): void {
  const tracker = new Tracker(MESSAGES_MAX, BYTES_MAX);
  tracker.install({ ...emptyConf, voters, votersOutgoing }, [], 1);
  for (const progress of tracker.members) {
    progress.matchIndex = progress.ackedRound = positions[progress.id - 1]!;
  }
  const quorumReaches = (position: number): boolean =>
    [voters, votersOutgoing].every(
      (half) =>
        2 * half.filter((id) => positions[id - 1]! < position).length < half.length ||
        half.length === 0,
    );
  let position = 0;
  while (position < Math.max(...positions) && quorumReaches(position + 1)) position++;
  assertSame('the quorum match index', tracker.quorumMatch(), position);
  assertSame('the heartbeat round that a quorum acknowledged', tracker.quorumRound(), position);
}
