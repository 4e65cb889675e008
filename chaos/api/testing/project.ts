/** A user's project in a temporary folder, linked to the current build of this package. */
import { spawn, type ChildProcess } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const ROOT = join(__dirname, '..', '..', '..');

export interface TestResult {
  readonly title: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
}

interface JestRun {
  readonly child: ChildProcess;
  /** Results by test title; empty if Jest was killed. */
  readonly results: Promise<Readonly<Record<string, TestResult>>>;
}

export class Project {
  readonly folder = mkdtempSync(join(tmpdir(), 'crucible-project-'));
  readonly out = join(this.folder, 'out');

  /** `packages` are linked from this repository's dependencies. */
  constructor(...packages: readonly string[]) {
    const modulesDir = join(this.folder, 'node_modules');
    mkdirSync(modulesDir);
    symlinkSync(ROOT, join(modulesDir, 'raft-crucible'));
    for (const name of ['fast-check', ...packages])
      symlinkSync(join(ROOT, 'node_modules', name), join(modulesDir, name));
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  copy(source: string, name: string): void {
    cpSync(source, join(this.folder, name), { recursive: true });
  }

  jest(...argv: readonly string[]): JestRun {
    const config = JSON.stringify({ rootDir: this.folder, transform: {}, watchman: false });
    const jest = join(ROOT, 'node_modules', 'jest', 'bin', 'jest.js');
    const child = spawn(
      process.execPath,
      [jest, '--config', config, '--json', '--maxWorkers=1', ...argv],
      {
        cwd: this.folder,
        env: { ...process.env, CRUCIBLE_OUT: this.out, FORCE_COLOR: '0', ROUNDS: '2', RUNS: '100' },
        stdio: ['ignore', 'pipe', 'ignore'],
      },
    );
    const results = child.stdout
      .setEncoding('utf8')
      .toArray()
      .then((chunks) => {
        type JestOutput = { readonly testResults?: { readonly assertionResults: TestResult[] }[] };
        const { testResults = [] } = JSON.parse(chunks.join('') || '{}') as JestOutput;
        const allResults = testResults.flatMap(({ assertionResults }) => assertionResults);
        return Object.fromEntries(allResults.map((result) => [result.title, result]));
      });
    return { child, results };
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
