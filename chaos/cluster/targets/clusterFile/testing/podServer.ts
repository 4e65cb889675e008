/**
 * A minimal fake Kubernetes for cluster files with `pod`: an API server that lets kubectl delete
 * and wait for a pod, and a StatefulSet controller that recreates it.
 *
 * A pod is a local process with a persistent directory. As in Kubernetes, it is recreated some time
 * after the deletion, and is ready once its port accepts connections.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { connect, type AddressInfo } from 'node:net';

/** How long the controller takes to notice that a pod is gone. */
const RECREATE_DELAY_MS = 1_500;
const PROBE_MS = 100;

export interface PodServerOptions {
  readonly namespace: string;
  readonly pod: string;
  readonly command: readonly [string, ...(readonly string[])];
  readonly port: number;
}

interface Pod {
  readonly uid: string;
  readonly process: ChildProcess;
  isReady: boolean;
}

export class PodServer implements AsyncDisposable {
  private readonly watchers = new Set<ServerResponse>();
  private readonly server: Server;
  private pod: Pod | undefined;
  private podCount = 0;
  private timer: NodeJS.Timeout | undefined;

  private constructor(private readonly options: PodServerOptions) {
    this.server = createServer((request, response) => {
      this.handle(request, response).catch((error: Error) => {
        response.writeHead(500).end(error.message);
      });
    });
  }

  static async start(options: PodServerOptions): Promise<PodServer> {
    const server = new PodServer(options);
    server.server.listen(0, '127.0.0.1');
    await once(server.server, 'listening');
    server.makePod();
    return server;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.timer);
    this.server.closeAllConnections();
    this.server.close();
    await this.endPod('SIGKILL');
    clearTimeout(this.timer);
  }

  private makePod(): void {
    const [program, ...argv] = this.options.command;
    const process = spawn(program, argv, { stdio: 'ignore' });
    const pod = { uid: `pod-${(this.podCount += 1)}`, process, isReady: false };
    this.pod = pod;
    this.notify('ADDED', pod);
    this.probe(pod);
  }

  private probe(pod: Pod): void {
    // A probe may complete after the pod has stopped.
    if (this.pod !== pod || pod.process.killed) return;
    this.timer = setTimeout(() => {
      const socket = connect({ port: this.options.port, host: '127.0.0.1' });
      socket.once('error', () => this.probe(pod));
      socket.once('connect', () => {
        socket.destroy();
        pod.isReady = true;
        this.notify('MODIFIED', pod);
      });
    }, PROBE_MS);
  }

  private async endPod(signal: NodeJS.Signals): Promise<void> {
    const { pod } = this;
    clearTimeout(this.timer);
    if (pod === undefined) return;
    const exitEvent = once(pod.process, 'exit');
    pod.process.kill(signal);
    await exitEvent;
    this.pod = undefined;
    this.notify('DELETED', pod);
    this.timer = setTimeout(() => this.makePod(), RECREATE_DELAY_MS);
  }

  private async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { namespace, pod: name } = this.options;
    const { pathname, searchParams } = new URL(request.url ?? '/', this.url);
    const podsPath = `/api/v1/namespaces/${namespace}/pods`;
    const send = (body: object, code = 200): void => {
      response.writeHead(code, { 'content-type': 'application/json' });
      response.end(JSON.stringify(body));
    };
    const discovery = discoveryResponses[pathname];
    if (discovery !== undefined) return send(discovery);
    if (pathname === podsPath && searchParams.get('watch') === 'true') {
      response.writeHead(200, { 'content-type': 'application/json' });
      response.flushHeaders();
      this.watchers.add(response);
      response.on('close', () => this.watchers.delete(response));
      return;
    }
    if (pathname === podsPath) {
      const items = this.pod === undefined ? [] : [this.podObject(this.pod)];
      return send({ kind: 'PodList', apiVersion: 'v1', metadata: { resourceVersion: '1' }, items });
    }
    if (pathname !== `${podsPath}/${name}` || this.pod === undefined) {
      const message = `pods "${name}" not found`;
      return send({ ...failureStatus, message, reason: 'NotFound', code: 404 }, 404);
    }
    const podObject = this.podObject(this.pod);
    // The grace period is unlimited, so a member that ignores SIGTERM fails its test.
    if (request.method === 'DELETE') await this.endPod('SIGTERM');
    send(podObject);
  }

  private notify(type: string, pod: Pod): void {
    const event = `${JSON.stringify({ type, object: this.podObject(pod) })}\n`;
    for (const watcher of this.watchers) watcher.write(event);
  }

  private podObject({ uid, isReady }: Pod): object {
    const { namespace, pod: name } = this.options;
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }];
    const metadata = { name, namespace, uid, resourceVersion: '1' };
    return { kind: 'Pod', apiVersion: 'v1', metadata, status: { phase: 'Running', conditions } };
  }
}

const failureStatus = { kind: 'Status', apiVersion: 'v1', status: 'Failure' } as const;

/** Responses to kubectl's API discovery requests. */
const discoveryResponses: Readonly<Record<string, object>> = {
  '/api': { kind: 'APIVersions', versions: ['v1'] },
  '/apis': { kind: 'APIGroupList', apiVersion: 'v1', groups: [] },
  '/api/v1': {
    kind: 'APIResourceList',
    groupVersion: 'v1',
    resources: [
      {
        name: 'pods',
        singularName: 'pod',
        namespaced: true,
        kind: 'Pod',
        verbs: ['delete', 'get', 'list', 'watch'],
      },
    ],
  },
};
