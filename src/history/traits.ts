/** Labels for what a request uses, such as `range with limit`. Stored plans hold these labels. */
import type { Compare, TxnOperation } from './etcd';

/** Returns a label for each non-default option, including those inside a transaction. */
export function traitsOfOp(op: TxnOperation): readonly string[] {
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
