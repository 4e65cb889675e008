/**
 * glibc malloc settings that make a member return freed memory to the OS. They are read at process
 * start, and other allocators ignore them.
 *
 * By default, glibc raises its mmap threshold to the largest block freed so far. Request buffers
 * then come from a heap that shrinks only at its end, which small allocations soon pin.
 */
export const memoryEnvironment: Readonly<Record<string, string>> = {
  /** Use mmap for blocks from 32 KiB, which includes Node's 64 KiB socket read buffers. */
  MALLOC_MMAP_THRESHOLD_: '32768',
  MALLOC_TRIM_THRESHOLD_: '65536',
};
