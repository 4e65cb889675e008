/**
 * Large ranges are read one part per event-loop turn. Each client gets one response, small ranges
 * return at once, and only a few store views are open at a time and none at the end.
 */
import fc from 'fast-check';
import type { RangeCursor, RangeResult } from '../../src/reference/kv';
import { RangeReads } from '../../src/reference/server/maintenance/rangeReads';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { everything } from '../kv/commands';

const claim = {
  check: 'rangeTurns',
  sentence: 'Every range gets one response and releases its view of the store when it is done.',
};
const RUNS = 10;
/** Limit on open read views of the store. It is low, because LMDB has only 64 reader slots. */
const VIEWS_MAX = 4;
const result: RangeResult = { kind: 'range', kvs: [], count: 0, more: false };

const clients = fc.record({
  parts: fc.constantFrom(1, 1, 2, 5, 20),
  /** Whether the client cancels before the response. */
  cancels: fc.constantFrom(false, false, false, true),
  isRejected: fc.constantFrom(false, false, false, true),
});
const inputs = fc.record({
  list: fc.array(clients, { minLength: 1, maxLength: 30, size: 'max' }),
  /** Whether the reader is stopped while clients are still waiting. */
  isStopped: fc.boolean(),
});

type Input = ValueOf<typeof inputs>;
type Client = Input['list'][number];

export const checkRangeTurns = propertyCheck(claim, inputs, run, RUNS);

function run({ list, isStopped }: Input): void {
  const runtime = new TestRuntime();
  const views = new Set<StubRangeRead>();
  const reads = new RangeReads({
    start: ({ limit }) => {
      const client = list[limit]!;
      if (client.isRejected) throw new Error('refused');
      return new StubRangeRead(client, views) as unknown as RangeCursor;
    },
    defer: (run) => runtime.defer(run),
  });
  const responsesByClient = list.map((client, limit) => {
    const responses: unknown[] = [];
    const isWanted = (): boolean => !client.cancels;
    reads.read({ ...everything, limit }, (outcome) => responses.push(outcome), { isWanted });
    const isImmediate = client.parts === 1 || client.isRejected;
    assertTrue(!isImmediate || responses.length === 1, 'a small range read was delayed');
    return responses;
  });
  if (isStopped) reads.stop();
  runtime.settle();
  list.forEach((client, i) => {
    const [outcome, ...others] = responsesByClient[i]!;
    assertTrue(
      outcome !== undefined && others.length === 0,
      `a client did not get exactly one response`,
    );
    const succeeded = !(outcome instanceof Error);
    const isAwaited = !client.cancels && !isStopped;
    const shouldSucceed = !client.isRejected && (client.parts === 1 || isAwaited);
    const end = succeeded ? 'a result' : outcome.message;
    assertTrue(succeeded === shouldSucceed, `a ${client.parts}-part read wrongly got ${end}`);
  });
  assertTrue(views.size === 0, `${views.size} views of the store are still open`);
}

/** A stub range read. After its first part it must hold a read view, and release it at the end. */
class StubRangeRead {
  readonly revision = 7;
  private partsRead = 0;

  constructor(
    private readonly client: Client,
    private readonly views: Set<StubRangeRead>,
  ) {}

  step(): RangeResult | undefined {
    assertTrue(this.partsRead === 0 || this.views.has(this), 'a range read lost its store view');
    if (++this.partsRead < this.client.parts) return undefined;
    this.release();
    return result;
  }

  hold(): void {
    this.views.add(this);
    assertTrue(
      this.views.size <= VIEWS_MAX,
      `${this.views.size} views of the store are open at once`,
    );
  }

  release(): void {
    this.views.delete(this);
  }
}
