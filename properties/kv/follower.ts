/**
 * A follower with a durable state lags and catches up from the leader's snapshot. All its results
 * before and after must match the naive model. Commands go through the log encoding, large ranges
 * are read in parts, and limited ranges are paginated.
 */
import fc from 'fast-check';
import {
  decodeCommand,
  encodeCommand,
  MemoryTables,
  OverlayStore,
  StateMachine,
  type KeyCommand,
  type RangeRequest,
  type RangeResult,
} from '../../src/reference/kv';
import { assertSame } from '../checks/assertions';
import { commands, everything, putRequests, rangeRequests } from './commands';
import { MachineModel } from './machineModel';
import { assertAuditPasses } from './stateAudit';
import { propertyCheck, type ValueOf } from '../checks/check';
import { compareWithModel, pages } from './sequentialModel';

const claim = {
  check: 'follower',
  sentence: 'A member restored from a snapshot behaves like one that applied every entry.',
};
const RUNS = 4;
const COMMANDS_MAX = 40;
/** A small flush threshold, so that most reads come from the table, not the write buffer. */
const FLUSH_BYTES = 300;
const PAGES_MAX = 4;

/**
 * Puts of large values. Their length prefix takes two bytes, which a snapshot chunk boundary can
 * split. Some values are larger than the restorer's initial buffer.
 */
const largePuts = fc
  .tuple(putRequests, fc.constantFrom(200, 200, 5_000))
  .map(([request, bytes]): KeyCommand => {
    return { kind: 'put', request: { ...request, value: new Uint8Array(bytes) } };
  });

const inputs = fc.record({
  list: fc.array(fc.oneof({ weight: 20, arbitrary: commands }, largePuts), {
    minLength: 1,
    maxLength: COMMANDS_MAX,
    size: 'max',
  }),
  /** Range requests to repeat. There are few, so that each is read at many revisions. */
  reads: fc.array(fc.oneof(rangeRequests, pages), { minLength: 1, maxLength: 4 }),
  entriesAtOnce: fc.constantFrom(1, 3, Infinity),
  /** Snapshot chunk size. A size of 1 splits every field. */
  chunkBytes: fc.constantFrom(1, 50, 777),
  /** Old versions that the leader deletes per command after a compaction. */
  compactionRate: fc.constantFrom(0, 1, 1000),
  lagsFrom: fc.nat(COMMANDS_MAX / 2),
  lagsFor: fc.nat(COMMANDS_MAX / 4),
});

export const checkFollower = propertyCheck(claim, inputs, run, RUNS);

function run(input: ValueOf<typeof inputs>): void {
  const { list, reads, entriesAtOnce, chunkBytes, compactionRate, lagsFrom, lagsFor } = input;
  const model = new MachineModel();
  const leader = new StateMachine({ compactionChangesPerCommand: compactionRate });
  const follower = durableMachine();
  list.forEach((command, i) => {
    const index = i + 1;
    if (i >= lagsFrom && i < lagsFrom + lagsFor) model.apply(command);
    else {
      catchUpBySnapshot(leader, follower, chunkBytes);
      const data = encodeCommand({ origin: 1, sequence: index, command });
      compareWithModel(
        `command ${index}`,
        () => follower.apply(decodeCommand(data).command, index),
        () => model.apply(command),
      );
      const pastRead = { ...everything, revision: i % (model.revision + 1) };
      for (const request of [reads[i % reads.length]!, pastRead]) {
        readPages(follower, model, request, entriesAtOnce);
      }
    }
    leader.apply(command, index);
  });
  catchUpBySnapshot(leader, follower, chunkBytes);
  assertSame('the hash of the state', follower.hash(), leader.hash());
  for (const machine of [leader, follower]) while (machine.compactStep());
  assertSame('the size of the state', follower.bytes, leader.bytes);
  for (const { id } of follower.leases()) {
    assertSame(`the keys of lease ${id}`, follower.leaseKeys(id), model.leaseKeys(id));
  }
  assertAuditPasses(follower);
  follower.close();
}

function durableMachine(): StateMachine {
  const tables = new MemoryTables((run) => run());
  const options = { flushBytes: FLUSH_BYTES };
  return new StateMachine({
    store: new OverlayStore(tables.open(), options),
    makeStore: () => new OverlayStore(tables.create()),
  });
}

export function catchUpBySnapshot(
  leader: StateMachine,
  follower: StateMachine,
  chunkBytes: number,
): void {
  if (follower.appliedIndex === leader.appliedIndex) return;
  const source = leader.snapshot();
  const restorer = follower.restorer();
  for (const chunk of source.chunks(chunkBytes)) restorer.write(chunk);
  source.release();
  restorer.finish();
}

/** Reads a range page by page while `more` is set, and compares each page with the model. */
function readPages(
  machine: StateMachine,
  model: MachineModel,
  firstRequest: RangeRequest,
  entriesAtOnce: number,
): void {
  let request: RangeRequest | undefined = firstRequest;
  for (let page = 1; request !== undefined && page <= PAGES_MAX; page++) {
    const pageRequest: RangeRequest = request;
    let result: RangeResult | undefined;
    compareWithModel(
      `page ${page} of a range at command ${machine.appliedIndex}`,
      () => (result = readInParts(machine, pageRequest, entriesAtOnce)),
      () => model.range(pageRequest),
    );
    const last = result?.kvs.at(-1);
    request = result?.more === true && last ? { ...pageRequest, key: `${last.key}\0` } : undefined;
  }
}

export function readInParts(
  machine: StateMachine,
  request: RangeRequest,
  entries: number,
): RangeResult {
  const reading = machine.startRange(request);
  for (;;) {
    const result = reading.step({ entries, bytes: Infinity });
    if (result !== undefined) return result;
    reading.hold();
  }
}
