import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import { waitFor } from '../../../time/wait';
import { tryLaunch, type Launched } from './launcher';
import { isProcessAlive } from './processFamily';

function launch(command: string, ...argv: string[]): Launched {
  const env = { PATH: process.env['PATH'], WORD: 'hello' };
  return tryLaunch({ command, argv, cwd: '/', env }) ?? launch(command, ...argv);
}

it('a launched program gets its directory and variables, and reports its exit', async () => {
  const child = launch('sh', '-c', 'echo $WORD $(pwd); exit 3');
  expect(await once(child, 'exit')).toEqual([3, null]);
  expect(child.output).toBe('hello /\n');
});

it('a launched program has its own process group', async () => {
  const child = launch('sleep', '600');
  await once(child, 'spawn');
  process.kill(-child.pid!, 'SIGTERM');
  expect(await once(child, 'exit')).toEqual([null, 'SIGTERM']);
});

it('a program that does not exist is an error', async () => {
  await expect(once(launch('/no/such/program'), 'spawn')).rejects.toThrow('ENOENT');
});

it('a launched program does not outlive a runner that is killed', async () => {
  const script = `
    const { tryLaunch } = require(${JSON.stringify(join(__dirname, 'launcher.ts'))});
    let child;
    while (!child)
      child = tryLaunch({ command: 'sleep', argv: ['600'], cwd: '/', env: process.env });
    child.on('spawn', () => console.log(String(child.pid)));`;
  const runner = spawn(process.execPath, ['-r', 'esbuild-register', '-e', script]);
  const pid = Number(await once(runner.stdout, 'data'));
  expect(isProcessAlive(pid)).toBe(true);
  runner.kill('SIGKILL');
  await waitFor(() => !isProcessAlive(pid) || undefined, { what: 'its exit', limitMs: 60_000 });
});
