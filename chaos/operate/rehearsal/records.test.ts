/** Reads etcd's metadata from snapshots of real clusters. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { readMetadata, type EtcdMetadata } from './records';
import { storedSnapshot } from './testing/snapshots';
import { warningsFor } from './warnings';

let directory: string;
beforeAll(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-records-'))));
afterAll(() => rmSync(directory, { recursive: true }));

function recordsOf(content: Buffer): EtcdMetadata {
  const file = join(directory, 'snapshot.db');
  writeFileSync(file, content);
  return readMetadata(file);
}

it('readMetadata finds voters that etcd 3.5.16 stored as learners, which crashed 3.6.17', () => {
  const records = recordsOf(storedSnapshot('promotedLearners-3.5.16'));
  expect(records).toMatchObject({ version: '3.5', hasAuthentication: false });
  expect(records.members.map(({ isLearner, isVoter }) => [isLearner, isVoter])).toEqual([
    [false, true],
    [true, true],
    [true, true],
  ]);
  const [firstWarning] = warningsFor(['3.5.16', '3.6.17'], records);
  expect(firstWarning?.what).toContain('the database lists them as learners');
});

it('readMetadata detects that authentication is enabled', () => {
  expect(recordsOf(storedSnapshot('users-3.4.23'))).toMatchObject({
    version: '3.4',
    members: [{ name: 'a', isLearner: false, isVoter: false }],
    hasAuthentication: true,
    alarms: [],
  });
});

it('readMetadata rejects a file that is not a database, and a truncated database', () => {
  expect(() => recordsOf(Buffer.alloc(10_000, 'etcd'))).toThrow('has no etcd database header');
  expect(() => recordsOf(storedSnapshot('users-3.4.23').subarray(0, 8_192))).toThrow(
    'past the end of the file',
  );
});
