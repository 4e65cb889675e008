/**
 * Identifies the runner that started a container: written into its labels, so that another run can
 * tell whether the runner still lives or whether its containers are leftovers.
 *
 * A process id alone does not identify a process: it is given out again. So the identity has the
 * machine, its boot and the start time of the process as well. On another machine (or in another
 * container that uses the same engine) this cannot be seen; then it remains unknown.
 */
import { hostname } from 'node:os';

import { processStart } from '../processTable';
import { textIn } from '../systemFiles';

export interface Runner {
  readonly host: string;
  /** Changes with each boot; empty where the system does not tell. */
  readonly boot: string;
  readonly pid: number;
  readonly startedAt: string;
}

function bootId(): string {
  return textIn('/proc/sys/kernel/random/boot_id')?.trim() ?? '';
}

export function thisRunner(): Runner {
  const { pid } = process;
  return { host: hostname(), boot: bootId(), pid, startedAt: processStart(pid) ?? '' };
}

export function fateOf(runner: Runner): 'alive' | 'dead' | 'unknown' {
  if (runner.host !== hostname()) return 'unknown';
  if (runner.boot !== bootId()) return 'dead';
  return processStart(runner.pid) === runner.startedAt ? 'alive' : 'dead';
}

export function encodeRunner(runner: Runner): string {
  return JSON.stringify(runner);
}

/** Undefined for a label that this program did not write. */
export function decodeRunner(text: string | undefined): Runner | undefined {
  try {
    const value = JSON.parse(text ?? '') as Partial<Runner> | null;
    const { host, boot, pid, startedAt } = value ?? {};
    if (typeof host !== 'string' || typeof boot !== 'string') return undefined;
    if (typeof pid !== 'number' || typeof startedAt !== 'string') return undefined;
    return { host, boot, pid, startedAt };
  } catch {
    return undefined;
  }
}
