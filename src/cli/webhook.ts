/**
 * Posts a message to a chat webhook, through `HTTPS_PROXY` if that applies. `fetch` ignores proxy
 * variables. The path of a webhook URL is a secret, so no error message contains it.
 *
 * A post whose response is lost is repeated too, since two messages are better than none.
 */
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ReadableWritablePair } from 'node:stream/web';
import { connect as tlsConnect } from 'node:tls';

import { RejectedPost, withRetries, type RetryLimits } from './webhookRetries';

const LIMIT_MS = 10_000;
const REASON_LENGTH_MAX = 200;

const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');
const requestFor = (url: URL) => (url.protocol === 'https:' ? httpsRequest : httpRequest);

function httpUrl(text: string, what: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new Error(`${what} must start with http:// or https://`);
  return url;
}

/** Returns the proxy for this URL. `NO_PROXY` lists hosts and domains, with or without a port. */
export function proxyFor(url: URL, environment: NodeJS.ProcessEnv): URL | undefined {
  const proxy = environment['https_proxy'] || environment['HTTPS_PROXY'];
  if (url.protocol !== 'https:' || !proxy) return undefined;
  const names = [hostOf(url), url.hostname, `${url.hostname}:${url.port || 443}`];
  const exceptions = (environment['no_proxy'] || environment['NO_PROXY'] || '').toLowerCase();
  const isExempt = exceptions.split(/[,\s]+/).some((entry) => {
    const domain = entry.replace(/^\*?\./, '');
    return entry === '*' || names.some((name) => name === domain || name.endsWith(`.${domain}`));
  });
  if (isExempt) return undefined;
  return httpUrl(proxy.includes('://') ? proxy : `http://${proxy}`, 'HTTPS_PROXY');
}

/** Opens a tunnel, so that the proxy sees only the host of the webhook. */
async function tunnel(proxy: URL, url: URL, signal: AbortSignal): Promise<RequestOptions> {
  const authority = `${url.hostname}:${url.port || 443}`;
  const login = Buffer.from(decodeURIComponent(`${proxy.username}:${proxy.password}`));
  const headers = {
    host: authority,
    ...(proxy.username !== '' && { 'proxy-authorization': `Basic ${login.toString('base64')}` }),
  };
  // Node would check the certificate of an HTTPS proxy against the `host` header.
  const servername = isIP(hostOf(proxy)) === 0 ? proxy.hostname : '';
  const options = { method: 'CONNECT', path: authority, headers, servername, signal, agent: false };
  const request = requestFor(proxy)(proxy.origin, options).end();
  const [response, socket] = (await once(request, 'connect')) as [IncomingMessage, Socket];
  if (response.statusCode !== 200) {
    socket.destroy();
    throw new RejectedPost(`the proxy responded with HTTP status ${response.statusCode}`, response);
  }
  const host = hostOf(url);
  const identity = isIP(host) === 0 ? { host, servername: host } : { host };
  // TLS directly on this socket often ends with a reset, but on a plain stream it does not. Node
  // accepts a pair of its own streams here, although its types list only a pair of web streams.
  const ends: unknown = { readable: socket, writable: socket };
  const stream = Duplex.from(ends as ReadableWritablePair);
  return { createConnection: () => tlsConnect({ socket: stream, ...identity }), defaultPort: 443 };
}

/** Returns the start of a plain response, such as Slack's `channel_not_found`. */
async function reasonIn(response: IncomingMessage, url: URL): Promise<string> {
  const { value = '' } = (await response[Symbol.asyncIterator]().next()) as { value?: Buffer };
  const text = String(value);
  const secrets = `${url.pathname}${url.search}`.split(/\W+/).filter(({ length }) => length > 5);
  if (text.trimStart().startsWith('<') || secrets.some((word) => text.includes(word))) return '';
  const reason = text.replaceAll(/[\p{C}\s]+/gu, ' ').trim();
  return reason && `: ${reason.slice(0, REASON_LENGTH_MAX)}`;
}

async function send(url: URL, body: string, options: RequestOptions): Promise<void> {
  const headers = { 'content-type': 'application/json', 'user-agent': 'raft-crucible' };
  const request = requestFor(url)(url, { ...options, method: 'POST', headers }).end(body);
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const { statusCode = 0 } = response;
    if (statusCode >= 200 && statusCode < 300) return;
    // Following a redirect could leak the message, or the secret URL, to another host.
    const isRedirect = statusCode >= 300 && statusCode < 400;
    const reason = isRedirect ? ': redirects are not followed' : await reasonIn(response, url);
    throw new RejectedPost(`HTTP status ${statusCode}${reason}`, response);
  } finally {
    request.on('error', () => undefined).destroy();
  }
}

async function postOnce(url: URL, proxy: URL | undefined, text: string): Promise<void> {
  const signal = AbortSignal.timeout(LIMIT_MS);
  try {
    const route = proxy === undefined ? { agent: false } : await tunnel(proxy, url, signal);
    await send(url, JSON.stringify({ text }), { ...route, signal });
  } catch (error) {
    // If a host has several addresses, Node's error has a code but no message.
    const { message, code } = error as NodeJS.ErrnoException;
    const reason = signal.aborted ? `no response in ${LIMIT_MS / 1_000} s` : message || code;
    const via = proxy === undefined ? '' : ` through the proxy ${proxy.host}`;
    throw new Error(`cannot post to ${url.host}${via}: ${reason}`, { cause: error });
  }
}

/** @throws Error that names the host, the proxy if there is one, and the cause. */
export async function postToWebhook(
  webhook: string,
  text: string,
  environment: NodeJS.ProcessEnv = process.env,
  limits?: RetryLimits,
): Promise<void> {
  const url = httpUrl(webhook, 'the URL');
  const proxy = proxyFor(url, environment);
  await withRetries(() => postOnce(url, proxy, text), limits);
}
