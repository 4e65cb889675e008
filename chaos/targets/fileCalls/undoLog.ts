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

import { MIB } from '../../../src/basics/sizes';
import type { BuiltState, CrashState, DiskModel, Unsynced, UnsyncedLog } from '../../crashState';
import { MachineLimit } from '../../target';
import {
  decide,
  describeUnits,
  isAtRisk,
  isSamePlace,
  PAGE_BYTES,
  pathOf,
  type Change,
  type Edit,
  type Inode,
} from './changes';
import { ChangeSet, pagesOf, zeroPage } from './changeSet';
import { argumentOf, descriptorPath, inodesInRange, writeOf, type HeldCall } from './heldCall';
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
const syncCalls: Readonly<Record<string, 'full' | 'data'>> = { fsync: 'full', fdatasync: 'data' };

interface Sync {
  readonly changes: readonly Change[];
  readonly commits: boolean;
}

export class UndoLog implements UnsyncedLog {
  private readonly changes: ChangeSet;
  private readonly bytesMax: number;
  /** By thread: a change of names that is not visible yet. It failed if the thread comes back. */
  private readonly pending = new Map<number, { label: string; edits: readonly Edit[] }>();
  /** By thread: the file of a synchronous write, which other threads' writes may overlap. */
  private readonly syncing = new Map<number, Inode>();
  private readonly mapped = new Map<bigint, string>();
  private unseen: string | undefined;
  private hasWritten = false;
  /** The fingerprint of the files while the member is down. */
  private atExit: string | undefined;

  constructor(
    private readonly directory: string,
    private readonly options: UndoLogOptions = {},
  ) {
    this.bytesMax = options.bytesMax ?? 128 * MIB;
    this.changes = new ChangeSet(this.bytesMax);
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
  }

  onStart(): void {
    this.settle();
    this.atExit = undefined;
  }

  onExit(): void {
    for (const thread of [...this.pending.keys(), ...this.syncing.keys()]) this.settle(thread);
    this.atExit = this.changes.fingerprint();
  }

  /** Must be called just before a held call proceeds or, with `fails`, returns an error. */
  record(call: HeldCall, fails: boolean): void {
    if (this.unseen !== undefined) return;
    const openCount = this.changes.inodes.size;
    this.settle(call.thread);
    this.guarded(() => (fails ? this.logFailure(call) : this.log(call)));
    if (this.changes.inodes.size === openCount) return;
    const edits = [...this.pending.values()].flatMap((one) => one.edits);
    const own = this.guarded(() => this.fileOf(call));
    const inEdits = edits.flatMap(({ parent, before }) => [parent, before]);
    this.changes.release([own, ...inEdits, ...this.syncing.values()]);
  }

  /** Whether a held call would make one of the state's losses impossible. */
  prevents(call: HeldCall, { model, losses }: CrashState): boolean {
    this.settle(call.thread);
    const { changes = [], commits } = this.guarded(() => this.syncOf(call)) ?? {};
    const durable = [
      ...changes,
      ...(commits && model === 'journal' ? this.changes.uncommitted : []),
    ];
    return durable.some(
      (one) => isAtRisk(one, model) && losses.some(({ label }) => label === one.label),
    );
  }

  unsynced(model: DiskModel): Unsynced {
    this.settle();
    return new Map(this.changes.counts[model]);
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
      if (!['ENOENT', 'ESRCH', 'ENOTDIR', 'ENAMETOOLONG'].includes(code ?? ''))
        this.giveUp(`the store's files cannot be followed (${message})`);
      return undefined;
    }
  }

  /** Logs what has become visible. The previous call of the thread `returned` is over. */
  private settle(returned = 0): void {
    const { changes, pending, syncing, atExit } = this;
    // A test may wipe or damage the files of a member that is down.
    if (atExit !== undefined && atExit !== changes.fingerprint()) return this.clear();
    for (const [thread, { label, edits }] of pending) {
      this.guarded(() => {
        const last = edits.at(-1)!;
        if (inodeNumberAt(last) === last.before?.number) return;
        pending.delete(thread);
        const isNew = last.before === undefined && last.after === undefined;
        const after = isNew ? changes.inodeAt(pathOf(last.parent, last.name), false) : last.after;
        const size = last.before ? fstatSync(last.before.descriptor).size : 0;
        const bytes = Math.ceil(size * DELETED_SHARE);
        changes.add({ type: 'name', label, bytes, edits: edits.with(-1, { ...last, after }) });
      });
    }
    pending.delete(returned);
    const inode = syncing.get(returned);
    syncing.delete(returned);
    if (inode?.changes.size) this.apply(this.syncOfFiles([inode], false));
  }

  private fileOf(call: HeldCall): Inode | undefined {
    const hasDescriptor = argumentOf(call, 'f') !== undefined;
    const path = hasDescriptor ? descriptorPath(call) : this.pathTo(call.paths[0]!);
    return this.changes.inodeAt(path, hasDescriptor);
  }

  private pathTo(relative: string): Buffer {
    return Buffer.concat([Buffer.from(`${this.directory}/`), Buffer.from(relative, 'latin1')]);
  }

  private log(call: HeldCall): void {
    const { name, kind, args } = call;
    if (kind === 'sync') return this.apply(this.syncOf(call));
    // The log cannot describe cloned or moved blocks.
    if (name === 'ioctl' || (name === 'fallocate' && args[1]! & MOVING_MODES)) return this.clear();
    if (['rename', 'link', 'delete', 'mkdir'].includes(kind)) return this.expectNames(call);
    const inode = this.fileOf(call);
    if (inode === undefined) return kind === 'create' ? this.expectNames(call) : undefined;
    if (inode.isDirectory || inode.linkTarget) return;
    const flags = name === 'creat' ? constants.O_TRUNC : argumentOf(call, 'ch');
    if (kind === 'map') this.mapped.set(inode.number, call.file);
    else if (kind.startsWith('write')) this.logWrite(call, inode);
    else if (kind === 'allocate') {
      const [from, to] = args[1]! & ZEROING_MODES ? [args[2]!, args[2]! + args[3]!] : [0, 0];
      this.logResize(`allocate:${call.file}`, inode, from, to);
    } else if (flags === undefined || flags & constants.O_TRUNC)
      this.logResize(`truncate:${call.file}`, inode, flags ? 0 : args[1]!, Infinity);
  }

  private logFailure(call: HeldCall): void {
    if (call.name !== 'fsync' && call.name !== 'fdatasync') return;
    const changes = [...(this.fileOf(call)?.changes ?? [])];
    // Only the pages since the last resize fail, so that no older change outlives them in the log.
    const start = changes.findLastIndex(({ type }) => type === 'resize') + 1;
    this.apply({ changes: changes.slice(0, start), commits: start > 0 });
    for (const change of changes.slice(start))
      this.changes.update(change, { label: `failed:${call.file}`, failedAt: call.args[0]! });
  }

  private logWrite(call: HeldCall, inode: Inode): void {
    const { size } = fstatSync(inode.descriptor);
    const write = writeOf(call, size);
    const append = `append:${call.file}`;
    const overwrite = `${call.kind}:${call.file}`;
    this.hasWritten = true;
    for (const [offset, page] of pagesOf(inode, write.from, write.to)) {
      const from = Math.max(offset, write.from);
      const to = Math.min(offset + PAGE_BYTES, write.to);
      this.changes.add({
        type: 'write',
        label: to > size ? append : overwrite,
        bytes: PAGE_BYTES,
        inode,
        from,
        to,
        sizeBefore: from === write.from ? size : Math.max(size, from),
        pages: [[offset, page]],
        // A page of zeros may be a hole, or preallocated.
        needsCommit: to > size || page === zeroPage,
      });
    }
    if (write.sync === undefined) return;
    this.apply(this.syncOfFiles([inode], write.sync === 'full'));
    this.syncing.set(call.thread, inode);
  }

  private logResize(label: string, inode: Inode, from: number, to: number): void {
    const { size: sizeBefore } = fstatSync(inode.descriptor);
    const pages = [];
    for (const page of pagesOf(inode, from, Math.min(to, sizeBefore))) {
      if (page[1] !== zeroPage) pages.push(page);
      if (pages.length * PAGE_BYTES > this.bytesMax) return this.clear();
    }
    const common = {
      type: 'resize',
      needsCommit: true,
      bytes: (pages.length + 1) * PAGE_BYTES,
    } as const;
    this.changes.add({ ...common, label, inode, from, to, sizeBefore, pages });
  }

  private expectNames({ name, kind, file, thread, args, paths: all }: HeldCall): void {
    const { changes, pending } = this;
    const paths = kind === 'link' ? all.slice(-1) : all;
    // Nothing outside the data directory is undone, and that includes its own name.
    if (paths.some((path) => path === '' || path === '.'))
      return kind === 'rename' ? this.clear() : undefined;
    const edits: Edit[] = [];
    for (const path of paths) {
      const parent = changes.inodeAt(this.pathTo(dirname(path)), true);
      if (parent === undefined) return this.clear();
      const before = changes.inodeAt(pathOf(parent, basename(path)), false);
      edits.push({ parent, name: basename(path), before, after: undefined });
    }
    const others = [...pending.values()].flatMap((other) => other.edits);
    // The order of two calls that race for one name is unknown.
    if (edits.some((edit) => others.some((other) => isSamePlace(edit, other)))) return this.clear();
    const [source, target] = edits as [Edit, Edit?];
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
  private syncOf(call: HeldCall): Sync | undefined {
    const { name, kind } = call;
    const { all, inodes } = this.changes;
    if (name === 'sync' || name === 'syncfs') return { changes: [...all], commits: true };
    if (name === 'msync') {
      const files = inodesInRange(call).flatMap((number) => inodes.get(number) ?? []);
      return this.syncOfFiles(files, true);
    }
    const isWrite = kind.startsWith('write') && name !== 'ioctl';
    const sync = isWrite ? writeOf(call, 0).sync : syncCalls[name];
    const inode = sync && this.fileOf(call);
    return inode && this.syncOfFiles([inode], sync === 'full', argumentOf(call, 'f'));
  }

  private syncOfFiles(inodes: readonly Inode[], isFull: boolean, descriptor?: number): Sync {
    const { changes, mapped } = this;
    return {
      changes: inodes.flatMap((inode) => changes.syncedWith(inode, descriptor)),
      commits: isFull || inodes.some((one) => mapped.has(one.number) || changes.needsCommit(one)),
    };
  }

  private apply(sync: Sync | undefined): void {
    if (sync === undefined || this.options.ignoresSyncs) return;
    if (sync.commits) this.changes.commit();
    for (const change of sync.changes) this.changes.retire(change);
  }
}
