/** The helper process of `launcher.ts`. It loads nothing else, so that it is cheap to fork. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';

import type { Launch, LaunchEvent } from './launcher';

const pids = new Set<number>();

function report(event: LaunchEvent): void {
  process.send!(event, () => undefined);
}

async function run(id: number, { command, argv, logFile, cwd, env }: Launch): Promise<void> {
  const log = logFile === undefined ? 'pipe' : openSync(logFile, 'a');
  const child = spawn(command, argv, { cwd, env, stdio: ['ignore', log, log], detached: true });
  if (log !== 'pipe') closeSync(log);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (data) => (output += data));
  await once(child, 'spawn');
  pids.add(child.pid!);
  report({ id, type: 'spawn', pid: child.pid! });
  await once(child, 'close');
  pids.delete(child.pid!);
  report({ id, type: 'exit', exitCode: child.exitCode, signalCode: child.signalCode, output });
}

process.on('message', ({ id, ...launch }: Launch & { readonly id: number }) => {
  run(id, launch).catch((error: Error) => report({ id, type: 'error', output: error.message }));
});

// A service manager signals all processes at once, and the runner still needs this one to clean up.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);

process.once('disconnect', () => {
  for (const pid of pids) {
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // The program has just exited.
    }
  }
  process.exit();
});
