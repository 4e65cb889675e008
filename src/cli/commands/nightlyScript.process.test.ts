/** Runs docs/nightly/nightly.sh with a local mirror, and checks the other templates. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parse } from 'yaml';
import { sum } from '../../base/helpers/lists';
import { packageDirectory } from '../../base/runtime/packageDirectory';
import { parsed } from '../testing/parseWords';
import { commands } from './registry';

const TEMPLATES = join(packageDirectory(), 'docs/nightly');
const templateOf = (name: string): string => readFileSync(join(TEMPLATES, name), 'utf8');
const ETCD = `etcd-${/^version=(.*)$/m.exec(templateOf('nightly.sh'))![1]}-linux-amd64`;

/** `npx` only prints its arguments, and exits with `STATUS`. */
async function runScript(options: { hash?: string; env?: object; argv?: readonly string[] }) {
  const cwd = mkdtempSync(join(tmpdir(), 'crucible-night-'));
  mkdirSync(join(cwd, 'bin', ETCD), { recursive: true });
  writeFileSync(join(cwd, 'bin', ETCD, 'etcd'), '', { mode: 0o755 });
  writeFileSync(join(cwd, 'bin/npx'), '#!/bin/sh\nprintf "%s|" "$@"; exit $STATUS', {
    mode: 0o755,
  });
  const archive = execFileSync('tar', ['-czf', '-', '-C', join(cwd, 'bin'), ETCD]);
  const { hash = createHash('sha256').update(archive).digest('hex'), argv = [] } = options;
  const server = createServer(({ url }, response) =>
    response.end(url!.endsWith('.tar.gz') ? archive : `${hash}  ${ETCD}.tar.gz\n`),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const RELEASES = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { PATH: `${join(cwd, 'bin')}:${process.env['PATH']}`, RELEASES, ...options.env };
  const child = execFile('sh', [join(TEMPLATES, 'nightly.sh'), ...argv], { cwd, env });
  const [call] = await Promise.all([text(child.stdout!), once(child, 'close')]);
  const files = readdirSync(cwd).sort();
  server.close();
  rmSync(cwd, { recursive: true });
  return { code: child.exitCode, call, files };
}

if (spawnSync('sh', ['-c', 'command -v curl && command -v sha256sum']).status === 0) {
  it('the nightly script installs a verified etcd, and exits as the night does', async () => {
    const env = { STATUS: 1, MINUTES: 5 };
    const { call, ...result } = await runScript({ env, argv: ['a b.db', '--json'] });
    expect(result).toEqual({ code: 1, files: ['bin', ETCD] });
    expect(call).toContain(`--no|--|crucible|nightly|etcd:${ETCD}/etcd|--name|prod|`);
    expect(call).toMatch(/\|--observe\|[\d.:,]+\|--memory-limit\|4GiB\|/);
    expect(call).toContain('|--backup|a b.db|--search-minutes|5|--json|');
  }, 60_000);

  it.each(['0'.repeat(64), ''])(
    'the nightly script rejects the checksum "%s", and lets the command report the gap',
    async (hash) => {
      const { call, ...result } = await runScript({ hash, env: { STATUS: 64 } });
      expect([result, call]).toEqual([
        { code: 2, files: ['bin'] },
        expect.stringContaining('nightly'),
      ]);
    },
    60_000,
  );
} else it.todo('skipped: the nightly script needs curl and sha256sum');

it.each([
  ['crontab', /^\d+ \d+ \* \* \* /m, 24 * 60],
  ['github.yml', /timeout-minutes: 300$/m, 300],
  ['gitlab.yml', /timeout: 3h$/m, 180],
  ['cronjob.yaml', /activeDeadlineSeconds: 18000$/m, 300],
])('%s runs a whole night, and ends within its limit', async (name, limit, minutesMax) => {
  const template = templateOf(name);
  const line = /crucible (nightly .*?)(?: >|$)/m.exec(template)![1]!;
  const members = /MEMBERS\W+(?:value\W+)?(\d[\d.:,]+)/.exec(template)![1]!;
  const words = line.replace('$CI_JOB_URL', 'https://ci').replace('$MEMBERS', members);
  await parsed(words.replaceAll('"', ''));
  expect([line, template]).toEqual([
    expect.stringMatching(/--backup .* --observe .* --memory-limit /),
    expect.stringMatching(limit),
  ]);
  const downloads = [...template.matchAll(/--max-time (\d+)/g)].map(
    ([, time]) => Number(time) / 60,
  );
  const minutes = Number(/--minutes (\d+)/.exec(line)![1]);
  // The rest is for the installation, the report and the cache.
  expect(minutes + sum(downloads)).toBeLessThanOrEqual(minutesMax - 15);
});

it('the night is the first process of its pod, and so gets its signals', () => {
  expect(templateOf('cronjob.yaml')).toMatch(/- exec node_modules\/\.bin\/crucible nightly /);
});

it('the command of the pull request template has only flags that exist', () => {
  const words = / crucible verify (.*)/.exec(
    templateOf('pull-request.yml').replaceAll('\\\n', ''),
  )![1]!;
  const { options } = commands.find(({ name }) => name === 'verify')!.load();
  expect(options.map(({ long }) => long)).toEqual(
    expect.arrayContaining(words.match(/--[\w-]+/g)!),
  );
});

it('each attempt of the GitHub workflow saves its cache and artifact under a new name', () => {
  const { jobs } = parse(templateOf('github.yml')) as {
    jobs: { etcd: { steps: { uses?: string; with?: { key?: string; name?: string } }[] } };
  };
  const savers = jobs.etcd.steps.filter(({ uses = '' }) => /save|upload/.test(uses));
  expect(savers).toHaveLength(2);
  for (const step of savers) expect(step.with?.key ?? step.with?.name).toContain('run_attempt');
});
