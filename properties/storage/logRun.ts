/**
 * Compares a log store with its model under conflicting appends, snapshots, compactions, I/O errors
 * and power failures. After each restart, it must be in a state that the disk could have kept.
 */
import fc from 'fast-check';
import { emptyConf } from '../../src/reference/raft';
import type { ConfState, Entry, EntryType } from '../../src/reference/raft/types';
import { StorageError } from '../../src/reference/storage/errors';
import { LogStore, type LogWork } from '../../src/reference/storage/logStore';
import { assertTrue, assertSame } from '../checks/assertions';
import {
  contentOf,
  describeEntries,
  describeLog,
  modelAppend,
  modelCompact,
  modelLast,
  modelTerm,
  type ModelLog,
} from './logModel';
import { TestDisk } from './testDisk';

const initialConf: ConfState = { ...emptyConf, voters: [1, 2, 3] };
const types: readonly EntryType[] = ['normal', 'change', 'changeV2'];

/** One test step. Its numbers are relative to the current log, so shrunk steps stay valid. */
type LogStep =
  | { readonly op: 'append'; readonly back: number; readonly sizes: readonly number[] }
  | { readonly op: 'newTerm'; readonly vote: number; readonly commit: number }
  | { readonly op: 'install'; readonly ahead: number; readonly size: number }
  | { readonly op: 'snapshot'; readonly at: number }
  | { readonly op: 'compact'; readonly at: number }
  | { readonly op: 'sync' | 'step' | 'settle' | 'kill' | 'crash' }
  | { readonly op: 'read'; readonly low: number; readonly count: number; readonly bytes: number }
  | { readonly op: 'fail'; readonly operation: 'append' | 'sync'; readonly code: string }
  | { readonly op: 'powerOff'; readonly after: number };

const small = fc.nat(20);
const size = fc.oneof(fc.nat(40), fc.nat(700), fc.constant(5000));
const step: fc.Arbitrary<LogStep> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      op: fc.constant('append' as const),
      back: fc.oneof(fc.constant(0), small),
      sizes: fc.array(size, { maxLength: 5 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ op: fc.constant('newTerm' as const), vote: fc.nat(3), commit: small }),
  },
  fc.record({ op: fc.constant('install' as const), ahead: small, size }),
  fc.record({ op: fc.constant('snapshot' as const), at: small }),
  fc.record({ op: fc.constant('compact' as const), at: small }),
  { weight: 4, arbitrary: fc.record({ op: fc.constant('sync' as const) }) },
  { weight: 3, arbitrary: fc.record({ op: fc.constant('step' as const) }) },
  fc.record({ op: fc.constantFrom('settle' as const, 'kill' as const) }),
  { weight: 2, arbitrary: fc.record({ op: fc.constant('crash' as const) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      op: fc.constant('read' as const),
      low: small,
      count: small,
      bytes: fc.oneof(fc.nat(3000), fc.constant(Infinity)),
    }),
  },
  fc.record({
    op: fc.constant('fail' as const),
    operation: fc.constantFrom('append' as const, 'sync' as const),
    code: fc.constantFrom('EIO', 'ENOSPC'),
  }),
  fc.record({ op: fc.constant('powerOff' as const), after: fc.nat(12) }),
);

/** The store, its model, and the states that a power failure may leave behind. */
class LogRun {
  private readonly disk: TestDisk;
  private store: LogStore;
  /** States that a crash may leave. The first is durable, and the last is the current state. */
  private states: ModelLog[];
  private bytesWritten = 0;

  constructor(
    seed: number,
    private readonly segmentBytesMax: number,
    private readonly cacheBytesMax: number,
  ) {
    this.disk = new TestDisk(seed);
    this.store = this.open();
    this.states = [contentOf(this.store)];
  }

  private get current(): ModelLog {
    return this.states[this.states.length - 1]!;
  }

  do(step: LogStep): void {
    switch (step.op) {
      case 'append':
        return this.append(step.back, step.sizes);
      case 'newTerm': {
        const { hard } = this.current;
        const commit = Math.min(modelLast(this.current), hard.commit + step.commit);
        return this.write({ hard: { term: hard.term + 1, vote: step.vote, commit } });
      }
      case 'install':
        return this.install(step.ahead, step.size);
      case 'snapshot':
        return this.setSnapshot(step.at);
      case 'compact': {
        const index = this.current.baseIndex + step.at;
        return this.change(modelCompact(this.current, index), () => this.store.compact(index));
      }
      case 'sync':
        return this.sync();
      case 'step':
        this.disk.step();
        return;
      case 'settle':
        return this.disk.settle();
      case 'kill':
        return this.kill();
      case 'crash':
        this.disk.crash();
        this.disk.reopen();
        return this.reopen(this.states);
      case 'read':
        return this.read(step.low, step.count, step.bytes);
      case 'fail':
        return this.disk.failNext(step.operation, step.code);
      case 'powerOff':
        return this.disk.powerOffAfter(step.after);
    }
  }

  check(): void {
    const { cachedBytes } = this.store;
    assertTrue(cachedBytes <= this.cacheBytesMax, `oversized cache: ${cachedBytes} bytes`);
    const bytes = this.current.entries.reduce((sum, entry) => sum + entry.data.length, 0);
    assertSame('the size of the entries', this.store.retainedBytes, bytes);
    assertSame('the last index', this.store.lastIndex(), modelLast(this.current));
    assertSame('the first index', this.store.firstIndex(), this.current.baseIndex + 1);
    // Read the newest entries, to check that every kind of change updates the cache.
    this.read(Math.max(1, this.current.entries.length - 2), 3, Infinity);
  }

  /** Simulates a final power failure and checks the state recovered from the disk alone. */
  finish(): void {
    this.disk.crash();
    this.disk.reopen();
    this.reopen(this.states);
    this.disk.settle();
    this.kill();
  }

  /**
   * Kills the process. Unsynced data survives in the page cache unless a sync failed. After a
   * failed sync, even one that the store started itself, the store must already reject writes.
   */
  private kill(): void {
    const { poisoned } = this.disk;
    if (poisoned) {
      assertRejected(() => this.store.append({ hard: this.current.hard }));
    }
    this.disk.kill();
    this.reopen(poisoned ? this.states : [this.current]);
  }

  private open(): LogStore {
    return LogStore.open(this.disk, 'data/log', {
      bootstrap: initialConf,
      segmentBytesMax: this.segmentBytesMax,
      cacheBytesMax: this.cacheBytesMax,
    });
  }

  private append(back: number, sizes: readonly number[]): void {
    const { current: log } = this;
    const lowest = Math.max(log.snapshot.index, log.hard.commit);
    const first = Math.max(lowest, modelLast(log) - back) + 1;
    const term = Math.max(1, log.hard.term);
    const hard = log.hard.term === 0 ? { term, vote: 0, commit: 0 } : undefined;
    const entries = sizes.map((length, i): Entry => {
      const data = new Uint8Array(length);
      for (let n = 0; n < length; n++) data[n] = this.bytesWritten++ * 7;
      return { term, index: first + i, type: types[(length + i) % 3]!, data };
    });
    this.write({ hard, entries });
  }

  private install(ahead: number, length: number): void {
    const index = Math.max(this.current.hard.commit, this.current.baseIndex) + ahead + 1;
    const term = Math.max(1, this.current.hard.term);
    const conf = { ...initialConf, learners: [ahead + 10] };
    const entry: Entry = { term, index: index + 1, type: 'normal', data: new Uint8Array(length) };
    this.write({
      snapshot: { index, term, conf },
      hard: { term, vote: 1, commit: index },
      entries: length % 2 === 0 ? [entry] : [],
    });
  }

  private setSnapshot(at: number): void {
    const { current: log } = this;
    const index = Math.min(modelLast(log), log.baseIndex + at);
    const metadata = {
      index,
      term: modelTerm(log, index)!,
      conf: { ...initialConf, voters: [at] },
    };
    const next = index > log.snapshot.index ? { ...log, snapshot: metadata } : log;
    this.change(next, () => this.store.setSnapshot(metadata));
  }

  private write(work: LogWork): void {
    this.change(modelAppend(this.current, work), () => this.store.append(work));
  }

  /** Runs a call that leads to state `next`. If the power fails, it takes full effect or none. */
  private change(next: ModelLog, call: () => void): void {
    try {
      call();
      this.states.push(next);
    } catch (error) {
      this.afterFailure(error, next);
    }
  }

  private afterFailure(error: unknown, attempted: ModelLog): void {
    if (!(error instanceof StorageError)) throw error;
    const isDiskError = ['EIO', 'ENOSPC', 'EPOWER'].includes(error.code);
    assertTrue(isDiskError, `unexpected error ${error.code}: ${error.message}`);
    assertRejected(() => this.store.append({ hard: this.current.hard }));
    assertRejected(() => this.store.sync(() => undefined));
    if (error.code === 'EPOWER') {
      this.disk.reopen();
      this.reopen([...this.states, attempted]);
    } else {
      // Only the process exits. The partly written batch is dropped, and earlier ones survive.
      this.disk.kill();
      this.reopen(this.states);
    }
  }

  private sync(): void {
    const syncedState = this.current;
    const { store } = this;
    const done = (error: unknown): void => {
      if (store !== this.store) return;
      if (error === undefined) {
        this.states.splice(0, Math.max(0, this.states.indexOf(syncedState)));
      } else {
        assertRejected(() => store.append({ hard: this.current.hard }));
        this.disk.kill();
        this.reopen(this.states);
      }
    };
    try {
      store.sync(done);
    } catch (error) {
      this.afterFailure(error, this.current);
    }
  }

  /**
   * Reopens the store, which must be in one of the `expected` states. An injected fault may fail
   * the first attempts, after which unsynced data may be lost as well.
   */
  private reopen(expected: readonly ModelLog[]): void {
    let allowedStates = expected;
    for (;;) {
      try {
        this.store = this.open();
        break;
      } catch (error) {
        if (!(error instanceof StorageError) || error.code === 'CORRUPT') throw error;
        this.disk.reopen();
        this.disk.kill();
        allowedStates = [...expected, ...this.states];
      }
    }
    const content = contentOf(this.store);
    const found = describeLog(content);
    const isPossible = allowedStates.some((state) => describeLog(state) === found);
    assertTrue(isPossible, `a restart recovered the unexpected state ${found}`);
    this.states = [content];
  }

  private read(offset: number, count: number, bytesMax: number): void {
    const { current: log } = this;
    const low = log.baseIndex + offset;
    const high = low + count;
    let found: readonly Entry[] | undefined;
    try {
      found = this.store.entries(low, high, bytesMax);
    } catch (error) {
      // A read may fail only if the power failed during the background removal of a segment.
      if (!(error instanceof StorageError)) throw error;
      assertSame('the reason for a failed read', error.code, 'EPOWER');
      this.disk.reopen();
      return this.reopen(this.states);
    }
    if (low <= log.baseIndex || high > modelLast(log) + 1) {
      assertTrue(found === undefined, `entries ${low} to ${high - 1} should be unavailable`);
      return;
    }
    let bytes = 0;
    const expected = log.entries
      .slice(low - log.baseIndex - 1, high - log.baseIndex - 1)
      .filter((entry, i) => (bytes += entry.data.length) <= bytesMax || i === 0);
    assertSame('the read result', found && describeEntries(found), describeEntries(expected));
    for (const { index, term } of expected) {
      assertSame(`the term of entry ${index}`, this.store.term(index), term);
    }
  }
}

function assertRejected(call: () => void): void {
  try {
    call();
  } catch (error) {
    if (error instanceof StorageError) return;
    throw error;
  }
  throw new Error('the store accepted a call after an I/O failure');
}

/** Segments and caches are small, so that a few steps cause many rollovers and evictions. */
export const logRuns = fc.record({
  seed: fc.nat(),
  segmentBytesMax: fc.constantFrom(200, 1500, 20_000),
  cacheBytesMax: fc.constantFrom(0, 600, 4000, 100_000),
  steps: fc.array(step, { maxLength: 60, size: 'max' }),
});

type PlannedRun = typeof logRuns extends fc.Arbitrary<infer T> ? T : never;

/** Throws if the store deviates from its model. */
export function runLog({ seed, segmentBytesMax, cacheBytesMax, steps }: PlannedRun): void {
  const run = new LogRun(seed, segmentBytesMax, cacheBytesMax);
  for (const step of steps) {
    run.do(step);
    run.check();
  }
  run.finish();
}
