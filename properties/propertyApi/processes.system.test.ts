/** Tests a store in a separate process, which the test starts, kills and restarts. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import fc from 'fast-check';

import { kv } from '../../models';
import { linearizable, PropertyFailure } from '../../src/property';

const SERVER_SOURCE = readFileSync(join(__dirname, 'textServer.ts'), 'utf8');
const SERVER_SCRIPT = transformSync(SERVER_SOURCE, { loader: 'ts', format: 'cjs' }).code;

class ServerProcess {
  private readonly folder = mkdtempSync(join(tmpdir(), 'crucible-texts-'));
  private child: ChildProcess | undefined;
  private url: string | undefined;

  constructor(private readonly bug: 'gathers' | 'none') {}

  async start(): Promise<void> {
    const init = ['-e', SERVER_SCRIPT, join(this.folder, 'texts.jsonl'), this.bug];
    this.child = spawn(process.execPath, init, { stdio: ['ignore', 'pipe', 'inherit'] });
    const [port] = (await once(this.child.stdout!, 'data')) as [Buffer];
    this.url = `http://127.0.0.1:${port.toString().trim()}`;
  }

  async kill(): Promise<void> {
    this.url = undefined;
    const exited = once(this.child!, 'exit');
    this.child!.kill('SIGKILL');
    await exited;
  }

  async end(): Promise<void> {
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  async request(key: string, init: RequestInit = {}): Promise<unknown> {
    // Wait like a reconnecting client; otherwise every request would fail during a slow start.
    while (this.url === undefined) await new Promise((resolve) => setTimeout(resolve, 5));
    return (await fetch(`${this.url}/${key}`, init)).json();
  }

  readonly get = (key: string): Promise<unknown> => this.request(key);
  readonly put = (key: string, body: string): Promise<unknown> =>
    this.request(key, { method: 'PUT', body });
}

const key = fc.constantFrom('x', 'y');

async function runProperty(bug: 'gathers' | 'none'): Promise<readonly string[]> {
  const server = new ServerProcess(bug);
  const failures: string[] = [];
  await server.start();
  try {
    await linearizable({
      model: kv(),
      operations: { get: key, put: key },
      seed: 2,
      numRuns: bug === 'none' ? 4 : 40,
      sizes: { operations: 40, heldMs: 20 },
      shrinks: false,
      // Requests wait while the server starts, which takes seconds on a busy machine.
      timeoutMs: 60_000,
      client: () => server,
      faults: { kill: { inject: () => server.kill(), heal: () => server.start() } },
      always: async () => Array.isArray(await server.request('')) || 'there is no list of keys',
      eventually: async () => Array.isArray(await server.request('')),
      sometimes: { 'a key is there': async () => ((await server.request('')) as []).length > 0 },
    });
  } catch (error) {
    if (!(error instanceof PropertyFailure)) throw error;
    failures.push(error.message);
  } finally {
    await server.end();
  }
  return failures;
}

describe('a store that is killed while clients are running', () => {
  it('passes if it persists writes before acknowledging them', async () => {
    expect(await runProperty('none')).toEqual([]);
  });

  it('fails if it acknowledges writes before persisting them', async () => {
    expect(await runProperty('gathers')).toEqual([expect.stringMatching(/^not linearizable: /)]);
  });
});
