import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { onInterrupt } from './interrupt';

it("many listeners can wait for Ctrl-C without triggering Node's listener leak warning", () => {
  // Use a child process, because Node emits the warning outside Jest's sandbox.
  const program = `
    const { signal } = require(${JSON.stringify(join(__dirname, 'interrupt.ts'))}).onInterrupt();
    for (let i = 0; i < 20; i++) signal.addEventListener('abort', () => {});
    process.exitCode = 7;
    setImmediate(() => process.exit());`;
  const options = { cwd: join(__dirname, '../../../..'), encoding: 'utf8' } as const;
  const args = ['-r', 'esbuild-register', '-e', program];
  const { status, stderr } = spawnSync(process.execPath, args, options);
  expect({ status, stderr }).toEqual({ status: 7, stderr: '' });
});

it('onInterrupt removes its SIGINT listener when it is disposed', () => {
  const before = process.listenerCount('SIGINT');
  onInterrupt(() => undefined)[Symbol.dispose]();
  expect(process.listenerCount('SIGINT')).toBe(before);
});
