/** Tests that differences between etcd versions are reported once, and hide no other difference. */
import { OracleRejection } from '../../../models/oracle/naiveModel';
import { candidateIssues } from '../../../reports/diagnosis/upstream';
import { op } from '../../../src/history';
import { responsesCheck } from './checks';
import { mismatchIn } from './comparison';
import { sequenceFinding } from '../../searches/requests/findings';
import { KnownFailures } from '../../searches/requests/known';
import { savedSequences } from '../../searches/requests/plans';

const leasedKeyRead = savedSequences(responsesCheck)[1]!;
const none = new Set<string>();
const read = op.range('a', { keysOnly: true });
const kv = { key: 'a', value: '', mod: 2, create: 2, version: 1 };
const expected = { kvs: [{ ...kv, lease: '1' }], more: false, count: 1 };
const withoutLease = { ...expected, kvs: [kv] };

describe('a keys-only read without the lease', () => {
  const wrong = mismatchIn(read, expected, withoutLease, none)!;
  const failure = { lines: [], expected: '', actual: '', sent: leasedKeyRead, wrong };

  it('is matched to its upstream issue', () => {
    expect(mismatchIn(read, expected, expected, none)).toBeUndefined();
    const candidates = candidateIssues('requests', sequenceFinding(failure));
    expect(candidates).toEqual([{ id: 'etcd-io/etcd#22209' }]);
  });

  it('is reported once, and its other fields are still compared', () => {
    const known = new KnownFailures();
    known.learn(failure);
    expect(known.without(leasedKeyRead)).toEqual(leasedKeyRead);
    expect(mismatchIn(read, expected, withoutLease, known.leftOut)).toBeUndefined();
    expect(mismatchIn(read, expected, { ...withoutLease, count: 2 }, known.leftOut)).toBe('count');
    expect(mismatchIn(op.range('a'), expected, withoutLease, known.leftOut)).toBe('lease');
  });
});

it('a lease must be granted with the requested id', () => {
  const grant = { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 5 } } as const;
  const other = { ...grant.value, lease: '5' };
  expect(mismatchIn(grant, grant.value, other, none)).toBe('id of a granted lease');
});

it('a read of a compacted revision must fail with the documented error', () => {
  const compacted = new OracleRejection('outOfRange', 'required revision has been compacted');
  const other = new OracleRejection('internal', 'no such revision');
  expect(mismatchIn(read, compacted, compacted, none)).toBeUndefined();
  expect(mismatchIn(read, compacted, other, none)).toBe('error');
  expect(mismatchIn(read, other, compacted, none)).toBeUndefined();
});
