/** The bounded-memory check and the statistics behind it. */
export {
  BUDGET_BYTES_DEFAULT,
  BUDGET_BYTES_MAX,
  judgeEntrySize,
  judgeMemory,
  memoryDefaults,
  formatMib,
} from './boundedMemory';
export { etcdWindow, fullWindowBytes, isExplainedByWindow, MEMORY_PER_BYTE } from './entryWindow';
export type { EntryWindow } from './entryWindow';
export type { MemoryCriterion, MemoryJudgement, MemorySample } from './boundedMemory';
export { estimateSlope, median, quantile, theilSen } from './robustSlope';
export type { WrittenEntries } from './entryWindow';
