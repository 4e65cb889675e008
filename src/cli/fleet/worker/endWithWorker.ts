/**
 * Preloaded into a worker's command, to stop it when the worker dies, even by SIGKILL. When the
 * pipe from the worker closes, the command gets SIGINT, and exits by force if it then hangs.
 */
import { Socket } from 'node:net';
import { LIFELINE } from './lifeline';

const SHUTDOWN_MS = 20_000;

const lifeline = new Socket({ fd: LIFELINE, readable: true, writable: false });
lifeline.on('error', () => undefined);
lifeline.on('close', () => {
  process.kill(process.pid, 'SIGINT');
  setTimeout(() => process.exit(1), SHUTDOWN_MS).unref();
});
lifeline.resume();
lifeline.unref();
