/**
 * The log of one program's unsynced changes, and the rules for what each sync makes durable.
 *
 * A sync of a file commits the journal only up to that file's last change of metadata, because the
 * kernel may have committed that change by itself, and then has nothing left to do.
 *
 * Invariant: the log is bounded. Beyond its limits the oldest changes count as durable, as they
 * would be after the kernel's own writeback.
 */
import {
  dependsOn,
  isAtRisk,
  PAGE_BYTES,
  touchesPageOf,
  unitCountOf,
  zeroPage,
  type Change,
  type DataChange,
  type Edit,
  type Inode,
  type NameChange,
  type Page,
} from './changes';
import {
  changedBy,
  changeOf,
  diskModels,
  fileOf,
  type CrashState,
  type DiskModel,
  type Unsynced,
} from './crashState';

/** The most changes of names, and the most files with unsynced data. */
const FILES_MAX = 256;

/** A file just before a change. */
export interface FileBefore<I extends Inode> {
  readonly inode: I;
  /** Its name in labels. */
  readonly file: string;
  readonly size: number;
  /** Returns copies of the pages that overlap a range, with `zeroPage` for each page of zeros. */
  pages(from: number, to: number): Iterable<Page>;
}

export interface Range {
  readonly from: number;
  readonly to: number;
}

export interface SyncOptions {
  /** True for fsync, and false for fdatasync. */
  readonly isFull: boolean;
  /** The program's descriptor, which matters after a failed sync. */
  readonly descriptor?: number | undefined;
  /** The bytes of a synchronous write. Default: the whole file. */
  readonly range?: Range | undefined;
}

/** What a call makes durable. */
export interface Sync<I extends Inode> {
  readonly changes: readonly Change<I>[];
  /** The journal is committed up to the change with this `serial`. */
  readonly commitsUpTo: number;
  /** Set if it leaves other pages of this file unsynced. */
  readonly partOf?: I;
}

export class ChangeLog<I extends Inode> {
  /** In the order of their calls. */
  readonly all = new Set<Change<I>>();
  readonly names = new Set<NameChange<I>>();
  readonly byFile = new Map<I, Set<DataChange<I>>>();
  /** The position of the newest change. */
  serial = 0;
  /** The changes that a commit of the journal would make durable. */
  private readonly uncommitted = new Set<Change<I>>();
  /** How many units of each label a power failure can take. */
  private readonly counts = {
    journal: new Map<string, number>(),
    posix: new Map<string, number>(),
  };
  private bytes = 0;

  constructor(private readonly bytesMax: number) {}

  unsynced(model: DiskModel): Unsynced {
    const counts = this.counts[model];
    const unsynced = new Map(counts);
    for (const [label, count] of counts) {
      if (changeOf(label) !== 'append') continue;
      const file = fileOf(label);
      unsynced.set(`zeros:${file}`, count);
      // Data beyond the end is invisible, unless its page survives for the sake of an overwrite.
      if (counts.has(`write:${file}`) || counts.has(`write-header:${file}`))
        unsynced.set(`length:${file}`, count);
    }
    return unsynced;
  }

  /** Logs a creation, link, deletion or rename. `bytes` is the cost of keeping what it removes. */
  logNames(label: string, edits: readonly Edit<I>[], bytes = 0): void {
    this.add({ type: 'name', label, serial: ++this.serial, bytes, edits }, true);
  }

  /** Must be called before the write. `kind` is the first part of the label of an overwrite. */
  logWrite(before: FileBefore<I>, { from, to }: Range, kind = 'write'): void {
    let { size } = before;
    const pageEnd = Math.ceil(size / PAGE_BYTES) * PAGE_BYTES;
    // A write beyond the end also fills up the last page, which may be all that survives.
    const filled = from >= pageEnd && from < to ? [{ from: size, to: pageEnd }] : [];
    for (const range of [...filled, { from, to }]) {
      for (const write of writesOf(before, range)) {
        const label = `${write.to > size ? 'append' : kind}:${before.file}`;
        const isNew = write.pages[0][1] === zeroPage;
        const sizeMin = isNew ? Math.min(size, write.pages[0][0] + PAGE_BYTES) : 0;
        const facts = { sizeBefore: size, sizeMin, changesMetadata: isNew || write.to > size };
        this.add({ ...write, ...facts, label, serial: ++this.serial }, false);
        size = Math.max(size, write.to);
      }
    }
  }

  /** Must be called before the file is cut or extended to `size`. */
  logTruncation(before: FileBefore<I>, size: number): void {
    const zeroed = { from: size, to: Infinity };
    this.logResize(before, 'truncate', zeroed, 0, size !== before.size);
  }

  /** Must be called before a call that zeroes a range, or makes the file at least this long. */
  logAllocation(before: FileBefore<I>, zeroed: Range, sizeMin: number): void {
    this.logResize(before, 'allocate', zeroed, sizeMin, sizeMin > before.size);
  }

  /** Logs that a sync of the file failed. */
  logFailure({ inode, file }: Pick<FileBefore<I>, 'inode' | 'file'>, descriptor: number): void {
    const changes = [...(this.byFile.get(inode) ?? [])];
    // Only the pages since the last resize fail, so that no older change outlives them in the log.
    const start = changes.findLastIndex(({ type }) => type === 'resize') + 1;
    this.apply({ changes: changes.slice(0, start), commitsUpTo: changes[start - 1]?.serial ?? 0 });
    for (const change of changes.slice(start))
      this.update(change, { label: `failed:${file}`, failedAt: descriptor });
  }

  /** Returns what a sync of a file or directory would make durable. */
  syncOf(inode: I, { isFull, descriptor, range }: SyncOptions): Sync<I> {
    if (inode.isDirectory) return { changes: this.namesIn(inode), commitsUpTo: Infinity };
    const own = [...(this.byFile.get(inode) ?? [])];
    const dirty = own.filter(({ failedAt }) => failedAt === undefined);
    // A page whose sync failed is clean until it is written again. But Linux would report that
    // error to other descriptors too, which the gate does not, so their syncs must count.
    const isSkipped = (change: DataChange): boolean =>
      (descriptor !== undefined &&
        change.failedAt === descriptor &&
        !dirty.some((other) => touchesPageOf(other, change))) ||
      (range !== undefined && change.type === 'write' && !touchesPageOf(range, change));
    const changes = own.filter((change) => !isSkipped(change));
    const lastName = [...this.names].findLast(
      ({ label, edits }) =>
        (isFull || changeOf(label) === 'create') &&
        edits.some(({ before, after }) => before === inode || after === inode),
    );
    const lastData = changes.findLast(({ changesMetadata }) => changesMetadata);
    const commitsUpTo = Math.max(lastName?.serial ?? 0, lastData?.serial ?? 0);
    return { changes, commitsUpTo, ...(range && { partOf: inode }) };
  }

  apply({ changes, commitsUpTo, partOf }: Sync<I>): void {
    for (const change of this.committedUpTo(commitsUpTo)) {
      this.update(change, { isCommitted: true });
      this.uncommitted.delete(change);
    }
    if (partOf === undefined) return changes.forEach((change) => this.retire(change));
    for (const change of changes) this.update(change, { isSynced: true });
    // A synced change limits how far older and newer ones of its file can be undone.
    const own = [...(this.byFile.get(partOf) ?? [])];
    if (own.every(({ isSynced }) => isSynced)) own.forEach((change) => this.retire(change));
  }

  /** Whether a sync would make one of the state's losses impossible. */
  prevents({ changes, commitsUpTo }: Sync<I>, { model, losses }: CrashState): boolean {
    const committed = model === 'journal' ? this.committedUpTo(commitsUpTo) : [];
    return [...changes, ...committed].some(
      (one) => isAtRisk(one, model) && losses.some(({ label }) => changedBy(label) === one.label),
    );
  }

  /** Treats everything as durable. */
  clear(): void {
    for (const change of this.all) this.retire(change);
  }

  private logResize(
    before: FileBefore<I>,
    kind: string,
    { from, to }: Range,
    sizeMin: number,
    isResized: boolean,
  ): void {
    const { inode, size: sizeBefore } = before;
    const common = { label: `${kind}:${before.file}`, sizeBefore };
    const pages: Page[] = [];
    for (const write of writesOf(before, { from, to: Math.min(to, sizeBefore) })) {
      const [offset, page] = write.pages[0];
      if (page === zeroPage) continue;
      if (from <= offset && to >= offset + PAGE_BYTES) pages.push([offset, page]);
      // A page that keeps its block is zeroed in place, and may reach the disk before the journal.
      // Only the commit of a truncation waits for that.
      else {
        const facts = { serial: ++this.serial, sizeMin: 0, changesMetadata: false };
        this.add({ ...write, ...common, ...facts }, to === Infinity);
      }
      if (pages.length * PAGE_BYTES > this.bytesMax) return this.clear();
    }
    const bytes = (pages.length + 1) * PAGE_BYTES;
    const facts = { bytes, sizeMin, changesMetadata: isResized || pages.length > 0 };
    const serial = ++this.serial;
    this.add({ type: 'resize', ...common, ...facts, serial, inode, from, to, pages }, true);
  }

  /** Returns the changes of a directory's entries, and those that they depend on. */
  private namesIn(directory: I): readonly NameChange<I>[] {
    const synced: NameChange<I>[] = [];
    for (const change of [...this.names].reverse()) {
      const isOwn = change.edits.some(({ parent }) => parent === directory);
      if (isOwn || synced.some((later) => dependsOn(later, change))) synced.push(change);
    }
    return synced;
  }

  private committedUpTo(last: number): readonly Change<I>[] {
    return [...this.uncommitted].filter(({ serial }) => serial <= last);
  }

  private add(change: Change<I>, isInJournal: boolean): void {
    const { all, names, byFile } = this;
    all.add(change);
    this.count(change, 1);
    if (isInJournal) this.uncommitted.add(change);
    if (change.type === 'name') names.add(change);
    else byFile.set(change.inode, (byFile.get(change.inode) ?? new Set()).add(change));
    while (this.bytes > this.bytesMax || Math.max(names.size, byFile.size) > FILES_MAX)
      this.retire(all.values().next().value!);
  }

  private retire(change: Change<I>): void {
    if (!this.all.delete(change)) return;
    this.count(change, -1);
    this.uncommitted.delete(change);
    if (change.type === 'name') {
      this.names.delete(change);
      return;
    }
    const own = this.byFile.get(change.inode)!;
    if (own.delete(change) && own.size === 0) this.byFile.delete(change.inode);
  }

  private update(change: Change<I>, fields: Partial<DataChange<I>>): void {
    this.count(change, -1);
    Object.assign(change, fields);
    this.count(change, 1);
  }

  private count(change: Change<I>, sign: 1 | -1): void {
    this.bytes += sign * change.bytes;
    for (const model of diskModels) {
      if (!isAtRisk(change, model)) continue;
      const counts = this.counts[model];
      const count = (counts.get(change.label) ?? 0) + sign * unitCountOf(change, model);
      if (count > 0) counts.set(change.label, count);
      else counts.delete(change.label);
    }
  }
}

/** Splits a range into one write for each page. */
function* writesOf<I extends Inode>(before: FileBefore<I>, range: Range) {
  if (range.from >= range.to) return;
  for (const page of before.pages(range.from, range.to)) {
    const from = Math.max(page[0], range.from);
    const to = Math.min(page[0] + PAGE_BYTES, range.to);
    const { inode } = before;
    yield { type: 'write', inode, from, to, pages: [page], bytes: PAGE_BYTES } as const;
  }
}
