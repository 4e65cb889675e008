/** An in-memory S3 server on loopback that verifies the signature of every request. */
import { createHash, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ProcessEnvironment } from '../bucketSettings';

export interface StoredObject {
  readonly body: Buffer;
  readonly type: string;
  /** The access keys that have written this object. */
  readonly writers: ReadonlySet<string>;
}

const SECRET = 'the+secret/of=all';
const TOKEN = 'a/token==';
const REGION = 'eu-test-1';
export const secrets: readonly string[] = [SECRET, TOKEN];

export class MemoryS3 {
  /** Objects by bucket and key, such as `results/fleet/index.html`. */
  readonly objects = new Map<string, StoredObject>();
  /** Whether to close all connections without a response. */
  isUnavailable = false;
  /** Whether to accept requests and never respond. */
  isHanging = false;
  /** Names of objects whose upload is rejected. */
  rejected: RegExp | undefined;
  pageLength = 1_000;
  /** How truncated lists can be continued. With `never`, the rest cannot be fetched. */
  continues: 'by token' | 'by start-after' | 'never' = 'by token';
  private readonly server = createServer((request, response) => void this.serve(request, response));

  async start(): Promise<void> {
    this.server.listen(0, '127.0.0.1');
    await once(this.server, 'listening');
  }

  async stop(): Promise<void> {
    this.server.close();
    this.server.closeAllConnections();
    await once(this.server, 'close');
  }

  /** Returns the AWS_* environment variables for this server, and no others. */
  environment(accessKey = 'KEY'): ProcessEnvironment {
    const { port } = this.server.address() as AddressInfo;
    return {
      AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
      AWS_REGION: REGION,
      AWS_ACCESS_KEY_ID: accessKey,
      AWS_SECRET_ACCESS_KEY: SECRET,
      AWS_SESSION_TOKEN: TOKEN,
    };
  }

  async nextRequest(): Promise<void> {
    await once(this.server, 'request');
  }

  set(name: string, text: string): void {
    this.objects.set(name, { body: Buffer.from(text), type: '', writers: new Set() });
  }

  textOf(name: string): string {
    return this.objects.get(name)!.body.toString();
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const body = Buffer.concat(chunks);
    const { pathname, searchParams } = new URL(request.url!, 'http://127.0.0.1');
    const name = decodeURIComponent(pathname.slice(1));
    const reject = (status: number, code: string): void => {
      // Like real stores, echo the credentials in the error.
      const echo = `<StringToSign>${SECRET} ${TOKEN}</StringToSign>`;
      response.writeHead(status).end(`<Error><Code>${code}</Code>${echo}</Error>`);
    };
    if (this.isHanging) return;
    if (this.isUnavailable) {
      request.socket.destroy();
      return;
    }
    if (!isSigned(request, body)) return reject(403, 'SignatureDoesNotMatch');
    if (!name.startsWith('results/')) return reject(404, 'NoSuchBucket');
    if (searchParams.has('list-type')) {
      response.end(this.list(searchParams));
      return;
    }
    if (request.method === 'PUT') {
      if (this.rejected?.test(name) === true) return reject(400, 'EntityTooLarge');
      const key = /Credential=(\w+)/.exec(request.headers.authorization!)![1]!;
      const writers = new Set([...(this.objects.get(name)?.writers ?? []), key]);
      this.objects.set(name, { body, type: request.headers['content-type']!, writers });
    }
    if (request.method === 'DELETE') this.objects.delete(name);
    const object = this.objects.get(name);
    if (request.method === 'GET' && object === undefined) return reject(404, 'NoSuchKey');
    response.end(request.method === 'GET' ? object!.body : undefined);
  }

  private list(query: URLSearchParams): string {
    const start = `results/${query.get('prefix')}`;
    const key = this.continues === 'by start-after' ? query.get('start-after') : null;
    const after = key === null ? (query.get('continuation-token') ?? '') : `results/${key}`;
    const matching = [...this.objects].filter(([name]) => name.startsWith(start) && name > after);
    const page = matching.sort(([a], [b]) => (a < b ? -1 : 1)).slice(0, this.pageLength);
    const isTruncated = page.length < matching.length;
    const contents = page.map(([name, { body }]) => {
      const key = encodeURIComponent(name.slice('results/'.length)).replaceAll('%20', '+');
      const tag = createHash('md5').update(body).digest('hex');
      const size = `<Size>${body.length}</Size>`;
      return `<Contents><Key>${key}</Key><ETag>&quot;${tag}&quot;</ETag>${size}</Contents>`;
    });
    const last = escape(page.at(-1)?.[0] ?? '');
    const tokenXml = `<NextContinuationToken>${last}</NextContinuationToken>`;
    const hasToken = isTruncated && this.continues === 'by token';
    const pagingXml = `<IsTruncated>${isTruncated}</IsTruncated>${hasToken ? tokenXml : ''}`;
    return `<R><EncodingType>url</EncodingType>${pagingXml}${contents.join('')}</R>`;
  }
}

function escape(text: string): string {
  return text.replaceAll(/[&<>]/g, (character) => `&#${character.codePointAt(0)};`);
}

/** Verifies a request's AWS Signature Version 4. */
function isSigned({ method, url, headers }: IncomingMessage, body: Buffer): boolean {
  const { authorization = '', 'x-amz-date': amzDate = '' } = headers as Record<string, string>;
  const [, names = '', signature] =
    /SignedHeaders=([^,]+), Signature=(\w+)/.exec(authorization) ?? [];
  const hash = headers['x-amz-content-sha256'] as string;
  if (hash !== 'UNSIGNED-PAYLOAD' && hash !== sha256(body)) return false;
  const [path, query = ''] = url!.split('?') as [string, string?];
  const params = query.split('&').map((word) => word.split('=').map(encode).join('='));
  const request = [
    method,
    path.split('/').map(encode).join('/'),
    params.sort().join('&'),
    ...names.split(';').map((name) => `${name}:${headers[name] as string}`),
    '',
    names,
    hash,
  ].join('\n');
  const scope = [amzDate.slice(0, 8), REGION, 's3', 'aws4_request'];
  const toSign = ['AWS4-HMAC-SHA256', amzDate, scope.join('/'), sha256(request)].join('\n');
  const key = [...scope, toSign].reduce<Buffer | string>(
    (secret, word) => createHmac('sha256', secret).update(word).digest(),
    `AWS4${SECRET}`,
  ) as Buffer;
  return key.toString('hex') === signature && headers['x-amz-security-token'] === TOKEN;
}

/** Normalizes percent-encoding to the canonical form that is signed. */
function encode(text: string): string {
  const plain = encodeURIComponent(decodeURIComponent(text));
  return plain.replaceAll(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
}

function sha256(data: string | Buffer): string {
  return createHash('sha256').update(data).digest('hex');
}
