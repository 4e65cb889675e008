/**
 * Measures default runs of `crucible verify`: their wall time, their CPU time with that of all
 * members, and whether they do the same work and report the same findings. It needs Linux.
 *
 *   npm run bench -- verify [--targets LIST] [--rounds N] [--load N] [--quick] [--out DIR]
 *
 * A target is a value of `--target`. `--load` keeps that many threads busy beside the runs. Prints
 * one JSON line per target.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';

import { diagnose } from '../reports';
import { checkIdOf } from '../reports/result/checkNames';
import type { StoredResult } from '../reports/result/resultFile';
import { sum } from '../src/base/helpers/lists';
import { median } from './server/figures';

const SCRIPT = join(__dirname, '..', 'dist', 'src', 'cli', 'main.js');
const OUTPUT_BYTES_MAX = 256 * 2 ** 20;
const CLOCK_TICKS_PER_SECOND = 100;

const { values: flags } = parseArgs({
  options: {
    targets: { type: 'string', default: 'etcd,reference' },
    rounds: { type: 'string', default: '1' },
    quick: { type: 'boolean', default: false },
    load: { type: 'string', default: '0' },
    out: { type: 'string', default: join('reports', 'runs', 'bench') },
  },
});

interface Run {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly exitCode: number;
  /** The amounts of work of the generated tests, as text. */
  readonly work: string;
  readonly situations: readonly string[];
  readonly findings: readonly string[];
  /** How many of the findings a script reproduced without this tool. */
  readonly reproducedCount: number;
  readonly inconclusive: readonly string[];
}

/** Returns the user and system time of all descendants that have exited. */
function descendantCpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) / CLOCK_TICKS_PER_SECOND;
}

function workOf({ properties, faults }: Pick<StoredResult, 'properties' | 'faults'>): string {
  const totals = ['seeds', 'random sequences', 'responses', 'crashes', 'MiB written'].flatMap(
    (name) => {
      // A check that failed may not say how much work it did.
      const counts = properties.flatMap(({ evidence }) => evidence.counts?.[name] ?? []);
      return counts.length === 0 ? [] : `${sum(counts)} ${name}`;
    },
  );
  return [...totals, `${sum(faults.map(({ count }) => count))} faults`].join(', ');
}

function verify(target: string): Run {
  const [startMs, cpuBefore] = [performance.now(), descendantCpuSeconds()];
  const argv = [SCRIPT, 'verify', '--target', target, '--out', flags.out, '--json'];
  if (flags.quick) argv.push('--quick');
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, {
    encoding: 'utf8',
    maxBuffer: OUTPUT_BYTES_MAX,
  });
  // The exit codes up to 2 are verdicts; any other is an error.
  if (status === null || status > 2) throw new Error(`verify exited with ${status}: ${stderr}`);
  const { properties, faults, target: store } = JSON.parse(stdout) as StoredResult;
  const causes = diagnose({ properties, target: store });
  const ran = properties.filter(({ verdict }) => verdict !== 'skipped');
  const situations = ran.filter(({ id }) => id.startsWith('situations/')).map(checkIdOf);
  return {
    seconds: (performance.now() - startMs) / 1_000,
    cpuSeconds: descendantCpuSeconds() - cpuBefore,
    exitCode: status,
    work: workOf({ properties, faults }),
    situations: [...new Set(situations)],
    findings: causes.map(({ upstream, signature }) => upstream?.id ?? signature),
    reproducedCount: causes.filter((cause) =>
      cause.properties.some((one) => one.counterexample?.script?.run?.outcome === 'reproduced'),
    ).length,
    inconclusive: ran.filter(({ verdict }) => verdict === 'unknown').map(({ id }) => id),
  };
}

/** Returns in how many of the lists each name occurs. */
function occurrences(lists: readonly (readonly string[])[]): Record<string, number> {
  const names = [...new Set(lists.flat())].sort();
  const countOf = (name: string): number => lists.filter((list) => list.includes(name)).length;
  return Object.fromEntries(names.map((name) => [name, countOf(name)]));
}

function count(name: 'rounds' | 'load', min: number): number {
  const value = Number(flags[name]);
  if (Number.isInteger(value) && value >= min) return value;
  throw new Error(`--${name} ${flags[name]} is not a whole number of at least ${min}`);
}

const load = count('load', 0);
for (let i = 0; i < load; i += 1) new Worker('for (;;);', { eval: true }).unref();
for (const target of flags.targets.split(',')) {
  const runs = Array.from({ length: count('rounds', 1) }, () => verify(target));
  const situations = Object.values(occurrences(runs.map((run) => run.situations)));
  const figures = {
    target,
    rounds: runs.length,
    load,
    seconds: Math.round(median(runs.map((run) => run.seconds))),
    cpuSeconds: Math.round(median(runs.map((run) => run.cpuSeconds))),
    slowestSeconds: Math.round(Math.max(...runs.map((run) => run.seconds))),
    exitCodes: occurrences(runs.map((run) => [String(run.exitCode)])),
    work: occurrences(runs.map((run) => [run.work])),
    situations: situations.length,
    situationsInEveryRun: situations.filter((runCount) => runCount === runs.length).length,
    findings: occurrences(runs.map((run) => run.findings)),
    findingCount: median(runs.map((run) => run.findings.length)),
    reproducedByScripts: median(runs.map((run) => run.reproducedCount)),
    inconclusive: occurrences(runs.map((run) => run.inconclusive)),
  };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
}
