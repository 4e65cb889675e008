/**
 * A known.yaml written by one run works for another seed, and does not hide a new crash. The store
 * is the reference behind a proxy that imitates a Go panic on certain requests.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programEnvironment } from '../../chaos/cluster/targets/processes/programEnvironment';
import { beyondSample } from '../../properties/setup/sample';
import { parseKnownFailures, type RunReport } from '../../reports';
import { exitCodes } from '../base/runtime/command/exitCodes';

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-known-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

/** A proxy that panics on chosen bytes. Arguments: its port, the store's port, `BYTES:NAME`... */
const PROXY = String.raw`
const { createServer, connect } = require('node:net');
const [port, storePort, ...bugs] = process.argv.slice(2);
createServer((client) => {
  const store = connect(storePort, '127.0.0.1');
  for (const socket of [client, store]) socket.setNoDelay().on('error', () => client.destroy());
  client.on('data', (data) => {
    for (const [bytes, name] of bugs.map((bug) => bug.split(':'))) {
      if (!data.includes(bytes, 0, 'hex')) continue;
      const trace = 'goroutine 7 [running]:\nmain.' + name + '(0x1)\n\tserve.go:1 +0x1d\n';
      require('node:fs').writeSync(2, 'panic: planted\n\n' + trace);
      process.exit(2);
    }
  });
  client.pipe(store).pipe(client);
}).listen(port, '127.0.0.1');
`;

/** The requests that crash the proxy: a 600 s grant of lease 1, and a compaction at revision 4. */
const OLD_BUG = '000000000508d8041001:grant';
const NEW_BUG = '000000000408041001:compact';

function verify(seed: string, bugs: readonly string[], ...more: readonly string[]) {
  const [script, file] = [join(DIRECTORY, 'proxy.cjs'), join(DIRECTORY, 'store.yaml')];
  const node = `"${process.execPath}"`;
  const urls = '--listen-client-urls http://127.0.0.1:{port} --listen-peer-urls http://127.0.0.1:0';
  const store = `${node} "${MAIN}" serve --data-dir {data}/store --election-timeout 500 ${urls}`;
  const command = `${node} "${script}" {port} {store.port} ${bugs.join(' ')}`;
  writeFileSync(script, PROXY);
  writeFileSync(file, JSON.stringify({ command, companions: { store: { command: store } } }));
  const words = ['verify', '--only', 'requests', '--request-seconds', '1', '--seed', seed];
  const { status, stdout } = spawnSync(
    process.execPath,
    [MAIN, ...words, '--target', `cluster:${file}`, '--known', 'known.yaml', '--json', ...more],
    { cwd: DIRECTORY, encoding: 'utf8', env: programEnvironment(), maxBuffer: 2 ** 26 },
  );
  const { properties } = JSON.parse(stdout) as RunReport;
  const open = properties.filter(({ verdict, known }) => !known && /fail|unknown/.test(verdict));
  return { status, open: open.map(({ finding, reason }) => finding?.signature ?? reason) };
}

beyondSample(it)(
  'verify --known accepts a crash listed in known.yaml under any seed, but no other crash',
  () => {
    expect(verify('1', [OLD_BUG], '--update-known')).toEqual({ status: exitCodes.ok, open: [] });
    const text = readFileSync(join(DIRECTORY, 'known.yaml'), 'utf8');
    expect(parseKnownFailures(text)).toMatchObject([
      {
        finding: expect.stringMatching(/^crash:main.grant@/) as string,
        reason: 'A member crashed in main.grant',
      },
    ]);
    expect(verify('2', [OLD_BUG])).toEqual({ status: exitCodes.ok, open: [] });
    // The new crash is found first and takes over the old crash's check id, but must still fail.
    expect(verify('3', [OLD_BUG, NEW_BUG])).toEqual({
      status: exitCodes.violated,
      open: [
        // The new crash comes at every compaction, so the check of compactions has no evidence.
        'not enough evidence: no keys after compactions ' +
          '(request sequences ended early because requests-alive failed)',
        expect.stringMatching(/^crash:main.compact@/),
      ],
    });
  },
  600_000,
);
