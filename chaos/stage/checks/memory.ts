/**
 * Checks one member's memory against the bytes written. Needs no cluster.
 *
 * Growth alone is not a failure, since a cache grows too. A member fails if it exceeds the cap, or
 * if the cause of the growth is known: etcd keeps a fixed number of log entries in memory.
 */
import { defineCheck, findingKinds, findingOf, type Finding } from '../../../models';
import type { Size } from '../../../models/check';
import {
  fullWindowBytes,
  isExplainedByWindow,
  judgeMemory,
  memoryDefaults,
  formatMib,
  type EntryWindow,
  type MemoryCriterion,
  type MemoryJudgement,
  type MemorySample,
  type WrittenEntries,
} from '../../../models/memory';
import {
  failed,
  groupDigits,
  inconclusive,
  passed,
  skipped,
  type CheckResult,
  type Counterexample,
} from '../../../reports';
import { MIB } from '../../../src/base/helpers/sizes';

export const MEMORY_UNMEASURABLE_REASON =
  'memory can be measured only for members started in containers, or as processes on Linux';

/** One member's memory as a function of the bytes written, plus known facts about the store. */
export interface MemoryGrowth extends Pick<MemoryCriterion, 'budgetBytes' | 'warmUpBytes'> {
  readonly curve: readonly MemorySample[];
  readonly peakBytes: number;
  readonly levelMaxBytes: number;
  /** Size of each log entry. */
  readonly entryBytes: number;
  /** How many log entries the store is known to keep in memory. Default: unknown. */
  readonly window?: EntryWindow | undefined;
}

interface GrowthVerdict extends Pick<MemoryJudgement, 'verdict' | 'samples'> {
  readonly reason: string;
  readonly cause?: LogCause;
}

export type LogCause = Required<Pick<Finding, 'title' | 'explanation'>>;

/** Names etcd's Raft log as the cause of a member's memory, if the log accounts for that amount. */
export function logCause(
  window: EntryWindow | undefined,
  written: WrittenEntries,
): LogCause | undefined {
  if (window === undefined || !isExplainedByWindow(window, written)) return undefined;
  const { peakBytes, entries, entryBytes } = written;
  return {
    title:
      `A member used ${formatMib(peakBytes)} after ${formatMib(entries * entryBytes)} of writes, ` +
      "because etcd's Raft log is bounded in entries, not bytes",
    explanation: {
      issueUrl: 'https://github.com/etcd-io/etcd/issues/12548',
      remedy:
        'Write smaller values, or keep fewer entries with the flags in ' +
        'docs/operate/health.md#get-the-memory-back',
      remedyUrl: 'https://github.com/etcd-io/etcd/pull/15033',
    },
  };
}

export function checkGrowth(growth: MemoryGrowth): GrowthVerdict {
  const { curve, peakBytes, levelMaxBytes, entryBytes, window } = growth;
  const writtenBytes = curve.at(-1)?.writtenBytes ?? 0;
  // If the store's in-memory log fits under the cap, ignore growth until that log is full.
  const fitsUnderCap = window !== undefined && fullWindowBytes(window, entryBytes) <= levelMaxBytes;
  const fillBytes = fitsUnderCap ? window.most * entryBytes : 0;
  const { warmUpBytes = memoryDefaults.warmUpBytes } = growth;
  const result = judgeMemory(curve, { ...growth, warmUpBytes: Math.max(warmUpBytes, fillBytes) });
  const { verdict, samples, capStatus, because } = result;
  if (verdict !== 'fail') return { verdict, samples, reason: because };
  const entries = Math.round(writtenBytes / entryBytes);
  const cause = logCause(window, { entries, entryBytes, peakBytes });
  if (window && cause && !fitsUnderCap) {
    const cost = `${formatMib(peakBytes)} after ${groupDigits(entries)} of ${kib(entryBytes)}`;
    const full = `about ${formatMib(fullWindowBytes(window, entryBytes))} once the log is full`;
    return {
      verdict,
      samples,
      cause,
      reason: `${describeLogWindow(window)}: ${cost}, ${full}; ${because}`,
    };
  }
  if (capStatus === 'over') return { verdict, samples, reason: because };
  const note = `memory still grew after ${formatMib(writtenBytes)}, but may stay below the cap`;
  return { verdict: 'unknown', samples, reason: `${note}: ${because}` };
}

function kib(bytes: number): string {
  return `${groupDigits(Math.round(bytes / 1024))} KiB`;
}

/** Describes how many log entries a member keeps in memory, as a phrase to put after its name. */
function describeLogWindow({ least, most }: EntryWindow): string {
  const range = `${groupDigits(least)} to ${groupDigits(most)}`;
  return `keeps the newest ${range} entries in memory, whatever their size`;
}

export interface MemberMemoryGrowth extends MemoryGrowth {
  readonly name: string;
}

export function checkMemberMemory(member: MemberMemoryGrowth): CheckResult {
  const { name, curve, peakBytes } = member;
  const check = defineCheck({
    ...findingKinds.memory,
    id: `bounded-memory-${name}`,
    title: `The anonymous memory of ${name} is bounded in bytes, however much is written`,
    evidence: { samples: 1, 'MiB written': 1 },
  });
  if (curve.length === 0) return skipped(check, MEMORY_UNMEASURABLE_REASON);
  const { verdict, samples, reason, cause } = checkGrowth(member);
  const counts = {
    'MiB written': Math.round(curve.at(-1)!.writtenBytes / MIB),
    samples,
    'MiB at most': Math.round(peakBytes / MIB),
  };
  if (verdict === 'ok') return passed(check, { counts });
  if (verdict === 'unknown') return inconclusive(check, { counts }, reason);
  const size = sizeOfMemory(peakBytes, curve.at(-1)!.writtenBytes);
  const finding = findingOf(check, { observed: reason, size, ...cause });
  return failed(check, { counts }, finding, curveLines(curve));
}

/** The tests write different amounts, and stop early at the cap, so only a ratio is comparable. */
export function sizeOfMemory(peakBytes: number, writtenBytes: number): Size {
  return { bytesPerWrittenByte: Number((peakBytes / Math.max(MIB, writtenBytes)).toPrecision(2)) };
}

function curveLines(curve: readonly MemorySample[]): Counterexample {
  const step = Math.max(1, Math.floor(curve.length / 12));
  const lines = curve
    .filter((_, i) => i % step === 0 || i === curve.length - 1)
    .map(({ writtenBytes, anonBytes }) => {
      return (
        `${formatMib(writtenBytes).padStart(9)} written ` +
        ` ${formatMib(anonBytes).padStart(9)} of memory`
      );
    });
  return { title: 'memory use as a function of bytes written', lines };
}
