/** Sends one plain HTTP request to a server's client address, with the client's TLS credentials. */
import { request as plainRequest, type Agent } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { TlsOptions } from './tlsCredentials';

const BODY_BYTES_MAX = 64 * 2 ** 20;

export class HttpTimeout extends Error {}

export interface HttpOptions {
  readonly tls: TlsOptions | undefined;
  /** How long the connection may be silent. */
  readonly timeoutMs: number;
  /** Makes the request a POST. Default: it is a GET. */
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly responseBytesMax?: number;
  /** Gets each further piece of the body, for a response that may never end. */
  readonly onChunk?: (chunk: string, status: number) => void;
  /** Keeps connections open. Default: each request has its own. */
  readonly agent?: Agent;
  readonly signal?: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  readonly date: string | undefined;
}

/** Returns the client's credentials as Node's own modules take them. */
export function tlsSettingsOf({ rootCerts, certChain, privateKey, serverName }: TlsOptions = {}) {
  return {
    ca: rootCerts,
    cert: certChain,
    key: privateKey,
    ...(serverName && { servername: serverName }),
  };
}

export function sendHttp(url: URL, options: HttpOptions): Promise<HttpResponse> {
  const { tls, timeoutMs: timeout, body, headers, responseBytesMax = BODY_BYTES_MAX } = options;
  const settings = {
    ...tlsSettingsOf(tls),
    method: body === undefined ? 'GET' : 'POST',
    agent: options.agent ?? false,
    timeout,
    headers,
    signal: options.signal,
  };
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  const send = url.protocol === 'https:' ? secureRequest : plainRequest;
  return new Promise((resolve, reject) => {
    const request = send(url, Object.fromEntries(given), (response) => {
      const { statusCode: status = 0 } = response;
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        text += chunk;
        options.onChunk?.(chunk, status);
        if (text.length > responseBytesMax) request.destroy(new Error('the response is too large'));
      });
      response.on('end', () => resolve({ status, text, date: response.headers.date }));
      response.on('error', reject);
    });
    request.on('timeout', () => request.destroy(new HttpTimeout('the request timed out')));
    request.on('error', reject);
    request.end(body);
  });
}

/** Returns the URL of a path on a member's client port. */
export function urlAt(path: string, clientUrl: string, tls: TlsOptions | undefined): URL {
  const isSecure = clientUrl.startsWith('https:') || tls !== undefined;
  return new URL(path, clientUrl.replace(/^(?:https?:\/\/)?/, isSecure ? 'https://' : 'http://'));
}
