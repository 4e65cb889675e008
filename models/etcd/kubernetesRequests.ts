/** Whether a request has one of the few shapes that the Kubernetes API server sends to etcd. */
import { rangeOptions, type TxnInput } from '../../src/history';

/** Options of a range, put or delete that the API server never sets. */
const unusedOptions = [
  ...rangeOptions.filter((option) => !option.isSentByKubernetes).map(({ name }) => name),
  'ignoreValue',
  'ignoreLease',
  'prevKv',
];

function hasUnusedOption(value: unknown): boolean {
  const options = Object(value) as Readonly<Record<string, unknown>>;
  const isSet = (flag: unknown): boolean => Boolean(flag) && flag !== 'none' && flag !== 'key';
  return unusedOptions.some((name) => isSet(options[name]));
}

/** Whether the txn compares one key's mod revision or version, then puts or deletes one key. */
function isGuardedWrite({ compare = [], success = [], failure = [] }: Partial<TxnInput>): boolean {
  const [guard] = compare;
  if (guard === undefined || compare.length > 1 || success.length !== 1) return false;
  const isGuard = /^(?:mod|version)$/.test(guard.target) && guard.result === 'equal' && !guard.end;
  return (
    isGuard &&
    /^(?:put|delete)$/.test(success[0]!.f) &&
    failure.every(({ f }) => f === 'range') &&
    [...success, ...failure].every(({ value }) => !hasUnusedOption(value) && !('end' in value))
  );
}

/** Whether Kubernetes sends such a request. `read` and `get` count as single-key ranges. */
export function isSentByKubernetes(f: string, input: unknown): boolean {
  if (f === 'txn') return isGuardedWrite(Object(input) as Partial<TxnInput>);
  if (/^(?:range|rangeStream|read|get)$/.test(f)) return !hasUnusedOption(input);
  return /^(?:watch|compact|leaseGrant)$/.test(f);
}
