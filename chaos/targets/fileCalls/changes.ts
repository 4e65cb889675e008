/**
 * The entries of the undo log, and the rules for which of them a power failure can take together.
 *
 * In both models, a page holds any one of its versions since its last sync. With `journal`, names,
 * truncations and allocations survive in order up to one cut, and so does data that needs new
 * blocks. With `posix`, writes tear at sectors, and only changes of one name or file are ordered.
 */
import { groupBy } from '../../../src/basics/lists';
import { counted, listed } from '../../../src/basics/words';
import type { CrashState, DiskModel } from '../../crashState';

export const PAGE_BYTES = 4_096;
const SECTOR_BYTES = 512;

/** A file, directory or symbolic link. The descriptor keeps it alive, and its number unique. */
export interface Inode {
  readonly number: bigint;
  descriptor: number;
  readonly isDirectory: boolean;
  readonly linkTarget: Buffer | undefined;
  readonly changes: Set<DataChange>;
}

/** An entry of a directory. Its name has one character for each byte. */
export interface Place {
  readonly parent: Inode;
  readonly name: string;
}

export interface Edit extends Place {
  readonly before: Inode | undefined;
  readonly after: Inode | undefined;
}

interface Entry {
  label: string;
  /** How much it counts toward the limit of the log. */
  readonly bytes: number;
  /** Set once the journal has made it durable, although POSIX does not. */
  isCommitted?: boolean;
}

export interface NameChange extends Entry {
  readonly type: 'name';
  /** One entry, or the source and the destination of a rename. */
  readonly edits: readonly Edit[];
}

/** A write to one page, or a truncation or allocation. It replaces the bytes `from` up to `to`. */
export interface DataChange extends Entry {
  readonly type: 'write' | 'resize';
  readonly inode: Inode;
  readonly from: number;
  readonly to: number;
  readonly sizeBefore: number;
  /** The earlier contents of pages, by offset. A resize leaves out pages of zeros. */
  readonly pages: readonly (readonly [offset: number, bytes: Buffer])[];
  /** Whether it changes the file's length or blocks, which takes a commit of the journal. */
  readonly needsCommit: boolean;
  /** The member's descriptor whose sync of this page failed. */
  failedAt?: number;
}

export type Change = NameChange | DataChange;

/** What is lost or survives as a whole: a change, or the page or sector of a write at `offset`. */
export interface Unit {
  readonly change: Change;
  readonly offset: number;
  readonly length: number;
  isLost: boolean;
}

export function pathOf({ descriptor }: Inode, name?: string): Buffer {
  return Buffer.from(`/proc/self/fd/${descriptor}${name ? `/${name}` : ''}`, 'latin1');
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

/** Whether a change replaces bytes in the page of a write. */
export function touchesPageOf(change: DataChange, write: DataChange): boolean {
  const [offset] = write.pages[0]!;
  return change.from < offset + PAGE_BYTES && change.to > offset;
}

export function isAtRisk({ isCommitted }: Change, model: DiskModel): boolean {
  return model === 'posix' || !isCommitted;
}

export function unitCountOf(change: Change, model: DiskModel): number {
  if (change.type !== 'write' || model === 'journal') return 1;
  return Math.ceil(change.to / SECTOR_BYTES) - Math.floor(change.from / SECTOR_BYTES);
}

function unitsOf(change: Change, model: DiskModel): readonly Unit[] {
  if (change.type !== 'write') return [{ change, offset: 0, length: 0, isLost: false }];
  const length = model === 'posix' ? SECTOR_BYTES : PAGE_BYTES;
  const units: Unit[] = [];
  for (let offset = change.from - (change.from % length); offset < change.to; offset += length)
    units.push({ change, offset, length, isLost: false });
  return units;
}

function atRiskByLabel(units: readonly Unit[], model: DiskModel) {
  const atRisk = units.filter(({ change }) => isAtRisk(change, model));
  return groupBy(atRisk, ({ change }) => change.label);
}

/** Marks the units that cannot survive without an earlier one that is lost. */
function loseDependents(units: readonly Unit[], model: DiskModel): void {
  const lostNames: NameChange[] = [];
  const lostSizes = new Set<Inode>();
  const lostPages = new Set<string>();
  for (const unit of units) {
    const { change } = unit;
    const isAfterCut = model === 'journal' && lostNames.length + lostSizes.size > 0;
    if (change.type === 'name') {
      unit.isLost ||= isAfterCut || lostNames.some((earlier) => dependsOn(change, earlier));
      if (unit.isLost) lostNames.push(change);
      continue;
    }
    unit.isLost ||= (isAfterCut && change.needsCommit) || lostSizes.has(change.inode);
    if (change.type === 'resize') {
      if (unit.isLost) lostSizes.add(change.inode);
      continue;
    }
    const page = `${change.inode.number}/${unit.offset}`;
    unit.isLost ||= lostPages.has(page);
    if (unit.isLost) lostPages.add(page);
  }
}

/** Splits the changes into units, and decides which of them a state loses. */
export function decide(changes: Iterable<Change>, { model, losses }: CrashState): readonly Unit[] {
  const units = [...changes].flatMap((change) => unitsOf(change, model));
  const byLabel = atRiskByLabel(units, model);
  for (const { label, first, last } of losses) {
    const group = byLabel.get(label) ?? [];
    // This run may have written less than the one in which the state was named.
    for (const unit of group.slice(Math.min(first, group.length) - 1, last)) unit.isLost = true;
  }
  loseDependents(units, model);
  return units;
}

export function describeUnits(units: readonly Unit[], model: DiskModel): string {
  const groups = [...atRiskByLabel(units, model)];
  if (groups.length === 0) return 'nothing was unsynced';
  const describe = (isLost: boolean): string => {
    const parts = groups.flatMap(([label, group]) => {
      const count = group.filter((unit) => unit.isLost === isLost).length;
      const isWrite = group[0]!.change.type === 'write';
      const noun = !isWrite ? 'call' : model === 'posix' ? 'sector' : 'page';
      const share = group.length > 1 ? ` (${count} of ${counted(group.length, noun)})` : '';
      return count === 0 ? [] : label.replace(':', ' ') + share;
    });
    return parts.length === 0 ? 'nothing' : listed(parts);
  };
  return `lost: ${describe(true)}; survived without a sync: ${describe(false)}`;
}
