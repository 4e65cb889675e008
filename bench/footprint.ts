/**
 * Measures a member's cost while Kubernetes objects are created, and its restart time.
 *
 *   npm run bench -- footprint [--targets etcd:PATH,reference] [--objects N] [--rounds N]
 *                              [--clients N] [--down-ms N] [--directory DIR]
 *
 * Each round gives every target a new three-member cluster, so that other load on the machine
 * affects all targets. After the objects are created, each follower is killed, left down for a
 * while, and restarted. Prints one JSON line of medians per target; see `server/target.ts` for the
 * targets.
 */
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { RunningCluster } from '../chaos/cluster/targets/target';
import { waitFor } from '../chaos/time/wait';
import { anonymousBytes } from './memory/store';
import { createObjects } from './server/creations';
import { median } from './server/figures';
import { cpuSeconds, cpuSecondsOf, nameOf, startTarget, stopTarget } from './server/target';

const { values: flags } = parseArgs({
  options: {
    targets: { type: 'string', default: 'etcd,reference' },
    objects: { type: 'string', default: '10000' },
    clients: { type: 'string', default: '16' },
    rounds: { type: 'string', default: '3' },
    /** A killed member stays down long enough for its peers to back off their reconnections. */
    'down-ms': { type: 'string', default: '3000' },
    directory: { type: 'string' },
  },
});

/** Samples, keyed by metric name. */
type Samples = Map<string, number[]>;

function addSamples(samples: Samples, figures: Readonly<Record<string, number>>): void {
  for (const [name, value] of Object.entries(figures)) {
    samples.set(name, [...(samples.get(name) ?? []), value]);
  }
}

function integerFlag(name: 'objects' | 'clients' | 'rounds' | 'down-ms'): number {
  if (!/^[1-9]\d*$/.test(flags[name])) {
    throw new Error(`--${name} ${flags[name]} is not a whole number greater than 0`);
  }
  return Number(flags[name]);
}

/** Creates the Kubernetes objects; returns the time, and the mean CPU and memory per member. */
async function measureLoad(cluster: RunningCluster) {
  const members = cluster.members();
  const anonymousMib = (): number =>
    members.reduce((sum, { pid }) => sum + anonymousBytes(pid!), 0) / members.length / 2 ** 20;
  const anonIdleMib = anonymousMib();
  let anonMaxMib = 0;
  const sampleMemory = (): number => (anonMaxMib = Math.max(anonMaxMib, anonymousMib()));
  const sampler = setInterval(sampleMemory, 100);
  const urls = members.map(({ clientUrl }) => clientUrl);
  const cpuSecondsBefore = cpuSeconds(cluster);
  const startMs = performance.now();
  await createObjects(urls, integerFlag('objects'), integerFlag('clients')).finally(() =>
    clearInterval(sampler),
  );
  return {
    loadSeconds: (performance.now() - startMs) / 1000,
    loadCpuSeconds: (cpuSeconds(cluster) - cpuSecondsBefore) / members.length,
    anonIdleMib,
    anonMaxMib: sampleMemory(),
    anonAfterMib: anonymousMib(),
  };
}

/** Times a restart until `/health` is true, which requires a linearizable read. */
async function measureRestart(cluster: RunningCluster, name: string) {
  const member = () => cluster.members().find((candidate) => candidate.name === name)!;
  const isHealthy = async (): Promise<true | undefined> => {
    const response = await fetch(`${member().clientUrl}/health`);
    return ((await response.json()) as { health: string }).health === 'true' || undefined;
  };
  await cluster.kill(name);
  await sleep(integerFlag('down-ms'));
  const startMs = performance.now();
  await cluster.start(name);
  await waitFor(isHealthy, { what: `${name} to be healthy`, limitMs: 60_000, intervalMs: 10 });
  return {
    backSeconds: (performance.now() - startMs) / 1000,
    backCpuSeconds: cpuSecondsOf(member().pid!),
  };
}

async function measure(target: string, samples: Samples): Promise<void> {
  const cluster = await startTarget(target, flags.directory);
  try {
    addSamples(samples, await measureLoad(cluster));
    const leader = await cluster.leader();
    for (const { name } of cluster.members()) {
      if (name !== leader) addSamples(samples, await measureRestart(cluster, name));
    }
  } finally {
    await stopTarget(cluster);
  }
}

async function main(): Promise<void> {
  const targets = flags.targets.split(',').map((target) => ({ target, samples: new Map() }));
  for (let round = 0; round < integerFlag('rounds'); round++) {
    const order = round % 2 === 0 ? targets : [...targets].reverse();
    for (const { target, samples } of order) await measure(target, samples);
  }
  for (const { target, samples } of targets) console.log(formatResult(target, samples));
}

function formatResult(target: string, samples: Samples): string {
  const rounded = (value: number): number => Number(value.toFixed(2));
  return JSON.stringify({
    target: nameOf(target),
    ...Object.fromEntries([...samples].map(([name, values]) => [name, rounded(median(values))])),
    backMaxSeconds: rounded(Math.max(...samples.get('backSeconds')!)),
    loadAverages: loadavg().map(rounded),
  });
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
