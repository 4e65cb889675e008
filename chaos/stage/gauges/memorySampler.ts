/**
 * Measures the anonymous memory of each member while a run goes on: what the process itself holds,
 * without files that the kernel may drop. It is read from /proc or from the container engine.
 */

import type { Series } from '../../../reports';
import type { Member, RunningCluster } from '../../target';
import { hasProc, textIn } from '../../targets/systemFiles';

export interface MemorySamplerOptions {
  readonly cluster: RunningCluster;
  /** Seconds on the clock of the history. */
  readonly clockSeconds: () => number;
  readonly history: string;
  /** Default 500 ms. */
  readonly intervalMs?: number;
}

export interface MemorySampler {
  /** What was measured so far; empty where memory cannot be seen. */
  series(): readonly Series[];
  stop(): void;
}

/** Samples kept; a longer run drops every second one, so that the series stays bounded. */
const samplesMax = 2_000;

/**
 * Anonymous memory in MiB, in the machine's memory or swapped out; null when the process is gone or
 * the system does not say.
 */
export function anonymousMiB(pid: number | undefined): number | null {
  return pid === undefined ? null : anonymousIn(textIn(`/proc/${pid}/status`) ?? '');
}

/** The anonymous memory of a member, from whichever source has it. */
export function memberMiB(member: Member): number | null {
  const reported = member.reportedMemoryBytes;
  if (reported !== undefined) return Number((reported / 2 ** 20).toFixed(1));
  // Without /proc the pid is of no use, and looking it up would run `ps`.
  return hasProc() ? anonymousMiB(member.pid) : null;
}

/** Anonymous memory in MiB from the text of `/proc/PID/status`. */
export function anonymousIn(status: string): number | null {
  const kib = (name: string): number | undefined => {
    const value = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1];
    return value === undefined ? undefined : Number(value);
  };
  const resident = kib('RssAnon');
  if (resident === undefined) return null;
  return Number(((resident + (kib('VmSwap') ?? 0)) / 1024).toFixed(1));
}

export function startMemorySampler(options: MemorySamplerOptions): MemorySampler {
  const { cluster, clockSeconds, history, intervalMs = 500 } = options;
  let seconds: number[] = [];
  let lines = cluster
    .members()
    .map(({ name }) => ({ label: name, values: [] as (number | null)[] }));
  let skip = 0;
  let keepEvery = 1;
  const sample = (): void => {
    skip = (skip + 1) % keepEvery;
    if (skip !== 0) return;
    seconds.push(Number(clockSeconds().toFixed(3)));
    cluster.members().forEach((member, i) => lines[i]!.values.push(memberMiB(member)));
    if (seconds.length < samplesMax) return;
    const isKept = (_: unknown, i: number): boolean => i % 2 === 0;
    seconds = seconds.filter(isKept);
    lines = lines.map(({ label, values }) => ({ label, values: values.filter(isKept) }));
    keepEvery *= 2;
  };
  sample();
  const timer = setInterval(sample, intervalMs);
  return {
    stop: () => clearInterval(timer),
    series: () => {
      const isMeasured = lines.some(({ values }) => values.some((value) => value !== null));
      if (!isMeasured) return [];
      return [{ title: 'Anonymous memory of the members', unit: 'MiB', history, seconds, lines }];
    },
  };
}
