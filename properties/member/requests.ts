/**
 * Tests proposals, reads and peer calls whose responses are duplicated, delayed or lost. Each
 * caller must get exactly one response before its timeout. A finished request must free its share
 * of every limit. A read must see all entries committed before it.
 */
import fc from 'fast-check';
import { decodeCommand, type Applied, type Command } from '../../src/reference/kv';
import { resolveDriverOptions } from '../../src/reference/member/driverOptions';
import { PeerCalls } from '../../src/reference/member/peerCalls';
import { Proposals } from '../../src/reference/member/proposals';
import { ReadBarriers } from '../../src/reference/member/readBarriers';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue } from '../checks/assertions';
import { choice, listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'requests',
  sentence: 'Every request gets exactly one response before its timeout and leaks nothing.',
};
const TURN_MS = 100;
const options = resolveDriverOptions({ id: 1, requestTimeoutMs: 1_000, readRetryMs: 300 });
const command: Command = { kind: 'compact', request: { revision: 1, physical: false } };
const appliedResult: Applied = { result: { kind: 'compact' }, revision: 7, events: [] };

const deliveries = fc.record({ at: choice, isDuplicated: fc.constantFrom(false, false, true) });
const turns = fc.record({
  delivers: listOf(deliveries, 0, 3),
  commits: fc.nat(2),
  applies: choice,
});
/** Each item is 100 ms of simulated time. Clients send requests only during the `busy` items. */
const inputs = fc.record({ busy: listOf(turns, 30), quiet: listOf(turns, 30) });
/** Idle steps appended to every run, so that all pending requests have time to time out. */
const idleTurns = Array.from({ length: 12 }, () => ({ delivers: [], commits: 0, applies: 0 }));

interface TrackedRequest {
  readonly kind: string;
  readonly deadlineMs: number;
  responseCount: number;
}

export const checkRequests = propertyCheck(claim, fc.noBias(inputs), run, 1);

function run({ busy, quiet }: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  const requests: TrackedRequest[] = [];
  const { requestTimeoutMs: timeoutMs } = options;
  const trackRequest = (kind: string): (() => void) => {
    const request = { kind, deadlineMs: runtime.nowMs() + timeoutMs + TURN_MS, responseCount: 0 };
    requests.push(request);
    return () => void request.responseCount++;
  };
  /** Responses in flight. Each may be delivered more than once. */
  const responses: (() => void)[] = [];
  const proposals = new Proposals(1, options, runtime);
  const reads = new ReadBarriers(options, runtime);
  const calls = new PeerCalls({
    id: 1,
    runtime,
    timeoutMs,
    send: ({ id }) => {
      const response = { kind: 'answer', from: 2, to: 1, id, body: new Uint8Array(0) } as const;
      responses.push(() => calls.receive(response));
    },
  });
  /** The leader's commit index and this member's applied index. */
  let commitIndex = 0;
  let applied = 0;
  const readIndex = (token: number): void => {
    const index = commitIndex;
    responses.push(() => reads.confirm([{ token, index }], applied));
  };
  const read = (): void => {
    const committedBefore = commitIndex;
    const countResponse = trackRequest('a read');
    reads.add((error) => {
      countResponse();
      const isFresh = error !== undefined || applied >= committedBefore;
      assertTrue(isFresh, `a read after entry ${committedBefore} was served at index ${applied}`);
    });
  };
  for (const [i, turn] of [...busy, ...quiet, ...idleTurns].entries()) {
    if (i < busy.length) {
      proposals.add(command, trackRequest('a proposal'));
      read();
      calls.call(2, 'any', undefined, trackRequest('a peer call'));
    }
    proposals.flush(undefined, (batch) => {
      for (const { origin, sequence } of batch.map(decodeCommand)) {
        responses.push(() => proposals.applied(origin, sequence, appliedResult));
      }
      return undefined;
    });
    reads.flush(readIndex);
    for (const { at, isDuplicated } of turn.delivers) {
      const position = at % Math.max(1, responses.length);
      responses[position]?.();
      if (!isDuplicated) responses.splice(position, 1);
    }
    commitIndex += turn.commits;
    applied += turn.applies % (commitIndex - applied + 1);
    reads.applied(applied);
    runtime.advance(TURN_MS);
    const nowMs = runtime.nowMs();
    proposals.tick(nowMs);
    reads.tick(nowMs, readIndex);
    calls.tick(nowMs);
    assertOneResponse(requests, nowMs);
  }
  const { count, bytes } = proposals.waiting;
  assertTrue(count === 0 && bytes === 0, `${count} proposals (${bytes} bytes) are still pending`);
}

function assertOneResponse(requests: readonly TrackedRequest[], nowMs: number): void {
  for (const { kind, deadlineMs, responseCount: count } of requests) {
    assertTrue(count <= 1, `${kind} got ${count} responses`);
    assertTrue(count === 1 || nowMs <= deadlineMs, `${kind} got no response before its timeout`);
  }
}
