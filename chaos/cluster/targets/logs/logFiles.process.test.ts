/** Tests the limit on the log of a process. */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MIB } from '../../../../src/base/helpers/sizes';
import { waitUntil } from '../../../time/wait';
import { wholeLog } from './logFiles';
import { MemberProcess } from '../processes/memberProcess';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-logs-'));
beforeAll(() => {
  process.env['CRUCIBLE_LOG_MIB'] = '1';
});
afterAll(() => {
  delete process.env['CRUCIBLE_LOG_MIB'];
  rmSync(DIRECTORY, { recursive: true, force: true });
});

async function started(name: string, script: string) {
  const logFile = join(DIRECTORY, `${name}.log`);
  const program = { command: 'sh', argv: ['-c', script], environment: {} };
  const member = new MemberProcess({ ...program, name, marker: logFile, logFile });
  await member.start();
  return { member, logFile };
}

const lines = (count: number) => `yes 'retrying the same thing' | head -n ${count}`;

it('keeps the start and the end of a log that exceeds its limit, and says so', async () => {
  const { member, logFile } = await started(
    'long',
    `echo first; ${lines(200_000)}; exec sleep 170`,
  );
  try {
    await waitUntil('a cut while it runs', 160_000, () => wholeLog(logFile) === undefined);
  } finally {
    await member.kill();
  }
  member.argv = ['-c', `${lines(100_000)}; sleep 1; echo 'panic: last'; exit 2`];
  await member.start();
  await waitUntil('the exit', 160_000, () => member.state === 'down');
  expect(statSync(logFile).size).toBeLessThanOrEqual(MIB);
  const log = readFileSync(logFile, 'utf8');
  expect(log).toMatch(/^first\nretrying/);
  expect(log.match(/^\[raft-crucible cut about \d+ MiB here.* 1 MiB/gm)).toHaveLength(1);
  expect(member.unexpectedExits[0]!.logTail).toContain('panic: last');
});

it('leaves a log within the limit as it is', async () => {
  const { member, logFile } = await started('short', lines(1_000));
  await waitUntil('the exit', 160_000, () => member.state === 'down');
  expect(wholeLog(logFile)).toBe('retrying the same thing\n'.repeat(1_000));
});
