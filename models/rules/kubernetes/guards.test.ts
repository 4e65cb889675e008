/** A mild defect of the guards has a name of its own, and hides no lost update. */
import { violationsOf } from '../rule';
import { removePod, results, write } from './testing';

const created = write([0, 1], 'a', 0, 'a1', { rev: 2 });
const removed = removePod([2, 3], 'a', 2, { rev: 3 });
const removedAgain = removePod([4, 5], 'a', 2, { rev: 3 });
const twoWinners = [
  write([6, 7], 'b', 0, 'b1', { rev: 4 }),
  write([8, 9], 'b', 4, 'b2', { rev: 5 }),
  write([10, 11], 'b', 4, 'b3', { rev: 6 }),
];

it.each([
  [[created, removed], []],
  [[created, removed, removedAgain], ['deletion-of-a-missing-object api']],
  [twoWinners, ['lost-update data']],
  [
    [created, removed, removedAgain, ...twoWinners],
    ['lost-update data', 'deletion-of-a-missing-object api'],
  ],
])('the guards report each cause in history %#', (operations, expected) => {
  const guards = results(operations).find(({ rule }) => rule === 'kubernetes-guards')!;
  expect(violationsOf(guards).map(({ kind }) => `${kind!.cause} ${kind!.category}`)).toEqual(
    expected,
  );
});
