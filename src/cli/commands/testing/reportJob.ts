/** Runs the nightly workflow's `report` job locally, emulating its artifacts and caches. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

import { packageDirectory } from '../../../base/runtime/packageDirectory';

interface WorkflowStep {
  readonly if?: string;
  readonly uses?: string;
  readonly run?: string;
  readonly with?: Readonly<Record<string, string>>;
}

interface Workflow {
  readonly jobs: { readonly report: { readonly steps: readonly WorkflowStep[] } };
}

export interface JobResult {
  /** Exit code of the first step that failed; 0 if none failed. */
  readonly code: number;
  /** The job summary that GitHub would show. */
  readonly summary: string;
  readonly directory: string;
}

export class ReportJob {
  private readonly steps: readonly WorkflowStep[];

  /** @param root the directory for caches and workspaces. */
  constructor(private readonly root: string) {
    const file = join(packageDirectory(), '.github', 'workflows', 'nightly.yml');
    this.steps = (parse(readFileSync(file, 'utf8')) as Workflow).jobs.report.steps;
    mkdirSync(join(root, 'caches'), { recursive: true });
  }

  /** Runs the job for a `day` such as `2026-12-20`. `artifacts` has one folder per artifact. */
  run(day: string, artifacts: string): JobResult {
    const directory = join(this.root, day);
    mkdirSync(directory);
    symlinkSync(join(packageDirectory(), 'dist'), join(directory, 'dist'));
    writeFileSync(join(directory, '.date'), `date() { echo ${day}; }\n`);
    const postSteps: (() => void)[] = [];
    let code = 0;
    for (const { if: condition, uses = '', run = '', with: inputs = {} } of this.steps) {
      if (code !== 0 && condition !== 'always()') continue;
      const path = join(directory, inputs['path'] ?? '');
      const key = (inputs['key'] ?? '').replaceAll(/\$\{\{[^}]*\}\}/g, day);
      if (uses.startsWith('actions/download-artifact@'))
        cpSync(artifacts, path, { recursive: true });
      if (/^actions\/cache(?:\/restore)?@/.test(uses)) this.restore(inputs['restore-keys']!, path);
      if (uses.startsWith('actions/cache/save@')) this.save(key, path);
      // `actions/cache` saves only at the end of a successful job.
      if (uses.startsWith('actions/cache@')) postSteps.push(() => this.save(key, path));
      if (run !== '' && !run.startsWith('npm ')) code ||= runShell(run, directory);
    }
    if (code === 0) for (const postStep of postSteps) postStep();
    const summary = join(directory, '.summary');
    return { code, directory, summary: existsSync(summary) ? readFileSync(summary, 'utf8') : '' };
  }

  private restore(keyPrefix: string, path: string): void {
    const newest = readdirSync(join(this.root, 'caches'))
      .filter((name) => name.startsWith(keyPrefix))
      .sort()
      .at(-1);
    if (newest !== undefined) cpSync(join(this.root, 'caches', newest), path, { recursive: true });
  }

  private save(key: string, path: string): void {
    cpSync(path, join(this.root, 'caches', key), { recursive: true });
  }
}

/** Runs a script with GitHub's default shell. */
function runShell(script: string, directory: string): number {
  const file = join(directory, '.step');
  writeFileSync(file, script);
  const env = {
    ...process.env,
    BASH_ENV: join(directory, '.date'),
    GITHUB_STEP_SUMMARY: join(directory, '.summary'),
  };
  const { status, stderr } = spawnSync('bash', ['-e', file], { cwd: directory, env });
  if (status !== 0) process.stderr.write(stderr);
  return status ?? 1;
}
