/** Tests the reading of stored results. */
import { commandLineOf } from '../result/invocation';
import { parseResultJson } from '../result/resultFile';
import { writeJson } from './json';
import { failingRun } from './html/testing';

it('masks the secrets that an earlier version stored with its command', () => {
  const options = [
    { flag: '--env', value: 'DB=Zq7-one' },
    { flag: '--etcd-flags', value: '--snapshot-count=10 --db-password=Zq7-two' },
  ];
  const invocation = { name: 'verify', operands: [], options };
  const stored = writeJson({ ...failingRun(), invocation, command: commandLineOf(invocation) });
  expect(stored).toContain('Zq7');
  const rewritten = writeJson(parseResultJson(stored, new Map()));
  expect(rewritten).not.toContain('Zq7');
  expect(rewritten).toContain('--snapshot-count=10 --db-password=REDACTED');
});
