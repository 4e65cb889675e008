/**
 * Identifies the runner that started a container. The identity goes into the container's labels, so
 * that another run can tell whether the runner is alive or its containers are leftovers.
 *
 * Pids are reused, so the identity also includes the host, boot id and process start time. A runner
 * on another machine, or in another container on the same engine, cannot be checked.
 */
import { hostname } from 'node:os';

import { processStart } from '../processes/processTable';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';

export interface RunnerIdentity {
  readonly host: string;
  /** The boot id; empty if the system does not provide one. */
  readonly boot: string;
  readonly pid: number;
  readonly startedAt: string;
}

function bootId(): string {
  return tryReadFile('/proc/sys/kernel/random/boot_id')?.trim() ?? '';
}

export function thisRunner(): RunnerIdentity {
  const { pid } = process;
  return { host: hostname(), boot: bootId(), pid, startedAt: processStart(pid) ?? '' };
}

export function livenessOf(runner: RunnerIdentity): 'alive' | 'dead' | 'unknown' {
  if (runner.host !== hostname()) return 'unknown';
  if (runner.boot !== bootId()) return 'dead';
  return processStart(runner.pid) === runner.startedAt ? 'alive' : 'dead';
}

export function encodeRunner(runner: RunnerIdentity): string {
  return JSON.stringify(runner);
}

/** Parses the label that identifies a container's creator; undefined if it is not in our format. */
export function decodeRunner(text: string | undefined): RunnerIdentity | undefined {
  try {
    const value = JSON.parse(text ?? '') as Partial<RunnerIdentity> | null;
    const { host, boot, pid, startedAt } = value ?? {};
    if (typeof host !== 'string' || typeof boot !== 'string') return undefined;
    if (typeof pid !== 'number' || typeof startedAt !== 'string') return undefined;
    return { host, boot, pid, startedAt };
  } catch {
    return undefined;
  }
}
