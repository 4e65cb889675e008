/**
 * Builds `dist`: compiles the sources, then replaces the entry points that load most often with
 * bundles of our own code. With `--clean`, it first removes the output of earlier builds.
 */

import { spawnSync } from 'node:child_process';
import { chmodSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleJudge } from './bundleJudge.mjs';
import { bundleMember } from './bundleMember.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const dist = join(root, 'dist');

if (process.argv.includes('--clean')) rmSync(dist, { recursive: true, force: true });

// Both compilers install a command `tsc`, so this one is named by its path.
const compiler = join(root, 'node_modules', 'typescript7', 'bin', 'tsc');
const { status } = spawnSync(process.execPath, [compiler, '-p', 'tsconfig.build.json'], {
  cwd: root,
  stdio: 'inherit',
});
if (status !== 0) process.exit(status ?? 1);

await Promise.all([bundleJudge(), bundleMember()]);
chmodSync(join(dist, 'src', 'cli', 'main.js'), 0o755);
