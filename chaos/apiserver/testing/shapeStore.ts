/** A correct in-process store that records each request's shape: its RPC and the fields set. */
import type { Metadata, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';

import { TimedBackend } from '../../testing/faultyStores/timedBackend';
import { isDefault } from '../../../src/client/wire';
import { startGrpcServer } from '../../../src/reference/server/services';
import { CallCounts } from '../../../src/reference/server/services/callCounts';
import type { Cluster } from '../../target';
import { endpoints } from '../../targets/endpoints';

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

class ShapeRecorder extends CallCounts {
  readonly seenShapes = new Set<string>();

  override withCallCounts(definition: ServiceDefinition, handlers: UntypedServiceImplementation) {
    const recording = Object.entries(handlers).map(([name, handler]) => [
      name,
      (call: Call, callback: unknown): void => {
        const record = (request: object): void => {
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
  readonly target: Cluster;
  readonly shapes: Set<string>;
}

export async function startShapeStore(): Promise<ShapeStore> {
  const backend = new TimedBackend();
  const calls = new ShapeRecorder(() => 0);
  const server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0, calls });
  return {
    target: endpoints({ urls: [`127.0.0.1:${server.port}`], isOwn: true, readyLimitMs: 60_000 }),
    shapes: calls.seenShapes,
    [Symbol.asyncDispose]: () => server.close().finally(() => backend.close()),
  };
}
