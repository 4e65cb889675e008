/** Commands whose output pipe is closed early, as in `crucible ... | head`. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservedPorts } from '../../../../chaos/testing/reservedPorts';
import { exitCodes } from './exitCodes';

const ROOT = join(__dirname, '../../../..');
const PROGRAM = join(ROOT, 'dist/src/cli/main.js');
const PLAN = join(ROOT, 'properties/simulator/regressions/lastVoterRefused.json');

let directory: string;
const children: ChildProcess[] = [];
beforeAll(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-reader-'))));
afterAll(() => {
  for (const child of children) child.kill('SIGKILL');
  rmSync(directory, { recursive: true });
});

function startCommand(...args: readonly string[]) {
  const child = spawn(process.execPath, [PROGRAM, ...args], { stdio: 'pipe', cwd: directory });
  children.push(child);
  const errors: string[] = [];
  child.stderr.on('data', (chunk: Buffer) => errors.push(chunk.toString()));
  const exited = once(child, 'close').then(([code]) => ({ code: code as number, errors }));
  return { child, exited };
}

describe('a command whose output pipe is closed early', () => {
  it.each([['--log'], ['--step']])('exits silently: crucible replay %s', async (flag) => {
    const { child, exited } = startCommand('replay', PLAN, flag);
    child.stdout.destroy();
    // Leave standard input open, so that the command cannot exit because of EOF.
    child.stdin.write('1\n');
    expect(await exited).toEqual({ code: exitCodes.brokenPipe, errors: [] });
  });

  it('stops with the broken pipe exit code: a long crucible simulate', async () => {
    const { child, exited } = startCommand(
      'simulate',
      '--json',
      '--members',
      '1',
      '--seeds',
      '9999999',
    );
    // If the command exits before writing anything, the assertions below show its stderr.
    await Promise.race([once(child.stdout, 'data'), exited]);
    child.stdout.destroy();
    const { code, errors } = await exited;
    expect(errors.join('')).not.toMatch(/error/i);
    expect(code).toBe(exitCodes.brokenPipe);
  });

  it('still writes its output files: crucible check', async () => {
    const history = join(directory, 'history.jsonl');
    const operation = { id: 0, process: 0, f: 'write', key: 'x', value: 1 };
    const lines = [
      { ...operation, type: 'invoke', time: 10 },
      { ...operation, type: 'ok', time: 20 },
    ];
    writeFileSync(history, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    const outputFlags = ['--convert', 'jsonl', '--out', 'converted.jsonl', '--html', 'page.html'];
    const { child, exited } = startCommand('check', history, ...outputFlags);
    child.stdout.destroy();
    expect(await exited).toEqual({ code: exitCodes.brokenPipe, errors: [] });
    expect(existsSync(join(directory, 'converted.jsonl'))).toBe(true);
    expect(readFileSync(join(directory, 'page.html'), 'utf8')).toContain('</html>');
  });

  it('exits with the broken pipe exit code: crucible serve, with stderr closed', async () => {
    const [client, peer] = (await reservedPorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const urls = ['--listen-client-urls', client!, '--listen-peer-urls', peer!];
    const { child, exited } = startCommand('serve', ...urls);
    child.stderr.destroy();
    expect((await exited).code).toBe(exitCodes.brokenPipe);
  });
});
