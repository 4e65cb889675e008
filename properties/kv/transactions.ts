/**
 * Nested transactions of valid writes and historical reads, which random commands rarely produce.
 * They must fail only if, at any depth, two writes overlap or a read's revision is compacted.
 */
import fc from 'fast-check';
import { assertSame } from '../checks/assertions';
import { hasOverlap } from '../../models/oracle/naiveModel';
import { op } from '../../src/history';
import { checkTxn } from '../../src/reference/kv/validate';
import {
  StateMachine,
  type KeyCommand,
  type RequestOp,
  type TxnRequest,
} from '../../src/reference/kv';
import { propertyCheck } from '../checks/check';
import { everything } from './commands';
import { MachineModel, oracleTxnOf } from './machineModel';
import { compareWithModel } from './sequentialModel';

const claim = {
  check: 'transactions',
  sentence: 'An invalid operation at any depth rejects the whole transaction, as in etcd.',
};
const RUNS = 50;

const keys = fc.constantFrom('a', 'ab', 'b', 'c');
const putOperation = (key: string) => {
  const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
  return { kind: 'put', request: { key, value: new Uint8Array(1), lease: 0n, ...flags } } as const;
};
/** Setup commands that create revisions 2 to 4 and compact at 3. */
const setup: readonly KeyCommand[] = [
  putOperation('a'),
  putOperation('b'),
  putOperation('a'),
  { kind: 'compact', request: { revision: 3, physical: false } },
];
const puts = keys.map((key): RequestOp => putOperation(key));
const reads = fc.nat(5).map((revision): RequestOp => {
  return { kind: 'range', request: { ...everything, revision } };
});
const deletes = fc
  .record({ key: keys, rangeEnd: fc.constantFrom('', '', 'b', 'c', '\0'), prevKv: fc.boolean() })
  .map((request): RequestOp => ({ kind: 'deleteRange', request }));

/** Generates transactions with both branches filled: both are validated, whichever one runs. */
function txnsOf(ops: fc.Arbitrary<RequestOp>): fc.Arbitrary<TxnRequest> {
  const branch = fc.array(ops, { maxLength: 2 });
  return fc.record({ compare: fc.constant([]), success: branch, failure: branch });
}

const ops = fc.oneof({ weight: 6, arbitrary: fc.oneof(puts, deletes) }, reads);
const nested = txnsOf(ops).map((request): RequestOp => ({ kind: 'txn', request }));
const inputs = txnsOf(fc.oneof(nested, nested, ops));

export const checkTransactions = propertyCheck(claim, inputs, run, RUNS);

/** The server rejects overlapping writes before they reach the log. */
function isRejected(request: TxnRequest): boolean {
  try {
    checkTxn(request);
    return false;
  } catch {
    return true;
  }
}

function run(request: TxnRequest): void {
  const overlaps = hasOverlap(op.txn(oracleTxnOf(request)));
  assertSame('the rejection for overlapping writes', isRejected(request), overlaps);
  const [machine, model] = [new StateMachine(), new MachineModel()];
  for (const command of [...setup, { kind: 'txn', request } as const]) {
    compareWithModel(
      `a ${command.kind}`,
      () => machine.apply(command, machine.appliedIndex + 1),
      () => model.apply(command),
    );
  }
}
