/** Compares the state machine with the naive model on random commands, reads and histories. */
import fc from 'fast-check';
import { KvError, StateMachine, type KeyCommand } from '../../src/reference/kv';
import { assertTrue, assertSame } from '../checks/assertions';
import { canonicalJson } from '../../models/oracle/canonicalJson';
import { propertyCheck, type ValueOf } from '../checks/check';
import { commands, everything, rangeRequests } from './commands';
import { MachineModel } from './machineModel';

const claim = {
  check: 'sequentialModel',
  sentence: "The store's response to every request matches the model of etcd.",
};
const RUNS = 6;

/** Ranges over all keys with a small limit, which must be applied after sorting and filtering. */
export const pages = fc
  .tuple(rangeRequests, fc.integer({ min: 1, max: 3 }), fc.oneof(fc.constant(0), fc.nat(20)))
  .map(([request, limit, minModRevision]) => ({
    ...request,
    key: '\0',
    rangeEnd: '\0',
    limit,
    revision: 0,
    countOnly: false,
    minModRevision,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  }));

const inputs = fc.tuple(
  fc.array(commands, { maxLength: 40, size: 'max' }),
  fc.constantFrom(0, 1, 1000),
  fc.array(fc.oneof(rangeRequests, pages), { minLength: 1, maxLength: 20, size: 'max' }),
);

export const checkSequentialModel = propertyCheck(claim, inputs, run, RUNS);

function run([list, compactionRate, reads]: ValueOf<typeof inputs>): void {
  const machine = new StateMachine({ compactionChangesPerCommand: compactionRate });
  const model = new MachineModel();
  list.map(withReadBack).forEach((command, i) => {
    compareWithModel(
      `command ${i + 1}`,
      () => machine.apply(command, i + 1),
      () => model.apply(command),
    );
  });
  const { compacted, revision: newest } = model;
  assertSame(
    'the applied index, revision, compacted revision and key count',
    [machine.appliedIndex, machine.revision, machine.compactedRevision, machine.keyCount],
    [list.length, newest, compacted, model.oracle.current.length],
  );
  const edgeRevisions = [compacted - 1, compacted, compacted + 1, newest, newest + 1];
  const pastReads = edgeRevisions.map((revision) => ({ ...everything, revision }));
  for (const request of [...pastReads, ...reads]) {
    compareWithModel(
      `a range at revision ${request.revision}`,
      () => machine.range(request),
      () => model.range(request),
    );
  }
  for (let from = -1; from <= machine.revision + 2; from++) {
    compareWithModel(
      `the history from revision ${from}`,
      () => machine.history(from).revisions,
      () => model.history(from),
    );
    compareWithModel(
      `the history from revision ${from}, read in batches,`,
      () => historyInParts(machine, from, 1 + (from & 3)),
      () => model.history(from),
    );
  }
}

function historyInParts(machine: StateMachine, from: number, revisionsMax: number): unknown {
  const revisions = [];
  let nextRevision = from;
  do {
    const part = machine.history(nextRevision, { revisionsMax });
    assertTrue(
      part.revisions.length <= revisionsMax,
      `one batch of history has ${part.revisions.length} revisions, which exceeds the limit`,
    );
    revisions.push(...part.revisions);
    nextRevision = part.next;
  } while (nextRevision <= machine.revision);
  return revisions;
}

/** Appends a read of all keys to a transaction, to check that it sees its own writes. */
function withReadBack(command: KeyCommand): KeyCommand {
  if (command.kind !== 'txn') return command;
  const { compare, success, failure } = command.request;
  const readBack = { kind: 'range', request: everything } as const;
  const request = { compare, success: [...success, readBack], failure: [...failure, readBack] };
  return { kind: 'txn', request };
}

/** Throws unless `actual` and `expected` return the same result or the same rejection. */
export function compareWithModel(
  label: string,
  actual: () => unknown,
  expected: () => unknown,
): void {
  const left = canonicalJson(resultOrRejection(actual));
  const right = canonicalJson(resultOrRejection(expected));
  if (left !== right) throw new Error(`${label} returned ${left}, but the model returned ${right}`);
}

/** Returns the result of `run`, or the rejection that it throws. */
export function resultOrRejection(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    if (error instanceof KvError) return error;
    throw error;
  }
}
