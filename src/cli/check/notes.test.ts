/** Tests the history preview: the `read as:` line that shows how a history was parsed. */

import { modelFor } from '../../../models';
import { readHistory } from '../../history';
import { readAs } from './notes';

function line(...records: readonly object[]): string {
  const history = readHistory(records.map((record) => JSON.stringify(record)).join('\n'));
  return readAs(history, modelFor(history));
}

const write = { process: 0, f: 'write', key: 'x', input: 1, call: 0, return: 5 };
const read = { process: 1, f: 'read', key: 'x', output: 1, call: 10, return: 12 };

test("the history preview shows an operation's client, key, value, response and time", () => {
  expect(line(write, read)).toBe('write(x, 1) by client 0, 0-5; read(x) -> 1 by client 1, 10-12');
});

test('the history preview shows times with their unit, relative to the first call', () => {
  const at = (operation: object, from: number, to?: number) => ({
    ...operation,
    call: 7e15 + from * 1e6,
    return: to === undefined ? undefined : 7e15 + to * 1e6,
  });
  expect(line(at(write, 0, 5), at(read, 1500, 1502.5))).toBe(
    'write(x, 1) by client 0, 0-5 ms; read(x) -> 1 by client 1, 1.5-1.502 s',
  );
  expect(line(at(write, 30), at(read, 40, 41))).toMatch(/^write\(x, 1\) -> unknown .*, from 0 ns;/);
});

test('the history preview shows one example per operation type, then an ellipsis', () => {
  const emptyRead = { ...read, output: null, call: 6, return: 7 };
  const secondWrite = { ...write, input: 2, call: 20, return: 21 };
  expect(line(write, emptyRead, read, secondWrite)).toBe(
    'write(x, 1) by client 0, 0-5; read(x) -> 1 by client 1, 10-12, ...',
  );
});

test('the history preview lists the fields that the parser ignored', () => {
  expect(line({ ...write, db: 'a', span: 7 })).toMatch(/; ignored fields: db, span$/);
});

test('the history preview truncates long values', () => {
  expect(line({ ...write, input: 'a'.repeat(1e6) }).length).toBeLessThan(200);
});
