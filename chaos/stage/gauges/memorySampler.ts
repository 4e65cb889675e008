/** Samples each member's anonymous (not file-backed) memory, from /proc or the container engine. */

import type { Series } from '../../../reports';
import type { Member } from '../../cluster/targets/target';
import { hasProc, tryReadFile } from '../../../src/base/runtime/systemFiles';
import type { Session } from '../session';

const INTERVAL_MS = 500;
/** Maximum number of samples; when it is reached, every second sample is dropped. */
const SAMPLES_MAX = 2_000;

/** Returns a process's resident plus swapped anonymous memory in MiB; null if unavailable. */
export function anonymousMiB(pid: number | undefined): number | null {
  return pid === undefined ? null : anonymousIn(tryReadFile(`/proc/${pid}/status`) ?? '');
}

/** Returns a member's anonymous memory, as reported by the container engine or by /proc. */
export function memberMiB(member: Member): number | null {
  const reportedBytes = member.reportedMemoryBytes;
  if (reportedBytes !== undefined) return Number((reportedBytes / 2 ** 20).toFixed(1));
  // Check for /proc first, because reading `member.pid` without it would spawn `ps` in vain.
  return hasProc() ? anonymousMiB(member.pid) : null;
}

/** Anonymous memory in MiB from the text of `/proc/PID/status`. */
export function anonymousIn(status: string): number | null {
  const kib = (name: string): number | undefined => {
    const value = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1];
    return value === undefined ? undefined : Number(value);
  };
  const residentKib = kib('RssAnon');
  if (residentKib === undefined) return null;
  return Number(((residentKib + (kib('VmSwap') ?? 0)) / 1024).toFixed(1));
}

export function samplesIn(series: readonly Series[]): readonly number[] {
  const values = series.flatMap(({ lines }) => lines.flatMap((line) => line.values));
  return values.filter((value) => value !== null);
}

export class MemorySampler {
  private samples: { readonly seconds: number; readonly mib: readonly (number | null)[] }[] = [];
  private intervalMs = INTERVAL_MS;
  private timer: NodeJS.Timeout | undefined;
  /** Is called with each later sample of each member. */
  onSample: ((member: string, mib: number) => void) | undefined;

  constructor(private readonly session: Session) {
    this.sample();
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  /** Returns the samples so far; empty if memory cannot be measured. */
  series(): readonly Series[] {
    const { samples } = this;
    const { names, options } = this.session;
    if (samples.every(({ mib }) => mib.every((value) => value === null))) return [];
    const seconds = samples.map((sample) => sample.seconds);
    const lines = names.map((label, i) => ({ label, values: samples.map(({ mib }) => mib[i]!) }));
    const title = 'Anonymous memory of the members';
    return [{ title, unit: 'MiB', history: options.name, seconds, lines }];
  }

  private sample(): void {
    const { cluster, recordings, names } = this.session;
    const seconds = Number((recordings.clock() / 1e9).toFixed(3));
    const mib = cluster.members().map(memberMiB);
    for (const [i, value] of mib.entries()) if (value !== null) this.onSample?.(names[i]!, value);
    if (this.samples.push({ seconds, mib }) === SAMPLES_MAX) {
      this.samples = this.samples.filter((_, i) => i % 2 === 0);
      this.intervalMs *= 2;
    }
    this.timer = setTimeout(() => this.sample(), this.intervalMs);
  }
}
