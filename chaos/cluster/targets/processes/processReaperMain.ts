/**
 * The process reaper: once the runner exits, kills the members, unmounts the disks and removes the
 * directories listed in its registry file (processRegistry.ts). See ../reaper.ts.
 */
import { reap } from './reaper';
import { waitUntil } from '../../../time/wait';
import { sweepRunner } from './processRegistry';

const LIMIT_MS = 30_000;

void reap((runnerPid) => {
  // The pipe can close just before the runner exits, so let its exit handler finish first.
  const isSwept = (): boolean => sweepRunner(Number(runnerPid));
  return waitUntil('the leftovers to be removed', LIMIT_MS, isSwept, { intervalMs: 200 });
});
