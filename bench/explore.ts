/**
 * Measures what the generated cases find alone, with no script and no fixed sequence.
 *
 *   npm run bench -- explore [--targets LIST] [--minutes N] [--seed TEXT] [--profile NAME]
 *                            [--out DIR]
 *   npm run bench -- explore --runs DIR,DIR      reads stored runs of `crucible chaos explore`
 *
 * A target is a value of `--target`. Prints one JSON line per run. `known` counts the upstream
 * issues in our table that affect the release, and `missed` lists those that were not found.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { diagnose } from '../reports';
import { kineIssues } from '../reports/diagnosis/kineIssues';
import { isEtcd } from '../reports/diagnosis/upstream';
import { affects } from '../reports/diagnosis/upstreamIssue';
import { upstreamIssues } from '../reports/diagnosis/upstreamIssues';
import type { StoredResult } from '../reports/writers/json';
import { median } from './server/figures';

const SCRIPT = join(__dirname, '..', 'dist', 'src', 'cli', 'main.js');

const { values: flags } = parseArgs({
  options: {
    targets: { type: 'string', default: 'etcd' },
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string', default: '1' },
    profile: { type: 'string', default: 'etcd' },
    out: { type: 'string', default: join('reports', 'runs', 'bench') },
    runs: { type: 'string' },
  },
});

/** Runs `explore`, and returns the directory of the run. */
function explore(target: string): string {
  const options = ['--target', target, '--minutes', flags.minutes, '--seed', flags.seed];
  const argv = [
    SCRIPT,
    'chaos',
    'explore',
    '--blind',
    ...options,
    '--profile',
    flags.profile,
    '--out',
    flags.out,
  ];
  const { status } = spawnSync(process.execPath, argv, { stdio: ['ignore', 2, 2] });
  // The exit codes up to 2 are verdicts; any other is an error.
  if (status === null || status > 2) throw new Error(`explore exited with ${status}`);
  return join(flags.out, 'latest');
}

function figuresOf(directory: string): object {
  const result = JSON.parse(readFileSync(join(directory, 'result.json'), 'utf8')) as StoredResult;
  const { properties, target, seconds } = result;
  const { version = '' } = target;
  const causes = diagnose({ properties, target });
  const issues = new Set(
    causes.flatMap(({ upstream }) => (upstream?.condition ? [] : (upstream?.id ?? []))),
  );
  const etcdIssues =
    isEtcd(target) === 'yes' ? upstreamIssues.filter((one) => !kineIssues.includes(one)) : [];
  const known = etcdIssues.filter((issue) => affects(issue, version)).map(({ id }) => id);
  const steps = properties.flatMap(({ finding }) => finding?.counts?.['steps'] ?? []);
  const { cases = 0, 'inconclusive cases': inconclusive = 0 } =
    properties[0]?.evidence.counts ?? {};
  return {
    target: `${target.name} ${version}`,
    minutes: Math.round(seconds / 60),
    cases,
    casesPerMinute: Math.round((60 * cases) / seconds),
    inconclusive,
    defects: causes.length,
    medianSteps: steps.length === 0 ? null : median(steps),
    known: known.length,
    found: [...issues],
    missed: known.filter((id) => !issues.has(id)),
    others: causes
      .filter(({ upstream }) => !issues.has(upstream?.id ?? ''))
      .map(({ signature }) => signature),
  };
}

for (const name of (flags.runs ?? flags.targets).split(',')) {
  const figures = figuresOf(flags.runs === undefined ? explore(name) : name);
  process.stdout.write(`${JSON.stringify(figures)}\n`);
}
