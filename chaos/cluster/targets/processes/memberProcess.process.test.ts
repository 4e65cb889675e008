/** Tests that signals reach a store that was started by a wrapper script. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '../../../time/wait';
import { isStopped, MemberProcess } from './memberProcess';
import { isProcessAlive } from './processFamily';
import * as processTable from './processTable';
import * as systemFiles from '../../../../src/base/runtime/systemFiles';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-member-'));

afterAll(() => {
  rmSync(DIRECTORY, { recursive: true, force: true });
});

function memberWithScript(script: string): MemberProcess {
  return new MemberProcess({
    name: 'm1',
    command: '/bin/sh',
    argv: ['-c', script],
    environment: {},
    marker: DIRECTORY,
    logFile: join(DIRECTORY, 'log'),
  });
}

/** Resolves with the process id of the store once the script has started it. */
function untilStoreRuns(unit: MemberProcess): Promise<number> {
  const storePid = (): number | undefined =>
    unit.pid !== undefined && processTable.commandLine(unit.pid)?.trim() === 'sleep 1000'
      ? unit.pid
      : undefined;
  return waitFor(storePid, { what: 'the script to start its store', limitMs: 30_000 });
}

jest.mock('../../../../src/base/runtime/systemFiles', () => ({
  ...jest.requireActual<object>('../../../../src/base/runtime/systemFiles'),
  __esModule: true,
}));
jest.mock('./processTable', () => ({
  ...jest.requireActual<object>('./processTable'),
  __esModule: true,
}));
afterEach(() => jest.restoreAllMocks());

function hideProc(): void {
  jest.spyOn(systemFiles, 'hasProc').mockReturnValue(false);
}

describe.each([
  ['on this system', () => undefined],
  ['without /proc', hideProc],
])('a member started by a wrapper script (%s)', (_, prepare) => {
  beforeEach(prepare);

  it.each([
    ['waits for it', 'sleep 1000; echo over'],
    ['exits first', 'sleep 1000 & sleep 0.1'],
  ])('kill() kills the store when the script %s', async (_, script) => {
    const unit = memberWithScript(script);
    await unit.start();
    const storePid = await untilStoreRuns(unit);
    await unit.kill();
    expect(unit.state).toBe('down');
    expect(isProcessAlive(storePid)).toBe(false);
    expect(unit.unexpectedExits).toEqual([]);
  });

  it('has the store process behind the script paused and resumed', async () => {
    const unit = memberWithScript('sleep 1000; echo over');
    await unit.start();
    const storePid = await untilStoreRuns(unit);
    await unit.pause();
    expect(isStopped(storePid)).toBe(true);
    await unit.resume();
    expect(isStopped(storePid)).toBe(false);
    await unit.stop();
    expect(isProcessAlive(storePid)).toBe(false);
  });

  it('resumes even if the script stops itself again, as runuser does', async () => {
    const unit = memberWithScript('trap "trap - CONT; kill -STOP $$" CONT; sleep 1000; sleep 1000');
    await unit.start();
    const storePid = await untilStoreRuns(unit);
    await unit.pause();
    process.kill(storePid, 'SIGCONT');
    process.kill(storePid, 'SIGTERM');
    await unit.resume();
    await unit.pause();
    await unit.resume();
    expect(unit.state).toBe('running');
    await unit.kill();
  });

  it("reports an unexpected exit with the script's exit code", async () => {
    const unit = memberWithScript('sleep 0.2; exit 7');
    await unit.start();
    await waitFor(() => unit.unexpectedExits[0], { what: 'the end', limitMs: 30_000 });
    expect(unit.unexpectedExits[0]).toMatchObject({ member: 'm1', exitCode: 7, signal: null });
  });
});

describe('a member on a system with neither /proc nor ps', () => {
  it('rejects a pause, and is stopped through its process group', async () => {
    const unit = memberWithScript('trap : TERM; sleep 1000; true');
    await unit.start();
    const storePid = await untilStoreRuns(unit);
    jest.spyOn(processTable, 'allProcesses').mockReturnValue([]);
    jest.spyOn(processTable, 'canSeeProcesses').mockReturnValue(false);
    await expect(unit.pause()).rejects.toThrow('a pause cannot be confirmed');
    await unit.stop();
    expect(isProcessAlive(storePid)).toBe(false);
  });
});
