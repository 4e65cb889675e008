/**
 * Logs what a member has not synced, across its restarts, so that a power failure can undo it.
 *
 * The gate reports a call before it is made, and never its result. So a sync covers every write
 * that has begun, and a change of names is logged once it is visible.
 *
 * Invariant: whatever is in doubt counts as durable. That only hides states, while undoing a change
 * that was synced would accuse a correct store.
 */
import { constants, fstatSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { MIB } from '../../../../src/base/helpers/sizes';
import { ChangeLog, type FileBefore, type Sync } from '../../../../src/base/disk/changeLog';
import { decide, describeUnits, isSamePlace, type Edit } from '../../../../src/base/disk/changes';
import type {
  BuiltState,
  CrashState,
  DiskModel,
  Unsynced,
  UnsyncedLog,
} from '../../../../src/base/disk/crashState';
import { MachineLimit } from '../target';
import {
  argumentOf,
  descriptorPath,
  inodesInRange,
  isDeniedByExit,
  writeOf,
  type HeldCall,
} from './heldCall';
import { OpenInodes, pagesOf, pathOf, type OpenInode } from './inodes';
import { explainsDirectory, inodeNumberAt, undo } from './undo';

export interface UndoLogOptions {
  /** Whether syncs have no effect, as on a disk that lies. Default false. */
  readonly ignoresSyncs?: boolean;
  /** How much unsynced data can be undone. Default 128 MiB. */
  readonly bytesMax?: number;
}

/** A deleted file takes disk space instead of memory, so only this share of it counts. */
const DELETED_SHARE = 1 / 8;
const RENAME_EXCHANGE = 2;
/** The modes of fallocate that zero a range, and those that move the rest of the file. */
const ZEROING_MODES = 0x12;
const MOVING_MODES = 0x28;
const KEEP_SIZE = 1;
const syncCalls: Readonly<Record<string, 'full' | 'data'>> = { fsync: 'full', fdatasync: 'data' };

type Edits = readonly Edit<OpenInode>[];

export class UndoLog implements UnsyncedLog {
  private readonly changes: ChangeLog<OpenInode>;
  private readonly inodes = new OpenInodes();
  /** By thread: a change of names that is not visible yet. It failed if the thread comes back. */
  private readonly pending = new Map<number, { label: string; edits: Edits }>();
  /** By thread: a synchronous write, which later writes of other threads may overlap. */
  private readonly syncing = new Map<number, { inode: OpenInode; serial: number }>();
  private readonly mapped = new Map<bigint, string>();
  private unseen: string | undefined;
  private hasWritten = false;
  /** The fingerprint of the files while the member is down. */
  private atExit: string | undefined;

  constructor(
    private readonly directory: string,
    private readonly options: UndoLogOptions = {},
  ) {
    this.changes = new ChangeLog(options.bytesMax ?? 128 * MIB);
  }

  get blindReason(): string | undefined {
    const isAllMapped = this.mapped.size > 0 && !this.hasWritten;
    return this.unseen ?? (isAllMapped ? 'the store writes only through mmap' : undefined);
  }

  get mappedFiles(): readonly string[] {
    return [...new Set(this.mapped.values())];
  }

  /** Stops logging, because syncs may be missed from now on. */
  giveUp(reason: string): void {
    this.unseen ??= reason;
    this.clear();
  }

  /** Treats everything as durable, and closes all files. */
  clear(): void {
    this.pending.clear();
    this.syncing.clear();
    this.changes.clear();
    this.inodes.closeAllBut(new Set());
  }

  forgetFiles(): void {
    this.clear();
    this.mapped.clear();
  }

  onStart(): void {
    this.settle();
    this.atExit = undefined;
  }

  onExit(): void {
    for (const thread of [...this.pending.keys(), ...this.syncing.keys()]) this.settle(thread);
    this.atExit = this.inodes.fingerprint();
  }

  /** Must be called just before a held call proceeds or, with `fails`, returns an error. */
  record(call: HeldCall, fails: boolean): void {
    if (this.unseen !== undefined) return;
    const { changes, inodes } = this;
    const openCount = inodes.byNumber.size;
    this.settle(call.thread);
    this.guarded(() => (fails ? this.logFailure(call) : this.log(call)));
    if (inodes.byNumber.size === openCount) return;
    const edits = [...this.pending.values(), ...changes.names].flatMap((one) => one.edits);
    const needed = [
      this.guarded(() => this.fileOf(call)),
      ...changes.byFile.keys(),
      ...edits.flatMap(({ parent, before, after }) => [parent, before, after]),
      ...[...this.syncing.values()].map(({ inode }) => inode),
    ];
    inodes.closeAllBut(new Set(needed));
  }

  /** Whether a held call would make one of the state's losses impossible. */
  prevents(call: HeldCall, state: CrashState): boolean {
    this.settle(call.thread);
    const syncs = this.guarded(() => this.syncsOf(call)) ?? [];
    return syncs.some((sync) => this.changes.prevents(sync, state));
  }

  unsynced(model: DiskModel): Unsynced {
    this.settle();
    return this.changes.unsynced(model);
  }

  build(state: CrashState): BuiltState {
    if (this.atExit === undefined) throw new Error('the member must be down to lose its changes');
    const { changes, directory } = this;
    const isExplained = changes.all.size === 0 || explainsDirectory([...changes.all], directory);
    if (!isExplained) this.clear();
    const unsynced = this.unsynced(state.model);
    const units = decide(changes.all, state);
    try {
      undo(units, directory);
    } catch (cause) {
      const message = `a crash state could not be written: ${(cause as Error).message}`;
      throw new MachineLimit(message, { cause });
    } finally {
      this.clear();
    }
    const losses = state.losses.filter(({ label }) => unsynced.has(label));
    const description = isExplained
      ? describeUnits(units, state.model)
      : 'nothing was undone, because files were changed or linked from outside';
    return { ...state, losses, unsynced, description };
  }

  private guarded<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      // The thread was killed, or the call is about to fail in the same way.
      const isExpected = ['ENOENT', 'ESRCH', 'ENOTDIR', 'ENAMETOOLONG'].includes(code ?? '');
      if (!isExpected && !isDeniedByExit(error as NodeJS.ErrnoException))
        this.giveUp(`the store's files cannot be followed (${message})`);
      return undefined;
    }
  }

  /** Logs what has become visible. The previous call of the thread `returned` is over. */
  private settle(returned = 0): void {
    const { changes, inodes, pending, syncing, atExit } = this;
    // A test may wipe or damage the files of a member that is down.
    if (atExit !== undefined && atExit !== inodes.fingerprint()) return this.clear();
    for (const [thread, { label, edits }] of pending) {
      this.guarded(() => {
        const last = edits.at(-1)!;
        if (inodeNumberAt(last) === last.before?.number) return;
        pending.delete(thread);
        const isNew = last.before === undefined && last.after === undefined;
        const after = isNew ? inodes.at(pathOf(last.parent, last.name), false) : last.after;
        const size = last.before ? fstatSync(last.before.descriptor).size : 0;
        changes.logNames(
          label,
          edits.with(-1, { ...last, after }),
          Math.ceil(size * DELETED_SHARE),
        );
      });
    }
    pending.delete(returned);
    const write = syncing.get(returned);
    syncing.delete(returned);
    const own = write ? [...(changes.byFile.get(write.inode) ?? [])] : [];
    if (write && own.some(({ serial }) => serial > write.serial))
      this.apply([changes.syncOf(write.inode, { isFull: false })]);
  }

  private fileOf(call: HeldCall): OpenInode | undefined {
    const hasDescriptor = argumentOf(call, 'f') !== undefined;
    const path = hasDescriptor ? descriptorPath(call) : this.pathTo(call.paths[0]!);
    return this.inodes.at(path, hasDescriptor);
  }

  private pathTo(relative: string): Buffer {
    return Buffer.concat([Buffer.from(`${this.directory}/`), Buffer.from(relative, 'latin1')]);
  }

  private log(call: HeldCall): void {
    const { name, kind, args } = call;
    if (kind === 'sync') return this.apply(this.syncsOf(call));
    // The log cannot describe cloned or moved blocks.
    if (name === 'ioctl' || (name === 'fallocate' && args[1]! & MOVING_MODES)) return this.clear();
    if (['rename', 'link', 'delete', 'mkdir'].includes(kind)) return this.expectNames(call);
    const inode = this.fileOf(call);
    if (inode === undefined) return kind === 'create' ? this.expectNames(call) : undefined;
    if (inode.isDirectory || inode.linkTarget) return;
    const flags = name === 'creat' ? constants.O_TRUNC : argumentOf(call, 'ch');
    const { size } = fstatSync(inode.descriptor);
    const pages = (from: number, to: number) => pagesOf(inode, from, Math.min(to, call.dataEnd));
    const before = { inode, file: call.file, size, pages };
    if (kind === 'map') this.mapped.set(inode.number, call.file);
    else if (kind.startsWith('write')) this.logWrite(call, before);
    else if (kind === 'allocate') {
      const [, mode = 0, from = 0, length = 0] = args;
      const zeroed = { from, to: mode & ZEROING_MODES ? from + length : from };
      // Before ext4 punches a hole, it records the unsynced length up to the end of that hole.
      const punchedSize = zeroed.to > from && from <= size ? Math.min(size, zeroed.to) : 0;
      this.changes.logAllocation(before, zeroed, mode & KEEP_SIZE ? punchedSize : from + length);
    } else if (flags === undefined || flags & constants.O_TRUNC)
      this.changes.logTruncation(before, flags ? 0 : args[1]!);
  }

  private logFailure(call: HeldCall): void {
    const inode = syncCalls[call.name] && this.fileOf(call);
    if (inode) this.changes.logFailure({ inode, file: call.file }, call.args[0]!);
  }

  private logWrite(call: HeldCall, before: FileBefore<OpenInode>): void {
    const write = writeOf(call, before.size);
    this.hasWritten = true;
    this.changes.logWrite(before, write, call.kind);
    if (write.sync === undefined) return;
    this.apply(this.syncsOf(call));
    this.syncing.set(call.thread, { inode: before.inode, serial: this.changes.serial });
  }

  private expectNames({ name, kind, file, thread, args, paths: all }: HeldCall): void {
    const { inodes, pending } = this;
    const paths = kind === 'link' ? all.slice(-1) : all;
    // Nothing outside the data directory is undone, and that includes its own name.
    if (paths.some((path) => path === '' || path === '.'))
      return kind === 'rename' ? this.clear() : undefined;
    const edits: Edit<OpenInode>[] = [];
    for (const path of paths) {
      const parent = inodes.at(this.pathTo(dirname(path)), true);
      if (parent === undefined) return this.clear();
      const before = inodes.at(pathOf(parent, basename(path)), false);
      edits.push({ parent, name: basename(path), before, after: undefined });
    }
    const others = [...pending.values()].flatMap((other) => other.edits);
    // The order of two calls that race for one name is unknown.
    if (edits.some((edit) => others.some((other) => isSamePlace(edit, other)))) return this.clear();
    const [source, target] = edits as [Edit<OpenInode>, Edit<OpenInode>?];
    const isRemoval = kind === 'rename' || kind === 'delete';
    if (isRemoval ? !source.before : inodeNumberAt(source) !== undefined) return;
    if (target !== undefined) {
      edits[1] = { ...target, after: source.before };
      if (name === 'renameat2' && args[4]! & RENAME_EXCHANGE)
        edits[0] = { ...source, after: target.before };
    }
    pending.set(thread, { label: `${kind}:${file}`, edits });
  }

  /** Returns what a call makes durable. sync_file_range flushes neither metadata nor the disk. */
  private syncsOf(call: HeldCall): readonly Sync<OpenInode>[] {
    const { name, kind } = call;
    const { changes, inodes, mapped } = this;
    if (name === 'sync' || name === 'syncfs')
      return [{ changes: [...changes.all], commitsUpTo: Infinity }];
    // Writes through mmap are not seen, and may have filled holes at any time.
    const mappedSync = (inode: OpenInode): Sync<OpenInode> => {
      const options = { isFull: true, descriptor: argumentOf(call, 'f') };
      return { ...changes.syncOf(inode, options), commitsUpTo: Infinity };
    };
    if (name === 'msync') {
      const files = inodesInRange(call).flatMap((number) => inodes.byNumber.get(number) ?? []);
      return [{ changes: [], commitsUpTo: Infinity }, ...files.map(mappedSync)];
    }
    const write = kind.startsWith('write') && name !== 'ioctl' ? writeOf(call, 0) : undefined;
    const sync = write ? write.sync : syncCalls[name];
    const inode = sync && this.fileOf(call);
    if (!inode) return [];
    const range = write?.isPlaced ? write : undefined;
    if (mapped.has(inode.number) && range === undefined) return [mappedSync(inode)];
    const descriptor = argumentOf(call, 'f');
    return [changes.syncOf(inode, { isFull: sync === 'full', descriptor, range })];
  }

  private apply(syncs: readonly Sync<OpenInode>[]): void {
    for (const sync of this.options.ignoresSyncs ? [] : syncs) this.changes.apply(sync);
  }
}
