/**
 * Compares the throughput of the reference and etcd: three members, fsync on, the same client.
 * Rounds alternate between the targets, so that other load on the machine affects all of them.
 * Figures are medians over the rounds; `ratio` is relative to etcd in the same round.
 *
 *   npm run bench -- server [--cases LIST] [--targets LIST] [--rounds N] [--seconds N]
 *
 * Prints one JSON line per case and target; see `server/target.ts` for the targets.
 */
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import type { RunningCluster } from '../chaos/cluster/targets/target';
import { serverCases } from './server/cases';
import { figuresOf, type Sample } from './server/figures';
import type { Job } from './server/meter';
import { Loader } from './server/loader';
import { cpuSeconds, nameOf, startTarget, stopTarget } from './server/target';

const BASELINE = 'etcd';

const { values: flags } = parseArgs({
  options: {
    cases: { type: 'string', default: Object.keys(serverCases).join(',') },
    targets: { type: 'string', default: `${BASELINE},reference` },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '4' },
    'warm-up-seconds': { type: 'string', default: '2' },
    connections: { type: 'string', default: '12' },
    /** Which members clients talk to: `all`, or the `leader` alone. */
    members: { type: 'string', default: 'all' },
    /** Where data directories go. Default: the system's temporary directory. */
    directory: { type: 'string' },
  },
});

interface RunningTarget {
  readonly name: string;
  readonly cluster: RunningCluster;
  readonly samples: Map<string, Sample[]>;
}

function parsePositive(name: string, text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new Error(`--${name} ${text} is not a number greater than 0`);
  return value;
}

async function launchTarget(target: string): Promise<RunningTarget> {
  const cluster = await startTarget(target, flags.directory);
  return { name: nameOf(target), cluster, samples: new Map() };
}

async function urlsOf(cluster: RunningCluster): Promise<readonly string[]> {
  const members = cluster.members();
  if (flags.members === 'all') return members.map(({ clientUrl }) => clientUrl);
  const leader = await cluster.leader();
  const leaders = members.filter(({ name }) => name === leader);
  if (leaders.length === 0) throw new Error(`${cluster.description.target} has no leader`);
  return leaders.map(({ clientUrl }) => clientUrl);
}

async function measure(loader: Loader, running: RunningTarget, name: string, round: number) {
  const { cluster, samples } = running;
  const job: Job = {
    case: name,
    urls: await urlsOf(cluster),
    connections: parsePositive('connections', flags.connections),
    warmUpMs: 1000 * parsePositive('warm-up-seconds', flags['warm-up-seconds']),
    runMs: 1000 * parsePositive('seconds', flags.seconds),
    seed: 1 + round,
  };
  const cpuSecondsBefore = cpuSeconds(cluster);
  const startMs = performance.now();
  const result = await loader.run(job);
  const seconds = (performance.now() - startMs) / 1000;
  const exits = cluster.unexpectedExits();
  if (exits.length > 0) throw new Error(`${exits[0]!.member} crashed: ${exits[0]!.logTail}`);
  const memberCores = (cpuSeconds(cluster) - cpuSecondsBefore) / seconds;
  samples.set(name, [...(samples.get(name) ?? []), { ...result, memberCores }]);
}

async function main(): Promise<void> {
  const cases = flags.cases.split(',');
  const unknownCase = cases.find((name) => !(name in serverCases));
  if (unknownCase !== undefined) {
    throw new Error(`unknown case ${unknownCase}; use ${Object.keys(serverCases).join(', ')}`);
  }
  const loader = new Loader();
  const targets: RunningTarget[] = [];
  try {
    for (const target of flags.targets.split(',')) targets.push(await launchTarget(target));
    for (const running of targets) {
      await measure(loader, running, 'fill', 0);
      running.samples.clear();
    }
    for (const name of cases) {
      for (let round = 0; round < parsePositive('rounds', flags.rounds); round++) {
        // The target that runs first benefits from an idle disk, so the order alternates.
        const order = round % 2 === 0 ? targets : [...targets].reverse();
        for (const running of order) await measure(loader, running, name, round);
      }
      const base = targets.find((running) => running.name === BASELINE)?.samples.get(name);
      const loadAverages = loadavg().map((value) => Number(value.toFixed(2)));
      for (const running of targets) {
        const figures = figuresOf(name, running.name, running.samples.get(name)!, base);
        console.log(JSON.stringify({ ...figures, members: flags.members, loadAverages }));
      }
    }
  } finally {
    loader.close();
    for (const { cluster } of targets) await stopTarget(cluster);
  }
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
