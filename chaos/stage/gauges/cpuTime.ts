/** Measures the CPU time of a process from /proc (Linux only). */
import { tryListDirectory, tryReadFile } from '../../../src/base/runtime/systemFiles';

/** Returns the CPU time of all live threads in milliseconds; undefined if it is unavailable. */
export function cpuTimeMs(pid: number | undefined): number | undefined {
  if (pid === undefined) return undefined;
  let nanoseconds: number | undefined;
  for (const thread of tryListDirectory(`/proc/${pid}/task`)) {
    // A thread may end after it was listed, while its process lives on.
    const times = tryReadFile(`/proc/${pid}/task/${thread}/schedstat`);
    if (times !== undefined) nanoseconds = (nanoseconds ?? 0) + Number.parseInt(times, 10);
  }
  return nanoseconds === undefined ? undefined : nanoseconds / 1e6;
}
