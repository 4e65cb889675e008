/**
 * Tests what `npm install git+URL` installs. npm clones the repository, installs its
 * devDependencies, runs `prepare` and packs the result. Installing takes minutes, so the clone here
 * links to this directory's packages and needs no network.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

jest.setTimeout(600_000);

const ROOT = join(__dirname, '../..');
const MODULES = join(ROOT, 'node_modules');

/** Returns why this directory cannot be cloned (no git, or no history), or undefined. */
function cloneSkipReason(): string | undefined {
  const { error, status, stderr } = spawnSync('git', ['rev-parse', '--verify', 'HEAD'], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  if (error !== undefined) return `git could not be run (${error.message})`;
  return status === 0 ? undefined : `this directory is not a git clone (${stderr.trim()})`;
}

const skipReason = cloneSkipReason();

describe('a package built from a git clone', () => {
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  let project: string;

  beforeAll(() => {
    project = mkdtempSync(join(tmpdir(), 'crucible-git-'));
  });

  afterAll(() => {
    rmSync(project, { recursive: true, force: true });
  });

  it('provides a working CLI and library', () => {
    const run = (cwd: string, command: string, ...args: readonly string[]): string =>
      execFileSync(command, args, { cwd: join(project, cwd), encoding: 'utf8' });
    run('.', 'git', 'clone', '--quiet', '--depth=1', pathToFileURL(ROOT).href, 'clone');
    symlinkSync(MODULES, join(project, 'clone', 'node_modules'));
    run('clone', 'npm', 'pack', '--silent', '--offline', '--pack-destination', project);
    const packageDir = join('node_modules', 'raft-crucible');
    mkdirSync(join(project, packageDir), { recursive: true });
    run(packageDir, 'sh', '-c', 'tar xzf ../../raft-crucible-*.tgz --strip-components=1');
    symlinkSync(join(MODULES, 'commander'), join(project, 'node_modules', 'commander'));

    const main = join(packageDir, 'dist', 'src', 'cli', 'main.js');
    expect(run('.', process.execPath, main, '--version')).toMatch(/^\d+\.\d+\.\d+\n$/);
    const load = "typeof require('raft-crucible').checkLinearizable";
    expect(run('.', process.execPath, '-p', load)).toBe('function\n');
  });
});
