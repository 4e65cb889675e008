import { findingKinds } from '../../../models';
import { op } from '../../../src/history';
import { kinds } from '../format/kinds';
import { titleOf } from './titles';

const kind = kinds.wrongResponse;

it.each<[string, ...Parameters<typeof titleOf>]>([
  [
    'A range with a limit returns the wrong count',
    { kind, symptom: 'wrong-count:range', sent: op.range('a', { end: 'b', limit: 1 }) },
    ['range with limit'],
  ],
  [
    'A transaction takes the wrong branch (restart)',
    { kind, symptom: 'wrong-succeeded:txn', sent: op.txn({}) },
    ['txn', 'restart'],
  ],
  [
    'A restart changed the users and roles of a member',
    { kind: kinds.changedByRestart, symptom: 'changed:users-and-roles' },
    [],
  ],
  ['Acknowledged writes were lost', { kind: findingKinds.lost, symptom: 'changed:keys' }, []],
  [kinds.hashes.failureTitle, { kind: kinds.hashes, symptom: 'diverged:hash' }, []],
])('a title states its fact: %s', (title, failure, needs) => {
  expect(titleOf(failure, needs)).toBe(title);
});
