/**
 * Measures the simulator's speed: `npm run bench -- simulator [--seconds N]`. `--against DIR`
 * compares it with the build in another checkout, on the main load and on `swarm`.
 *
 * Prints one JSON line per load, and a last line with `summary: true` for the main load (five
 * members, 100 operations a second, faults and all invariants). Runs are warm and single-threaded.
 * Rates use the CPU time of the whole process, including V8's GC and compiler threads;
 * `simSecondsPerWallSecond` uses wall time. `memoryNs` shows how busy the host is
 * (memoryLatency.ts).
 *
 * Each load runs in its own process, with the heap flags of `crucible simulate`. V8 optimizes for
 * the code paths that it has seen, so an earlier load in the same process would slow down the next.
 */
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { heapRoomFlags } from '../src/base/runtime/heapRoom';
import { cpuMs, flagValue } from './measure';
import { memoryLatencyNs } from './memoryLatency';
import { SpeedComparison, serveTurns } from './simulatorAgainst';
import {
  loadBuild,
  loadNamed,
  loadNames,
  MAIN_LOAD,
  type SimulatorBuild,
  type Load,
} from './simulatorLoads';

const ROOT = join(__dirname, '..');
/** Warm-up in CPU seconds. A process keeps getting faster until all hot code is compiled. */
const WARM_UP_SECONDS = 25;

function measure(
  { simulator }: SimulatorBuild,
  { planOf, options, ...load }: Load,
  seconds: number,
) {
  const { simulate, calmOptions } = simulator;
  let seed = 0;
  const run = (cpuSeconds: number) => {
    const sums = { seeds: 0, events: 0, operations: 0, simulatedMs: 0, failed: 0 };
    const startUsage = process.cpuUsage();
    const startMs = performance.now();
    for (;;) {
      const spent = cpuMs(startUsage) / 1000;
      if (spent >= cpuSeconds) return { ...sums, spent, wallMs: performance.now() - startMs };
      const outcome = simulate(planOf(++seed), options);
      sums.seeds++;
      sums.events += outcome.events;
      sums.operations += outcome.history.operations.length;
      sums.simulatedMs += outcome.simulatedMs;
      if (outcome.verdict !== 'ok') sums.failed++;
    }
  };
  run(WARM_UP_SECONDS);
  const memoryNsBefore = memoryLatencyNs();
  const { seeds, events, operations, simulatedMs, failed, spent, wallMs } = run(seconds);
  return {
    ...load,
    heartbeatMs: calmOptions.member.tickMs,
    warm: true,
    threads: 1,
    memoryNs: Math.round((memoryNsBefore + memoryLatencyNs()) / 2),
    seeds,
    failed,
    cpuSeconds: Math.round(spent * 100) / 100,
    eventsPerSecond: Math.round(events / spent),
    simSecondsPerSecond: Math.round(simulatedMs / 1000 / spent),
    simSecondsPerWallSecond: Math.round(simulatedMs / wallMs),
    seedsPerMinute: Math.round((seeds / spent) * 60),
    ...(load.operationsPerSecond !== '0' && {
      cpuMicrosecondsPerOperation: Math.round((spent * 1e6) / operations),
    }),
  };
}

/** Measures one load in this process and prints the result. */
async function measureInProcess(name: string, seconds: number): Promise<void> {
  const build = await loadBuild(ROOT);
  process.stdout.write(`${JSON.stringify(measure(build, loadNamed(name, build), seconds))}\n`);
}

function measureAll(seconds: number): void {
  let summary = {};
  for (const name of loadNames) {
    const nodeArgs = [...process.execArgv, ...heapRoomFlags, __filename];
    const childArgs = [...nodeArgs, '--load', name, '--seconds', String(seconds)];
    const { stdout, status } = spawnSync(process.execPath, childArgs, {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    if (status !== 0) throw new Error(`the load '${name}' exited with code ${status}`);
    process.stdout.write(stdout);
    if (name === MAIN_LOAD) summary = JSON.parse(stdout) as object;
  }
  process.stdout.write(`${JSON.stringify({ summary: true, ...summary })}\n`);
}

async function compare(olderBuild: string, seconds: number): Promise<void> {
  for (const name of [MAIN_LOAD, 'swarm']) {
    const comparison = await SpeedComparison.begin(name, [ROOT, resolve(olderBuild)], __filename);
    process.stdout.write(`${JSON.stringify(await comparison.measure(WARM_UP_SECONDS, seconds))}\n`);
    comparison.end();
  }
}

const load = flagValue('--load');
const turns = flagValue('--turns');
const olderDirectory = flagValue('--against');
const seconds = flagValue('--seconds');
if (load !== undefined && turns !== undefined) void serveTurns(load, turns, flagValue('--older')!);
else if (load !== undefined) void measureInProcess(load, Number(seconds ?? 8));
else if (olderDirectory !== undefined) void compare(olderDirectory, Number(seconds ?? 4));
else measureAll(Number(seconds ?? 8));
