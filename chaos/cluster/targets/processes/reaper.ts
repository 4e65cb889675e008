/**
 * A reaper is a small process that removes everything a runner started once the runner exits,
 * whether by Ctrl-C, an exception or SIGKILL.
 *
 * It waits for a pipe from the runner to close, so it needs no polling or signal handler. Unlike
 * Testcontainers' reaper it is not a container, which would need a registry. If the reaper is
 * killed too, the next start sweeps the leftovers.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { extname } from 'node:path';
import { text } from 'node:stream/consumers';

/** The message that tells the cleanup process (reaper) to exit without cleaning up. */
const DISMISS_MESSAGE = 'done';

/** Returns Node's arguments for running a module of this package, given without extension. */
export function nodeArgs(script: string): readonly string[] {
  const extension = extname(__filename);
  // When running from source, as tests do, Node needs a TypeScript loader.
  const { resolve } = createRequire(__filename);
  const loader = extension === '.ts' ? ['--require', resolve('esbuild-register')] : [];
  return [...loader, `${script}${extension}`];
}

/**
 * Starts a cleanup process from the module `script`. Call this before creating resources.
 * @returns a function that tells the process to exit without removing anything.
 */
export function startReaper(script: string, argv: readonly string[]): () => Promise<void> {
  const child = spawn(process.execPath, [...nodeArgs(script), ...argv], {
    stdio: ['pipe', 'ignore', 'ignore'],
    // Use a separate process group, so that Ctrl-C does not kill the cleanup process too.
    detached: true,
  });
  // The child must not keep this process alive, and a broken pipe must not fail the run.
  child.on('error', () => undefined);
  child.stdin.on('error', () => undefined);
  child.unref();
  (child.stdin as unknown as { unref?: () => void }).unref?.();
  return async () => {
    if (child.exitCode !== null || child.pid === undefined) return;
    const exitEvent = once(child, 'exit');
    child.ref();
    child.stdin.end(DISMISS_MESSAGE);
    await exitEvent;
  };
}

/** The body of a cleanup process: runs `cleanUp` once the parent exits, unless it is dismissed. */
export async function reap(cleanUp: (...argv: string[]) => Promise<void>): Promise<void> {
  if (!(await text(process.stdin)).includes(DISMISS_MESSAGE))
    await cleanUp(...process.argv.slice(2));
}
