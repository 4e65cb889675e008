/**
 * Checks real reports of etcd's robustness suite, which are not in this repository. Each must get a
 * verdict, and it must match that of etcd's own checker unless that checker timed out.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findHistories } from '../testing/publicData';

const CLI_SCRIPT = join(__dirname, '../../dist/src/cli/main.js');
const MINUTE_MS = 60_000;

/** Returns each report's name and etcd's verdict; undefined where etcd's checker timed out. */
function knownVerdicts(root: string): readonly (readonly [string, 'ok' | 'fail' | undefined])[] {
  const rows = readFileSync(join(root, 'index.tsv'), 'utf8').trim().split('\n').slice(1);
  return rows.map((row) => {
    const [name, , , , verdict] = row.split('\t');
    if (verdict!.includes('Timeout')) return [name!, undefined];
    return [name!, verdict!.startsWith('ok') ? 'ok' : 'fail'];
  });
}

function compareVerdicts(root: string): void {
  const etcdVerdicts = knownVerdicts(root);
  const files = etcdVerdicts.map(([name]) => join(root, `${name}.tar.gz`));
  // Spawn the CLI, because checking inside Jest's sandbox takes three times as long.
  const run = spawnSync(process.execPath, [CLI_SCRIPT, 'check', '--json', ...files], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  expect(run.stderr).toBe('');
  const lines = run.stdout.trim().split('\n');
  const actual = lines.map((line) => (JSON.parse(line) as { readonly verdict: string }).verdict);
  const expected = etcdVerdicts.map(
    ([, verdict], i) => verdict ?? (actual[i] === 'unknown' ? 'decided' : actual[i]),
  );
  expect(actual).toEqual(expected);
}

const folder = findHistories('etcd-robustness');
if (folder === undefined) {
  const skipReason = "no reports of etcd-io/etcd's robustness suite (CONTRIBUTING.md)";
  test.todo(`skipped: ${skipReason}`);
} else {
  const title = "etcd robustness reports get the same verdicts as from etcd's own checker";
  test(title, () => compareVerdicts(folder), 10 * MINUTE_MS);
}
