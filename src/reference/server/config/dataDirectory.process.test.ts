/** The lock of a data directory whose owner was killed, but has not been reaped yet. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { openDataDirectory, startTime } from './dataDirectory';

const directory = mkdtempSync(join(tmpdir(), 'crucible-zombie-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function takesOverLock(): void {
  const config = { name: 'n1', token: 'token' };
  openDataDirectory(directory, config);
  const child = spawn('sleep', ['600']);
  writeFileSync(join(directory, 'member', 'lock'), `${child.pid} ${startTime(child.pid!)}`);
  child.kill('SIGKILL');
  // Node reaps its children in the event loop, which does not run during this test.
  while (!readFileSync(`/proc/${child.pid}/stat`, 'utf8').includes(') Z ')) continue;
  expect(() => openDataDirectory(directory, config).release()).not.toThrow();
}

if (process.platform === 'linux') it('a new member takes over the lock of a zombie', takesOverLock);
else it.todo('skipped: zombies are recognised through /proc');
