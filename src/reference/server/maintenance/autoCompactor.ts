/**
 * Automatic compaction by age or by revision count, like etcd's `--auto-compaction-mode`.
 *
 * Only the leader proposes compactions. The other members also sample revisions, so that a new
 * leader can compact at once. A failed compaction is retried.
 */
import { KvError, type Command, type Revision } from '../../kv';
import type { Runtime, Timer } from '../../../base/runtime/runtime';
import { parseDuration } from '../../../base/helpers/goDuration';
import type { CommandOutcome } from '../../member/proposals';

export type AutoCompaction =
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  | { readonly mode: 'revision'; readonly retentionRevisions: number };

export interface AutoCompactorParts {
  readonly runtime: Runtime;
  readonly settings: AutoCompaction;
  readonly isLeader: () => boolean;
  readonly revision: () => Revision;
  readonly propose: (command: Command, done: (outcome: CommandOutcome) => void) => void;
  readonly compacted: (revision: Revision) => void;
}

const HOUR_MS = 60 * 60 * 1000;
/** Interval between checks in revision mode, as in etcd. */
const REVISION_INTERVAL_MS = 5 * 60 * 1000;
/** Number of revision samples between two periodic compactions, as in etcd. */
const SAMPLES_PER_INTERVAL = 10;

interface RevisionSample {
  readonly atMs: number;
  readonly revision: Revision;
}

export class AutoCompactor {
  private timer: Timer | undefined;
  private samples: RevisionSample[] = [];
  private lastCompactMs: number;
  private lastCompactRevision = 0;

  constructor(private readonly parts: AutoCompactorParts) {
    this.lastCompactMs = parts.runtime.nowMs();
    this.sample();
  }

  stop(): void {
    this.timer?.cancel();
  }

  private sample(): void {
    const { settings, runtime, revision } = this.parts;
    const nowMs = runtime.nowMs();
    if (settings.mode === 'periodic') {
      const { retentionMs } = settings;
      // With a long retention, compact every hour so that each compaction is small.
      const intervalMs = Math.min(retentionMs, HOUR_MS);
      this.samples.push({ atMs: nowMs, revision: revision() });
      const expired = this.dropOlder(nowMs - retentionMs);
      if (expired !== undefined && nowMs - this.lastCompactMs >= intervalMs)
        this.compact(expired.revision, nowMs);
      this.scheduleSample(intervalMs / SAMPLES_PER_INTERVAL);
    } else {
      this.compact(revision() - settings.retentionRevisions, nowMs);
      this.scheduleSample(REVISION_INTERVAL_MS);
    }
  }

  private scheduleSample(afterMs: number): void {
    this.timer = this.parts.runtime.after(afterMs, () => this.sample());
  }

  /** Returns the newest sample taken at or before `untilMs`, and discards older samples. */
  private dropOlder(untilMs: number): RevisionSample | undefined {
    let count = 0;
    while (count < this.samples.length && this.samples[count]!.atMs <= untilMs) count++;
    if (count > 1) this.samples = this.samples.slice(count - 1);
    return count > 0 ? this.samples[0] : undefined;
  }

  private compact(revision: Revision, nowMs: number): void {
    const { isLeader, propose, compacted } = this.parts;
    if (revision <= 0 || revision <= this.lastCompactRevision || !isLeader()) return;
    propose({ kind: 'compact', request: { revision, physical: false } }, (outcome) => {
      const result = 'result' in outcome ? outcome.result : undefined;
      const isDone = result !== undefined && (!(result instanceof KvError) || isCompacted(result));
      if (!isDone) return;
      this.lastCompactMs = nowMs;
      this.lastCompactRevision = revision;
      compacted(revision);
    });
  }
}

/** Whether the error means that a client has already compacted further. */
function isCompacted({ message }: KvError): boolean {
  return message.includes('has been compacted');
}

/** Parses `--auto-compaction-retention`; returns undefined if disabled. Throws RangeError. */
export function parseAutoCompaction(
  mode: 'periodic' | 'revision',
  retention: string,
): AutoCompaction | undefined {
  if (/^\d+$/.test(retention)) {
    const value = Number(retention);
    if (value === 0) return undefined;
    return mode === 'periodic'
      ? { mode, retentionMs: value * HOUR_MS }
      : { mode, retentionRevisions: value };
  }
  const retentionMs = mode === 'periodic' ? parseDuration(retention) : undefined;
  if (retentionMs === undefined) {
    const expected = mode === 'periodic' ? 'hours, or a duration such as 30m' : 'a whole number';
    throw new RangeError(`"${retention}" is not a valid retention for mode ${mode} (${expected})`);
  }
  return retentionMs === 0 ? undefined : { mode: 'periodic', retentionMs };
}
