/**
 * A fleet's shared results folder: job records, the files of failed runs, and the status page.
 *
 * Each worker appends to its own files, so no lock is needed, even on a network disk. Half-written
 * records are skipped. Any worker replaces the page atomically once it is stale.
 */
import {
  appendFileSync,
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { parseKnownFailures } from '../../../../reports';
import { makeDirectories } from '../../../base/runtime/makeDirectories';
import { KNOWN_BYTES_MAX } from '../../../../reports/verdict/known/knownLines';
import { readText } from '../../../base/runtime/textFile';
import { atomFeed } from '../feed';
import { groupFailures, type FailureGroup } from '../failures';
import { fileNameOf } from '../job';
import { markKnownGroups } from '../knownGroups';
import { fleetPage } from '../page';
import { JobRecords, parseRecords, type FoundFailure, type JobRecord } from '../record';
import { summarizeFleet, type Summary, type WorkerState } from '../summary';
import { orUsageError } from '../../../base/runtime/command/usageError';
import { writeAtomically } from '../../../base/runtime/writeAtomically';

/** Most failed runs to store for each check, since further ones add no information. */
const RUNS_PER_CHECK_MAX = 3;
/** Total size limit of stored runs, so that the folder stays small however long the fleet runs. */
const RUN_BYTES_MAX = 150 * 1024 * 1024;
/** A worker that has not reported for this long is removed from the status page. */
const WORKER_EXPIRY_MS = 24 * 3_600_000;
const PUBLISH_EVERY_MS = 30_000;

export class ResultsFolder {
  readonly root: string;
  private readonly records = new JobRecords();
  /** Number of bytes already read from each file. */
  private readonly bytesRead = new Map<string, number>();
  private hasWritten = false;

  /** Opens the folder or throws UsageError. `suffix` keeps same-named workers' files apart. */
  constructor(
    root: string,
    private readonly now: () => Date = () => new Date(),
    private readonly suffix = '',
  ) {
    this.root = resolve(root);
    orUsageError(`cannot write results to ${root}`, () => {
      for (const name of ['records', 'runs', 'workers']) makeDirectories(join(this.root, name));
    });
  }

  append(record: JobRecord): void {
    const writer = `${fileNameOf(record.worker)}${this.suffix}`;
    const name = `${record.at.slice(0, 10)}-${writer}.ndjson`;
    // Start with a newline: an earlier worker of this name may have been killed in mid-line.
    const separator = this.hasWritten ? '' : '\n';
    appendFileSync(join(this.root, 'records', name), `${separator}${JSON.stringify(record)}\n`);
    this.hasWritten = true;
  }

  /** Whether a job has a record that passed or failed. */
  isDecided(job: string): boolean {
    this.readNewRecords();
    return this.records.isDecided(job);
  }

  /** Returns one record per job, sorted by end time. */
  allRecords(): readonly JobRecord[] {
    this.readNewRecords();
    return this.records.all();
  }

  private readNewRecords(): void {
    const directory = join(this.root, 'records');
    for (const name of readdirSync(directory)) {
      if (!name.endsWith('.ndjson')) continue;
      const offset = this.bytesRead.get(name) ?? 0;
      const text = readFrom(join(directory, name), offset);
      const completeLines = text.subarray(0, text.lastIndexOf(0x0a) + 1);
      this.bytesRead.set(name, offset + completeLines.length);
      for (const record of parseRecords(completeLines.toString('utf8'))) this.records.add(record);
    }
  }

  /** Returns the fleet's summary, with the failures in `known.yaml` marked. */
  summary(): Summary {
    const summary = summarizeFleet(this.allRecords(), this.workers(), this.now());
    try {
      return { ...summary, failures: this.markKnown(summary.failures) };
    } catch (error) {
      // A typo in known.yaml must not stop the fleet, so report it on the page.
      return { ...summary, problem: `known.yaml: ${(error as Error).message}` };
    }
  }

  /** Whether all of a job's failures are listed in `known.yaml`. */
  isExpected(record: JobRecord): boolean {
    if (record.failures === undefined) return false;
    try {
      return this.markKnown(groupFailures([record])).every(({ known }) => known !== undefined);
    } catch {
      return false;
    }
  }

  private markKnown(groups: readonly FailureGroup[]): readonly FailureGroup[] {
    const file = join(this.root, 'known.yaml');
    if (!existsSync(file)) return groups;
    const known = parseKnownFailures(readText(file, KNOWN_BYTES_MAX));
    return markKnownGroups(groups, known, this.now().toISOString());
  }

  /** Writes the status page, the Atom feed and summary.json, unless they were written recently. */
  publish(isForced = false): void {
    const page = join(this.root, 'index.html');
    const age = existsSync(page) ? this.now().getTime() - statSync(page).mtimeMs : Infinity;
    if (!isForced && age < PUBLISH_EVERY_MS) return;
    const summary = this.summary();
    this.replace('summary.json', `${JSON.stringify(summary)}\n`);
    this.replace('feed.xml', atomFeed(summary));
    this.replace('index.html', fleetPage(summary));
  }

  /** Stores the files of failed runs, within the size limit, and returns the updated failures. */
  keepRuns(
    job: Pick<JobRecord, 'job' | 'isAgain'>,
    failures: readonly FoundFailure[],
    directory: string,
  ): readonly FoundFailure[] {
    const stored = this.allRecords().flatMap((record) => record.failures ?? []);
    let headroom = RUN_BYTES_MAX - stored.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
    const copiedPaths = new Set<string>();
    return failures.map(({ run, ...failure }) => {
      if (run === undefined) return failure;
      const path = ['runs', fileNameOf(job.job), run].join('/');
      if (copiedPaths.has(path)) return { ...failure, run: path };
      const same = stored.filter((one) => one.promise === failure.promise && one.run !== undefined);
      const bytes = diskSizeOf(join(directory, run));
      // Store a rerun's files even over the limit: its plan is smaller, and bisection uses it.
      const isOverLimit = same.length >= RUNS_PER_CHECK_MAX && job.isAgain !== true;
      if (isOverLimit || bytes > headroom) return failure;
      rmSync(join(this.root, path), { recursive: true, force: true });
      cpSync(join(directory, run), join(this.root, path), { recursive: true });
      copiedPaths.add(path);
      headroom -= bytes;
      return { ...failure, run: path, bytes };
    });
  }

  writeWorkerState(state: WorkerState): void {
    this.replace(join('workers', `${fileNameOf(state.worker)}.json`), JSON.stringify(state));
  }

  removeWorker(worker: string): void {
    rmSync(join(this.root, 'workers', `${fileNameOf(worker)}.json`), { force: true });
  }

  private workers(): readonly WorkerState[] {
    const directory = join(this.root, 'workers');
    const now = this.now().getTime();
    return readdirSync(directory).flatMap((name) => {
      if (!/^[^.].*\.json$/.test(name)) return [];
      try {
        const state = JSON.parse(readFileSync(join(directory, name), 'utf8')) as WorkerState;
        if (now - Date.parse(state.at) < WORKER_EXPIRY_MS) return [state];
        rmSync(join(directory, name), { force: true });
      } catch {
        // The worker has just exited.
      }
      return [];
    });
  }

  private replace(name: string, text: string): void {
    writeAtomically(join(this.root, name), text);
  }
}

function readFrom(path: string, offset: number): Buffer {
  const size = statSync(path).size;
  if (size <= offset) return Buffer.alloc(0);
  const buffer = Buffer.alloc(size - offset);
  const file = openSync(path, 'r');
  try {
    return buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset));
  } finally {
    closeSync(file);
  }
}

/** Returns the size in bytes of a file or, recursively, a directory. */
export function diskSizeOf(path: string): number {
  const stats = statSync(path);
  if (!stats.isDirectory()) return stats.size;
  return readdirSync(path).reduce((sum, name) => sum + diskSizeOf(join(path, name)), 0);
}
