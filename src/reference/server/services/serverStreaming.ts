/** Helpers for server-streaming calls: error statuses and backpressure. */
import type { handleServerStreamingCall, ServerWritableStream } from '@grpc/grpc-js';
import type { Login } from '../../kv/types';
import { admitCall, type CallConditions, statusOf } from './handler';
import type { ServiceContext } from './serviceContext';

/** Wraps a function as a server-streaming gRPC handler. By default learners serve it too. */
export function serverStreaming<Request, Response>(
  context: ServiceContext,
  send: (call: ServerWritableStream<Request, Response>, login: Login | undefined) => Promise<void>,
  traits: CallConditions = {},
): handleServerStreamingCall<Request, Response> {
  return (call) => {
    const fail = (error: unknown): void => void call.emit('error', statusOf(context, error));
    const serve = async (): Promise<void> => {
      const login = admitCall(context, call.metadata, { onLearner: true, ...traits });
      await send(call, login);
    };
    serve().then(() => call.end(), fail);
  };
}

/** Writes a response, and resolves once it is flushed or the client has disconnected. */
export function writeAndFlush<Response>(
  call: ServerWritableStream<unknown, Response>,
  response: Response,
): Promise<void> {
  return new Promise((resolve) => {
    const settle = (): void => {
      call.off('cancelled', settle).off('close', settle);
      resolve();
    };
    call.on('cancelled', settle).on('close', settle);
    call.write(response, settle);
  });
}
