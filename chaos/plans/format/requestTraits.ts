/**
 * A trait is a label for one aspect of a request, such as `range with limit` or `put over a value`.
 * Requests with the same traits count as the same kind. An option's value is a trait if it changes
 * the expected response: compacting a future revision is rejected, compacting a past one is not,
 * and a store may handle only one of them.
 */
import { NaiveModel, OracleRejection } from '../../../models/oracle/naiveModel';
import type { Compare, TxnOperation } from '../../../src/history';
import { messageTraits } from '../calls/text';
import { isModelStep, type Sequence } from '../draw/sequences';
import type { Step } from './plan';
import { isTxnOperation } from './requestShapes';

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

/** Returns a label for each non-default option, including those inside a transaction. */
function traitsOfOp(op: TxnOperation): readonly string[] {
  switch (op.f) {
    case 'range': {
      const { end, sortOrder = 'none', sortTarget = 'key', revision } = op.value;
      const isSorted = sortOrder !== 'none' || sortTarget !== 'key';
      const order = isSorted ? [`range sorted by ${sortTarget}`] : [];
      // Revision 1 gets its own label, since many stores can read every revision but that one.
      const past = revision === 1 ? ['range at the beginning'] : [];
      return ['range', ...keyTraits('range', op.key, end), ...order, ...past, ...optionTraits(op)];
    }
    case 'put': {
      const { lease = '0', value, ignoreValue } = op.value;
      const leased = lease === '0' ? [] : ['put with lease'];
      const empty = value.length > 0 || ignoreValue ? [] : ['put of an empty value'];
      return ['put', ...keyTraits('put', op.key), ...leased, ...empty, ...optionTraits(op)];
    }
    case 'delete':
      return ['delete', ...keyTraits('delete', op.key, op.value.end), ...optionTraits(op)];
    case 'txn': {
      const { compare, success, failure } = op.value;
      const inner = [...success, ...failure].flatMap((child) => {
        // Label a nested transaction as such, in addition to the labels of its operations.
        const nested = child.f === 'txn' ? ['nested'] : [];
        return [...nested, ...traitsOfOp(child)].map((trait) => `txn: ${trait}`);
      });
      return ['txn', ...compare.flatMap(traitsOfCompare), ...inner];
    }
  }
}

function traitsOfCompare({ target, end = '' }: Compare): readonly string[] {
  return [`txn: compare ${target}`, ...(end === '' ? [] : ['txn: compare many'])];
}

const LOWEST_KEY = '\0';
/** Printable ASCII. Other keys have bytes that a database may treat specially. */
const PRINTABLE_KEY = /^[\x20-\x7e]+$/;

function keyTraits(operation: string, key: string, end = ''): readonly string[] {
  const isUsual = PRINTABLE_KEY.test(key) || (key === LOWEST_KEY && end !== '');
  return [
    ...(isUsual ? [] : [`${operation} of an odd key`]),
    ...(end === '' ? [] : [`${operation} of many`]),
    ...(end === '\0' ? [`${operation} to the end`] : []),
  ];
}

/** Returns a label such as `range with limit` for each set flag and each non-zero number. */
function optionTraits({ f, value: input }: TxnOperation): readonly string[] {
  return Object.entries(input)
    .filter(([, value]) => value === true || (typeof value === 'number' && value !== 0))
    .map(([name, value]) => `${f} with ${name}${(value as number) < 0 ? ' below 0' : ''}`);
}
