/**
 * Records which real files and directories are synced, by wrapping the functions of `node:fs`. The
 * syncs themselves are skipped, and the asynchronous ones complete only when the check says so.
 */
import fs from 'node:fs';
import { dirname } from 'node:path';

export interface FileObserver {
  /** Called before a file is renamed. */
  readonly renaming?: (from: string, to: string) => void;
  /** Called before a file is removed. */
  readonly removing?: (path: string) => void;
  readonly synced?: (path: string) => void;
}

export class SyncSpy {
  observer: FileObserver = {};
  /** Files and directories that were synced, and that `writeFileSync` or a rename left alone. */
  readonly synced = new Set<string>();
  private readonly pathByDescriptor = new Map<number, string>();
  private readonly pendingSyncs: (() => void)[] = [];

  private constructor() {}

  static during(run: (spy: SyncSpy) => void): void {
    const spy = new SyncSpy();
    const wrappers = spy.wrappers();
    const names = Object.keys(wrappers) as (keyof typeof fs)[];
    const originals = Object.fromEntries(names.map((name) => [name, fs[name]]));
    Object.assign(fs, wrappers);
    try {
      run(spy);
    } finally {
      Object.assign(fs, originals);
    }
  }

  completeSyncs(): void {
    for (const complete of this.pendingSyncs.splice(0)) complete();
  }

  private wrappers(): object {
    const { openSync, renameSync, rmSync, writeFileSync } = fs;
    const syncNow = (descriptor: number): void =>
      this.markSynced(this.pathByDescriptor.get(descriptor)!);
    const syncLater = (descriptor: number, done: (error: null) => void): void => {
      this.pendingSyncs.push(() => {
        syncNow(descriptor);
        done(null);
      });
    };
    return {
      fsyncSync: syncNow,
      fdatasyncSync: syncNow,
      fsync: syncLater,
      fdatasync: syncLater,
      openSync: (path: string, flags: fs.OpenMode, mode?: fs.Mode): number => {
        const descriptor = openSync(path, flags, mode);
        this.pathByDescriptor.set(descriptor, path);
        return descriptor;
      },
      writeFileSync: (path: string, data: string, options?: { flush?: boolean }): void => {
        writeFileSync(path, data);
        this.synced.delete(path);
        if (options?.flush === true) this.markSynced(path);
      },
      renameSync: (from: string, to: string): void => {
        this.observer.renaming?.(from, to);
        renameSync(from, to);
        this.synced.delete(dirname(to));
      },
      rmSync: (path: string, options?: fs.RmOptions): void => {
        this.observer.removing?.(path);
        rmSync(path, options);
      },
    };
  }

  private markSynced(path: string): void {
    this.synced.add(path);
    this.observer.synced?.(path);
  }
}
