/** What the benches share: processor time, medians, and a line of JSON for each result. */
import { loadavg } from 'node:os';

/** Of all threads of this process, since then or since its start: other load changes it little. */
export function cpuMs(since?: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1000;
}

export function cpuMsOf(run: () => unknown): number {
  const start = process.cpuUsage();
  run();
  return cpuMs(start);
}

/** One of the values: of an even number the upper middle one. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}

export function rounded(value: number, digits = 2): number {
  return Number(value.toFixed(digits));
}

export function loadAverages(): readonly number[] {
  return loadavg().map((value) => rounded(value));
}

export function say(line: object): void {
  console.log(JSON.stringify(line));
}

/** The word after a flag of the command line. */
export function valueOf(flag: string): string | undefined {
  const at = process.argv.indexOf(flag);
  return at < 0 ? undefined : process.argv[at + 1];
}

/** An error of a bench is a line, and its exit code. */
export function fail(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
