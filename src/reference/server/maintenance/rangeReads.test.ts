/** Tests that large range reads interleave with other work, on a clock that the test controls. */
import { StateMachine, type RangeCursor, type RangeRequest } from '../../kv';
import { NotServed } from '../../member/notServed';
import { RangeReads, type RangeOutcome } from './rangeReads';
import { DriverCluster } from '../testing/driverCluster';

const part = { entries: 20, bytes: Infinity };

function countRequest(rangeEnd: string): RangeRequest {
  return {
    key: 'k',
    rangeEnd,
    revision: 0,
    limit: 0,
    countOnly: true,
    keysOnly: false,
    sortOrder: 'none',
    sortTarget: 'key',
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  };
}

const largeRange = countRequest('l');
const smallRange = countRequest('k005');

function putInto(machine: StateMachine, key: string): void {
  const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  const request = { key, value: new Uint8Array(1), ...flags };
  machine.apply({ kind: 'put', request }, machine.appliedIndex + 1);
}

const keyOf = (i: number): string => `k${String(i).padStart(3, '0')}`;

/** Creates a state machine with 200 keys, manual event loop turns, and a count of open views. */
function setUp() {
  const machine = new StateMachine();
  for (let i = 0; i < 200; i++) putInto(machine, keyOf(i));
  const turns: (() => void)[] = [];
  const held = new Set<RangeCursor>();
  const highest = { held: 0 };
  const start = (request: RangeRequest): RangeCursor => {
    const cursor = machine.startRange(request);
    const release = cursor.release.bind(cursor);
    const hold = cursor.hold.bind(cursor);
    cursor.release = () => void (held.delete(cursor), release());
    cursor.hold = () => {
      hold();
      held.add(cursor);
      highest.held = Math.max(highest.held, held.size);
    };
    return cursor;
  };
  const reads = new RangeReads({ start, defer: (run) => turns.push(run), budget: part });
  const read = (request: RangeRequest): { outcome?: RangeOutcome | Error } => {
    const pending: { outcome?: RangeOutcome | Error } = {};
    reads.read(request, (outcome) => {
      expect(pending.outcome).toBeUndefined();
      pending.outcome = outcome;
    });
    return pending;
  };
  const runTurn = (): boolean => {
    turns.shift()?.();
    return turns.length > 0;
  };
  return { machine, reads, read, turn: runTurn, held, highest };
}

describe('large range reads', () => {
  it('do not delay heartbeats or writes, and return the keys as of the start of the read', () => {
    const cluster = new DriverCluster([1, 2, 3]);
    const leader = cluster.leader();
    const { machine } = cluster.driver(leader);
    for (let i = 0; i < 400; i++) cluster.put(leader, keyOf(i));
    const { term, revision } = cluster.driver(leader).status();
    const reads = new RangeReads({
      start: (request) => machine.startRange(request),
      defer: (run) => void cluster.runtime.after(100, run),
      budget: { entries: 10, bytes: Infinity },
    });
    let outcome: RangeOutcome | Error | undefined;
    reads.read(largeRange, (result) => (outcome = result));
    let writeCount = 0;
    while (outcome === undefined) {
      cluster.put(leader, `more${writeCount}`);
      cluster.put(leader, `kk${writeCount++}`);
    }
    // The read lasts 40 election timeouts (100 ms each), and writes continue throughout.
    expect(writeCount).toBeGreaterThan(40);
    expect(cluster.driver(leader).status()).toMatchObject({ term, role: 'leader' });
    expect(outcome).toMatchObject({ revision, result: { count: 400 } });
    expect(machine.range(largeRange).count).toBe(400 + writeCount);
  });

  it('run at most four at a time, and all complete', () => {
    const { read, turn, held, highest } = setUp();
    const pending = Array.from({ length: 10 }, () => read(largeRange));
    while (turn());
    for (const { outcome } of pending) expect(outcome).toMatchObject({ result: { count: 200 } });
    expect(highest.held).toBe(4);
    expect(held.size).toBe(0);
  });

  it('do not delay a small range read', () => {
    const { read } = setUp();
    for (let i = 0; i < 10; i++) read(largeRange);
    expect(read(smallRange).outcome).toMatchObject({ result: { count: 5 } });
  });

  it('that were queued return the state at the time they leave the queue', () => {
    const { machine, read, turn } = setUp();
    const activeReads = Array.from({ length: 4 }, () => read(countRequest('kz')));
    const queuedRead = read(largeRange);
    putInto(machine, 'kk');
    while (turn());
    const lastRevision = machine.revision;
    for (const { outcome } of activeReads) {
      expect(outcome).toMatchObject({ revision: lastRevision - 1, result: { count: 200 } });
    }
    expect(queuedRead.outcome).toMatchObject({ revision: lastRevision, result: { count: 201 } });
  });

  it('are rejected when the queue is full or the state machine throws', () => {
    const { machine, read } = setUp();
    expect(read({ ...largeRange, revision: machine.revision + 1 }).outcome).toBeInstanceOf(Error);
    for (let i = 0; i < 1004; i++) expect(read(largeRange).outcome).toBeUndefined();
    const { outcome } = read(largeRange);
    expect(outcome).toBeInstanceOf(NotServed);
    expect(outcome).toMatchObject({ reason: 'tooManyRequests', certain: true });
    expect((outcome as Error).message).toContain('1000');
  });

  it('are abandoned when the client disconnects', () => {
    const { machine, reads, turn, held } = setUp();
    let startCount = 0;
    const startRange = machine.startRange.bind(machine);
    machine.startRange = (request) => (startCount++, startRange(request));
    const disconnected = new Set<number>();
    const outcomes: (RangeOutcome | Error)[] = [];
    for (let i = 0; i < 6; i++) {
      const done = (outcome: RangeOutcome | Error): void => {
        outcomes[i] = outcome;
      };
      reads.read(largeRange, done, { isWanted: () => !disconnected.has(i) });
    }
    // Cancel one active and one queued read. The other queued read starts again when dequeued.
    for (const i of [1, 5]) disconnected.add(i);
    expect([held.size, startCount]).toEqual([4, 6]);
    while (turn());
    expect([held.size, startCount]).toEqual([0, 7]);
    outcomes.forEach((outcome, i) => {
      if (disconnected.has(i)) expect(outcome).toMatchObject({ reason: 'stopped', certain: true });
      else expect(outcome).toMatchObject({ result: { count: 200 } });
    });
  });

  it('fail when the member stops, and release their read transactions', () => {
    const { reads, read, turn, held } = setUp();
    const pending = Array.from({ length: 6 }, () => read(largeRange));
    turn();
    reads.stop();
    for (const { outcome } of pending) expect(outcome).toMatchObject({ reason: 'stopped' });
    expect(held.size).toBe(0);
    while (turn());
    expect(read(largeRange).outcome).toMatchObject({ reason: 'stopped' });
  });
});
