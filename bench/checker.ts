/**
 * Benchmarks the checker on stored and generated histories, and Porcupine on the same files.
 *
 *   npm run bench -- checker [DIRECTORY] [--sets jepsen-etcd,kv,...] [--timeout SECONDS]
 *
 * Prints one JSON line per history, then a summary. Times are process CPU time, which other load on
 * the machine barely affects. Only the summary's `cpuMsCold` includes reading files: it covers a
 * fresh process that reads and checks the Jepsen logs and the key-value logs. Porcupine is built
 * from bench/porcupine if Go is installed; otherwise its recorded figures are used.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { checkLinearizable, kv, modelNamed, queue, register, set } from '../models';
import { longWorkloads } from '../properties/checker/longHistories';
import { sum } from '../src/base/helpers/lists';
import {
  baselineSets,
  appendHistories,
  hardRegisterHistories,
  generalSearchHistories,
  storedHistories,
  type CorpusEntry,
} from './checkerCorpus';
import { buildGoModule } from './goModule';
import {
  chosenFrom,
  cpuMsOf,
  fail,
  loadAverages,
  median,
  rounded,
  printJson,
  flagValue,
} from './measure';

interface PorcupineFigures {
  readonly verdict: string;
  readonly cpuMsCold: number;
  readonly cpuMsWarm: number;
  readonly peakMiB: number;
}

interface Measurement {
  readonly item: CorpusEntry;
  readonly verdict: string;
  readonly cpuMsCold: number;
  readonly cpuMsWarm: number;
  readonly porcupine: PorcupineFigures | undefined;
}

const allSets = [
  'jepsen-etcd',
  'kv',
  'append',
  'hard',
  'etcd-like',
  'general',
  'families',
  'large',
  'growth',
];
/** Sets of histories that Porcupine skips, because it would time out on most of them. */
const setsWithoutPorcupine = ['families'];
/** Maximum repeats of a check. Only the second half is measured, after the JIT has warmed up. */
const WARM_ROUNDS = 100;
const WARM_MS_MAX = 500;
const GROWTH_SIZES = [20_000, 200_000];
const CHECK_MS_MAX = 30_000;
/**
 * CPU ms of Porcupine v1.3.0 (quiet machine, GOMAXPROCS=1) for all 102 Jepsen logs and 6 key-value
 * logs. Used on a machine without Go, which may have only some of those logs.
 */
const recordedPorcupineMs = { 'jepsen-etcd': 720.4, kv: 322 };

function runPorcupine(
  binary: string,
  { model, path }: CorpusEntry,
  timeout: string,
): PorcupineFigures {
  const text = execFileSync(binary, ['-timeout', `${timeout}s`, `${model}=${path}`], {
    env: { ...process.env, GOMAXPROCS: '1' },
    encoding: 'utf8',
  });
  return JSON.parse(text) as PorcupineFigures;
}

const models = { register: register(), kv: kv(), queue: queue(), set: set() };

function measure(item: CorpusEntry, binary: string | undefined, timeout: string): Measurement {
  const history = item.load();
  const limits = { now: () => performance.now(), budgetMs: CHECK_MS_MAX };
  const check = item.searchOnly
    ? () =>
        checkLinearizable<never>(history, models[item.model as 'kv'] as never, {
          ...limits,
          deciders: false,
        })
    : () => modelNamed(item.model)!.check(history, limits);
  let result: ReturnType<typeof check> | undefined;
  const coldMs = cpuMsOf(() => (result = check()));
  const warmMs: number[] = [];
  // The rounds are limited by CPU time: on a busy machine, a wall-clock limit would end them before
  // the JIT has warmed up.
  for (let spent = 0; warmMs.length < WARM_ROUNDS && spent < WARM_MS_MAX; spent += warmMs.at(-1)!) {
    warmMs.push(cpuMsOf(check));
  }
  const runsPorcupine = binary !== undefined && !setsWithoutPorcupine.includes(item.set);
  const porcupine = runsPorcupine ? runPorcupine(binary, item, timeout) : undefined;
  const { verdict, nodes, partitions } = result!;
  const measurement = {
    item,
    verdict,
    cpuMsCold: coldMs,
    cpuMsWarm: median(warmMs.slice(warmMs.length >> 1)),
    porcupine,
  };
  printJson({
    set: item.set,
    file: item.file,
    operations: history.operations.length,
    verdict,
    expected: item.expected,
    methods: [...new Set(partitions.map(({ method }) => method))].join(','),
    cpuMsCold: rounded(coldMs, 3),
    cpuMsWarm: rounded(measurement.cpuMsWarm, 3),
    nodes,
    peakMiB: Math.round(process.resourceUsage().maxRSS / 1024),
    porcupine: porcupine && {
      verdict: porcupine.verdict,
      cpuMsCold: rounded(porcupine.cpuMsCold, 3),
      cpuMsWarm: rounded(porcupine.cpuMsWarm, 3),
      peakMiB: Math.round(porcupine.peakMiB),
    },
  });
  return measurement;
}

/** Runs a bundle of bench/checkerChild.ts in fresh processes. */
class ChildRunner {
  private readonly path: string;

  constructor(directory: string) {
    this.path = join(directory, 'child.js');
    buildSync({
      entryPoints: [join(__dirname, 'checkerChild.ts')],
      outfile: this.path,
      bundle: true,
      platform: 'node',
      logLevel: 'error',
    });
  }

  run(...args: readonly string[]): Record<string, number | string> {
    const text = execFileSync(process.execPath, [this.path, ...args], {
      encoding: 'utf8',
      maxBuffer: 1 << 26,
    });
    return text === '' ? {} : (JSON.parse(text) as Record<string, number | string>);
  }
}

function measureLarge(directory: string, child: ChildRunner): void {
  for (const operations of [100_000, 1_000_000]) {
    const path = join(directory, `etcd-${operations}.jsonl`);
    child.run('write', String(operations), path);
    printJson({
      set: 'large',
      file: `etcd-c100-n${operations}-f50-ok`,
      ...child.run('large', path),
    });
    rmSync(path);
  }
}

/** Checks each model at two sizes, with 1% of the operations unanswered, in fresh processes. */
function measureGrowth(child: ChildRunner): void {
  for (const model of Object.keys(longWorkloads)) {
    const [small, large] = GROWTH_SIZES.map((size) => child.run('growth', model, String(size)));
    const ratio = (name: string): number => rounded(Number(large![name]) / Number(small![name]), 1);
    printJson({
      set: 'growth',
      model,
      small,
      large,
      cpuRatio: ratio('cpuMs'),
      memoryRatio: ratio('peakMiB'),
    });
    if (small!['verdict'] !== 'ok' || large!['verdict'] !== 'ok') process.exitCode = 1;
  }
}

function measureCold(items: readonly CorpusEntry[], child: ChildRunner): object {
  if (items.length === 0) return {};
  const modelAndFiles = items.map(({ model, path }) => `${model}=${path}`);
  const runs = Array.from({ length: 5 }, () => child.run(...modelAndFiles));
  return {
    cpuMsCold: rounded(median(runs.map(({ cpuMs }) => cpuMs as number)), 3),
    /** The part of `cpuMsCold` spent starting Node and loading the bundle. */
    startCpuMs: rounded(median(runs.map(({ startCpuMs }) => startCpuMs as number)), 3),
  };
}

function summarize(results: readonly Measurement[], child: ChildRunner): void {
  const baseline = results.filter(({ item }) => baselineSets.includes(item.set));
  const cpuMsWarm = sum(baseline.map((measurement) => measurement.cpuMsWarm));
  const hasPorcupineRun = baseline.every(({ porcupine }) => porcupine !== undefined);
  const porcupineCpuMs = hasPorcupineRun
    ? sum(baseline.map(({ porcupine }) => porcupine!.cpuMsWarm))
    : recordedPorcupineMs['jepsen-etcd'] + recordedPorcupineMs.kv;
  const wrongVerdicts = results.filter(
    ({ item, verdict }) => item.expected !== undefined && verdict !== item.expected,
  );
  const disagreements = results.filter(
    ({ verdict, porcupine }) =>
      porcupine !== undefined && porcupine.verdict !== 'unknown' && porcupine.verdict !== verdict,
  );
  printJson({
    summary: true,
    files: results.length,
    anchorFiles: baseline.length,
    cpuMsWarm: rounded(cpuMsWarm, 3),
    ...measureCold(
      baseline.map(({ item }) => item),
      child,
    ),
    porcupineCpuMs: rounded(porcupineCpuMs, 3),
    porcupineFigures: hasPorcupineRun ? 'this run' : 'recorded, of all 108 anchor files',
    ratioWarm: rounded(porcupineCpuMs / cpuMsWarm, 3),
    wrong: wrongVerdicts.map(({ item }) => item.file),
    differentFromPorcupine: disagreements.map(({ item }) => item.file),
    undecidedByPorcupine: results.filter(({ porcupine }) => porcupine?.verdict === 'unknown')
      .length,
    load: loadAverages(),
    node: process.version,
  });
  if (wrongVerdicts.length + disagreements.length > 0) process.exitCode = 1;
}

function main(): void {
  const argument = process.argv[2];
  if (argument?.startsWith('--') === false) process.env['RAFT_CRUCIBLE_HISTORIES'] = argument;
  const sets = chosenFrom(allSets, flagValue('--sets')?.split(','));
  const timeout = flagValue('--timeout') ?? '5';
  const directory = mkdtempSync(join(tmpdir(), 'bench-checker-'));
  try {
    const generators: Readonly<Record<string, typeof storedHistories>> = {
      append: appendHistories,
      general: generalSearchHistories,
      families: hardRegisterHistories,
    };
    // All files are collected first, so that a missing set fails before anything is measured.
    const items = sets
      .filter((set) => set !== 'large' && set !== 'growth')
      .flatMap((name) => (generators[name] ?? storedHistories)(directory, name));
    const binary = buildGoModule('porcupine', directory);
    const child = new ChildRunner(directory);
    const results = items.map((item) => measure(item, binary, timeout));
    if (sets.includes('large')) measureLarge(directory, child);
    if (sets.includes('growth')) measureGrowth(child);
    summarize(results, child);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

try {
  main();
} catch (error) {
  fail(error);
}
