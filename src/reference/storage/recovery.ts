/**
 * Recovers a log from its segment files.
 *
 * Each segment is fully durable before the next is created, so unreadable data in an older segment
 * is corruption. In the newest segment it is a torn tail and is truncated, unless a later record
 * proves that it was durable. Recovery then fails with the file and offset, because truncating
 * would silently drop entries that other members rely on.
 *
 * A power failure may bring back some removed segments, so only the gapless sequence ending in the
 * newest segment is used. No file is changed until the log is known to hold every live entry.
 */
import type { HardState, SnapshotMetadata } from '../raft/types';
import { getUint64, dataViewOf } from './bytes';
import { decodeLogConf, sameConf } from './confCodec';
import type { Checksum } from './crc32';
import type { Disk } from './disk';
import { CorruptionError } from './errors';
import { LogState } from './logState';
import { entryTypeOf, RECORD_HEADER_BYTES, recordTypes, type RecordHeader } from './record';
import {
  decodeSegmentPayload,
  FORMAT_VERSION,
  segmentNumberOf,
  segmentPath,
  type Segment,
} from './segment';
import { SegmentScanner } from './segmentScanner';

export interface RecoveredLog {
  readonly state: LogState;
  /** The log's segment files, oldest first. New records go to the last one. */
  readonly segments: Segment[];
}

/** A record whose batch is not yet fully read. For an entry, the payload is not kept. */
interface PendingRecord {
  readonly header: RecordHeader;
  readonly offset: number;
  readonly payload: Uint8Array | undefined;
}

/** Recovers the log in `directory`. Returns undefined if no log ever became durable there. */
export function recoverLog(
  disk: Disk,
  directory: string,
  checksum: Checksum,
): RecoveredLog | undefined {
  const recovery = new Recovery(disk, checksum);
  const segmentNumbers = recovery.consecutiveSegments(directory);
  try {
    segmentNumbers.forEach((number, i) => {
      const isLast = i === segmentNumbers.length - 1;
      recovery.replay(number, segmentPath(directory, number), isLast);
    });
    return recovery.finish(directory);
  } catch (error) {
    for (const segment of recovery.segments) segment.file.close();
    throw error;
  }
}

class Recovery {
  readonly segments: Segment[] = [];
  private state: LogState | undefined;
  /** Truncations and removals, deferred until the log is known to be valid. */
  private readonly repairs: (() => void)[] = [];

  constructor(
    private readonly disk: Disk,
    private readonly checksum: Checksum,
  ) {}

  /** Returns the newest consecutive segment numbers, and schedules older segments for removal. */
  consecutiveSegments(directory: string): readonly number[] {
    const numbers = this.disk
      .list(directory)
      .map(segmentNumberOf)
      .filter((number) => number !== undefined)
      .sort((a, b) => a - b);
    let start = Math.max(0, numbers.length - 1);
    while (start > 0 && numbers[start - 1] === numbers[start]! - 1) start--;
    for (const number of numbers.slice(0, start)) {
      this.repairs.push(() => this.disk.remove(segmentPath(directory, number)));
    }
    return numbers.slice(start);
  }

  replay(number: number, path: string, isLast: boolean): void {
    const file = this.disk.open(path);
    const segment: Segment = { number, path, file, synced: 0 };
    this.segments.push(segment);
    const scanner = new SegmentScanner(file, number, this.checksum);
    const validBytes = this.replayBatches(segment, scanner);
    if (validBytes === file.size && validBytes > 0) {
      segment.synced = isLast ? 0 : validBytes;
      return;
    }
    if (!isLast) throw new CorruptionError(path, validBytes, 'a closed segment is unreadable');
    const proofOffset = scanner.findDurabilityProof(validBytes);
    if (proofOffset !== undefined) {
      const reason = `unreadable data; the record at byte ${proofOffset} proves it was synced`;
      throw new CorruptionError(path, validBytes, reason);
    }
    if (validBytes === 0) this.dropEmptySegment(segment);
    else this.repairs.push(() => file.truncate(validBytes));
  }

  /** Checks that no live entry is missing, applies the repairs and syncs the newest segment. */
  finish(directory: string): RecoveredLog | undefined {
    const { state, segments } = this;
    const lastMissing = (state?.entries.first ?? 1) - 1;
    if (state !== undefined && lastMissing > state.baseIndex) {
      const reason = `entries ${state.baseIndex + 1} to ${lastMissing} are missing from the log`;
      throw new CorruptionError(segments[0]!.path, 0, reason);
    }
    for (const repair of this.repairs) repair();
    const last = segments[segments.length - 1];
    if (state === undefined || last === undefined) return undefined;
    last.file.syncNow();
    last.synced = last.file.size;
    this.disk.syncDirectoryNow(directory);
    return { state, segments };
  }

  /** Replays complete batches, and returns the offset after the last one. */
  private replayBatches(segment: Segment, scanner: SegmentScanner): number {
    let pending: PendingRecord[] = [];
    let validBytes = 0;
    let offset = 0;
    for (;;) {
      const record = scanner.recordAt(offset);
      if (record === undefined) return validBytes;
      const { header, payload } = record;
      const payloadCopy = entryTypeOf(header.type) === undefined ? payload.slice() : undefined;
      pending.push({ header, offset, payload: payloadCopy });
      offset += record.payload.length + RECORD_HEADER_BYTES;
      if (!header.endOfBatch) continue;
      if (validBytes === 0) this.begin(segment, pending);
      else this.applyBatch(this.state!, segment, pending);
      pending = [];
      validBytes = offset;
    }
  }

  /** Discards a segment whose first batch never became durable; it holds no acknowledged data. */
  private dropEmptySegment(segment: Segment): void {
    if (segment.number > 1 && this.state === undefined) {
      throw new CorruptionError(segment.path, 0, 'the header of the only segment is unreadable');
    }
    this.segments.pop();
    segment.file.close();
    this.repairs.push(() => this.disk.remove(segment.path));
  }

  private begin(segment: Segment, batch: readonly PendingRecord[]): void {
    const { path, number } = segment;
    const reject = (reason: string): never => {
      throw new CorruptionError(path, 0, reason);
    };
    const [first, base, snapshot, hard] = batch;
    const info = first?.payload && decodeSegmentPayload(first.payload);
    if (batch.length !== 4 || first?.header.type !== recordTypes.segment || !info) {
      return reject('it does not begin with a segment header');
    }
    if (info.version !== FORMAT_VERSION) {
      return reject(`unsupported format version ${info.version}, expected ${FORMAT_VERSION}`);
    }
    if (first.header.index !== number) {
      return reject(`its header says segment ${first.header.index}, its name says ${number}`);
    }
    const baseIndex = base!.header.index;
    const baseTerm = base!.header.term;
    const metadata = snapshotOf(segment, snapshot!);
    const headerState = new LogState(baseIndex, baseTerm, metadata, info.lastIndex);
    headerState.hard = hardStateOf(segment, hard!);
    const previous = this.segments[this.segments.length - 2];
    if (previous === undefined || this.state === undefined) {
      this.state = headerState;
      return;
    }
    if (previous.file.size !== info.sizeBefore) {
      const reason = `the segment has ${previous.file.size} bytes, expected ${info.sizeBefore}`;
      throw new CorruptionError(previous.path, previous.file.size, reason);
    }
    if (!isSameState(this.state, headerState)) {
      reject('its header does not match the state at the end of the previous segment');
    }
  }

  private applyBatch(state: LogState, segment: Segment, batch: readonly PendingRecord[]): void {
    const check = (offset: number, problem: string | undefined): void => {
      if (problem !== undefined) throw new CorruptionError(segment.path, offset, problem);
    };
    for (const record of batch) {
      const { header, offset } = record;
      const { index, term, length } = header;
      switch (header.type) {
        case recordTypes.hard: {
          const hard = hardStateOf(segment, record);
          check(offset, state.hardStateProblem(hard));
          state.hard = hard;
          break;
        }
        case recordTypes.snapshot: {
          check(offset, state.snapshotProblem(index));
          state.snapshot = snapshotOf(segment, record);
          break;
        }
        case recordTypes.install: {
          const metadata = snapshotOf(segment, record);
          check(offset, state.installProblem(metadata));
          state.install(metadata);
          break;
        }
        case recordTypes.compact:
          check(offset, state.compactProblem(index));
          state.compact(index, term);
          break;
        case recordTypes.segment:
          check(offset, 'unexpected segment header in the middle of a segment');
          break;
        default:
          check(offset, state.entryProblem(index, term));
          state.addEntry(index, term, segment.number, offset, length);
      }
    }
    check(batch[0]!.offset, state.commitProblem());
  }
}

function hardStateOf(segment: Segment, record: PendingRecord): HardState {
  const { header, payload, offset } = record;
  const vote = payload?.length === 8 ? getUint64(dataViewOf(payload), 0) : undefined;
  if (header.type !== recordTypes.hard || vote === undefined) {
    throw new CorruptionError(segment.path, offset, 'expected a hard state record');
  }
  return { term: header.term, vote, commit: header.index };
}

function snapshotOf(segment: Segment, record: PendingRecord): SnapshotMetadata {
  const conf = record.payload && decodeLogConf(record.payload);
  if (conf === undefined) {
    throw new CorruptionError(segment.path, record.offset, 'expected a snapshot record');
  }
  return { index: record.header.index, term: record.header.term, conf };
}

function isSameState(a: LogState, b: LogState): boolean {
  return (
    a.baseIndex === b.baseIndex &&
    a.baseTerm === b.baseTerm &&
    a.lastIndex === b.lastIndex &&
    a.hard.term === b.hard.term &&
    a.hard.vote === b.hard.vote &&
    a.hard.commit === b.hard.commit &&
    a.snapshot.index === b.snapshot.index &&
    a.snapshot.term === b.snapshot.term &&
    sameConf(a.snapshot.conf, b.snapshot.conf)
  );
}
