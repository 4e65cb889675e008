/**
 * Makes unary calls on a member's services without a connection, through the same codecs and
 * handlers that the gRPC server uses. Several calls may be in flight at once.
 */
import { Metadata, status as Status } from '@grpc/grpc-js';
import { ClusterService, KVService, LeaseService, MaintenanceService } from '../../src/api';
import type { Backend } from '../../src/reference/server/services';
import { CallCounts } from '../../src/reference/server/services/callCounts';
import { clusterHandlers } from '../../src/reference/server/services/clusterService';
import { ResponseBufferPool } from '../../src/reference/server/services/rangeWriter';
import type { ServiceContext } from '../../src/reference/server/services/serviceContext';
import { kvHandlers, kvMethods } from '../../src/reference/server/services/kvService';
import { leaseHandlers } from '../../src/reference/server/services/leaseService';
import { maintenanceHandlers } from '../../src/reference/server/services/maintenanceService';
import { checkedRequests } from '../../src/reference/server/services/wireCheck';
import { HeaderWriter } from '../../src/reference/server/services/wireWriter';
import { assertTrue, assertSame } from '../checks/assertions';
import { settlePromises } from '../checks/settle';

/** The client-side and server-side serializers of one RPC method. */
interface Codec {
  readonly requestSerialize: (request: object) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => unknown;
  readonly responseSerialize: (response: unknown) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => object;
}

type Handler = (
  call: { readonly request: unknown; readonly metadata: Metadata; readonly cancelled: boolean },
  callback: (error: CallError | null, response?: unknown) => void,
) => void;

export interface CallError {
  readonly code: Status;
  readonly details: string;
}

/** The response message of a call, or its gRPC error. */
export type UnaryResult = { readonly response: object } | { readonly grpcError: CallError };

/** Builds the context for the services. Internal errors are rethrown. */
export function contextOf(backend: Backend, requestBytesMax: () => number): ServiceContext {
  return {
    backend,
    limits: {
      txnOpsMax: 128,
      get requestBytesMax() {
        return requestBytesMax();
      },
    },
    hashCost: 4,
    headers: new HeaderWriter(backend.clusterId, backend.memberId),
    bufferPool: new ResponseBufferPool(),
    onDefect: (error) => {
      throw error;
    },
  };
}

const client = { ...KVService, ...LeaseService, ...ClusterService, ...MaintenanceService };
const server = {
  ...checkedRequests(kvMethods),
  ...checkedRequests(LeaseService),
  ...checkedRequests(ClusterService),
  ...checkedRequests(MaintenanceService),
};
export type MethodName = keyof typeof client;

export class UnaryCalls {
  /** Auth token of the calling user, or undefined for anonymous calls. */
  token: string | undefined;
  /** Size limit for requests that are written to the log. */
  requestBytesMax = Infinity;
  private readonly counts = new CallCounts(() => 0);
  /** Status codes of all responses, in order. */
  private readonly codes: Status[] = [];
  private readonly handlers: Readonly<Record<string, unknown>>;

  constructor(backend: Backend) {
    const context = contextOf(backend, () => this.requestBytesMax);
    const { counts } = this;
    this.handlers = {
      ...counts.withCallCounts(kvMethods, kvHandlers(context)),
      ...counts.withCallCounts(LeaseService, leaseHandlers(context)),
      ...counts.withCallCounts(ClusterService, clusterHandlers(context)),
      ...counts.withCallCounts(MaintenanceService, maintenanceHandlers(context)),
    };
  }

  bytesOf(name: MethodName, request: object): number {
    return this.codec(client, name).requestSerialize(request).length;
  }

  /** Calls one method with each request. All calls start before any of them completes. */
  callAll(name: MethodName, requests: readonly object[]): readonly UnaryResult[] {
    const results = requests.map((): UnaryResult | undefined => undefined);
    requests.forEach((request, i) => {
      const bytes = this.codec(client, name).requestSerialize(request);
      const call = {
        request: this.codec(server, name).requestDeserialize(bytes),
        metadata: this.metadata(),
        cancelled: false,
      };
      (this.handlers[name] as Handler)(call, (error, response) => {
        assertTrue(results[i] === undefined, `${name} got two responses`);
        this.codes.push(error?.code ?? Status.OK);
        results[i] = error === null ? this.roundTrip(name, response) : { grpcError: error };
      });
    });
    settlePromises();
    return results.map((result) => {
      assertTrue(result !== undefined, `${name} got no response`);
      return result;
    });
  }

  call(name: MethodName, request: object): UnaryResult {
    return this.callAll(name, [request])[0]!;
  }

  /** Checks that the metrics count every call once, under its status code. */
  checkCounts(): void {
    const counted = this.counts.read().flatMap(({ handled }) => {
      return [...handled].flatMap(([code, count]) => Array.from({ length: count }, () => code));
    });
    const byCode = (a: Status, b: Status): number => a - b;
    assertSame('the status code list', counted.sort(byCode), this.codes.sort(byCode));
  }

  private metadata(): Metadata {
    const metadata = new Metadata();
    if (this.token !== undefined) metadata.set('token', this.token);
    return metadata;
  }

  /** Serializes the response and copies its bytes immediately, as gRPC does. */
  private roundTrip(name: MethodName, response: unknown): UnaryResult {
    const bytes = Buffer.from(this.codec(server, name).responseSerialize(response));
    return { response: this.codec(client, name).responseDeserialize(bytes) };
  }

  private codec(side: object, name: string): Codec {
    return (side as Readonly<Record<string, Codec>>)[name]!;
  }
}
