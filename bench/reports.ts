/**
 * Benchmarks checking reports of etcd's robustness suite (`npm run bench -- reports`). Prints each
 * report's verdict, median CPU seconds over several processes, and peak memory. If Go is installed,
 * etcd's own checker (bench/robustness) alternates with ours.
 *
 * Without arguments, it unpacks and checks the archives among the recorded histories.
 */

import { execFileSync, spawnSync, type StdioOptions } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { findHistories } from '../properties/testing/publicData';
import { buildGoModule } from './goModule';
import { median } from './measure';

const ROUNDS = 5;
/** A checker that takes longer than this on a report is run once instead of `ROUNDS` times. */
const LONG_SECONDS = 20;
const CLI_SCRIPT = join(__dirname, '..', 'dist', 'src', 'cli', 'main.js');
/** A script that runs `crucible check` and prints its own CPU time and peak memory on exit. */
const MEASURING_SCRIPT = `
  process.on('exit', () => {
    const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
    process.stderr.write('\\n' + JSON.stringify([userCPUTime + systemCPUTime, maxRSS]));
  });
  process.argv = ['node', 'crucible', 'check', '--json', process.argv[1]];
  require(${JSON.stringify(CLI_SCRIPT)});`;

interface Cost {
  readonly verdict: string;
  readonly cpuSeconds: number;
  readonly megabytes: number;
}

type Checker = (report: string) => Cost;

const crucibleChecker: Checker = (report) => {
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', MEASURING_SCRIPT, report], {
    encoding: 'utf8',
  });
  const [microseconds, kilobytes] = JSON.parse(stderr.trim().split('\n').at(-1)!) as number[];
  const { verdict } = JSON.parse(stdout) as { readonly verdict: string };
  return { verdict, cpuSeconds: microseconds! / 1e6, megabytes: kilobytes! / 1_000 };
};

/** Runs etcd's checker, whose binary prints its own CPU time and peak memory. */
const etcdChecker =
  (binary: string): Checker =>
  (report) => {
    const stdio: StdioOptions = ['ignore', 'pipe', 'ignore'];
    return JSON.parse(execFileSync(binary, [report], { encoding: 'utf8', stdio })) as Cost;
  };

function measure(report: string, checkers: readonly Checker[]): void {
  const costs = checkers.map((): Cost[] => []);
  for (let round = 0; round < ROUNDS; round++) {
    checkers.forEach((check, i) => {
      if ((costs[i]![0]?.cpuSeconds ?? 0) < LONG_SECONDS) costs[i]!.push(check(report));
    });
  }
  process.stdout.write(`${[basename(report), ...costs.flatMap(summary)].join('\t')}\n`);
}

function summary(runs: readonly Cost[]): readonly string[] {
  const cpu = median(runs.map(({ cpuSeconds }) => cpuSeconds));
  const megabytes = Math.max(...runs.map((run) => run.megabytes));
  return [runs[0]!.verdict, cpu.toFixed(2), megabytes.toFixed(0)];
}

function measureArchives(checkers: readonly Checker[]): void {
  const extension = '.tar.gz';
  const directory = findHistories('etcd-robustness');
  const names = directory === undefined ? [] : readdirSync(directory);
  const archives = names.filter((name) => name.endsWith(extension));
  if (archives.length === 0) {
    const folder = '$RAFT_CRUCIBLE_HISTORIES/etcd-robustness';
    process.stderr.write(`no reports in ${folder}: npm run bench -- reports REPORT...\n`);
    process.exitCode = 64;
  }
  for (const archive of archives) {
    const scratch = mkdtempSync(join(tmpdir(), 'bench-reports-'));
    try {
      // Each archive contains one directory with the archive's name.
      spawnSync('tar', ['xzf', join(directory!, archive), '-C', scratch], { stdio: 'inherit' });
      measure(join(scratch, archive.slice(0, -extension.length)), checkers);
    } finally {
      rmSync(scratch, { recursive: true });
    }
  }
}

const BINARY_DIRECTORY = mkdtempSync(join(tmpdir(), 'bench-reports-'));
try {
  const binary = buildGoModule('robustness', BINARY_DIRECTORY);
  const checkers =
    binary === undefined ? [crucibleChecker] : [crucibleChecker, etcdChecker(binary)];
  const reports = process.argv.slice(2);
  for (const report of reports) measure(report, checkers);
  if (reports.length === 0) measureArchives(checkers);
} finally {
  rmSync(BINARY_DIRECTORY, { recursive: true });
}
