/**
 * The builds that a worker can run: its own installation, and one per subdirectory of a builds
 * directory. Their names sort by age: `812-3014fe5` (commit count first), `1.4.0`.
 */
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runProgramSync } from '../../../base/runtime/runProgram';
import type { Job } from '../job';
import { UsageError } from '../../../base/runtime/command/usageError';
import { packageDirectory, packageVersion } from '../../../base/runtime/packageDirectory';
import { crucibleCommand } from './runCommand';

export interface Builds {
  /** Name of the worker's own build. */
  readonly own: string;
  /** All build names, oldest first. */
  readonly all: readonly string[];
  canRun(job: Job): boolean;
  /** Returns the command that runs the `crucible` CLI of a job's build. */
  programOf(job: Job): readonly string[];
  /** Returns the command that runs the `crucible` CLI of a build. */
  programIn(build: string): readonly string[];
}

export class InstalledBuilds implements Builds {
  readonly own: string;
  readonly all: readonly string[];
  private readonly roots = new Map<string, string>();

  /** Finds the builds in `directory`. @throws UsageError if it has none. */
  constructor(directory?: string) {
    if (directory !== undefined) this.findIn(resolve(directory));
    const collator = new Intl.Collator('en', { numeric: true });
    const names = [...this.roots.keys()].sort((a, b) => collator.compare(a, b));
    const ownRoot = realpathSync(packageDirectory());
    const ownName = names.find((name) => realpathSync(this.roots.get(name)!) === ownRoot);
    this.own = ownName ?? ownBuild();
    // If the running build is not in the builds directory, add it as the newest.
    this.all =
      ownName === undefined ? [...names.filter((name) => name !== this.own), this.own] : names;
    this.roots.set(this.own, ownRoot);
  }

  canRun({ build, kind }: Job): boolean {
    return kind === 'bisect' ? this.all.length > 1 : this.roots.has(build);
  }

  programOf({ build, kind }: Job): readonly string[] {
    return this.programIn(build, kind === 'canary' ? ['plantBug'] : []);
  }

  programIn(build: string, preloaded: readonly string[] = []): readonly string[] {
    const root = this.roots.get(build);
    if (root === undefined) throw new Error(`build ${build} is not installed`);
    return crucibleCommand(root, preloaded);
  }

  private findIn(directory: string): void {
    if (!existsSync(directory)) throw new UsageError(`there is no directory ${directory}`);
    for (const name of readdirSync(directory)) {
      const paths = ['.', 'node_modules/raft-crucible'].map((sub) => join(directory, name, sub));
      const root = paths.find((path) => existsSync(join(path, 'dist', 'src', 'cli', 'main.js')));
      if (root !== undefined) this.roots.set(name, root);
    }
    if (this.roots.size === 0) throw new UsageError(`there are no builds in ${directory}`);
  }
}

/** Returns this build's name: the version and, in a git clone, the commit (`0.1.0-3014fe5`). */
export function ownBuild(): string {
  const root = packageDirectory();
  const version = packageVersion();
  if (!existsSync(join(root, '.git'))) return version;
  const args = ['describe', '--always', '--dirty', '--exclude=*'];
  const { exit, stdout } = runProgramSync('git', args, { cwd: root });
  // Without git, use the version alone.
  return exit === 0 ? `${version}-${stdout.trim()}` : version;
}
