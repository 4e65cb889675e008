/** `crucible worker`: runs short jobs until stopped, and stores results in a folder or bucket. */
import type { Command } from 'commander';
import { abilities, abilityOf, needsMachine } from '../fleet/job';
import { exitCodeOf } from '../../base/runtime/command/exitCodes';
import { onInterrupt } from '../../base/runtime/command/interrupt';
import { threadCount } from '../numbers';
import { InstalledBuilds } from '../fleet/worker/builds';
import { LocalJobs } from '../fleet/worker/jobSource';
import { openResults } from '../fleet/worker/openResults';
import { QueuedJobs } from '../fleet/worker/queue';
import { Worker } from '../fleet/worker/worker';
import { requireTrusted } from '../fleet/worker/redisTls';
import { checkBinary } from '../verify/binaryCheck';
import { parseTarget } from '../verify/target';
import { jobListOf, fleetFlags, workFlags } from '../workOptions';
import { WorkerDirectory } from '../fleet/worker/workplace';
import { nameListParser } from '../usage/names';
import { UsageError } from '../../base/runtime/command/usageError';
import { examples, runExitCodes } from '../help/layout';
import { type Flags, newCommand, type OptionsOf } from '../flags';

const helpSections = [
  examples(
    ['Simulated clusters, on all CPUs', 'crucible worker --loop'],
    ['One long test after the other', 'crucible worker --loop --run chaos --target etcd'],
    ['The jobs of "crucible fleet start"', 'crucible worker --redis redis://10.0.0.1:6379'],
  ),
  runExitCodes,
];

const optionGroups = {
  'Common options': '--loop --run --target --minutes --redis --can --results --threads',
  'Jobs of --loop': '--runtime --seeds --from --jobs',
  Bisection: '--builds',
};

const workerFlags = {
  ...fleetFlags,
  ...workFlags,
  '--loop': 'generate jobs locally, instead of taking them from --redis',
  '--can <abilities>': {
    help: `kinds of fleet jobs to accept: ${abilities.join(', ')}`,
    parse: nameListParser('ability', abilities),
    default: ['seeds'],
  },
  '--builds <dir>': 'directory of older builds, to bisect failures',
  '--threads <n>': { help: 'number of simulator threads', ...threadCount },
} satisfies Flags;

export function workerCommand(): Command {
  return newCommand('worker', workerFlags, helpSections, optionGroups).action(work);
}

async function work(flags: OptionsOf<typeof workerFlags>): Promise<void> {
  const { loop: isLoop = false, redis, threads } = flags;
  if (!isLoop && redis === undefined) {
    throw new UsageError('choose a source of jobs: --loop or --redis URL');
  }
  if (!isLoop) await requireTrusted(redis!);
  const log = (line: string): void => void process.stderr.write(`${line}\n`);
  const builds = new InstalledBuilds(flags.builds);
  const jobList = isLoop ? jobListOf(flags, builds.own) : undefined;
  using workplace = WorkerDirectory.take(needsMachine(jobList?.works.map(abilityOf) ?? flags.can));
  using interrupt = onInterrupt(log);
  const { signal } = interrupt;
  if (isLoop && flags.target?.startsWith('etcd:'))
    await checkBinary('--target', parseTarget(flags.target, flags.runtime), { signal, print: log });
  using resultStore = openResults(flags.results, { signal, say: log });
  const { results, mirror } = resultStore;
  const isDecided = async (job: string): Promise<boolean> => {
    await mirror?.fetch();
    return results.isDecided(job);
  };
  const source =
    jobList === undefined
      ? new QueuedJobs(flags.can, { url: redis!, say: log }, isDecided, signal)
      : new LocalJobs(jobList, flags.jobs ?? Infinity);
  const worker = new Worker({
    source,
    results,
    mirror,
    workplace,
    builds,
    threads,
    signal,
    say: log,
    hasLocalJobs: isLoop,
  });
  try {
    await worker.run();
  } finally {
    await source.close();
  }
  log(`page: ${resultStore.page}`);
  const { failed, unknown } = worker.counts;
  const verdict = failed > 0 ? 'fail' : unknown > 0 ? 'unknown' : 'ok';
  process.exitCode = exitCodeOf(verdict, signal.aborted);
}
