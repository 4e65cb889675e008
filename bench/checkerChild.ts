/**
 * Reads and checks histories once in a fresh process, and prints the total cost as a JSON line.
 *
 * `MODEL=FILE ...` checks files, `write OPERATIONS FILE` writes an etcd-like history in which half
 * of the outcomes are unknown, and `large FILE` reads and checks that history. `growth MODEL
 * OPERATIONS` generates and checks a history of that model.
 */

import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { checkLinearizable, etcdRegister, modelNamed } from '../models';
import { createReader, encodeHistory, readHistory, type History } from '../src/history';
import { hardHistory } from '../properties/checker/hardHistories';
import { longHistory, longWorkloads } from '../properties/checker/longHistories';
import { cpuMs, printJson } from './measure';

const MIB_IN_KIB = 1024;
const GROWTH_MS_MAX = 60_000;

/** Returns the peak resident memory of this process so far. */
function peakMiB(): number {
  return Math.round(process.resourceUsage().maxRSS / MIB_IN_KIB);
}

function checkFiles(modelAndFiles: readonly string[]): object {
  const startCpuMs = cpuMs();
  const verdicts: string[] = [];
  for (const argument of modelAndFiles) {
    const [model, path] = argument.split('=') as [string, string];
    const history = readHistory(readFileSync(path, 'utf8'), path);
    verdicts.push(modelNamed(model)!.check(history).verdict);
  }
  return { cpuMs: cpuMs(), startCpuMs, verdicts };
}

function readFile(path: string): History {
  const reader = createReader('jsonl', path);
  const chunk = Buffer.alloc(1 << 20);
  const file = openSync(path, 'r');
  const decoder = new TextDecoder();
  for (let bytesRead = readSync(file, chunk); bytesRead > 0; bytesRead = readSync(file, chunk)) {
    reader.push(decoder.decode(chunk.subarray(0, bytesRead), { stream: true }));
  }
  closeSync(file);
  return reader.end();
}

function writeHistoryFile(path: string, operations: number): void {
  const history = hardHistory({
    seed: 1,
    clients: 100,
    operations,
    keys: 10,
    mix: [2, 2, 1],
    domain: 0,
    crash: 0.5,
  });
  const file = openSync(path, 'w');
  for (const line of encodeHistory(history)) writeSync(file, line);
  closeSync(file);
}

function checkLarge(path: string): object {
  const startUsage = process.cpuUsage();
  const history = readFile(path);
  const readCpuMs = cpuMs(startUsage);
  const readPeakMiB = peakMiB();
  const roundCpuMs = [];
  let verdict = '';
  for (let round = 0; round < 3; round++) {
    const start = process.cpuUsage();
    verdict = checkLinearizable(history, etcdRegister()).verdict;
    roundCpuMs.push(cpuMs(start));
  }
  return {
    verdict,
    operations: history.operations.length,
    readCpuMs,
    cpuMsCold: roundCpuMs[0],
    cpuMsWarm: Math.min(...roundCpuMs),
    readAndCheckCpuMs: readCpuMs + roundCpuMs[0]!,
    readPeakMiB,
    peakMiB: peakMiB(),
  };
}

function checkGenerated(model: keyof typeof longWorkloads, count: number): object {
  const operations = longHistory(longWorkloads[model], { operations: count });
  const start = process.cpuUsage();
  const limits = { now: () => performance.now(), budgetMs: GROWTH_MS_MAX };
  const { verdict } = modelNamed(model)!.check({ meta: {}, operations, faults: [] }, limits);
  return { operations: count, verdict, cpuMs: Math.round(cpuMs(start)), peakMiB: peakMiB() };
}

const [command, ...args] = process.argv.slice(2) as [string, ...string[]];
if (command === 'write') writeHistoryFile(args[1]!, Number(args[0]));
else if (command === 'growth')
  printJson(checkGenerated(args[0] as keyof typeof longWorkloads, Number(args[1])));
else printJson(command === 'large' ? checkLarge(args[0]!) : checkFiles([command, ...args]));
