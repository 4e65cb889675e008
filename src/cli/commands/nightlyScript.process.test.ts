/** Runs docs/nightly/nightly.sh with a local mirror and chat, and a stand-in for `crucible`. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parse } from 'yaml';
import { packageDirectory } from '../../base/runtime/packageDirectory';
import { commands } from './registry';

const TEMPLATES = join(packageDirectory(), 'docs/nightly');
const SCRIPT = join(TEMPLATES, 'nightly.sh');
const ETCD = `etcd-${/^version=(.*)$/m.exec(readFileSync(SCRIPT, 'utf8'))![1]}-linux-amd64`;
const NPX = `#!/bin/sh
echo "$4 $5 $6" >>calls
[ "$4" != report ] || { echo '# No new findings'; exit $STATUS; }
echo 'error: "progress"'
for out; do :; done
[ -n "$STORES_NOTHING" ] || { mkdir -p "$out" && ln -sfn "run-$$" "$out/latest"; }
`;

async function runNight(options: { sum?: string; env?: object; acceptedFlags?: string }) {
  const cwd = mkdtempSync(join(tmpdir(), 'crucible-night-'));
  mkdirSync(join(cwd, 'bin', ETCD), { recursive: true });
  writeFileSync(join(cwd, 'bin', ETCD, 'etcd'), '', { mode: 0o755 });
  writeFileSync(join(cwd, 'bin/npx'), NPX, { mode: 0o755 });
  const accepted = join(cwd, 'nights/.accepted');
  if (options.acceptedFlags !== undefined) {
    mkdirSync(accepted, { recursive: true });
    writeFileSync(join(accepted, 'etcd'), '', { mode: 0o755 });
    writeFileSync(join(accepted, 'flags'), options.acceptedFlags);
  }
  const archive = execFileSync('tar', ['-czf', '-', '-C', join(cwd, 'bin'), ETCD]);
  const { sum = createHash('sha256').update(archive).digest('hex') } = options;
  const messages: string[] = [];
  const server = createServer((request, response) => {
    if (request.url!.endsWith('.tar.gz')) response.end(archive);
    else if (request.url!.endsWith('SHA256SUMS')) response.end(`${sum}  ${ETCD}.tar.gz\n`);
    else void text(request).then((body) => response.end(String(messages.push(body))));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const PATH = [join(cwd, 'bin'), dirname(process.execPath), process.env['PATH']].join(':');
  const env = { PATH, RELEASES: url, WEBHOOK: `${url}/hook`, ...options.env };
  let stdout = '';
  const child = execFile('sh', [SCRIPT], { cwd, env });
  child.stdout!.on('data', (chunk: string) => (stdout += chunk));
  const [code] = (await once(child, 'close')) as [number];
  const isInstalled = existsSync(join(cwd, ETCD, 'etcd'));
  const flags = readFileSync(join(accepted, 'flags'), 'utf8');
  const calls = readFileSync(join(cwd, 'calls'), 'utf8');
  const hasPrevious = existsSync(join(accepted, 'previous/etcd'));
  server.close();
  rmSync(cwd, { recursive: true });
  const chat = messages.map((body) => (JSON.parse(body) as { text: string }).text).join('\n');
  return { code, stdout, isInstalled, chat, flags, calls, hasPrevious };
}

if (spawnSync('sh', ['-c', 'command -v curl && command -v sha256sum']).status === 0) {
  it('the nightly script installs a verified etcd, and prints only the report', async () => {
    const expected = {
      code: 0,
      stdout: '# No new findings\n',
      isInstalled: true,
      hasPrevious: false,
    };
    expect(await runNight({})).toMatchObject(expected);
  }, 60_000);

  it.each([0, 1, 2])(
    'the nightly script accepts a build only if it passes: %i',
    async (STATUS) => {
      const { code, flags, hasPrevious } = await runNight({
        acceptedFlags: '--old',
        env: { STATUS },
      });
      expect([code, flags !== '--old', hasPrevious]).toEqual([STATUS, STATUS === 0, STATUS === 0]);
    },
    60_000,
  );

  it.each([
    ['', ''],
    ['a.db', 'rehearse a.db --from\n'],
    ['bin', 'rehearse bin/npx --from\n'],
  ])(
    'the nightly script with the backup "%s" runs its tests',
    async (BACKUP, drill) => {
      const { calls } = await runNight({ env: { BACKUP } });
      expect(calls).toBe(
        `${drill}chaos lag memory\nchaos explore crashes\nreport nights --known\n`,
      );
    },
    60_000,
  );

  it('the nightly script rejects a wrong checksum, and tells the chat', async () => {
    const { chat, ...result } = await runNight({ sum: '0'.repeat(64) });
    expect(result).toMatchObject({ code: 2, isInstalled: false });
    expect(chat).toMatch(/^Nightly test of a temporary cluster.*did not run: .*SHA-256 is/);
  }, 60_000);

  it('the nightly script tells the chat why no run was stored', async () => {
    const { code, chat } = await runNight({ env: { STORES_NOTHING: '1' } });
    expect([code, chat]).toEqual([2, expect.stringContaining('did not run: error: "progress"')]);
  }, 60_000);
} else it.todo('skipped: the nightly script needs curl and sha256sum');

it('the commands of the templates have only flags that exist', () => {
  const texts = ['nightly.sh', 'pull-request.yml'].map((name) =>
    readFileSync(join(TEMPLATES, name), 'utf8'),
  );
  const lines = [
    ...texts
      .join('\n')
      .replaceAll('\\\n', '')
      .matchAll(/ crucible (chaos|verify|rehearse) (.*)/g),
  ];
  expect(lines).toHaveLength(3);
  for (const [, name, words] of lines) {
    const { options } = commands.find((entry) => entry.name === name)!.load();
    expect(options.map(({ long }) => long)).toEqual(
      expect.arrayContaining(words!.match(/--[\w-]+/g)!),
    );
  }
});

it('each attempt of the GitHub workflow saves its cache and artifact under a new name', () => {
  const { jobs } = parse(readFileSync(join(TEMPLATES, 'github.yml'), 'utf8')) as {
    jobs: { etcd: { steps: { uses?: string; with?: { key?: string; name?: string } }[] } };
  };
  const savers = jobs.etcd.steps.filter(({ uses = '' }) => /save|upload/.test(uses));
  expect(savers).toHaveLength(2);
  for (const step of savers) expect(step.with?.key ?? step.with?.name).toContain('run_attempt');
});
