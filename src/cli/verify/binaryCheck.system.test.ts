import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { planText } from '../../../chaos/plans/format/planFile';
import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';
import { beyondSample } from '../../../properties/setup/sample';

const MAIN = join(__dirname, '../../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-binary-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

function write(name: string, text: string, mode = 0o755): void {
  writeFileSync(join(DIRECTORY, name), text, { mode });
}

write('quiet', '#!/bin/sh\n');
write('other', '#!/bin/sh\necho "unknown flag $1" >&2; exit 1\n');
write('text', 'some notes\n', 0o644);
write('etcd', '#!/bin/sh\necho "etcd Version: 3.6.0"\n');
write('plan.json', planText({ cluster: { members: 1 }, steps: [{ f: 'status' }] }), 0o644);
write(
  'fork',
  `#!/bin/sh\n[ "$1" = --version ] && exit 1\nexec '${process.execPath}' '${MAIN}' serve "$@"\n`,
);

function crucible(words: string) {
  const options = { cwd: DIRECTORY, encoding: 'utf8', env: programEnvironment() } as const;
  return spawnSync(process.execPath, [MAIN, ...words.split(' ')], options);
}

it.each([
  ['verify --target etcd:./quiet', '--target: ./quiet is not an etcd server'],
  ['chaos kill --target etcd:./other', '(exit code 1): unknown flag --name'],
  ['validate --target etcd:./text', '--target: there is no executable file ./text'],
  ['verify --target etcd:./', '--target: ./ is a directory'],
  ['verify --baseline etcd:./quiet', '--baseline: ./quiet is not an etcd server'],
  ['verify --target etcd:./etcd,./quiet', 'does not print an etcd version'],
  ['worker --loop --run chaos --target etcd:./quiet', './quiet is not an etcd server'],
  ['compare etcd:./etcd etcd:./quiet', './quiet is not an etcd server'],
])(
  '%s is refused, and leaves no run',
  (words, message) => {
    const { status, stderr } = crucible(words);
    expect([status, stderr.replaceAll(/\s+/g, ' ')]).toEqual([
      64,
      expect.stringContaining(message),
    ]);
    expect(existsSync(join(DIRECTORY, 'reports'))).toBe(false);
  },
  120_000,
);

it('a refusal is reported to a job that awaits a result', () => {
  const words = 'verify --target etcd:./missing --out nights';
  expect(crucible(`${words} --metrics-file run.prom`).status).toBe(64);
  expect(readFileSync(join(DIRECTORY, 'run.prom'), 'utf8')).toMatch(/^crucible_run_ok\{.*\} 0$/m);
  expect(crucible(words.replace('missing', 'quiet')).status).toBe(64);
  const summary = readFileSync(join(DIRECTORY, 'nights/latest/summary.md'), 'utf8');
  expect(summary).toContain('is not an etcd server');
});

beyondSample(it)(
  "a store that takes etcd's flags is tested, although it prints no etcd version",
  () => {
    const { status } = crucible('chaos explore --plan plan.json --target etcd:./fork --out runs');
    expect(status).toBe(0);
  },
  600_000,
);
