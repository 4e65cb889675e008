/** A minimal REST client of one Kubernetes API server, mainly for one namespace's ConfigMaps. */
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

import type {
  ApiEvent,
  ApiObject,
  ApiView,
  ApiWrite,
} from '../../../models/rules/apiserver/operations';

export interface ApiAccess {
  readonly ca: Buffer;
  readonly token: string;
}

/** An HTTP response with an error status. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    detail: string,
  ) {
    super(`${status} ${detail}`);
  }
}

/** A ConfigMap, a list of them, or a Status. */
export interface Resource {
  readonly metadata: {
    readonly name?: string;
    readonly resourceVersion?: string;
    readonly continue?: string;
  };
  readonly data?: { readonly value?: string };
  readonly items?: readonly Resource[];
  readonly code?: number;
  readonly message?: string;
}

const NAMESPACES = '/api/v1/namespaces';
export const NAMESPACE = 'crucible';
const CONFIG_MAPS = `${NAMESPACES}/${NAMESPACE}/configmaps`;
/** Request timeout; longer than the 3 s for which a list waits for the watch cache. */
const TIMEOUT_MS = 5_000;

function objectOf({ metadata, data }: Resource): ApiObject {
  const { name = '', resourceVersion } = metadata;
  return { name, version: Number(resourceVersion), value: data?.value ?? '' };
}

export class ApiClient {
  private readonly agent: Agent;

  constructor(
    readonly name: string,
    private readonly port: number,
    private readonly access: ApiAccess,
  ) {
    this.agent = new Agent({ keepAlive: true, ca: access.ca });
  }

  /** Resolves when the API server is ready and has the namespace. */
  async prepare(): Promise<void> {
    await text(await this.openResponse('GET', '/readyz'));
    await this.send('POST', NAMESPACES, { metadata: { name: NAMESPACE } }).catch((error) => {
      if (!(error instanceof ApiError && error.status === 409)) throw error;
    });
    await this.send('GET', `${CONFIG_MAPS}?resourceVersion=0`);
  }

  /** Creates, updates or deletes an object. Resolves with the new version, except for a delete. */
  async write(name: string, { from, value }: ApiWrite, bytes = 0): Promise<{ version?: number }> {
    const guard = from === undefined ? {} : { resourceVersion: String(from) };
    const path = `${CONFIG_MAPS}/${name}`;
    if (value === undefined) {
      await this.send('DELETE', path, { preconditions: guard });
      return {};
    }
    const body = { metadata: { name, ...guard }, data: { value, filling: 'x'.repeat(bytes) } };
    const sent =
      from === undefined ? this.send('POST', CONFIG_MAPS, body) : this.send('PUT', path, body);
    return { version: objectOf(await sent).version };
  }

  async get(name: string): Promise<ApiView> {
    try {
      return { objects: [objectOf(await this.send('GET', `${CONFIG_MAPS}/${name}`))] };
    } catch (error) {
      if (error instanceof ApiError && error.status === 404) return { objects: [] };
      throw error;
    }
  }

  /** Lists all pages. `limit` 0 means one page; `mayBeOld` allows a stale watch cache. */
  async list({ limit = 0, mayBeOld = false }): Promise<Required<ApiView>> {
    const path = `${CONFIG_MAPS}?limit=${limit}`;
    let page = await this.send('GET', mayBeOld ? `${path}&resourceVersion=0` : path);
    const { version } = objectOf(page);
    const objects: ApiObject[] = [];
    for (;;) {
      objects.push(...(page.items ?? []).map(objectOf));
      const { continue: continueToken = '' } = page.metadata;
      if (continueToken === '') return { version, objects };
      page = await this.send('GET', `${path}&continue=${encodeURIComponent(continueToken)}`);
    }
  }

  /** Yields the events after version `from`, until the server ends the watch after `seconds`. */
  async *watch(from: number, seconds: number, stop: AbortSignal): AsyncGenerator<ApiEvent> {
    const watchParams = `resourceVersion=${from}&timeoutSeconds=${seconds}`;
    const query = `watch=true&allowWatchBookmarks=true&${watchParams}`;
    const signal = AbortSignal.any([stop, AbortSignal.timeout(seconds * 1_000 + TIMEOUT_MS)]);
    const input = await this.openResponse('GET', `${CONFIG_MAPS}?${query}`, undefined, signal);
    try {
      for await (const line of createInterface({ input })) {
        const { type, object } = JSON.parse(line) as {
          type: ApiEvent['type'] | 'ERROR';
          object: Resource;
        };
        if (type === 'ERROR') throw new ApiError(object.code ?? 500, object.message ?? '');
        yield { type, ...objectOf(object) };
      }
    } finally {
      input.destroy();
    }
  }

  close(): void {
    this.agent.destroy();
  }

  async send(method: string, path: string, body?: object): Promise<Resource> {
    return JSON.parse(await text(await this.openResponse(method, path, body))) as Resource;
  }

  async openResponse(
    method: string,
    path: string,
    body?: object,
    signal = AbortSignal.timeout(TIMEOUT_MS),
  ): Promise<IncomingMessage> {
    const { agent, port, access } = this;
    const sent = body === undefined ? '' : JSON.stringify(body);
    const headers = {
      authorization: `Bearer ${access.token}`,
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(sent),
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { host: '127.0.0.1', port, method, path, headers, agent, signal };
      request(options, resolve).on('error', reject).end(sent);
    });
    const { statusCode = 0 } = response;
    if (statusCode < 300) return response;
    const detail = await text(response);
    const isStatus = detail.startsWith('{');
    // `/readyz` prints one line per check; keep only the lines of failed checks.
    const failedChecks = detail.match(/^\[-\].*/gm)?.join(', ') ?? detail;
    throw new ApiError(
      statusCode,
      isStatus ? ((JSON.parse(detail) as Resource).message ?? '') : failedChecks,
    );
  }
}
