/** A sequence of steps without a cluster, and which of them the model applies or only reads. */
import type { TxnOperation, Write } from '../../../src/history';
import type { Step } from './plan';
import { isTxnOperation } from './requestShapes';

export type Sequence = readonly Step[];

export type ModelStep = Write | TxnOperation;

/** Whether the model can apply this step. */
export function isModelStep(step: { readonly f: string }): step is ModelStep {
  return isTxnOperation(step) || ['compact', 'leaseGrant', 'leaseRevoke'].includes(step.f);
}

/** Whether the step is a range or a read-only transaction. */
export function isRead(step: Step): boolean {
  if (step.f !== 'txn') return step.f === 'range';
  const { success, failure } = step.value;
  return [...success, ...failure].every(({ f }) => f === 'range');
}
