/** Helpers shared by the benchmarks: CPU time, medians, and JSON output. */
import { loadavg } from 'node:os';

/** Returns the CPU time of all threads of this process, since `since` or since it started. */
export function cpuMs(since?: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1000;
}

export function cpuMsOf(run: () => unknown): number {
  const start = process.cpuUsage();
  run();
  return cpuMs(start);
}

/** Returns the median; for an even count, the upper of the two middle values. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}

export function rounded(value: number, digits = 2): number {
  return Number(value.toFixed(digits));
}

export function loadAverages(): readonly number[] {
  return loadavg().map((value) => rounded(value));
}

export function printJson(line: object): void {
  console.log(JSON.stringify(line));
}

/** Returns the command-line argument that follows `flag`. */
export function flagValue(flag: string): string | undefined {
  const flagIndex = process.argv.indexOf(flag);
  return flagIndex < 0 ? undefined : process.argv[flagIndex + 1];
}

/** Returns the chosen names, or by default all. Throws if one of them is unknown. */
export function chosenFrom(
  all: readonly string[],
  chosen: readonly string[] = [],
): readonly string[] {
  const unknown = chosen.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new Error(`unknown name "${unknown}": use ${all.join(', ')}`);
  return chosen.length > 0 ? chosen : all;
}

/** Prints the error as one line and sets exit code 1. */
export function fail(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
