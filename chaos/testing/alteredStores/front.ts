/** A gRPC server in front of a correct store, which alters the messages of any call. */
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  type MethodDefinition,
  type ServerDuplexStream,
  type ServiceError,
} from '@grpc/grpc-js';
import { rpcDefinitions, type RpcName } from '../../plans/execute/checking/responseFields';
import type { Message } from './schema';

/** What happens to one call. A hook changes its message in place. */
export interface CallHooks {
  /** If it returns a response, the store does not get the request. */
  readonly onRequest?: (request: Message) => Message | void;
  readonly onResponse?: (response: Message) => void;
  /** Returns the text of the error. */
  readonly onError?: (error: ServiceError) => string;
}

/** Is called once for each call. */
export type Alteration = (rpc: RpcName) => CallHooks;

export function combined(alterations: readonly Alteration[]): Alteration {
  return (rpc) => {
    const all = alterations.map((alter) => alter(rpc));
    return {
      ...all.find(({ onError }) => onError),
      onRequest: (request) => all.map(({ onRequest }) => onRequest?.(request)).find(Boolean),
      onResponse: (response) => all.forEach(({ onResponse }) => onResponse?.(response)),
    };
  };
}

type Method = MethodDefinition<Message, Message>;

const channelOptions = {
  'grpc.max_receive_message_length': -1,
  'grpc.initial_reconnect_backoff_ms': 20,
  'grpc.max_reconnect_backoff_ms': 100,
};

export async function startFront(
  storeAddress: string,
  alter: Alteration,
  port = 0,
): Promise<Disposable & { readonly url: string }> {
  const store = new Client(storeAddress, credentials.createInsecure(), channelOptions);
  const server = new Server(channelOptions);
  // On the wire, every call is a stream in both directions.
  for (const [rpc, definition] of Object.entries(rpcDefinitions)) {
    const method = definition as unknown as Method;
    const handle = (call: ServerDuplexStream<Message, Message>): void =>
      forward(call, store, method, alter(rpc as RpcName));
    server.register(
      method.path,
      handle,
      method.responseSerialize,
      method.requestDeserialize,
      'bidi',
    );
  }
  const bound = await new Promise<number>((resolve, reject) =>
    server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), (error, at) =>
      error ? reject(error) : resolve(at),
    ),
  );
  const close = (): void => {
    server.forceShutdown();
    store.close();
  };
  return { url: `http://127.0.0.1:${bound}`, [Symbol.dispose]: close };
}

function forward(
  call: ServerDuplexStream<Message, Message>,
  store: Client,
  { path, requestSerialize, responseDeserialize, requestStream }: Method,
  { onRequest, onResponse, onError }: CallHooks,
): void {
  const open = () => {
    const stream = store.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      call.metadata,
    );
    let failure: ServiceError | undefined;
    call.on('drain', () => stream.resume()).on('cancelled', () => stream.cancel());
    stream.on('data', (response: Message) => {
      onResponse?.(response);
      if (!failure && !call.write(response)) stream.pause();
    });
    stream.on('error', (error: ServiceError) => {
      failure = error;
      call.emit('error', { code: error.code, details: onError?.(error) ?? error.details });
    });
    return stream.on('end', () => failure ?? call.end());
  };
  let upstream = requestStream ? open() : undefined;
  call.on('data', (request: Message) => {
    const response = onRequest?.(request);
    if (response) call.write(response);
    else (upstream ??= open()).write(request);
  });
  call.on('end', () => (upstream ?? call).end());
}
