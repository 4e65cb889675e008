import { splitAdvice, type MemberView } from './splitRules';

function view(id: string, more: Partial<MemberView> = {}): MemberView {
  const position = { firstIndex: 50, lastIndex: 52, revision: 9 };
  const cluster = { clusterId: 'c1', leader: 'a', memberIds: ['a', 'b', 'c'] };
  return { id, url: `http://${id}`, ...position, ...cluster, ...more };
}

const adviceWith = (third: MemberView) => splitAdvice({ urls: [] }, [third, view('a'), view('b')]);

it.each([
  ['has started afresh', view('c', { clusterId: 'c2', leader: 'c', memberIds: ['c'] })],
  ['was started with --force-new-cluster', view('c', { leader: 'c', memberIds: ['c'] })],
  ['has the ids of another', view('a', { url: 'http://c', firstIndex: 3, lastIndex: 3 })],
])('a member that %s is a cluster of its own', (_, third) => {
  const advice = adviceWith(third);
  expect(advice).toMatchObject({ rule: 'split-cluster', level: 'limit' });
  expect(advice?.what).toMatch(/2 different clusters.*http:\/\/c/);
});

it.each([
  ['lags', view('c', { firstIndex: 3, lastIndex: 3 })],
  ['still follows the old leader', view('c', { leader: 'b' })],
  ['is cut off, and has missed a new member', view('c', { leader: undefined, memberIds: ['c'] })],
  ['has two addresses', view('a', { url: 'http://c', firstIndex: 51, lastIndex: 53 })],
])('a member that %s belongs to its cluster', (_, third) => {
  expect(adviceWith(third)).toBeUndefined();
});
