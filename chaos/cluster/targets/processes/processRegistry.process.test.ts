import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';

import { registryDirectory, sweepLeftovers, sweepRunner } from './processRegistry';
import { commandLine } from './processTable';

/** No process has a pid this high, so the owner of a registry file with it counts as dead. */
const DEAD_PID = 99_999_999;
const { rmSync } = fs;

let root: string;
let directory: string;

beforeEach(() => {
  // Every start of a cluster sweeps the shared registry, so these tests need one of their own.
  root = fs.mkdtempSync(join(os.tmpdir(), 'crucible-leftover-'));
  jest.spyOn(os, 'tmpdir').mockReturnValue(root);
  directory = join(root, 'cluster');
  fs.mkdirSync(directory);
  fs.writeFileSync(join(directory, 'm1.log'), '');
});

afterEach(() => {
  jest.restoreAllMocks();
  rmSync(root, { recursive: true });
});

function leaveRegistryFile(children: readonly object[] = []): string {
  const file = join(registryDirectory(), `${DEAD_PID}.json`);
  const resources = { children, mounts: [], groups: [], directories: [directory] };
  fs.mkdirSync(registryDirectory());
  fs.writeFileSync(file, JSON.stringify(resources));
  return file;
}

/** Makes `rmSync` return early without an error, as it does when another sweep is ahead of it. */
function interruptRemovals(count: number): void {
  let interruptions = 0;
  jest.spyOn(fs, 'rmSync').mockImplementation((path, options) => {
    if (path === directory && interruptions < count) interruptions += 1;
    else rmSync(path, options);
  });
}

describe('member processes left by a test run that was killed', () => {
  it('are killed by the next start, but only when the command line still matches', async () => {
    const script = 'setInterval(() => undefined, 1000)';
    const leftover = spawn(process.execPath, ['-e', script, directory], { stdio: 'ignore' });
    const unrelated = spawn(process.execPath, ['-e', script, 'other'], { stdio: 'ignore' });
    await Promise.all([once(leftover, 'spawn'), once(unrelated, 'spawn')]);
    const file = leaveRegistryFile([
      { pid: leftover.pid, marker: directory },
      { pid: unrelated.pid, marker: directory },
    ]);
    const exitEvent = once(leftover, 'exit');
    expect(sweepLeftovers()).toEqual([leftover.pid]);
    await exitEvent;
    expect(commandLine(unrelated.pid!)).toContain('other');
    expect(fs.existsSync(file)).toBe(false);
    const otherExit = once(unrelated, 'exit');
    unrelated.kill('SIGKILL');
    await otherExit;
    expect(fs.existsSync(directory)).toBe(false);
  });
});

describe('a directory left by a test run that was killed', () => {
  it('is removed although another sweep interrupts the removal', () => {
    const file = leaveRegistryFile();
    interruptRemovals(3);
    expect(sweepRunner(DEAD_PID)).toBe(true);
    expect(fs.existsSync(directory)).toBe(false);
    expect(fs.existsSync(file)).toBe(false);
  });

  it('stays registered for as long as it exists', () => {
    const file = leaveRegistryFile();
    interruptRemovals(Infinity);
    expect(sweepRunner(DEAD_PID)).toBe(false);
    expect(fs.existsSync(file)).toBe(true);
  });
});
