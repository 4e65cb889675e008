/** Gives one file the length and the pages that a crash state leaves. */
import { PAGE_BYTES, type DataChange, type Unit } from './changes';

export interface FileToUndo {
  /** Its length with all changes. */
  readonly size: number;
  write(bytes: Uint8Array, offset: number): void;
  /** Cuts the file, or extends it with zeros. */
  truncate(size: number): void;
}

function sizeAfterCrash(fullSize: number, newestFirst: readonly Unit[]): number {
  let size = fullSize;
  let sizeMin = 0;
  for (const { change: logged, offset, isLost, isLengthLost } of newestFirst) {
    const change = logged as DataChange;
    const sizeBefore = Math.max(change.sizeBefore, offset > change.from ? offset : 0);
    // A call may have failed, or written less than it asked for.
    const hasResized =
      change.type === 'resize' ? sizeBefore !== size : change.to > sizeBefore && sizeBefore < size;
    if (hasResized && !(change.type === 'resize' ? isLost : isLengthLost)) break;
    if (hasResized) size = sizeBefore;
    else if (!isLost) sizeMin = Math.max(sizeMin, Math.min(change.sizeMin, size));
  }
  return Math.max(size, sizeMin);
}

/** `newestFirst` holds all units of the file, including those that survive. */
export function undoData(file: FileToUndo, newestFirst: readonly Unit[]): void {
  const size = sizeAfterCrash(file.size, newestFirst);
  const keptResizes: DataChange[] = [];
  for (const { change: logged, offset, length, isLost } of newestFirst) {
    const change = logged as DataChange;
    if (!isLost) {
      if (change.type === 'resize') keptResizes.push(change);
    } else if (change.type === 'resize') {
      if (change.to === Infinity) file.truncate(Math.ceil(change.from / PAGE_BYTES) * PAGE_BYTES);
      for (const [at, page] of change.pages) file.write(page, at);
    } else {
      const [start, page] = change.pages[0]!;
      const bytes = Uint8Array.from(page.subarray(offset - start, offset - start + length));
      // What a later call has cut off, or turned into a hole, stays removed.
      for (const { from, to } of keptResizes)
        if (to === Infinity || (from <= start && to >= start + PAGE_BYTES))
          bytes.fill(0, Math.max(0, from - offset));
      file.write(bytes, offset);
    }
  }
  file.truncate(size);
}
