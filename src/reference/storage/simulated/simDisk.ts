/**
 * A deterministic in-memory disk with realistic faults. Synced data is safe; on a power failure,
 * unsynced file data and directory entries may be lost, kept or torn. On request, the disk fills
 * up, fails, slows down, ignores syncs, flips bits, or loses power during the n-th call.
 *
 * After a power failure, the disk is off until `reopen`. Files opened earlier throw, and pending
 * callbacks are never called.
 */
import { DiskError, type Disk, type DiskFile, type LazyBytes, type SyncDone } from '../disk';
import { SimDirectories, type SimDirectory } from './simDiskDirectories';
import { SimFile, type SimDevice } from './simDiskFile';
import { SimInode } from './simDiskInode';

const SYNC_DELAY_MS = 0.5;

export interface SimDiskOptions {
  /** Runs `run` after `delayMs` of virtual time; the simulator's scheduler. */
  readonly schedule: (delayMs: number, run: () => void) => void;
  /** Returns an integer in [0, n) from the disk's own random stream. */
  readonly random: (n: number) => number;
  /** How long a sync takes. Default 0.5 ms. */
  readonly syncDelayMs?: number | undefined;
  /** Disk capacity in bytes; writes beyond it fail with ENOSPC. Default: no limit. */
  readonly capacityBytes?: number | undefined;
  /** Whether `appendLazy` defers encoding until a read or a fault needs it. Default false. */
  readonly writesLate?: boolean;
  /** Called after a file was removed. */
  readonly onRemoved?: (path: string) => void;
}

/** The disk operations that can be made to fail. `sync` includes directory and blocking syncs. */
export type SimDiskOperation =
  | 'append'
  | 'truncate'
  | 'sync'
  | 'read'
  | 'create'
  | 'rename'
  | 'remove';

interface PlannedFailure {
  readonly operation: SimDiskOperation;
  readonly code: string;
  readonly pathPart: string;
}

export class SimDisk implements Disk, SimDevice {
  /** How long a sync takes. It may be changed at any time, which affects only later syncs. */
  syncDelayMs: number;
  capacityBytes: number;
  /** If true, syncs report success but make nothing durable. */
  lyingSync = false;

  private readonly writesLate: boolean;
  private readonly schedule: (delayMs: number, run: () => void) => void;
  private readonly random: (n: number) => number;
  private readonly onRemoved: SimDiskOptions['onRemoved'];
  private readonly directories = new SimDirectories();
  private failures: PlannedFailure[] = [];
  /** Incremented whenever a file is created, renamed or removed. */
  generation = 0;
  /** Files whose sync has failed. Their unsynced data may be lost when the process dies. */
  private readonly poisonedFiles = new Set<SimInode>();
  /** Number of files that the current process has open. */
  openFiles = 0;
  /** Number of calls that failed because of an injected fault or a full disk. */
  failuresSeen = 0;
  /** Incremented on each kill or crash, which invalidates earlier files and callbacks. */
  private epoch = 0;
  private isPoweredOff = false;
  private callsToPowerOff = Infinity;

  constructor(options: SimDiskOptions) {
    this.schedule = options.schedule;
    this.random = options.random;
    this.onRemoved = options.onRemoved;
    this.syncDelayMs = options.syncDelayMs ?? SYNC_DELAY_MS;
    this.writesLate = options.writesLate ?? false;
    this.capacityBytes = options.capacityBytes ?? Infinity;
  }

  get usedBytes(): number {
    return this.directories.usedBytes();
  }

  list(directory: string): readonly string[] {
    this.assertPowered(directory);
    return this.directories.list(directory);
  }

  exists(path: string): boolean {
    this.assertPowered(path);
    return this.directories.exists(path);
  }

  createDirectory(path: string): void {
    this.assertPowered(path);
    this.directories.createDirectory(path);
  }

  create(path: string): DiskFile {
    this.begin('create', path);
    this.generation++;
    this.openFiles++;
    return new SimFile(this, path, this.directories.create(path), this.epoch);
  }

  open(path: string): DiskFile {
    this.assertPowered(path);
    const inode = this.directories.file(path);
    this.openFiles++;
    return new SimFile(this, path, inode, this.epoch);
  }

  rename(from: string, to: string): void {
    this.begin('rename', from);
    this.generation++;
    this.directories.rename(from, to);
  }

  remove(path: string): void {
    this.begin('remove', path);
    this.generation++;
    this.directories.remove(path);
    this.onRemoved?.(path);
  }

  syncDirectory(directory: string, done: SyncDone): void {
    this.beginChange(directory);
    this.scheduleSync(directory, this.directories.directory(directory), done);
  }

  syncDirectoryNow(directory: string): void {
    this.begin('sync', directory);
    const names = this.directories.directory(directory);
    if (!this.lyingSync) names.makeDurable(names.changeCount);
  }

  /** Makes the next `operation` on a path containing `pathPart` fail once with `code`. */
  failNext(operation: SimDiskOperation, code: string, pathPart = ''): void {
    this.failures.push({ operation, code, pathPart });
  }

  /** Cancels the failures scheduled by `failNext` that have not happened yet. */
  clearFailures(): void {
    this.failures = [];
  }

  /** Lets `calls` more mutating calls succeed, then cuts the power during the next one. */
  powerOffAfter(calls: number): void {
    this.callsToPowerOff = calls;
  }

  /**
   * Simulates a process crash: files and callbacks are invalidated, but the page cache survives.
   * Pages of a failed sync are the exception, because the OS marked them clean and evicted them.
   */
  kill(): void {
    this.epoch++;
    this.openFiles = 0;
    for (const inode of this.poisonedFiles) inode.losePower(this.random);
    this.poisonedFiles.clear();
  }

  /** Whether a sync has failed, so that its data may be lost when the process dies. */
  get poisoned(): boolean {
    return this.poisonedFiles.size > 0;
  }

  /** Simulates a power failure. The disk stays off until `reopen`. */
  crash(): void {
    this.epoch++;
    this.openFiles = 0;
    this.isPoweredOff = true;
    this.callsToPowerOff = Infinity;
    this.failures = [];
    this.generation++;
    this.poisonedFiles.clear();
    this.directories.losePower(this.random);
    for (const path of this.directories.paths()) {
      this.directories.file(path).losePower(this.random);
    }
  }

  /** Restores power. */
  reopen(): void {
    this.isPoweredOff = false;
  }

  flipBit(path: string, byteOffset: number, bit: number): void {
    this.directories.file(path).flipBit(byteOffset, bit);
  }

  /** Returns a file's content as the OS would show it, including unsynced data. */
  bytesOf(path: string): Uint8Array {
    const inode = this.directories.file(path);
    return inode.read(0, inode.size);
  }

  /** Returns the file's inode, if it exists. The result is valid until `generation` changes. */
  inodeOf(path: string): Pick<SimInode, 'size'> | undefined {
    return this.directories.find(path);
  }

  /** Whether a completely synced file is sure to be at `path` after a power failure. */
  isDurable(path: string): boolean {
    return this.directories.isDurable(path);
  }

  /** Durably replaces a file's content, to simulate arbitrary corruption. */
  replaceBytes(path: string, bytes: Uint8Array): void {
    this.directories.file(path).replace(bytes);
  }

  /** All file paths, sorted. */
  paths(): readonly string[] {
    return this.directories.paths();
  }

  // SimFile calls the following methods; they implement SimDevice.

  assertAlive(path: string, epoch: number, closed: boolean): void {
    this.assertPowered(path);
    if (epoch !== this.epoch || closed) {
      throw new DiskError('EBADF', path, `${path} is no longer open`);
    }
  }

  closed(epoch: number): void {
    if (epoch === this.epoch) this.openFiles--;
  }

  appendLazyTo(path: string, inode: SimInode, bytes: LazyBytes): void {
    if (this.writesLate && this.isFaultFree) {
      this.callsToPowerOff--;
      inode.appendLazy(bytes);
      return;
    }
    // Encode earlier lazy appends first, because they may share an encoding buffer with this one.
    inode.flushLazy();
    this.appendTo(path, inode, bytes.parts());
  }

  appendTo(path: string, inode: SimInode, parts: readonly Uint8Array[]): void {
    const { capacityBytes } = this;
    if (this.isFaultFree) {
      this.callsToPowerOff--;
      for (const part of parts) inode.append(part);
      return;
    }
    const totalBytes = parts.reduce((sum, part) => sum + part.length, 0);
    const code = this.plannedFailure('append', path);
    const freeBytes =
      capacityBytes === Infinity ? Infinity : Math.max(0, capacityBytes - this.usedBytes);
    if (--this.callsToPowerOff < 0) {
      writePrefix(inode, parts, this.random(totalBytes + 1));
      this.losePowerDuring(path);
    }
    if (code !== undefined || totalBytes > freeBytes) {
      if (code === undefined) this.failuresSeen++;
      writePrefix(inode, parts, Math.min(freeBytes, this.random(totalBytes + 1)));
      throw diskError(code ?? 'ENOSPC', path, 'append');
    }
    for (const part of parts) inode.append(part);
  }

  truncate(path: string, inode: SimInode, size: number): void {
    this.begin('truncate', path);
    inode.truncate(size);
  }

  assertReadable(path: string): void {
    const code = this.plannedFailure('read', path);
    if (code !== undefined) throw diskError(code, path, 'read');
  }

  sync(path: string, inode: SimInode, done: SyncDone): void {
    this.beginChange(path);
    this.scheduleSync(path, inode, done);
  }

  syncNow(path: string, inode: SimInode): void {
    this.beginChange(path);
    const code = this.plannedFailure('sync', path);
    if (code !== undefined) {
      this.poison(inode);
      throw diskError(code, path, 'sync');
    }
    if (!this.lyingSync) inode.makeDurable(inode.changeCount);
  }

  /** Whether the next append is sure to succeed, because no injected fault can affect it. */
  private get isFaultFree(): boolean {
    const { failures, capacityBytes, callsToPowerOff } = this;
    return failures.length === 0 && capacityBytes === Infinity && callsToPowerOff > 0;
  }

  private poison(inode: SimInode): void {
    inode.poisoned = true;
    this.poisonedFiles.add(inode);
  }

  private assertPowered(path: string): void {
    if (this.isPoweredOff) throw new DiskError('EPOWER', path, `${path}: the power is off`);
  }

  private begin(operation: SimDiskOperation, path: string): void {
    this.beginChange(path);
    const code = this.plannedFailure(operation, path);
    if (code !== undefined) throw diskError(code, path, operation);
  }

  private beginChange(path: string): void {
    this.assertPowered(path);
    if (--this.callsToPowerOff < 0) this.losePowerDuring(path);
  }

  private losePowerDuring(path: string): never {
    this.crash();
    throw new DiskError('EPOWER', path, `${path}: the power went off`);
  }

  /** Decides a sync's outcome when it starts, and reports it after the sync delay. */
  private scheduleSync(path: string, synced: SimInode | SimDirectory, done: SyncDone): void {
    const { epoch } = this;
    const changesToSync = synced.changeCount;
    const code = this.plannedFailure('sync', path);
    this.schedule(this.syncDelayMs, () => {
      if (epoch !== this.epoch) return;
      if (code === undefined) {
        if (!this.lyingSync) synced.makeDurable(changesToSync);
        done(undefined);
      } else {
        if (synced instanceof SimInode) this.poison(synced);
        done(diskError(code, path, 'sync'));
      }
    });
  }

  private plannedFailure(operation: SimDiskOperation, path: string): string | undefined {
    if (this.failures.length === 0) return undefined;
    const i = this.failures.findIndex(
      (planned) => planned.operation === operation && path.includes(planned.pathPart),
    );
    if (i < 0) return undefined;
    this.failuresSeen++;
    return this.failures.splice(i, 1)[0]!.code;
  }
}

function writePrefix(inode: SimInode, parts: readonly Uint8Array[], bytes: number): void {
  let remaining = bytes;
  for (const part of parts) {
    inode.append(part.subarray(0, remaining));
    remaining = Math.max(0, remaining - part.length);
  }
}

function diskError(code: string, path: string, operation: SimDiskOperation): DiskError {
  return new DiskError(code, path, `${code}: ${operation} ${path}`);
}
