/**
 * The folder of a nightly job: a subfolder of runs for each day, and the accepted build.
 * Old copies of nightly.sh have the same layout, so either can continue the other's folder.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { basename, join } from 'node:path';

import { createRunDirectory, writeAmongRuns, type RunReport } from '../../../reports';
import { inRecordedOrder, recordOrder } from '../../../reports/result/runOrder';
import {
  readRuns,
  runDirectories,
  storedRuns,
  type StoredRun,
  type StoredRuns,
} from '../../../reports/result/storedRuns';
import { UsageError } from '../../base/runtime/command/usageError';
import { writeAtomically } from '../../base/runtime/writeAtomically';
import { FolderInUse, locker, type FolderLock } from './lock';

/** How many of the days before tonight keep their reports, and how many their histories. */
const REPORT_DAYS = 30;
const HISTORY_DAYS = 1;
const DAY_NAME = /^\d{4}-\d\d-\d\d$/;

/** An etcd binary with its flags. No other kind of store can be kept for later comparisons. */
export interface EtcdBuild {
  readonly binary: string;
  readonly flags: readonly string[];
}

export class NightsFolder {
  readonly tonight: string;
  /** The runs that the folder had when it was opened. */
  earlier: StoredRuns = { runs: [], unreadable: [] };
  isOpen = false;
  isOrderDamaged = false;
  private readonly day: string;
  private lock: FolderLock | undefined;
  /** The directories of all earlier runs, oldest first. */
  private order: readonly string[] = [];

  constructor(
    readonly path: string,
    readonly startedAt: Date,
  ) {
    this.day = startedAt.toISOString().slice(0, 10);
    this.tonight = join(path, this.day);
  }

  get lockProblem(): string | undefined {
    return this.lock?.problem;
  }

  /** @throws FolderInUse if another night has the folder, and UsageError if it is unusable. */
  open(): void {
    const { path } = this;
    try {
      // Runs can hold a request that crashes the store, so a new folder is private.
      mkdirSync(path, { recursive: true, mode: 0o700 });
      this.lock = locker.lock(path);
      this.earlier = storedRuns(path);
    } catch (cause) {
      if (cause instanceof FolderInUse) throw cause;
      throw new UsageError(`--state ${path}: ${(cause as Error).message}`, { cause });
    }
    const read = this.earlier.runs.map((run) => run.path).reverse();
    const { recorded, later, isDamaged } = inRecordedOrder(path, runDirectories(path));
    const unread = [...recorded, ...later].filter((run) => !read.includes(run));
    this.order = [...unread, ...read];
    this.isOrderDamaged = isDamaged;
    this.isOpen = true;
  }

  close(): void {
    this.lock?.[Symbol.dispose]();
  }

  /** Returns the directories of the runs of this day, whichever night has made them. */
  directoriesOfToday(): readonly string[] {
    return existsSync(this.tonight) ? runDirectories(this.path, this.day, 1) : [];
  }

  /** Returns the runs that were added to these directories, oldest first. */
  runsSince(before: readonly string[]): readonly StoredRun[] {
    const added = this.directoriesOfToday().filter((path) => !before.includes(path));
    return readRuns(this.path, added.sort()).runs;
  }

  /** Stores a run in a new directory, or again in its own. Returns that directory. */
  store(run: RunReport, path?: string): string {
    const directory =
      path === undefined
        ? createRunDirectory(this.tonight, new Date(run.startedAt))
        : join(this.path, path);
    writeAmongRuns(run, directory);
    return `${this.day}/${basename(directory)}`;
  }

  /** Records that tonight's runs come after all others. */
  record(paths: readonly string[]): void {
    const earlier = this.order.filter((path) => existsSync(join(this.path, path)));
    recordOrder(this.path, [...earlier, ...paths]);
  }

  /** Each `--name` has its own accepted build. The first keeps the place that it always had. */
  acceptedOf(name = ''): string {
    const first = join(this.path, '.accepted');
    const nameFile = join(first, 'name');
    const isFirst = !existsSync(nameFile) || readFileSync(nameFile, 'utf8').trim() === name;
    return isFirst ? first : `${first}-${name}`;
  }

  hasAcceptedBuild(name: string | undefined): boolean {
    return existsSync(join(this.acceptedOf(name), 'etcd'));
  }

  /** Later nights go on comparing with the build before this one. */
  accept({ binary, flags }: EtcdBuild, name = ''): void {
    const accepted = this.acceptedOf(name);
    const [program, flagFile] = [join(accepted, 'etcd'), join(accepted, 'flags')];
    mkdirSync(accepted, { recursive: true });
    writeAtomically(join(accepted, 'name'), `${name}\n`);
    if (existsSync(program)) {
      const oldFlags = readFileSync(flagFile, 'utf8').split(/\s+/).filter(Boolean);
      const isSame = oldFlags.join(' ') === flags.join(' ');
      if (isSame && readFileSync(program).equals(readFileSync(binary))) return;
      const previous = join(accepted, 'previous');
      mkdirSync(previous, { recursive: true });
      storeBuild(program, readFileSync(flagFile, 'utf8'), previous);
    }
    storeBuild(binary, `${flags.join(' ')}\n`, accepted);
  }

  forgetAcceptedBuild(name: string | undefined): void {
    rmSync(join(this.acceptedOf(name), 'etcd'), { force: true });
  }

  /** Counts the days that had a night, and never reads the clock. Other files stay. */
  prune(): void {
    const positionOf = (day: string): number =>
      this.order.findLastIndex((path) => path.startsWith(`${day}/`));
    const newestFirst = readdirSync(this.path)
      .filter((day) => DAY_NAME.test(day) && day !== this.day)
      // A folder of backups may be named after its day too.
      .filter((day) => existsSync(join(this.path, day, 'index.html')))
      .sort((a, b) => positionOf(b) - positionOf(a) || b.localeCompare(a));
    for (const day of newestFirst.slice(REPORT_DAYS))
      rmSync(join(this.path, day), { recursive: true, force: true });
    for (const day of newestFirst.slice(HISTORY_DAYS, REPORT_DAYS)) {
      const files = readdirSync(join(this.path, day), { recursive: true, encoding: 'utf8' });
      for (const file of files.filter((one) => one.endsWith('/history.jsonl')))
        rmSync(join(this.path, day, file), { force: true });
    }
    const runs = this.earlier.runs.filter(({ path }) => existsSync(join(this.path, path)));
    this.earlier = { ...this.earlier, runs };
  }
}

/**
 * The old binary may be read-only. It is copied first, so that a full disk or a kill leaves neither
 * half of a binary, nor the old one with the new flags.
 */
function storeBuild(binary: string, flags: string, folder: string): void {
  const temporary = join(folder, 'etcd.new');
  rmSync(temporary, { force: true });
  try {
    copyFileSync(binary, temporary);
    writeAtomically(join(folder, 'flags'), flags);
    renameSync(temporary, join(folder, 'etcd'));
  } finally {
    rmSync(temporary, { force: true });
  }
}
