/**
 * A range or snapshot that is read in parts must show the state at the start of the read. Between
 * parts, keys are written and deleted, revisions are compacted, and a snapshot replaces the state.
 */
import fc from 'fast-check';
import {
  MemoryTables,
  OverlayStore,
  StateMachine,
  type Command,
  type KeySink,
  type KeyValue,
  type RangeRequest,
  type RangeResult,
  type ScanBudget,
} from '../../src/reference/kv';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'partedReads',
  sentence: 'A range or a snapshot that is read in parts shows the state at its first part.',
};
const RUNS = 12;
/** Limit on the steps of a read in parts; more than any read in this check needs. */
const PARTS_MAX = 400;
const CHUNK_BYTES = 48;

const key = fc.constantFrom('\0', 'a', 'a\0', 'a\0b', 'ab', 'b', 'ba', 'c', '\xff');
const putDefaults = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };

const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ key, value: fc.uint8Array({ maxLength: 4 }) }).map((kv) => ({
      kind: 'put' as const,
      request: { ...kv, ...putDefaults },
    })),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(key, fc.constantFrom('', '', '\0')).map(([key, rangeEnd]) => ({
      kind: 'deleteRange' as const,
      request: { key, rangeEnd, prevKv: false },
    })),
  },
);

const request: fc.Arbitrary<RangeRequest> = fc.record({
  key,
  rangeEnd: fc.oneof(fc.constantFrom('', '\0'), key),
  revision: fc.constantFrom(0, 0, 3, 5, 8),
  limit: fc.constantFrom(0, 0, 1, 2, 3),
  countOnly: fc.boolean(),
  keysOnly: fc.boolean(),
  sortOrder: fc.constantFrom('none', 'none', 'ascend', 'descend'),
  sortTarget: fc.constantFrom('key', 'key', 'version', 'create', 'mod', 'value'),
  minModRevision: fc.constantFrom(0, 0, 0, 4),
  maxModRevision: fc.constant(0),
  minCreateRevision: fc.constant(0),
  maxCreateRevision: fc.constantFrom(0, 0, 0, 6),
});

const part: fc.Arbitrary<ScanBudget> = fc.record({
  entries: fc.constantFrom(1, 2, 3, 7, Infinity),
  bytes: fc.constantFrom(1, 40, Infinity),
});

/** `sweep` deletes a few compacted versions. `replace` restores the machine from a snapshot. */
type ReadStep =
  | { readonly do: 'apply'; readonly command: Command }
  | { readonly do: 'compact'; readonly back: number }
  | { readonly do: 'sweep' | 'replace' | 'snapshot' }
  | {
      readonly do: 'range';
      readonly request: RangeRequest;
      readonly part: ScanBudget;
      readonly usesSink: boolean;
    };

const steps: fc.Arbitrary<ReadStep> = fc.oneof(
  weighted(12, 'apply', { command }),
  weighted(3, 'compact', { back: fc.nat({ max: 3 }) }),
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constantFrom('sweep' as const, 'sweep' as const, 'snapshot' as const),
    }),
  },
  weighted(1, 'replace'),
  weighted(4, 'range', { request, part, usesSink: fc.boolean() }),
);
const inputs = fc.record({
  isDurable: fc.boolean(),
  list: listOf(steps, 5, 60),
});

export const checkPartedReads = propertyCheck(claim, inputs, run, RUNS);

/** A range or snapshot that is being read in parts. */
interface PartialRead {
  /** Reads the next part. After the last part, checks the result and returns true. */
  next(): boolean;
}

function run({ isDurable, list }: ValueOf<typeof inputs>): void {
  const machine = newMachine(isDurable);
  let reads: PartialRead[] = [];
  const advanceReads = (): void => {
    reads = reads.filter((reading) => !reading.next());
  };
  for (const step of list) {
    const reading = runStep(machine, step, isDurable);
    if (reading !== undefined) reads.push(reading);
    advanceReads();
  }
  for (let i = 0; i < PARTS_MAX && reads.length > 0; i++) advanceReads();
  assertTrue(reads.length === 0, `${reads.length} reads never finished`);
  machine.close();
}

function newMachine(isDurable: boolean): StateMachine {
  if (!isDurable) return new StateMachine();
  const tables = new MemoryTables((run) => run());
  const store = new OverlayStore(tables.open(), { flushBytes: 300 });
  return new StateMachine({ store, makeStore: () => new OverlayStore(tables.create(), {}) });
}

/** Runs one step. If the step starts a read that has more parts, returns that read. */
function runStep(
  machine: StateMachine,
  step: ReadStep,
  isDurable: boolean,
): PartialRead | undefined {
  const apply = (command: Command): void => void machine.apply(command, machine.appliedIndex + 1);
  switch (step.do) {
    case 'apply':
      apply(step.command);
      return undefined;
    case 'compact': {
      const revision = Math.max(1, machine.revision - step.back);
      apply({ kind: 'compact', request: { revision, physical: false } });
      return undefined;
    }
    case 'sweep':
      machine.compactStep(2);
      return undefined;
    case 'replace':
      replace(machine, isDurable);
      return undefined;
    case 'snapshot':
      return readSnapshot(machine);
    case 'range':
      return readRange(machine, step);
  }
}

/** Restores the machine from its own snapshot, as a lagging member does from the leader's. */
function replace(machine: StateMachine, isDurable: boolean): void {
  const source = machine.snapshot();
  const restorer = machine.restorer();
  for (const chunk of source.chunks(CHUNK_BYTES)) restorer.write(chunk);
  source.release();
  restorer.complete();
  restorer.adopt();
  if (isDurable) machine.durability?.claim();
}

function readSnapshot(machine: StateMachine): PartialRead {
  const hash = machine.hash();
  const source = machine.snapshot();
  const chunks = source.chunks(CHUNK_BYTES)[Symbol.iterator]();
  const copy = new StateMachine();
  const restorer = copy.restorer();
  return {
    next: () => {
      const next = chunks.next();
      if (next.done !== true) {
        restorer.write(next.value);
        return false;
      }
      source.release();
      restorer.complete();
      restorer.adopt();
      assertSame('the hash of a snapshot', copy.hash(), hash);
      return true;
    },
  };
}

/** Collects copies of the key-value pairs, because their buffers may be reused. */
class CopyingSink implements KeySink {
  kvs: KeyValue[] = [];

  begin(): void {
    this.kvs = [];
  }

  add(kv: KeyValue): void {
    this.kvs.push({ ...kv, value: kv.value.slice() });
  }
}

function readRange(
  machine: StateMachine,
  { request, part, usesSink }: Extract<ReadStep, { do: 'range' }>,
): PartialRead | undefined {
  const expected = resultOrMessage(() => machine.range(request));
  const sink = usesSink ? new CopyingSink() : undefined;
  const reading = resultOrMessage(() => machine.startRange(request, sink));
  if (typeof reading === 'string' || typeof expected === 'string') {
    assertSame('the error of a range', reading, expected);
    return undefined;
  }
  const checkIfFinished = (result: RangeResult | undefined): boolean => {
    if (result === undefined) return false;
    assertSame('a range', sink === undefined ? result : { ...result, kvs: sink.kvs }, expected);
    return true;
  };
  if (checkIfFinished(reading.step(part))) return undefined;
  reading.hold();
  return { next: () => checkIfFinished(reading.step(part)) };
}

/** Returns the result of `run`, or the message of the error that it throws. */
function resultOrMessage<T>(run: () => T): T | string {
  try {
    return run();
  } catch (error) {
    return (error as Error).message;
  }
}
