/** The disk of a Go node. It outlives the node's processes, and a crash leaves a crash state. */

import { ChangeLog, type FileBefore } from '../../base/disk/changeLog';
import {
  decide,
  describeUnits,
  PAGE_BYTES,
  zeroPage,
  type Edit,
  type Page,
} from '../../base/disk/changes';
import { drawLosses, type DiskModel, type Random } from '../../base/disk/crashState';
import { undoData, type FileToUndo } from '../../base/disk/undoData';

const UNSYNCED_BYTES_MAX = 2 ** 27;
/** The share of crashes in which only the process dies, so that the kernel keeps all data. */
const KILL_PROBABILITY = 1 / 8;

/** A file or directory. */
export class Inode implements FileToUndo {
  size = 0;
  /** The number of bytes at the start of the file that an earlier process left. */
  inheritedBytes = 0;
  readonly entries = new Map<string, Inode>();
  /** Everything beyond `size` is zero. */
  private bytes = Buffer.alloc(0);

  constructor(
    readonly ino: number,
    readonly mode: number,
    readonly isDirectory: boolean,
    /** Its latest path, for traces. */
    public path: string,
  ) {}

  read(from: number, length: number): string {
    return this.bytes.toString('latin1', from, Math.min(this.size, from + length));
  }

  write(bytes: Uint8Array, offset: number): void {
    this.truncate(Math.max(this.size, offset + bytes.length));
    this.bytes.set(bytes, offset);
  }

  truncate(size: number): void {
    if (size < this.size) this.bytes.fill(0, size, this.size);
    if (size > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * size);
    this.size = size;
  }

  *pages(from: number, to: number): Generator<Page> {
    for (let at = from - (from % PAGE_BYTES); at < to; at += PAGE_BYTES) {
      const page =
        at < this.size && Buffer.concat([this.bytes.subarray(at, at + PAGE_BYTES)], PAGE_BYTES);
      yield [at, page && !page.equals(zeroPage) ? page : zeroPage];
    }
  }
}

function choicesOf(random: () => number): Random {
  const integer = (n: number): number => Math.floor(random() * n);
  return {
    integer,
    chance: (probability) => random() < probability,
    pick: (items) => items[integer(items.length)]!,
    shuffled: (items) => {
      const left = [...items];
      return items.map(() => left.splice(integer(left.length), 1)[0]!);
    },
  };
}

function setEntry({ parent, name }: Edit<Inode>, inode: Inode | undefined): void {
  if (inode === undefined) parent.entries.delete(name);
  else parent.entries.set(name, inode);
}

export class Disk {
  readonly root: Inode;
  /** The path of the latest change, until someone takes it. */
  changed: string | undefined;
  /** A file from which a process has read what an earlier process wrote. */
  readBack: string | undefined;
  private readonly log = new ChangeLog<Inode>(UNSYNCED_BYTES_MAX);
  private readonly inodes: Inode[] = [];

  /** Without a model, no crash loses anything. */
  constructor(private readonly model: DiskModel | undefined) {
    this.root = this.newInode('/', 0o755, true);
    this.root.entries.set('tmp', this.newInode('/tmp', 0o755, true));
  }

  newInode(path: string, mode: number, isDirectory: boolean): Inode {
    const inode = new Inode(this.inodes.length + 1, mode, isDirectory, path);
    this.inodes.push(inode);
    return inode;
  }

  read(inode: Inode, from: number, length: number): string {
    if (from < inode.inheritedBytes && length > 0) this.readBack ??= inode.path;
    return inode.read(from, length);
  }

  write(inode: Inode, from: number, text: string): void {
    if (text === '') return;
    this.log.logWrite(this.beforeChange(inode), { from, to: from + text.length });
    inode.write(Buffer.from(text, 'latin1'), from);
  }

  truncate(inode: Inode, size: number): void {
    this.log.logTruncation(this.beforeChange(inode), size);
    inode.inheritedBytes = Math.min(inode.inheritedBytes, size);
    inode.truncate(size);
  }

  /** Changes the entries of directories. `change` is the first part of the label. */
  edit(change: string, path: string, edits: readonly Edit<Inode>[]): void {
    this.changed = path;
    this.log.logNames(`${change}:${path.slice(1)}`, edits);
    for (const edit of edits) setEntry(edit, edit.after);
  }

  /** Returns a function that completes the sync. Changes made in between are not covered. */
  startSync(inode: Inode): () => void {
    const { log } = this;
    const sync = log.syncOf(inode, { isFull: true });
    const commitsUpTo = Math.min(sync.commitsUpTo, log.serial);
    return () => log.apply({ ...sync, commitsUpTo });
  }

  /** Undoes a part of the unsynced changes, and describes it if there were any. */
  crash(random: () => number): string | undefined {
    const { log, model = 'journal' } = this;
    const choices = choicesOf(random);
    const unsynced = log.unsynced(model);
    const isKill = !this.model || unsynced.size === 0 || choices.chance(KILL_PROBABILITY);
    const units = decide(log.all, { model, losses: isKill ? [] : drawLosses(unsynced, choices) });
    const byFile = Map.groupBy(units.toReversed(), ({ change }) =>
      change.type === 'name' ? undefined : change.inode,
    );
    for (const [inode, newestFirst] of byFile)
      if (inode !== undefined) undoData(inode, newestFirst);
    for (const { change, isLost } of byFile.get(undefined) ?? []) {
      if (isLost && change.type === 'name')
        for (const edit of change.edits.toReversed()) setEntry(edit, edit.before);
    }
    const description = unsynced.size > 0 ? describeUnits(units, model) : undefined;
    log.clear();
    for (const inode of this.inodes) inode.inheritedBytes = inode.size;
    return description;
  }

  private beforeChange(inode: Inode): FileBefore<Inode> {
    this.changed = inode.path;
    const { size, path } = inode;
    return { inode, file: path.slice(1), size, pages: (from, to) => inode.pages(from, to) };
  }
}
