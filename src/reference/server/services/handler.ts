/**
 * Shared code of the call handlers: metadata, errors, response headers and request sizes.
 * Invariant: no client input can make an exception escape a handler. An unexpected error is
 * reported to `onDefect` and returned as `unknown`.
 */
import type {
  handleBidiStreamingCall,
  handleUnaryCall,
  Metadata,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import type { ResponseHeader } from '../../../api';
import type { Login, Revision } from '../../kv/types';
import { isExpected, serviceRejections, toGrpcStatus, type GrpcStatus } from '../errors';
import { checkAudience, loginOf, type Audience } from './logins';
import type { ServiceContext } from './serviceContext';

/** A decoded request with its size on the wire. */
export interface Sized<Request> {
  readonly message: Request;
  readonly bytes: number;
}

/** Conditions under which a method is served: member role, leader and authentication. */
export interface CallConditions {
  /** Whether a learner serves the call too. Default false. */
  readonly onLearner?: boolean;
  /** Whether the call is served before the member knows its role. Default false. */
  readonly beforeJoining?: boolean;
  /** Whether the call is served without a leader even if the client requires one. Default no. */
  readonly withoutLeader?: boolean;
  /** Who may call the method. By default, any user with permission for the request. */
  readonly audience?: Audience;
  /** Whether the auth token is ignored, because the call is used to obtain a new token. */
  readonly withoutLogin?: boolean;
}

export function headerAt(
  { backend }: ServiceContext,
  revision: Revision = backend.view.revision,
): ResponseHeader {
  return {
    clusterId: backend.clusterId,
    memberId: backend.memberId,
    revision: BigInt(revision),
    raftTerm: BigInt(backend.raftTerm),
  };
}

export function encodedHeaderAt({ backend, headers }: ServiceContext, revision: Revision): Buffer {
  return headers.encodeAt(revision, backend.raftTerm);
}

type Decoded<Method> = Method extends { requestDeserialize(bytes: Buffer): infer T } ? T : never;
type Encodable<Method> = Method extends { responseSerialize(value: infer T): Buffer } ? T : never;

/** Unary methods of a service. Their requests and responses are typed by its definition. */
export type UnaryMethods<Service> = {
  readonly [Name in keyof Service]?: (
    context: ServiceContext,
    request: Decoded<Service[Name]>,
    login: Login | undefined,
    isWanted: () => boolean,
  ) => Encodable<Service[Name]> | Promise<Encodable<Service[Name]>>;
};

/** Wraps methods as gRPC handlers. `conditionsOf` receives the name of each method. */
export function unaryHandlers<Service>(
  context: ServiceContext,
  methods: UnaryMethods<Service>,
  conditionsOf?: (name: keyof Service) => CallConditions,
): UntypedServiceImplementation {
  const handlers: UntypedServiceImplementation = {};
  for (const name in methods) {
    const method = methods[name] as (context: ServiceContext, ...rest: unknown[]) => unknown;
    handlers[name] = unaryHandler(context, method.bind(undefined, context), conditionsOf?.(name));
  }
  return handlers;
}

/** Returns the status for an error, and reports the error if it is a bug. */
export function statusOf(context: ServiceContext, error: unknown): GrpcStatus {
  if (!isExpected(error)) context.onDefect(error);
  return toGrpcStatus(error);
}

/** Wraps a function as a unary gRPC handler. */
export function unaryHandler<Request, Response>(
  context: ServiceContext,
  respond: (
    request: Request,
    login: Login | undefined,
    isWanted: () => boolean,
  ) => Promise<Response> | Response,
  conditions: CallConditions = {},
): handleUnaryCall<Request, Response> {
  return (call, callback) => {
    const fail = (error: unknown): void => callback(statusOf(context, error));
    try {
      const login = admitCall(context, call.metadata, conditions);
      const response = respond(call.request, login, () => !call.cancelled);
      if (response instanceof Promise) response.then((value) => callback(null, value), fail);
      else callback(null, response);
    } catch (error) {
      fail(error);
    }
  };
}

/** Wraps a function as a stream handler that serves requests one by one until the first error. */
export function bidiHandler<Request, Response>(
  context: ServiceContext,
  respond: (request: Request, login: Login | undefined) => Promise<Response>,
): handleBidiStreamingCall<Request, Response> {
  return (call) => {
    const fail = (error: unknown): void => void call.emit('error', statusOf(context, error));
    const serve = async (): Promise<void> => {
      // Leaving the loop must not destroy the stream, because its status has not been sent yet.
      const requests = call.iterator({ destroyOnReturn: false }) as AsyncIterable<Request>;
      for await (const request of requests) {
        try {
          const login = admitCall(context, call.metadata, {});
          call.write(await respond(request, login));
        } catch (error) {
          fail(error);
          return;
        }
      }
      call.end();
    };
    // The iteration only fails if the client closed the stream, so there is nobody to notify.
    serve().catch(() => call.end());
  };
}

/** Throws unless this member may serve this caller. Returns the login if auth is enabled. */
export function admitCall(
  context: ServiceContext,
  metadata: Metadata,
  conditions: CallConditions,
): Login | undefined {
  checkMember(context, metadata, conditions);
  if (conditions.withoutLogin === true) return undefined;
  const login = loginOf(context, metadata);
  if (conditions.audience !== undefined) checkAudience(context, login, conditions.audience);
  return login;
}

/** Throws if the member is a learner, is still joining, or has no leader that the call needs. */
export function checkMember(
  { backend }: ServiceContext,
  metadata: Metadata,
  conditions: CallConditions,
): void {
  if (!backend.isMember && conditions.beforeJoining !== true) throw serviceRejections.notJoined();
  if (backend.isLearner && conditions.onLearner !== true) throw serviceRejections.learner();
  if (conditions.withoutLeader === true) return;
  if (!backend.hasLeader && metadata.get('hasleader')[0] === 'true') {
    throw serviceRejections.noLeader();
  }
}

/** Adapts a method definition for a handler that returns already encoded responses. */
export function withEncodedResponse<Method extends object>(
  method: Method,
): Omit<Method, 'responseSerialize'> & { readonly responseSerialize: (bytes: Buffer) => Buffer } {
  return { ...method, responseSerialize: (bytes) => bytes };
}

/** Adapts a method definition so that its handler also receives the request's wire size. */
export function sized<Method extends { readonly requestDeserialize: (bytes: Buffer) => unknown }>(
  method: Method,
): Omit<Method, 'requestDeserialize'> & {
  readonly requestDeserialize: (bytes: Buffer) => Sized<ReturnType<Method['requestDeserialize']>>;
} {
  return {
    ...method,
    requestDeserialize: (bytes) => ({
      message: method.requestDeserialize(bytes) as ReturnType<Method['requestDeserialize']>,
      bytes: bytes.length,
    }),
  };
}
