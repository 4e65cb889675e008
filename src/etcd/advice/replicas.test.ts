import fc from 'fast-check';
import { divergenceAdvice } from './divergenceRules';
import { agreementOf, type Replica } from './replicas';

const replica = (id: string, revision = 61, more: Partial<Replica> = {}): Replica => {
  const position = { revision, index: 100 };
  return { id, url: `http://${id}`, early: position, late: position, ...more };
};
const hashed = (id: string, value: number, basis = '') =>
  replica(id, 61, { hash: { value, basis } });
const listOf = (ids: string, learners = '') =>
  ids.split('').map((id) => ({
    id,
    name: `$${id}`,
    peerUrls: [`http://${id}:1`],
    isLearner: learners.includes(id),
  }));
const adviceFor = (all: Replica[], isAlarmed: boolean, listed = listOf('abc')) =>
  divergenceAdvice({ urls: all.map(({ url }) => url) }, { all, listed }, isAlarmed);

it('members that apply one log at any pace never count as diverged', () => {
  const moments = fc.array(fc.nat(20), { minLength: 4, maxLength: 4 });
  fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 20 }), fc.array(moments), (writes, members) => {
      const revisionAt = (index = 0) => writes.slice(0, index).filter(Boolean).length;
      const all = members.map((indexes, i) => {
        const [a, b, c, d] = indexes.toSorted((x, y) => x - y);
        const early = { revision: revisionAt(a), index: b! };
        return replica(String(i), 0, { early, late: { revision: revisionAt(d), index: c! } });
      });
      return !agreementOf({ all, listed: [] }).hasDiverged;
    }),
  );
});

it('no healthy member is named while most voters are healthy, whichever members are seen', () => {
  const ids = ['a', 'b', 'c', 'd', 'e'];
  fc.assert(
    fc.property(fc.subarray(ids, { maxLength: 2 }), fc.subarray(ids), (corrupt, seen) => {
      const all = seen.map((id) => hashed(id, Number(corrupt.includes(id))));
      const named = agreementOf({ all, listed: listOf('abcde') }).outliers.map(({ id }) => id);
      const seenCorrupt = seen.filter((id) => corrupt.includes(id));
      expect(named).toEqual(seen.length - seenCorrupt.length >= 3 ? seenCorrupt : []);
    }),
  );
});

it.each([
  ['revision', [replica('a', 1), replica('b'), replica('c')]],
  ['key count', ['a', 'b', 'c'].map((id) => replica(id, 61, { keys: id === 'a' ? 0 : 60 }))],
  ['hash', [hashed('a', 1), hashed('b', 2), hashed('c', 2)]],
])('a member with another %s is replaced, after a backup of a healthy one', (_, all) => {
  const { what, remedies } = adviceFor(all, false)!;
  expect(what).toContain('http://a differs from the majority');
  expect(remedies.flatMap(({ command }) => command ?? [])).toEqual([
    'etcdctl --endpoints=http://b snapshot save etcd-backup-61-b.db',
    'etcdctl --endpoints=http://b member remove a',
    "etcdctl --endpoints=http://b member add --peer-urls=http://a:1 -- '$a'",
  ]);
});

it.each([
  ['three hashes', [hashed('a', 1), hashed('b', 2), hashed('c', 3)], listOf('abc')],
  [
    'a learner that breaks a tie',
    [replica('a', 1), replica('b'), replica('c')],
    listOf('abc', 'c'),
  ],
  ['an incomparable hash', [hashed('a', 1, 'old'), hashed('b', 2), hashed('c', 2)], listOf('abc')],
  ['no member list', [hashed('a', 1), hashed('b', 2), hashed('c', 2)], []],
  ['no hashes', [replica('a'), replica('b'), replica('c')], listOf('abc')],
])('with %s, the CORRUPT alarm leads only to backups', (_, all, listed) => {
  const { what, remedies } = adviceFor(all, true, listed)!;
  expect(what).toContain('not known');
  for (const command of remedies.flatMap((remedy) => remedy.command ?? []))
    expect(command).toContain('snapshot save');
});

it('a member with more data than the majority is removed only after a warning', () => {
  const { remedies } = adviceFor([replica('a', 70), replica('b'), replica('c')], false)!;
  expect(remedies[1]!.what).toContain('writes that the majority lost');
});

it('identical members get no advice, except to disarm an alarm', () => {
  const all = ['a', 'b', 'c'].map((id) => hashed(id, 1));
  expect(adviceFor(all, false)).toBeUndefined();
  expect(adviceFor(all, true)!.remedies.at(-1)!.command).toContain('alarm disarm');
});
