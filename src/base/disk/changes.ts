/**
 * The changes that a program has not synced, and which of them a power failure can take together.
 *
 * In both models, a page holds any one of its versions since its last sync, and a file's length is
 * independent of its data. With `journal`, names, truncations and allocations survive in order up
 * to one cut, and so do new lengths and new blocks. With `posix`, writes tear at sectors, and only
 * changes of one name or file are ordered.
 */
import { counted, listed } from '../helpers/words';
import { changedBy, changeOf, fileOf, type CrashState, type DiskModel } from './crashState';

export const PAGE_BYTES = 4_096;
const SECTOR_BYTES = 512;
export const zeroPage = new Uint8Array(PAGE_BYTES);

/** A file or directory. One object stands for it under all of its names. */
export interface Inode {
  readonly isDirectory: boolean;
}

/** An entry of a directory. */
export interface Place<I extends Inode = Inode> {
  readonly parent: I;
  readonly name: string;
}

export interface Edit<I extends Inode = Inode> extends Place<I> {
  readonly before: I | undefined;
  readonly after: I | undefined;
}

interface Entry {
  label: string;
  /** Its position among all changes. */
  readonly serial: number;
  /** How much it counts toward the limit of the log. */
  readonly bytes: number;
  /** Set once the journal has made it durable, although POSIX does not. */
  isCommitted?: boolean;
  /** Set if it is durable, and is kept only because other changes of its file are not. */
  isSynced?: boolean;
}

export interface NameChange<I extends Inode = Inode> extends Entry {
  readonly type: 'name';
  /** One entry, or the source and the destination of a rename. */
  readonly edits: readonly Edit<I>[];
}

export type Page = readonly [offset: number, bytes: Uint8Array];

/** A write to one page, or a truncation or allocation. It replaces the bytes `from` up to `to`. */
export interface DataChange<I extends Inode = Inode> extends Entry {
  readonly type: 'write' | 'resize';
  readonly inode: I;
  readonly from: number;
  readonly to: number;
  readonly sizeBefore: number;
  /** The least length that the file has if this change survives. */
  readonly sizeMin: number;
  /** The earlier contents of the pages. A resize has only those that it empties completely. */
  readonly pages: readonly Page[];
  /** Whether it certainly changes the file's length or blocks, which the journal must record. */
  readonly changesMetadata: boolean;
  /** The program's descriptor whose sync of this page failed. */
  failedAt?: number;
}

export type Change<I extends Inode = Inode> = NameChange<I> | DataChange<I>;

/** What is lost or survives as a whole: a change, or the page or sector of a write at `offset`. */
export interface Unit<I extends Inode = Inode> {
  readonly change: Change<I>;
  readonly offset: number;
  readonly length: number;
  isLost: boolean;
  /** Whether the file lacks the length that this write gave it. */
  isLengthLost: boolean;
}

export function isSamePlace(a: Place, b: Place): boolean {
  return a.parent === b.parent && a.name === b.name;
}

/** Whether no file system can keep the later change of names without the earlier one. */
export function dependsOn(later: NameChange, earlier: NameChange): boolean {
  const movesDirectory = ({ edits }: NameChange) => edits[1]?.after?.isDirectory === true;
  return (
    (movesDirectory(later) && movesDirectory(earlier)) ||
    later.edits.some((a) => earlier.edits.some((b) => isSamePlace(a, b) || a.before === b.parent))
  );
}

/** Whether a range has bytes in the page of a write. */
export function touchesPageOf(range: Pick<DataChange, 'from' | 'to'>, write: DataChange): boolean {
  const [offset] = write.pages[0]!;
  return range.from < offset + PAGE_BYTES && range.to > offset;
}

export function isAtRisk({ isCommitted, isSynced }: Change, model: DiskModel): boolean {
  return !isSynced && (model === 'posix' || !isCommitted);
}

export function unitCountOf(change: Change, model: DiskModel): number {
  if (change.type !== 'write' || model === 'journal') return 1;
  return Math.ceil(change.to / SECTOR_BYTES) - Math.floor(change.from / SECTOR_BYTES);
}

function unitsOf<I extends Inode>(change: Change<I>, model: DiskModel): readonly Unit<I>[] {
  const whole = { change, offset: 0, length: 0, isLost: false, isLengthLost: false };
  if (change.type !== 'write') return [whole];
  const length = model === 'posix' ? SECTOR_BYTES : PAGE_BYTES;
  const units: Unit<I>[] = [];
  for (let offset = change.from - (change.from % length); offset < change.to; offset += length)
    units.push({ ...whole, offset, length });
  return units;
}

function atRiskByLabel(units: readonly Unit[], model: DiskModel) {
  const atRisk = units.filter(({ change }) => isAtRisk(change, model));
  return Map.groupBy(atRisk, ({ change }) => change.label);
}

/** Marks the units that cannot survive without an earlier one that is lost. */
function loseDependents(units: readonly Unit[], model: DiskModel): void {
  const lostNames: NameChange[] = [];
  const lostSizes = new Set<Inode>();
  /** For each file, the offsets of the pages or sectors that miss a version. */
  const lostOffsets = new Map<Inode, Set<number>>();
  for (const unit of units) {
    const { change } = unit;
    const isAfterCut = model === 'journal' && lostNames.length + lostSizes.size > 0;
    if (change.type === 'name') {
      unit.isLost ||= isAfterCut || lostNames.some((earlier) => dependsOn(change, earlier));
      if (unit.isLost) lostNames.push(change);
      continue;
    }
    if (change.isSynced) continue;
    const { inode } = change;
    const isMetadataLost = isAfterCut || lostSizes.has(inode);
    if (change.type === 'resize') {
      unit.isLost ||= isMetadataLost;
      if (unit.isLost) lostSizes.add(inode);
      continue;
    }
    const lost = lostOffsets.get(inode) ?? new Set();
    lostOffsets.set(inode, lost);
    const [start, page] = change.pages[0]!;
    // A page of zeros may be a hole or preallocated, so its data needs a new block.
    if (isMetadataLost && page === zeroPage)
      for (let at = start; at < start + PAGE_BYTES; at += unit.length) lost.add(at);
    unit.isLost ||= lost.has(unit.offset);
    unit.isLengthLost ||= isMetadataLost;
    if (unit.isLost) lost.add(unit.offset);
  }
}

/** Splits the changes into units, and decides which of them a state loses. */
export function decide<I extends Inode>(
  changes: Iterable<Change<I>>,
  { model, losses }: CrashState,
): readonly Unit<I>[] {
  const units = [...changes].flatMap((change) => unitsOf(change, model));
  const byLabel = atRiskByLabel(units, model);
  for (const { label, first, last } of losses) {
    const group = byLabel.get(changedBy(label)) ?? [];
    // This run may have written less than the one in which the state was named.
    for (const unit of group.slice(Math.min(first, group.length) - 1, last)) {
      unit.isLost ||= changeOf(label) !== 'length';
      // After a failed sync, ext4 keeps the new length.
      unit.isLengthLost ||= changeOf(label) === 'append' || changeOf(label) === 'length';
    }
  }
  loseDependents(units, model);
  return units;
}

/** Returns the label of what a unit has lost; undefined if it survived. */
function lostLabelOf({ change: { label }, isLost, isLengthLost }: Unit): string | undefined {
  if (changeOf(label) !== 'append' || isLost === isLengthLost) return isLost ? label : undefined;
  return `${isLost ? 'the data of append' : 'the length of append'}:${fileOf(label)}`;
}

export function describeUnits(units: readonly Unit[], model: DiskModel): string {
  const groups = atRiskByLabel(units, model);
  if (groups.size === 0) return 'nothing was unsynced';
  const parts = { lost: [] as string[], survived: [] as string[] };
  for (const [label, group] of groups) {
    const isWrite = group.every(({ change }) => change.type === 'write');
    const noun = !isWrite ? 'change' : model === 'posix' ? 'sector' : 'page';
    for (const [lost, { length }] of Map.groupBy(group, lostLabelOf)) {
      const share = group.length > 1 ? ` (${length} of ${counted(group.length, noun)})` : '';
      parts[lost ? 'lost' : 'survived'].push((lost ?? label).replace(':', ' ') + share);
    }
  }
  const list = (texts: readonly string[]): string => (texts.length > 0 ? listed(texts) : 'nothing');
  return `lost: ${list(parts.lost)}; survived without a sync: ${list(parts.survived)}`;
}
