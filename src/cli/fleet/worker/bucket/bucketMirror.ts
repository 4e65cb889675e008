/**
 * Syncs a results folder with a bucket: uploads this worker's files and fetches the others'. Each
 * file but the status page has one writer, so no lock is needed and no record is lost.
 *
 * While the bucket is unavailable, files wait in the folder for the next upload.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { makeDirectories } from '../../../../base/runtime/makeDirectories';
import { UsageError } from '../../../../base/runtime/command/usageError';
import { BucketError, type Bucket } from './bucket';
import type { ListedObject } from './listing';

/** Matches the keys of files that all workers read; strict, to prevent path traversal. */
const SHARED =
  /^(?:known\.yaml|records\/(?!\.)[^/\\\p{Cc}]+\.ndjson|workers\/(?!\.)[^/\\\p{Cc}]+\.json)$/u;
const sharedPrefixes = ['known.yaml', 'records/', 'workers/'];
/** Matches the key of a failure's replay file, which bisection runs on older builds. */
const PLAN_KEY = /^runs(?:\/(?!\.)[^/\\\p{Cc}]+)+\/replay\.json$/u;
const NAME_BYTES_MAX = 250;
const FETCHED_AT_ONCE = 8;
/** Time limit for the final upload when a worker stops. */
const FINAL_SYNC_MS = 20_000;
/** Upload order by key prefix. The status page comes last, as it refers to the other files. */
const uploadOrder = ['records/', 'workers/', 'runs/', ''];

export class BucketMirror {
  /** Size and ETag of each downloaded object, by key, to detect changes. */
  private readonly downloaded = new Map<string, string>();
  /** Size and modification time of each uploaded file, by key, to detect changes. */
  private readonly uploaded = new Map<string, string>();
  private readonly failingKinds = new Set<string>();
  private lastTransfer: Promise<unknown> = Promise.resolve();
  private pendingCount = 0;
  private isEnding = false;

  /** `folder` is a local folder that only this mirror and its worker write to. */
  constructor(
    private readonly bucket: Bucket,
    private readonly folder: string,
    private readonly log: (line: string) => void,
  ) {}

  /** Does the first sync. @throws UsageError, with a hint, if the bucket is not usable. */
  async begin(): Promise<void> {
    try {
      await this.serialized(() => this.uploadNew());
      await this.serialized(() => this.fetchNew());
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      if (!this.bucket.limit.aborted) throw new UsageError(error.message);
    }
  }

  /** Syncs with the bucket, calls `publish` to rewrite the status page, and uploads that too. */
  async exchange(publish: () => void): Promise<void> {
    await this.upload();
    await this.fetch();
    publish();
    await this.upload();
  }

  /** Fetches the other workers' changes, and returns whether there were new records. */
  async fetch(): Promise<boolean> {
    return (await this.attempt('fetch', () => this.fetchNew())) ?? false;
  }

  /** Starts uploading changed files, unless a transfer is already in progress. */
  uploadIfIdle(): void {
    if (this.pendingCount === 0) void this.upload();
  }

  /** Downloads the replay file of a failure that another worker found. */
  async fetchPlan(run: string): Promise<void> {
    const key = `${run}/replay.json`;
    if (!PLAN_KEY.test(key) || existsSync(join(this.folder, key))) return;
    await this.attempt('fetch', () => this.fetchOne({ key, version: '' }));
  }

  /**
   * Does the final, time-limited sync, even after Ctrl-C. It repeats until no record is new, so
   * that the last page includes what other workers stored meanwhile.
   */
  async end(publish: () => void): Promise<void> {
    this.isEnding = true;
    this.bucket.limit = AbortSignal.timeout(FINAL_SYNC_MS);
    do await this.exchange(publish);
    while (await this.fetch());
  }

  /** Removes the folder, unless it has records that were not uploaded. */
  close(): void {
    if (this.changed().some((name) => name.startsWith('records/'))) {
      this.log(`results are kept in ${this.folder} for the next worker that starts here`);
    } else {
      rmSync(this.folder, { recursive: true, force: true });
    }
  }

  private async upload(): Promise<void> {
    await this.attempt('upload', () => this.uploadNew());
  }

  /** Runs a transfer and swallows its error. Logs only the start and the end of an outage. */
  private async attempt<T>(kind: string, transfer: () => Promise<T>): Promise<T | undefined> {
    const { bucket, failingKinds, folder } = this;
    try {
      const result = await this.serialized(transfer);
      if (failingKinds.delete(kind) && failingKinds.size === 0)
        this.log(`${bucket.name} is available again`);
      return result;
    } catch (error) {
      // Ignore a transfer that Ctrl-C aborted, because the final sync repeats it.
      if (bucket.limit.aborted && !this.isEnding) return undefined;
      const isNewOutage = failingKinds.size === 0;
      failingKinds.add(kind);
      if (isNewOutage) this.log(`${(error as Error).message}; results are kept in ${folder}`);
      return undefined;
    }
  }

  /** Serializes transfers, since concurrent uploads of a file could leave the older version. */
  private async serialized<T>(transfer: () => Promise<T>): Promise<T> {
    this.pendingCount++;
    const result = this.lastTransfer.then(transfer);
    this.lastTransfer = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      this.pendingCount--;
    }
  }

  private async fetchNew(): Promise<boolean> {
    const listings = await Promise.all(sharedPrefixes.map((prefix) => this.bucket.list(prefix)));
    const objects = listings.flat().filter(({ key }) => this.isForeign(key));
    const changed = objects.filter(({ key, version }) => this.downloaded.get(key) !== version);
    for (let offset = 0; offset < changed.length; offset += FETCHED_AT_ONCE) {
      const batch = changed.slice(offset, offset + FETCHED_AT_ONCE);
      await Promise.all(batch.map((object) => this.fetchOne(object)));
    }
    const keys = new Set(objects.map(({ key }) => key));
    const removed = [...this.downloaded.keys()].filter((key) => SHARED.test(key) && !keys.has(key));
    for (const key of removed) {
      rmSync(join(this.folder, key), { force: true });
      this.downloaded.delete(key);
    }
    return changed.some(({ key }) => key.startsWith('records/'));
  }

  private isForeign(key: string): boolean {
    return SHARED.test(key) && Buffer.byteLength(key) <= NAME_BYTES_MAX && !this.uploaded.has(key);
  }

  private async fetchOne({ key, version }: ListedObject): Promise<void> {
    const body = await this.bucket.get(key);
    if (body === undefined) return;
    const file = join(this.folder, key);
    makeDirectories(dirname(file));
    writeFileSync(file, body);
    this.downloaded.set(key, version);
  }

  /** Uploads the changed files. A rejected file does not block the others. */
  private async uploadNew(): Promise<void> {
    let rejection: BucketError | undefined;
    for (const name of this.changed()) {
      const file = join(this.folder, name);
      // The file may have been deleted since it was listed, when its run was replaced.
      if (!existsSync(file)) continue;
      const version = versionOf(file);
      try {
        await this.bucket.put(name, readFileSync(file));
        this.uploaded.set(name, version);
      } catch (error) {
        if (!(error instanceof BucketError) || error.status < 400 || error.status > 499)
          throw error;
        rejection ??= error;
      }
    }
    await this.removeWorkers();
    if (rejection !== undefined) throw rejection;
  }

  /** Deletes the status files of workers that have stopped or have been silent for too long. */
  private async removeWorkers(): Promise<void> {
    for (const versions of [this.uploaded, this.downloaded]) {
      for (const name of versions.keys()) {
        if (!name.startsWith('workers/') || existsSync(join(this.folder, name))) continue;
        await this.bucket.remove(name);
        versions.delete(name);
      }
    }
  }

  /** Lists this worker's files that are missing or outdated in the bucket. */
  private changed(): readonly string[] {
    const rankOf = (name: string): number =>
      uploadOrder.findIndex((prefix) => name.startsWith(prefix));
    return readdirSync(this.folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(this.folder.length + 1))
      .map((path) => path.replaceAll(sep, '/'))
      .filter((name) => !this.downloaded.has(name))
      .filter((name) => this.uploaded.get(name) !== versionOf(join(this.folder, name)))
      .sort((a, b) => rankOf(a) - rankOf(b));
  }
}

function versionOf(file: string): string {
  const { size, mtimeMs } = statSync(file);
  return `${size} ${mtimeMs}`;
}
