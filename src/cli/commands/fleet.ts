/** `crucible fleet start|status|stop`: controls the workers that share a Redis queue. */
import type { Command } from 'commander';
import type { FailureGroup } from '../fleet/failures';
import { abilities } from '../fleet/job';
import type { JobOrder } from '../fleet/order';
import { describeTotals } from '../fleet/page';
import { isRed, isSilent, type Summary } from '../fleet/summary';
import { ownBuild } from '../fleet/worker/builds';
import { readSummary } from '../fleet/worker/openResults';
import { FleetQueues } from '../fleet/worker/queue';
import { requireTrusted } from '../fleet/worker/redisTls';
import { jobListOf, fleetFlags, workFlags } from '../workOptions';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { examples } from '../help/layout';
import { duration } from '../units';
import { UsageError } from '../../base/runtime/command/usageError';
import { type Flags, jsonFlag, newCommand, type OptionsOf } from '../flags';

const stopFlags = {
  '--redis <url>': { ...fleetFlags['--redis <url>'], isRequired: true },
} satisfies Flags;
const statusFlags = { ...fleetFlags, ...jsonFlag };
const startFlags = {
  ...workFlags,
  ...stopFlags,
  '--build <name>': 'the build to test (default: this one)',
  '--hours <time>': { help: 'stop after this time (default: no limit)', parse: duration('hours') },
} satisfies Flags;

const examplesHelp = examples(
  ['On each machine', 'crucible worker --redis redis://10.0.0.1:6379 --results /mnt/fleet'],
  [
    'From anywhere',
    'crucible fleet start --redis redis://10.0.0.1:6379 --hours 72',
    'crucible fleet status --redis redis://10.0.0.1:6379 --results /mnt/fleet',
  ],
);

export function fleetCommand(): Command {
  const start = newCommand('start', startFlags)
    .description('queue jobs for the workers')
    .action(startFleet);
  const status = newCommand('status', statusFlags)
    .description('show failures and worker activity; exit with code 1 if attention is needed')
    .action(showStatus);
  const stop = newCommand('stop', stopFlags)
    .description('cancel the queued jobs; running jobs finish')
    .action(({ redis }: OptionsOf<typeof stopFlags>) => withQueues(redis, (all) => all.stop()));
  return newCommand('fleet', {}, [examplesHelp])
    .addCommand(start)
    .addCommand(status)
    .addCommand(stop);
}

async function withQueues<T>(url: string, action: (queues: FleetQueues) => Promise<T>): Promise<T> {
  await requireTrusted(url);
  const log = (line: string): void => void process.stderr.write(`${line}\n`);
  const queues = new FleetQueues(abilities, { url, say: log, failsFast: true });
  try {
    return await action(queues);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`cannot reach the queue: ${(error as Error).message}`);
  } finally {
    await queues.close();
  }
}

async function startFleet(flags: OptionsOf<typeof startFlags>): Promise<void> {
  const { build = ownBuild(), hours, jobs } = flags;
  const list = jobListOf(flags, build);
  const until = hours && new Date(Date.now() + hours * 3_600_000).toISOString();
  const order: JobOrder = { list, ...(jobs && { jobs }), ...(until && { until }) };
  const state = await withQueues(flags.redis, (queues) => queues.start(order));
  process.stdout.write(`${state} on build ${build}, starting at seed ${list.from}\n`);
}

async function showStatus({ redis, results, json }: OptionsOf<typeof statusFlags>): Promise<void> {
  const summary = await readSummary(results);
  const queues = redis === undefined ? {} : await withQueues(redis, (all) => all.counts());
  if (json === true) process.stdout.write(`${JSON.stringify({ ...summary, queues })}\n`);
  else process.stdout.write(`${[...statusLines(summary), ...queueLines(queues)].join('\n')}\n`);
  process.exitCode = isRed(summary) ? exitCodes.violated : exitCodes.ok;
}

function statusLines(summary: Summary): readonly string[] {
  const { at, canary, failures, workers } = summary;
  const failureLines = failures.map(({ firstAt, promise, target, known, repeat, ...counts }) => {
    const tag = known === undefined ? '' : ` (${known})`;
    return `  ${firstAt.slice(0, 16)} ${promise} on ${target}, ${timesOf(counts)}${tag}: ${repeat}`;
  });
  const activity = workers.map((worker) => {
    const state = isSilent(worker, at) ? `silent since ${worker.at}` : (worker.job ?? 'idle');
    return `  ${worker.worker}: ${state}`;
  });
  return [
    ...describeTotals(summary),
    `canary: ${canary.state}${canary.host === undefined ? '' : ` on ${canary.host}`}`,
    `failures: ${failures.length}`,
    ...failureLines,
    `workers: ${workers.length}`,
    ...activity,
  ];
}

function timesOf({ times, repeated }: Pick<FailureGroup, 'times' | 'repeated'>): string {
  const timesText = times === 1 ? 'once' : `${times} times`;
  return repeated === 0 ? timesText : `${timesText} and ${repeated} on retry`;
}

function queueLines(queues: Awaited<ReturnType<FleetQueues['counts']>>): readonly string[] {
  return Object.entries(queues).map(([ability, counts]) => {
    const parts = Object.entries(counts).map(([name, count]) => `${count} ${name}`);
    return `queue ${ability}: ${parts.join(', ')}`;
  });
}
