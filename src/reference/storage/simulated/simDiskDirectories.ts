/**
 * The directories of a simulated disk. Creates, renames and removes are visible at once, but
 * durable only after a directory sync. As in a journaling file system, a power failure undoes a
 * random suffix of each directory's unsynced changes. Directories are durable on creation.
 */
import { DiskError } from '../disk';
import { SimInode } from './simDiskInode';

/** Undo record for one directory entry. For a rename, `other` undoes the target name too. */
interface NameChange {
  readonly name: string;
  readonly before: SimInode | undefined;
  readonly other: NameChange | undefined;
}

export class SimDirectory {
  readonly files = new Map<string, SimInode>();
  private changes: NameChange[] = [];
  private durableChanges = 0;

  get changeCount(): number {
    return this.durableChanges + this.changes.length;
  }

  /** Points a name at another inode, or removes it if `inode` is undefined. */
  change(name: string, inode: SimInode | undefined): void {
    this.changes.push({ name, before: this.files.get(name), other: undefined });
    this.set(name, inode);
  }

  rename(from: string, to: string): void {
    const inode = this.files.get(from);
    const other = { name: to, before: this.files.get(to), other: undefined };
    this.changes.push({ name: from, before: inode, other });
    this.set(from, undefined);
    this.set(to, inode);
  }

  /** Whether `name` refers to a synced file, however many unsynced changes are undone. */
  isDurable(name: string): boolean {
    const isSafe = (change: NameChange | undefined): boolean =>
      change?.name !== name || change.before?.isSynced === true;
    const isSynced = this.files.get(name)?.isSynced === true;
    return isSynced && this.changes.every((change) => isSafe(change) && isSafe(change.other));
  }

  makeDurable(upTo: number): void {
    if (upTo <= this.durableChanges) return;
    this.changes.splice(0, upTo - this.durableChanges);
    this.durableChanges = upTo;
  }

  losePower(random: (n: number) => number): void {
    const survivingCount = random(this.changes.length + 1);
    for (let i = this.changes.length - 1; i >= survivingCount; i--) {
      const { name, before, other } = this.changes[i]!;
      this.set(name, before);
      if (other !== undefined) this.set(other.name, other.before);
    }
    this.durableChanges += this.changes.length;
    this.changes = [];
  }

  private set(name: string, inode: SimInode | undefined): void {
    if (inode === undefined) this.files.delete(name);
    else this.files.set(name, inode);
  }
}

export class SimDirectories {
  private readonly directories = new Map<string, SimDirectory>([['', new SimDirectory()]]);

  list(path: string): readonly string[] {
    const prefix = normalize(path) === '' ? '' : `${normalize(path)}/`;
    const names = [...this.directory(path).files.keys()];
    for (const name of this.directories.keys()) {
      const child = name.slice(prefix.length);
      if (name.startsWith(prefix) && child !== '' && !child.includes('/')) names.push(child);
    }
    return names.sort();
  }

  exists(path: string): boolean {
    const [directory, name] = split(path);
    const isFile = this.directories.get(directory)?.files.has(name) ?? false;
    return isFile || this.directories.has(normalize(path));
  }

  createDirectory(path: string): void {
    const parts = normalize(path).split('/');
    for (let i = 1; i <= parts.length; i++) {
      const at = parts.slice(0, i).join('/');
      if (!this.directories.has(at)) this.directories.set(at, new SimDirectory());
    }
  }

  directory(path: string): SimDirectory {
    const directory = this.directories.get(normalize(path));
    if (directory === undefined) throw notFoundError(path);
    return directory;
  }

  file(path: string): SimInode {
    const inode = this.find(path);
    if (inode === undefined) throw notFoundError(path);
    return inode;
  }

  find(path: string): SimInode | undefined {
    const [directory, name] = split(path);
    return this.directories.get(directory)?.files.get(name);
  }

  isDurable(path: string): boolean {
    const [directory, name] = split(path);
    return this.directory(directory).isDurable(name);
  }

  create(path: string): SimInode {
    const [directory, name] = split(path);
    const names = this.directory(directory);
    const existing = names.files.get(name);
    if (existing !== undefined) {
      existing.truncate(0);
      return existing;
    }
    const inode = new SimInode();
    names.change(name, inode);
    return inode;
  }

  rename(from: string, to: string): void {
    this.file(from);
    const [directory, oldName] = split(from);
    const [target, newName] = split(to);
    if (directory !== target) {
      throw new DiskError('EXDEV', from, `${from} cannot be renamed to another directory, ${to}`);
    }
    this.directory(directory).rename(oldName, newName);
  }

  remove(path: string): void {
    this.file(path);
    const [directory, name] = split(path);
    this.directory(directory).change(name, undefined);
  }

  /** Paths of all files, sorted. */
  paths(): readonly string[] {
    const paths: string[] = [];
    for (const [directory, { files }] of this.directories) {
      for (const name of files.keys()) paths.push(directory === '' ? name : `${directory}/${name}`);
    }
    return paths.sort();
  }

  usedBytes(): number {
    let bytes = 0;
    for (const { files } of this.directories.values()) {
      for (const inode of files.values()) bytes += inode.size;
    }
    return bytes;
  }

  losePower(random: (n: number) => number): void {
    for (const path of [...this.directories.keys()].sort()) {
      this.directories.get(path)!.losePower(random);
    }
  }
}

/** Matches an empty or `.` path segment. */
const REDUNDANT_PART = /(?:^|\/)\.?(?:\/|$)/;

function normalize(path: string): string {
  // Fast path: nearly all paths are already normalized.
  if (!REDUNDANT_PART.test(path)) return path;
  return path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/');
}

function split(path: string): readonly [directory: string, name: string] {
  const normalized = normalize(path);
  const at = normalized.lastIndexOf('/');
  return at < 0 ? ['', normalized] : [normalized.slice(0, at), normalized.slice(at + 1)];
}

function notFoundError(path: string): DiskError {
  return new DiskError('ENOENT', path, `ENOENT: ${path} does not exist`);
}
