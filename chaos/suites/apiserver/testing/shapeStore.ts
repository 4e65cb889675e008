/** A correct in-process store that records each request's shape: its RPC and the fields set. */
import type { Metadata, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';

import { TimedBackend } from '../../../testing/faultyStores/timedBackend';
import { isDefault } from '../../../../src/etcd/client/wire';
import { startGrpcServer } from '../../../../src/reference/server/services';
import { CallCounts } from '../../../../src/reference/server/services/callCounts';
import type { Cluster } from '../../../cluster/targets/target';
import { endpoints } from '../../../cluster/targets/live/endpoints';

interface Call {
  readonly request?: object;
  readonly metadata: Metadata;
  on(event: 'data', listener: (request: object) => void): void;
}

/** Request fields that are not recorded. Our client sets a lease `ID`; Kubernetes does not. */
const ignoredFields = new Set(['ID', 'target']);

function fieldOf([name, value]: [string, unknown]): readonly string[] {
  if (ignoredFields.has(name) || isDefault(value)) return [];
  if (Array.isArray(value)) return [`${name}[${value.map(fieldsOf).join('; ')}]`];
  if (typeof value !== 'object' || Buffer.isBuffer(value)) return [name];
  const { $case, value: chosen } = value as { $case: string; value: unknown };
  if (typeof chosen === 'object') return [`${$case}{${fieldsOf(chosen!)}}`];
  return [`${$case}=${chosen === 0n ? '0' : 'N'}`];
}

function fieldsOf(message: object): string {
  return Object.entries(message).flatMap(fieldOf).sort().join(' ');
}

/** Returns the key ranges of a request and of its operations, with their names left out. */
function rangesIn(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return [];
  const { key, rangeEnd } = value as { key?: Buffer; rangeEnd?: Buffer };
  const own = key === undefined ? [] : [rangeShapeOf(String(key), String(rangeEnd ?? ''))];
  return [...own, ...Object.values(value).flatMap(rangesIn)];
}

function rangeShapeOf(key: string, end: string): string {
  // On a live cluster, every key has the prefix of its run.
  const [, resource, rest] = /\/registry\/([^/]+)(.*)$/s.exec(key) ?? [];
  if (resource === undefined) return `${key} ${end}`.trim();
  if (end === '') return 'one key';
  const folder = `${end.slice(0, -1)}/`;
  const isInFolder =
    end.endsWith('0') && key.startsWith(folder) && folder.length > key.length - rest!.length;
  if (!isInFolder) return `${key} ${end}`;
  const scope = folder.endsWith(`/registry/${resource}/`) ? 'a resource' : 'a namespace';
  return key === folder ? scope : key.endsWith('\0') ? `the rest of ${scope}` : `${key} ${end}`;
}

class ShapeRecorder extends CallCounts {
  readonly seenShapes = new Set<string>();
  readonly seenRanges = new Set<string>();

  override withCallCounts(definition: ServiceDefinition, handlers: UntypedServiceImplementation) {
    const recording = Object.entries(handlers).map(([name, handler]) => [
      name,
      (call: Call, callback: unknown): void => {
        const record = (request: object): void => {
          const fields = fieldsOf('message' in request ? (request.message as object) : request);
          const needsLeader = name === 'watch' && call.metadata.get('hasleader').length > 0;
          for (const range of rangesIn(request)) this.seenRanges.add(range);
          this.seenShapes.add(
            [name, fields, needsLeader ? '(hasleader)' : ''].filter(Boolean).join(' '),
          );
        };
        if (definition[name]!.requestStream) call.on('data', record);
        else record(call.request!);
        (handler as (call: Call, callback: unknown) => void)(call, callback);
      },
    ]);
    return Object.fromEntries(recording) as UntypedServiceImplementation;
  }
}

export interface ShapeStore extends AsyncDisposable {
  readonly target: Cluster;
  readonly shapes: Set<string>;
  readonly ranges: Set<string>;
}

export async function startShapeStore(): Promise<ShapeStore> {
  const backend = new TimedBackend();
  const calls = new ShapeRecorder(() => 0);
  const server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0, calls });
  return {
    target: endpoints({ urls: [`127.0.0.1:${server.port}`], isOwn: true, readyLimitMs: 60_000 }),
    shapes: calls.seenShapes,
    ranges: calls.seenRanges,
    [Symbol.asyncDispose]: () => server.close().finally(() => backend.close()),
  };
}
