/**
 * Coverage counters ("marks"): states that a run of many seeds must reach for its success to mean
 * something. All are declared here, so an unreached one shows as zero. That distinguishes a mutant
 * that survived because its state was never reached from one that survived a weak check.
 */
export const allMarks = [
  'leader elected',
  'leader replaced',
  'leader crashed',
  'two leaders at a time',
  'member restarted',
  'unsynced writes at a crash',
  'all members lost power',
  'leader paused',
  'conflicting tail replaced',
  'old term tail on a majority',
  'snapshot taken',
  'snapshot installed',
  'restart from a snapshot',
  'message overtaken',
  'message doubled',
  'message lost',
  'link cut',
  'outcome unknown',
  'write refused for want of a leader',
  'compare succeeded',
  'compare failed',
  'read of a compacted revision',
  'leadership handed over',
  'snapshot interrupted',
  'installed while cut off from some',
  'log damaged',
  'damaged log refused',
  'disk failed',
  'clock skewed',
  'watch resumed',
  'watch fell behind',
  'watch cancelled by compaction',
  'outsider at the end',
  'member added',
  'removed member ended itself',
  'joint configuration',
  'leader and follower estranged',
  'leader removed at the end',
  'transfer in vain',
  'removed member added again',
  'seceded at a change',
  'asked at a rare moment',
  'installed while entries wait',
  'power lost between two writes',
  'leader struck as it committed',
  'leader struck with a change proposed',
  'leader struck as it handed over',
  'leader struck at a delivered snapshot',
  'struck as a snapshot was installed',
  'leader hears late',
  'stranger answered',
  'follower with an empty log',
  'leader with an empty log',
  'core of logs that differ',
  'rival asks for an election',
  'transfer target removed',
  'transfer to a learner',
  'transfer with a change pending',
  'transfer in a joint configuration',
  'write denied',
  'nested transaction denied',
  'lease request denied',
  'watch denied',
  'watch outlived its permission',
  'login outdated',
  'lease of a user expired',
  'state defragmented',
] as const;

export type CoverageMark = (typeof allMarks)[number];

/** Coverage counters: how often each state was reached in one run, or in many. */
export type MarkCounts = Readonly<Record<CoverageMark, number>>;

export class Marks {
  private readonly hitCounts = new Map<CoverageMark, number>(allMarks.map((mark) => [mark, 0]));

  hit(mark: CoverageMark): void {
    this.hitCounts.set(mark, this.hitCounts.get(mark)! + 1);
  }

  counts(): MarkCounts {
    return countsOf((mark) => this.hitCounts.get(mark)!);
  }
}

/** Sums the coverage counters of two runs. */
export function addMarks(left: MarkCounts, right: MarkCounts): MarkCounts {
  return countsOf((mark) => left[mark] + right[mark]);
}

export function noMarks(): MarkCounts {
  return countsOf(() => 0);
}

/** Returns the names of the coverage counters that are still zero. */
export function missedMarks(counts: MarkCounts): readonly CoverageMark[] {
  return allMarks.filter((mark) => counts[mark] === 0);
}

function countsOf(count: (mark: CoverageMark) => number): MarkCounts {
  return Object.fromEntries(allMarks.map((mark) => [mark, count(mark)])) as MarkCounts;
}
