/**
 * Runs `verify` and `chaos` against live clusters, and reports any side effects:
 *
 *   node -r esbuild-register src/cli/testing/liveCluster/main.ts \
 *     [--short] [--play REGEXP] [VARIANT...]
 *
 * ETCD_BINARY selects the etcd (default: from PATH). Exit code 0 means no side effects.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { runLiveClusterCase, liveClusterCases, type LiveClusterCase } from './cases';
import { variants } from './variants';
import { programEnvironment } from '../../../../chaos/cluster/targets/processes/programEnvironment';

const BINARY = process.env['ETCD_BINARY'] ?? 'etcd';

function versionOf(binary: string): string | undefined {
  const { error, stdout } = spawnSync(binary, ['--version'], {
    encoding: 'utf8',
    env: programEnvironment(),
  });
  return error === undefined ? /etcd Version: (\S+)/.exec(stdout)?.[1] : undefined;
}

/** Prints a line for each check; returns how many failed. */
async function runCase(variant: string, test: LiveClusterCase, version: string): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-in-use-'));
  const title = `etcd ${version}, ${variant}, ${test.title}`;
  const startMs = performance.now();
  try {
    await using store = await variants[variant]!(BINARY, join(directory, 'store'));
    const checks = await runLiveClusterCase(test, store, { version, directory });
    for (const { name, problem } of checks) {
      console.log(
        problem === undefined ? `ok    ${title}: ${name}` : `FAIL  ${title}: ${name}: ${problem}`,
      );
    }
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    console.log(`      ${title}: ${seconds} s`);
    return checks.filter(({ problem }) => problem !== undefined).length;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { short: { type: 'boolean', default: false }, play: { type: 'string', default: '' } },
  });
  const unknown = positionals.filter((name) => !(name in variants));
  if (unknown.length > 0) {
    console.error(
      `no variant ${unknown.join(', ')}; there are ${Object.keys(variants).join(', ')}`,
    );
    process.exit(64);
  }
  const version = versionOf(BINARY);
  if (version === undefined) {
    console.log(`skipped: no etcd at ${BINARY}`);
    return;
  }
  const cases = liveClusterCases.filter(
    ({ title, isShort }) =>
      new RegExp(values.play).test(title) && (!values.short || isShort === true),
  );
  if (cases.length === 0) {
    console.error(
      `no case matches; the cases are: ${liveClusterCases.map(({ title }) => title).join('; ')}`,
    );
    process.exit(64);
  }
  const names =
    positionals.length > 0 ? positionals : values.short ? ['plain'] : Object.keys(variants);
  let failedCount = 0;
  for (const name of names) {
    for (const test of cases) failedCount += await runCase(name, test, version);
  }
  console.log(failedCount === 0 ? 'no side effects' : `${failedCount} checks failed`);
  process.exitCode = failedCount === 0 ? 0 : 1;
}

void main().catch((error: unknown) => {
  console.error(error);
  process.exit(70);
});
