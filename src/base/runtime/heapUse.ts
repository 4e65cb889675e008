/**
 * Reports this thread's heap usage and limit, for the checker's memory budget.
 *
 * A process dies when its old generation is full, but V8 reports one limit for both generations.
 * The young share (96 MiB in Node 26) can dominate a small heap, so the old limit is derived from
 * the flags. Young objects count as used, as all may be promoted.
 */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { isMainThread, resourceLimits } from 'node:worker_threads';
import { MIB } from '../helpers/sizes';

/** Upper bound on the young generation's share of the heap when V8 chooses its size. */
const YOUNG_SHARE_MAX = 0.05;

/** The startup options that determine a thread's old generation limit. */
export interface HeapOptions {
  /** Node flags in the form `--name=value`. Later flags override earlier ones. */
  readonly flags: readonly string[];
  /** The young generation's limit; known only in worker threads. */
  readonly youngMib?: number | undefined;
  /** The available memory, which `--max-old-space-size-percentage` refers to. */
  readonly memoryBytes: number;
}

/** Returns the old generation's share of V8's total heap limit. */
export function oldGenerationLimit(limitBytes: number, options: HeapOptions): number {
  const flagValue = (name: string): number | undefined => {
    const flag = options.flags.findLast((arg) => arg.replaceAll('_', '-').startsWith(`--${name}=`));
    return flag === undefined ? undefined : Number(flag.slice(name.length + 3));
  };
  const percent = flagValue('max-old-space-size-percentage');
  const old = percent
    ? (percent / 100) * options.memoryBytes
    : MIB * (flagValue('max-old-space-size') ?? 0);
  if (old > 0) return Math.min(old, limitBytes);
  const semiSpace = flagValue('max-semi-space-size');
  // Two semi-spaces plus one for large objects. V8 rounds their size up to a power of two.
  const young = semiSpace ? 3 * 2 ** Math.ceil(Math.log2(semiSpace)) : options.youngMib;
  const restBytes = limitBytes - MIB * (young ?? 0);
  return young === undefined || restBytes <= 0 ? limitBytes * (1 - YOUNG_SHARE_MAX) : restBytes;
}

let cachedLimits: { readonly total: number; readonly old: number } | undefined;

export function heapUse(): { readonly usedBytes: number; readonly limitBytes: number } {
  const { used_heap_size: usedBytes, heap_size_limit: total } = getHeapStatistics();
  if (cachedLimits?.total !== total)
    cachedLimits = { total, old: oldGenerationLimit(total, currentOptions()) };
  return { usedBytes, limitBytes: cachedLimits.old };
}

function currentOptions(): HeapOptions {
  const fromEnvironment = process.env['NODE_OPTIONS']?.split(/\s+/) ?? [];
  return {
    flags: [...fromEnvironment, ...process.execArgv],
    youngMib: isMainThread ? undefined : resourceLimits.maxYoungGenerationSizeMb,
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
  };
}
