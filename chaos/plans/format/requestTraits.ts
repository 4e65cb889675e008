/**
 * A trait is a label for one aspect of a request, such as `range with limit` or `put over a value`.
 * Requests with the same traits count as the same kind. An option's value is a trait if it changes
 * the expected response: compacting a future revision is rejected, compacting a past one is not,
 * and a store may handle only one of them.
 */
import { NaiveModel, OracleRejection } from '../../../models/oracle/naiveModel';
import { traitsOfOp } from '../../../src/history/traits';
import { messageTraits } from '../calls/text';
import type { Step } from './plan';
import { isTxnOperation } from './requestShapes';
import { isModelStep, type Sequence } from './sequence';

export type Traits = ReadonlySet<string>;

/** Traits of the basic requests. Every sequence needs them, so they are never excluded. */
const plainTraits = [
  'put',
  'range',
  'range of many',
  'range to the end',
  'delete',
  'kill',
  'recover',
];

const OVERWRITE_TRAIT = 'put over a value';

/** Whether the traits describe a basic put (including an overwrite), read, delete or restart. */
export function isUsual(traits: Traits): boolean {
  return [...traits].every((trait) => plainTraits.includes(trait) || trait === OVERWRITE_TRAIT);
}

/** Returns labels for the options and state of each request, starting from an empty store. */
export function traitsOf(steps: Sequence): readonly Traits[] {
  const model = new NaiveModel();
  return steps.map((step) => new Set([...traitsOfRequest(step), ...stateTraits(step, model)]));
}

export function traitsOfRequest(step: Step): readonly string[] {
  if (step.f === 'call') return [step.rpc, ...messageTraits(step.request, step.rpc)];
  return isTxnOperation(step) ? traitsOfOp(step) : [step.f];
}

/** Applies the step to `model`, and returns labels that depend on state, such as a rejection. */
function stateTraits(step: Step, model: NaiveModel): readonly string[] {
  if (!isModelStep(step)) return [];
  const exists = step.f === 'put' && model.current.some(({ key }) => key === step.key);
  const response = model.apply(step);
  const rejection = response instanceof OracleRejection ? [`refused: ${response.message}`] : [];
  return exists ? [...rejection, OVERWRITE_TRAIT] : rejection;
}
