/** A correct in-process store that records each request's shape: its RPC, fields and keys. */
import type { Metadata, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';

import { TimedBackend } from '../../../testing/faultyStores/timedBackend';
import { isDefault } from '../../../../src/etcd/client/wire';
import { COMPACTION_KEY, ROOT } from '../../../../src/etcd/kubernetes';
import { startGrpcServer } from '../../../../src/reference/server/services';
import { CallCounts } from '../../../../src/reference/server/services/callCounts';
import { stubCluster } from '../../../stage/testing';
import type { Capability, Cluster } from '../../../cluster/targets/target';
import { endpoints } from '../../../cluster/targets/live/endpoints';

interface Call {
  readonly request?: object;
  readonly metadata: Metadata;
  on(event: 'data', listener: (request: object) => void): void;
}

export interface ShapeStoreOptions {
  /** The version in its status. Default: one whose watch progress Kubernetes trusts. */
  readonly version?: string;
  /** Whether it serves RangeStream. Default true. */
  readonly hasStreams?: boolean;
  /** How the user agent of the recorded clients begins. Default: all are recorded. */
  readonly userAgent?: string;
}

/** The key of a shape that lies outside those of Kubernetes. */
export const FOREIGN_KEY = 'foreignKey';

/** The ids depend on the run, and the other two fields show in the comparison and in the key. */
const ignoredFields = new Set(['ID', 'watchId', 'target', 'rangeEnd']);

function fieldsOf(message: object): string {
  const { rangeEnd = '' } = message as { rangeEnd?: Buffer };
  const fieldOf = ([name, value]: [string, unknown]): readonly string[] => {
    if (ignoredFields.has(name) || isDefault(value)) return [];
    if (name === 'key') return [kindOfKeys(String(value), String(rangeEnd))];
    if (Array.isArray(value)) return [`${name}[${value.map(fieldsOf).join('; ')}]`];
    if (typeof value !== 'object' || Buffer.isBuffer(value)) return [name];
    const { $case, value: chosen } = value as { $case: string; value: unknown };
    if (typeof chosen === 'object') return [`${$case}{${fieldsOf(chosen!)}}`];
    return [`${$case}=${chosen === 0n ? '0' : 'N'}`];
  };
  return Object.entries(message).flatMap(fieldOf).sort().join(' ');
}

/** A folder holds the objects of one resource, or those in one of its namespaces. */
function kindOfKeys(key: string, end: string): string {
  if (key === COMPACTION_KEY && end === '') return key;
  // On a live cluster, every key has the prefix of its run.
  if (!key.includes(ROOT)) return FOREIGN_KEY;
  if (end === '') return 'key';
  const folder = end.replace(/0$/, '/');
  if (/\/registry\/.+\/$/s.test(folder) && key.startsWith(folder)) {
    if (key === folder) return 'folder';
    if (key.endsWith('\0')) return 'restOfFolder';
  }
  return JSON.stringify([key, end]);
}

class ShapeRecorder extends CallCounts {
  readonly seenShapes = new Set<string>();

  constructor(private readonly options: ShapeStoreOptions) {
    super(() => 0);
  }

  override withCallCounts(definition: ServiceDefinition, handlers: UntypedServiceImplementation) {
    const { hasStreams = true, userAgent = '' } = this.options;
    const served = Object.entries(handlers).filter(
      ([name]) => hasStreams || name !== 'rangeStream',
    );
    const recording = served.map(([name, handler]) => [
      name,
      (call: Call, callback: unknown): void => {
        const record = (request: object): void => {
          if (!String(call.metadata.get('user-agent')).startsWith(userAgent)) return;
          const fields = fieldsOf('message' in request ? (request.message as object) : request);
          const needsLeader = name === 'watch' && call.metadata.get('hasleader').length > 0;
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
  /** One store that already runs. */
  readonly target: Cluster;
  /** Starts a new store each time, since generated cases never compact one that already runs. */
  readonly ownTarget: Cluster;
  /** Those of all requests to both targets. */
  readonly shapes: Set<string>;
}

export async function startShapeStore(options: ShapeStoreOptions = {}): Promise<ShapeStore> {
  const { version } = options;
  const calls = new ShapeRecorder(options);
  const serve = async () => {
    const backend = new TimedBackend();
    const status = backend.status.bind(backend);
    backend.status = () => ({ ...status(), ...(version !== undefined && { version }) });
    const server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0, calls });
    const stop = () => server.close().finally(() => backend.close());
    return { url: `http://127.0.0.1:${server.port}`, stop };
  };
  const capabilities = new Set<Capability>(['ownStore', 'compaction']);
  const start: Cluster['start'] = async () => {
    const own = await serve();
    return stubCluster(own.url, { capabilities, [Symbol.asyncDispose]: own.stop }).start();
  };
  const { url, stop } = await serve();
  return {
    target: endpoints({ urls: [url], isOwn: true, readyLimitMs: 60_000 }),
    ownTarget: { ...stubCluster(''), capabilities, start },
    shapes: calls.seenShapes,
    [Symbol.asyncDispose]: stop,
  };
}
