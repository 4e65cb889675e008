/**
 * Compacts each revision of a random history while it is the latest. The compacted revision must
 * stay readable, and another member must restore the same state from a snapshot.
 */
import fc from 'fast-check';
import { StateMachine, type KeyCommand } from '../../src/reference/kv';
import { assertSame } from '../checks/assertions';
import { propertyCheck } from '../checks/check';
import { commands } from './commands';
import { catchUpBySnapshot } from './follower';

const claim = {
  check: 'compactions',
  sentence: 'The compacted revision can still be read, watched and sent in a snapshot.',
};
const RUNS = 10;
const CHUNK_BYTES = 4096;

const inputs = fc.array(commands, { minLength: 1, maxLength: 40, size: 'max' });

export const checkCompactions = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly KeyCommand[]): void {
  const machine = new StateMachine();
  list.forEach((command, i) => {
    const { revision } = machine;
    machine.apply(command, i + 1);
    if (machine.revision > revision) compactCopy(machine);
  });
}

function compactCopy(machine: StateMachine): void {
  const { revision, appliedIndex } = machine;
  const newest = machine.history(revision).revisions;
  const copy = copyOf(machine);
  copy.apply({ kind: 'compact', request: { revision, physical: true } }, appliedIndex + 1);
  // Compacted versions that have not been deleted yet are not part of the state.
  assertSame('the hash before old versions are deleted', copyOf(copy).hash(), copy.hash());
  while (copy.compactStep());
  const retained = copy.history(revision, { prevKv: false }).revisions;
  const keysOf = (revisions: typeof newest): unknown =>
    revisions.map(({ events }) => events.map(({ type, kv }) => ({ type, kv })));
  assertSame(`the events at the compacted revision ${revision}`, keysOf(retained), keysOf(newest));
  const secondCopy = copyOf(copy);
  assertSame('the hash after old versions are deleted', secondCopy.hash(), copy.hash());
  // A restored copy computes its size from scratch.
  assertSame('the size of the state', copy.bytes, secondCopy.bytes);
}

function copyOf(machine: StateMachine): StateMachine {
  const copy = new StateMachine({ compactionChangesPerCommand: 0 });
  catchUpBySnapshot(machine, copy, CHUNK_BYTES);
  return copy;
}
