import { op } from '../../../../src/history';
import { limitsOf } from '../../format/flags';
import type { Request } from '../../format/plan';
import type { Symptom } from '../../format/symptoms';
import { emptyState, type Outcome } from './expected';
import { symptomOf } from './responses';
import type { Reply } from './reply';

function symptom(
  request: Request,
  outcome: Omit<Outcome, 'state'>,
  reply: Reply,
  ignores: readonly Symptom[] = [],
  isAlone = true,
) {
  const exchange = { request, user: 'root', reply, startMs: 0, endMs: 1, isAlone };
  const options = { limits: limitsOf([]), isKubernetes: false, hasGaps: false, ignores };
  return symptomOf(exchange, { ...outcome, state: emptyState() }, { hasGaps: false, options });
}

const served = (value: object, revision = 1): Reply => ({ type: 'served', value, revision });
const read = op.range('a', { keysOnly: true });
const kv = { key: 'a', value: '', mod: 2, create: 2, version: 1 };
const value = { kvs: [{ ...kv, lease: '1' }], more: false, count: 1 };
const withoutLease = { ...value, kvs: [kv] };

it('a keys-only read without the lease has a symptom of its own', () => {
  expect(symptom(read, { value }, served(value))).toBeUndefined();
  expect(symptom(read, { value }, served(withoutLease))).toBe('keys-only-lease:range');
  expect(symptom(op.range('a'), { value }, served(withoutLease))).toBe('wrong-lease:range');
});

it('a symptom that is ignored hides no other field of the response', () => {
  const ignores = ['keys-only-lease:range', 'wrong-versions'] as const;
  const unversioned = { ...value, kvs: [{ ...kv, version: 0 }] };
  expect(symptom(read, { value }, served(unversioned))).toBe('wrong-versions');
  expect(symptom(read, { value }, served(unversioned), ignores)).toBeUndefined();
  expect(symptom(read, { value }, served({ ...unversioned, count: 2 }), ignores)).toBe(
    'wrong-count:range',
  );
});

it('a grant must return the requested id and, if it is alone, the newest revision', () => {
  const grant = { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 5 } } as const;
  expect(symptom(grant, grant, served(grant.value))).toBeUndefined();
  expect(symptom(grant, grant, served({ ...grant.value, lease: '5' }))).toBe(
    'wrong-response:leaseGrant',
  );
  // The API leaves the revision unset for a call that does not touch the keys.
  expect(symptom(grant, grant, served(grant.value, 0))).toBeUndefined();
  expect(symptom(grant, grant, served(grant.value, 2))).toBe('wrong-revision');
  expect(symptom(grant, grant, served(grant.value, 2), [], false)).toBeUndefined();
});

const COMPACTED = 'etcdserver: mvcc: required revision has been compacted';
const FUTURE = 'etcdserver: mvcc: required revision is a future revision';

it.each([
  [[COMPACTED], COMPACTED, 'outOfRange', undefined],
  [[COMPACTED], 'no such revision', 'outOfRange', 'wrong-error:range'],
  [[FUTURE], 'no such revision', 'outOfRange', undefined],
  [[FUTURE], 'no such revision', 'internal', 'wrong-error:range'],
  [[FUTURE], COMPACTED, 'outOfRange', 'wrong-error:range'],
  [[FUTURE, COMPACTED], COMPACTED, 'outOfRange', undefined],
] as const)('where %j apply, "%s" with the code %s is %s', (errors, error, code, expected) => {
  const rejection = { cause: 'validity', text: errors[0], errors } as const;
  const reply = { type: 'rejected', error, code, isDenial: false, isCertain: true } as const;
  expect(symptom(read, { rejection }, reply)).toBe(expected);
});
