/** Runs nights as processes that are signalled, killed and misconfigured, and reads their chat. */
import { spawn, spawnSync, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTcpServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

const PROGRAM = join(__dirname, '../../../dist/src/cli/main.js');
const LIMIT_MS = 300_000;

let root: string;
let messages: string[];
const chat = createServer((request, response) => {
  void text(request).then((body) => {
    messages.push((JSON.parse(body) as { text: string }).text);
    response.end();
  });
});
/** Stands in for a cluster that never responds, and shows that a night has started its step. */
const cluster = createTcpServer((socket) => socket.on('error', () => undefined).resume());
const addressOf = (server: Server): string => `127.0.0.1:${(server.address() as AddressInfo).port}`;

beforeAll(() =>
  Promise.all([chat, cluster].map((one) => once(one.listen(0, '127.0.0.1'), 'listening'))),
);
afterAll(() => [chat, cluster].forEach((server) => server.close()));
beforeEach(() => void ([root, messages] = [mkdtempSync(join(tmpdir(), 'crucible-job-')), []]));
afterEach(() => rmSync(root, { recursive: true, maxRetries: 10 }));

interface Launch {
  /** The program that starts the night, with its arguments. */
  readonly parent?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  readonly stdio?: StdioOptions;
}

function start(line: string, { parent = [], env, stdio = 'pipe' }: Launch = {}): ChildProcess {
  const words = ['nightly', '--name=prod', '--metrics-file=night.prom', ...line.split(' ')];
  const [program, ...argv] = [...parent, process.execPath, PROGRAM, ...words];
  const WEBHOOK = `http://${addressOf(chat)}/hook`;
  return spawn(program!, argv, { cwd: root, env: { ...process.env, WEBHOOK, ...env }, stdio });
}

/** Waits for the pipes too, which a night keeps open if its parent has exited. */
async function exitOf(child: ChildProcess): Promise<unknown> {
  for (const stream of [child.stdout, child.stderr]) stream?.resume();
  return (await once(child, 'close'))[0];
}

async function startObserving(launch?: Launch): Promise<ChildProcess> {
  const child = start(`--only=advise --observe=${addressOf(cluster)}`, launch);
  await once(cluster, 'connection');
  return child;
}

function expectOnlyMessage(reason: string): void {
  expect(messages).toEqual([expect.stringMatching(/^Did not run: the night of prod /)]);
  expect(messages[0]).toContain(reason);
  expect(readFileSync(join(root, 'night.prom'), 'utf8')).toContain(
    'crucible_run_ok{title="nightly",name="prod"} 0\n',
  );
}

it.each<NodeJS.Signals>(['SIGTERM', 'SIGHUP'])(
  'a night that gets %s posts that it was interrupted',
  async (signal) => {
    const child = await startObserving();
    child.kill(signal);
    expect(await exitOf(child)).toBe(130);
    expectOnlyMessage('interrupted');
  },
  LIMIT_MS,
);

it(
  'a night stops and posts when the shell of npx is killed in its place',
  async () => {
    const env = { npm_command: 'exec', npm_lifecycle_script: "'crucible'" };
    const shell = await startObserving({ parent: ['sh', '-c', '"$@"; exit', 'sh'], env });
    shell.kill('SIGTERM');
    await exitOf(shell);
    expectOnlyMessage('interrupted');
  },
  LIMIT_MS,
);

it.each([
  ['--memory-limit=', '--memory-limit'],
  ['--observe=', 'endpoint'],
  ['--no-such-flag', '--no-such-flag'],
  ['etcd:/no/etcd', 'no executable file'],
])(
  'a night with %s exits with code 64, and posts why',
  async (line, reason) => {
    expect(await exitOf(start(line))).toBe(64);
    expectOnlyMessage(reason);
  },
  LIMIT_MS,
);

if (existsSync('/dev/full')) {
  it(
    'a night whose output is on a full disk still posts',
    async () => {
      const full = openSync('/dev/full', 'w');
      const child = await startObserving({ stdio: ['ignore', full, full] });
      closeSync(full);
      child.kill('SIGTERM');
      expect(await exitOf(child)).toBe(130);
      expectOnlyMessage('interrupted');
    },
    LIMIT_MS,
  );
} else it.todo('skipped: a full disk for the output needs /dev/full');

if (spawnSync('sh', ['-c', 'command -v flock']).status === 0) {
  it(
    'a night keeps others out of its folder until it is killed',
    async () => {
      const first = await startObserving();
      first.kill('SIGSTOP');
      const firstExit = exitOf(first);
      const code = await exitOf(start('reference')).finally(() => first.kill('SIGKILL'));
      expect(code).toBe(2);
      expectOnlyMessage('another night is still running in nights');
      await firstExit;
      messages = [];
      expect(await exitOf(start('etcd:/no/etcd'))).toBe(64);
      expectOnlyMessage('no executable file');
    },
    LIMIT_MS,
  );
} else it.todo('skipped: the lock needs flock');
