/**
 * A minimal client for the objects under a prefix in an S3-compatible bucket. Errors suggest a fix
 * and quote only the store's error code, since its responses can echo keys and signatures.
 */
import { createHash } from 'node:crypto';
import { extname } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

import type { BucketSettings } from './bucketSettings';
import { parseListing, elementText, type ListedObject, type ListingPage } from './listing';
import { UsageError } from '../../../../base/runtime/command/usageError';

export class BucketError extends Error {
  /** `status` is the HTTP status, or 0 if there was no response. */
  constructor(
    message: string,
    readonly status: number,
  ) {
    super(message);
    this.name = 'BucketError';
  }
}

const REQUEST_MS = 30_000;
/** Slowest bandwidth at which large uploads must still succeed: 100 kB/s. */
const BYTES_PER_MS = 100;
/** Delay before each retry while the object store is busy. After the last retry, give up. */
const pausesMs = [100, 400];

const CHECK_KEYS = 'check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN';
const adviceByError: Readonly<Record<string, string>> = {
  NoSuchBucket: 'create the bucket first',
  InvalidAccessKeyId: CHECK_KEYS,
  SignatureDoesNotMatch: CHECK_KEYS,
  InvalidToken: CHECK_KEYS,
  ExpiredToken: CHECK_KEYS,
  AccessDenied: 'the key must be allowed to list the bucket and to get, put and delete objects',
  RequestTimeTooSkewed: 'set the clock of this machine',
  PermanentRedirect: 'set AWS_REGION to the region of the bucket',
  AuthorizationHeaderMalformed: 'set AWS_REGION to the region of the bucket',
};

/** The part of the optional package aws4fetch that signs S3 requests. */
interface Signer {
  sign(url: string, init: RequestInit): Promise<Request>;
}

function loadSigner(): new (settings: BucketSettings & { service: 's3' }) => Signer {
  try {
    // oxlint-disable-next-line typescript/no-require-imports -- optional
    return (require('aws4fetch') as { AwsClient: ReturnType<typeof loadSigner> }).AwsClient;
  } catch {
    throw new UsageError('results in a bucket need one more package: npm install aws4fetch@1.0.20');
  }
}

interface HttpResult {
  readonly response: Response;
  readonly body: Buffer;
}

export class Bucket {
  private readonly signer: Signer;

  /** `limit` is a signal that aborts all requests, including those that start later. */
  constructor(
    private readonly settings: BucketSettings,
    public limit: AbortSignal,
  ) {
    const AwsClient = loadSigner();
    this.signer = new AwsClient({ ...settings, service: 's3' });
  }

  get name(): string {
    return this.settings.name;
  }

  /** Lists the objects whose keys begin with `keyPrefix`, relative to the bucket's own prefix. */
  async list(keyPrefix: string): Promise<readonly ListedObject[]> {
    const { url, prefix } = this.settings;
    const objects = new Map<string, ListedObject>();
    let pageQuery: Readonly<Record<string, string>> | undefined = {};
    while (pageQuery !== undefined) {
      const query = new URLSearchParams({
        'list-type': '2',
        'encoding-type': 'url',
        prefix: prefix + keyPrefix,
        ...pageQuery,
      });
      // Encode spaces as %20, since some stores read a plus sign as a space and others literally.
      const queryText = query.toString().replaceAll('+', '%20');
      const body = await this.request(`${url}/?${queryText}`, { method: 'GET' });
      const page = parseListing(body.toString('utf8'));
      for (const item of page.objects) objects.set(item.key, item);
      const cursor = page.isLast ? undefined : nextPageQuery(page);
      // Reject a truncated list: callers would treat the unlisted objects as deleted.
      if (!page.isLast && (cursor === undefined || isDeepStrictEqual(cursor, pageQuery))) {
        throw new BucketError(`${this.name} returned a truncated object list`, 0);
      }
      pageQuery = cursor;
    }
    return [...objects.values()].map((item) => ({ ...item, key: item.key.slice(prefix.length) }));
  }

  /** Downloads an object; undefined if it does not exist. */
  async get(key: string): Promise<Buffer | undefined> {
    try {
      return await this.request(this.urlOf(key), { method: 'GET' });
    } catch (error) {
      if (error instanceof BucketError && error.status === 404) return undefined;
      throw error;
    }
  }

  async put(key: string, body: Buffer<ArrayBuffer>): Promise<void> {
    const hash = createHash('sha256').update(body).digest('hex');
    const headers = { 'content-type': contentTypeOf(key), 'x-amz-content-sha256': hash };
    await this.request(this.urlOf(key), { method: 'PUT', headers, body }, body.length);
  }

  async remove(key: string): Promise<void> {
    await this.request(this.urlOf(key), { method: 'DELETE' });
  }

  private urlOf(key: string): string {
    const { url, prefix } = this.settings;
    return `${url}/${(prefix + key).split('/').map(encodeURIComponent).join('/')}`;
  }

  private async request(url: string, init: RequestInit, bytes = 0): Promise<Buffer> {
    const timeout = AbortSignal.timeout(REQUEST_MS + Math.ceil(bytes / BYTES_PER_MS));
    const signal = AbortSignal.any([timeout, this.limit]);
    const { response, body } = await this.send(url, init, signal).catch((error: Error) => {
      const { code = 'no connection' } = (error.cause ?? {}) as { readonly code?: string };
      const reason = signal.aborted ? 'timed out' : code;
      throw new BucketError(`${this.name} does not respond (${reason})`, 0);
    });
    if (response.ok) return body;
    const errorCode = elementText(body.toString('utf8'), 'Code') ?? '';
    const code = /^\w+$/.test(errorCode) ? errorCode : `status ${response.status}`;
    const advice = adviceByError[code] === undefined ? '' : `: ${adviceByError[code]}`;
    throw new BucketError(`${this.name} returned ${code}${advice}`, response.status);
  }

  private async send(url: string, init: RequestInit, signal: AbortSignal): Promise<HttpResult> {
    for (let tries = 0; ; tries++) {
      const request = await this.signer.sign(url, init);
      // Pass the signal to fetch, since one held only by the request can be garbage collected.
      // Never follow redirects, which would send the signed request to another host.
      const response = await fetch(request, { signal, redirect: 'manual' });
      const body = Buffer.from(await response.arrayBuffer());
      const isBusy = response.status >= 500 || response.status === 429;
      if (!isBusy || tries === pausesMs.length) return { response, body };
      await setTimeout(pausesMs[tries], undefined, { signal });
    }
  }
}

/** Returns the query parameters for the next page; undefined if the store provides none. */
function nextPageQuery({
  token,
  objects,
}: ListingPage): Readonly<Record<string, string>> | undefined {
  if (token !== undefined) return { 'continuation-token': token };
  const last = objects.at(-1);
  return last && { 'start-after': last.key };
}

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.xml': 'application/xml',
  '.json': 'application/json',
  '.ndjson': 'application/x-ndjson',
  '.jsonl': 'application/x-ndjson',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.md': 'text/plain; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.log': 'text/plain; charset=utf-8',
  '.yaml': 'text/plain; charset=utf-8',
};

/** Content types of uploaded objects, so that a bucket can be served as a web site. */
function contentTypeOf(name: string): string {
  if (name === 'feed.xml') return 'application/atom+xml; charset=utf-8';
  return contentTypes[extname(name)] ?? 'application/octet-stream';
}
