/** Opens the `--results` location: a folder, or a bucket with a local copy. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Summary } from '../summary';
import { Bucket } from './bucket/bucket';
import { BucketMirror } from './bucket/bucketMirror';
import {
  bucketSettings,
  isBucket,
  type BucketSettings,
  type ProcessEnvironment,
} from './bucket/bucketSettings';
import { takeLocalCopy } from './bucket/localCopy';
import { ResultsFolder } from './resultsFolder';

export interface OpenedResults extends Disposable {
  readonly results: ResultsFolder;
  readonly mirror: BucketMirror | undefined;
  /** Path or URL of the status page. */
  readonly page: string;
}

export interface OpenOptions {
  /** Aborts transfers to and from a bucket. */
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
  readonly environment?: ProcessEnvironment;
  /** Directory for local copies of buckets. */
  readonly copies?: string;
}

/** Opens the results for writing. @throws UsageError if unwritable or misconfigured. */
export function openResults(location: string, options: OpenOptions): OpenedResults {
  const { signal, say, environment = process.env, copies = join('reports', 's3') } = options;
  if (!isBucket(location)) {
    const results = new ResultsFolder(location);
    const page = join(results.root, 'index.html');
    return { results, mirror: undefined, page, [Symbol.dispose]: () => undefined };
  }
  const settings = bucketSettings(location, environment);
  const bucket = new Bucket(settings, signal);
  const { directory, suffix } = takeLocalCopy(resolve(copies, idOf(settings)));
  const mirror = new BucketMirror(bucket, directory, say);
  return {
    results: new ResultsFolder(directory, undefined, suffix),
    mirror,
    page: `${settings.name}/index.html`,
    [Symbol.dispose]: () => mirror.close(),
  };
}

/** Derives an id from URL and prefix, so that same-named buckets in two stores stay distinct. */
function idOf({ url, prefix }: BucketSettings): string {
  return createHash('sha256').update(`${url}/${prefix}`).digest('hex').slice(0, 12);
}

/** Reads a fleet's summary from a folder or bucket. @throws UsageError if it cannot be read. */
export async function readSummary(
  location: string,
  environment: ProcessEnvironment = process.env,
): Promise<Summary> {
  if (!isBucket(location)) return new ResultsFolder(location).summary();
  const bucket = new Bucket(bucketSettings(location, environment), new AbortController().signal);
  const folder = mkdtempSync(join(tmpdir(), 'crucible-bucket-'));
  try {
    const results = new ResultsFolder(folder);
    await new BucketMirror(bucket, folder, () => undefined).begin();
    return results.summary();
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
