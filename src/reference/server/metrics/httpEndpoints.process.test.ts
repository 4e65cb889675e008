/** Tests the HTTP endpoints on the client port, which they share with gRPC. */
import { request } from 'node:http';
import { connect } from 'node:net';
import { EtcdClient } from '../../../etcd/client';
import { NotServed } from '../../member/notServed';
import { startGrpcServer, type RunningGrpcServer } from '../services';
import { SoloBackend } from '../services/testing/soloBackend';
import { httpEndpoints } from './httpEndpoints';
import { parseExposition } from './testing/exposition';

interface HttpResponse {
  readonly status: number;
  readonly body: string;
  readonly headers: Readonly<Record<string, unknown>>;
}

let backend: SoloBackend;
let server: RunningGrpcServer;
let healthResults: boolean[];

beforeEach(async () => {
  backend = new SoloBackend();
  healthResults = [];
  const metrics = {
    contentType: 'text/plain; version=0.0.4',
    text: () => '# TYPE up gauge\nup 1\n',
    recordHealthCheck: (isHealthy: boolean) => healthResults.push(isHealthy),
  };
  server = await startGrpcServer(backend, {
    host: '127.0.0.1',
    port: 0,
    http: httpEndpoints({ backend, metrics }),
  });
});

afterEach(() => server.close());

function fetch(path: string, method = 'GET'): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: server.port, path, method, agent: false };
    const httpRequest = request(options, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        const { statusCode = 0, headers } = response;
        resolve({ status: statusCode, body: Buffer.concat(chunks).toString(), headers });
      });
    });
    httpRequest.on('error', reject);
    httpRequest.end();
  });
}

const unavailable = () => new NotServed('timeout', true, 'no quorum confirmed it');

describe('/health', () => {
  it('reports healthy for a member with a leader, no alarm and a successful read', async () => {
    const { status, body, headers } = await fetch('/health');
    expect([status, body]).toEqual([200, '{"health":"true","reason":""}']);
    expect(headers['content-type']).toBe('application/json');
    expect(backend.barrierCount).toBe(1);
    expect(healthResults).toEqual([true]);
  });

  it('reports unhealthy without a leader, unless the check is serializable', async () => {
    backend.leader = 0n;
    const { status, body } = await fetch('/health');
    expect([status, body]).toEqual([503, '{"health":"false","reason":"RAFT NO LEADER"}\n']);
    expect((await fetch('/health?serializable=true')).status).toBe(200);
    expect(backend.barrierCount).toBe(0);
    expect(healthResults).toEqual([false, true]);
  });

  it('reports unhealthy when no quorum confirms a read', async () => {
    backend.injectedError = unavailable();
    const { status, body } = await fetch('/health');
    expect(status).toBe(503);
    expect(body).toContain('"reason":"RANGE ERROR:no quorum confirmed it"');
    expect((await fetch('/health?serializable=true')).status).toBe(200);
  });

  it('reports unhealthy with an active alarm, unless that alarm is excluded', async () => {
    backend.alarms = ['NOSPACE'];
    const { status, body } = await fetch('/health');
    expect([status, body]).toEqual([503, '{"health":"false","reason":"ALARM NOSPACE"}\n']);
    expect((await fetch('/health?exclude=NOSPACE')).status).toBe(200);
    expect((await fetch('/health?exclude=CORRUPT')).status).toBe(503);
    backend.alarms = ['NOSPACE', 'CORRUPT'];
    expect((await fetch('/health?exclude=NOSPACE')).body).toContain('ALARM CORRUPT');
    expect((await fetch('/health?exclude=NOSPACE&exclude=CORRUPT')).status).toBe(200);
  });

  it('accepts only GET and HEAD', async () => {
    const { status, headers } = await fetch('/health', 'POST');
    expect([status, headers['allow']]).toEqual([405, 'GET']);
  });
});

describe('/livez and /readyz', () => {
  it('return ok, and list the checks with ?verbose', async () => {
    expect(await fetch('/livez')).toMatchObject({ status: 200, body: 'ok\n' });
    const { body } = await fetch('/readyz?verbose');
    expect(body).toBe(
      '[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n' +
        '[+]non_learner ok\nok\n',
    );
  });

  it('report a partitioned member as live but not ready', async () => {
    backend.injectedError = unavailable();
    expect((await fetch('/livez')).status).toBe(200);
    const { status, body } = await fetch('/readyz');
    expect(status).toBe(503);
    expect(body).toContain('[+]serializable_read ok\n');
    expect(body).toContain('[-]linearizable_read failed: no quorum confirmed it\n');
    expect((await fetch('/readyz?exclude=linearizable_read')).status).toBe(200);
  });

  it('ignore NOSPACE, but report a corrupt member or a learner as not ready', async () => {
    backend.alarms = ['NOSPACE'];
    expect((await fetch('/readyz')).status).toBe(200);
    backend.alarms = ['CORRUPT'];
    expect((await fetch('/readyz')).body).toContain('[-]data_corruption failed');
    expect((await fetch('/livez')).status).toBe(200);
    backend.alarms = [];
    backend.isLearner = true;
    expect((await fetch('/readyz')).body).toContain('[-]non_learner failed');
  });

  it('run a single check named in the path', async () => {
    backend.alarms = ['CORRUPT'];
    expect((await fetch('/readyz/serializable_read')).status).toBe(200);
    expect((await fetch('/readyz/data_corruption')).status).toBe(503);
    expect((await fetch('/livez/data_corruption')).status).toBe(404);
    expect((await fetch('/readyz/serializable_read/more')).status).toBe(404);
  });
});

describe('the client port', () => {
  it('serves both gRPC and plain HTTP', async () => {
    const client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
    try {
      const [put, metrics] = await Promise.all([
        client.put({ key: 'a', value: '1' }),
        fetch('/metrics'),
        fetch('/version'),
      ]);
      expect(put.type).toBe('ok');
      expect(parseExposition(metrics.body).get('up')).toBe(1);
    } finally {
      client.close();
    }
  });

  it('rejects unknown paths, malformed targets and unsupported methods', async () => {
    expect((await fetch('/')).status).toBe(404);
    expect((await fetch('/metrics/x')).status).toBe(404);
    expect((await fetch('//')).status).toBe(400);
    expect((await fetch('http://[')).status).toBe(400);
    expect((await fetch('/metrics', 'HEAD')).body).toBe('');
    expect((await fetch('/metrics', 'DELETE')).status).toBe(405);
  });

  it('tells HTTP/1 from HTTP/2 by the first bytes, even if they arrive one at a time', async () => {
    const text = await sendChunks(['P', 'OST /health HTTP/1.1\r\nHost: x\r\n\r\n']);
    expect(text).toMatch(/^HTTP\/1.1 405 /);
    // Send the client preface and a SETTINGS frame. An HTTP/2 server replies with SETTINGS.
    const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
    const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
    const response = await sendChunks([...preface].map(String), settings);
    expect(Buffer.from(response, 'latin1')[3]).toBe(4);
  });

  it('closes an idle connection when the server closes', async () => {
    const socket = connect(server.port, '127.0.0.1');
    await new Promise((resolve) => socket.once('connect', resolve));
    const closed = new Promise((resolve) => socket.once('close', resolve));
    socket.on('error', () => undefined);
    await server.close();
    await closed;
  });
});

/** Sends the chunks one by one, and resolves with the first data received. */
function sendChunks(chunks: readonly string[], lastChunk?: Buffer): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port: server.port, host: '127.0.0.1', noDelay: true });
    socket.once('data', (bytes: Buffer) => {
      socket.destroy();
      resolve(bytes.toString('latin1'));
    });
    socket.once('error', reject);
    const next = (index: number): void => {
      if (index < chunks.length) socket.write(chunks[index]!, () => setImmediate(next, index + 1));
      else if (lastChunk !== undefined) socket.write(lastChunk);
    };
    next(0);
  });
}
