/**
 * Compares one worker with two, on two hosts emulated on this machine. Each host has its own
 * network namespace, hostname and CPU, and reaches Redis in a third namespace over a veth pair.
 *
 * Jobs per minute are only meaningful on a quiet machine. On a busy one, the CPU time per job and
 * the workers' idle time still show whether they slow each other down.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ResultsFolder } from '../src/cli/fleet/worker/resultsFolder';

const JOB_COUNT = 6;
const SEEDS_PER_JOB = 40;
const TICKS_PER_SECOND = 100;

const crucible = [process.execPath, join(__dirname, '..', 'dist', 'src', 'cli', 'main.js')];

const round = (value: number, digits = 2): number => Number(value.toFixed(digits));
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

interface Host {
  /** Command prefix (`nsenter ...`) that runs a program on this emulated host. */
  readonly enter: readonly string[];
  readonly redisUrl: string;
}

export function hostsSkipReason(): string | undefined {
  if (availableParallelism() < 2) return 'needs two CPUs';
  const probe = spawnSync('unshare', ['--net', 'taskset', '1', 'ip', 'link']);
  return probe.status === 0 ? undefined : 'needs root, unshare, taskset and ip';
}

function run([program, ...args]: readonly string[]): void {
  execFileSync(program!, args, { stdio: ['ignore', 'ignore', 'inherit'] });
}

/** Creates namespaces that last as long as this process, which holds the stdin of `cat` open. */
async function createNamespaces(name: string): Promise<{ holder: ChildProcess; enter: string[] }> {
  const script = `hostname ${name} && ip link set lo up && echo && exec cat`;
  const holder = spawn('unshare', ['--net', '--uts', 'sh', '-c', script]);
  await once(holder.stdout, 'data');
  return { holder, enter: ['nsenter', '--target', String(holder.pid), '--net', '--uts'] };
}

/** Returns the CPU time of a process, including the children that it has reaped. */
function cpuSecondsOf({ pid }: ChildProcess): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return sum(fields.slice(11, 15).map(Number)) / TICKS_PER_SECOND;
}

async function stopProcess(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null) return;
  const exited = once(child, 'exit');
  child.kill('SIGINT');
  await exited;
}

/** Runs the jobs with one worker per host. Timing starts after the workers' startup self-tests. */
async function measureWorkers(hosts: readonly Host[], redis: ChildProcess, directory: string) {
  const folder = join(directory, `results-${hosts.length}`);
  const workers = hosts.map(({ enter, redisUrl }) => {
    const [program, ...args] = [...enter, ...crucible, 'worker', '--redis', redisUrl];
    return spawn(program, [...args, '--results', folder], { stdio: ['ignore', 'ignore', 'pipe'] });
  });
  try {
    // A worker's first output is the result of its startup self-test (the canary).
    await Promise.all(workers.map(({ stderr }) => once(stderr, 'data')));
    const cpuSeconds = () => [sum(workers.map(cpuSecondsOf)), cpuSecondsOf(redis)] as const;
    const cpuBefore = cpuSeconds();
    const jobFlags = ['--from', '1', '--seeds', String(SEEDS_PER_JOB), '--jobs', String(JOB_COUNT)];
    run([
      ...hosts[0]!.enter,
      ...crucible,
      'fleet',
      'start',
      '--redis',
      hosts[0]!.redisUrl,
      ...jobFlags,
    ]);
    const startMs = Date.now();
    const results = new ResultsFolder(folder);
    const doneJobs = () => results.allRecords().filter(({ kind }) => kind === 'seeds');
    while (doneJobs().length < JOB_COUNT) {
      if (workers.some(({ exitCode }) => exitCode !== null)) throw new Error('a worker exited');
      await setTimeout(250);
    }
    const cpuAfter = cpuSeconds();
    // Time each worker up to its own last job, since idling at the end would distort the rate.
    const spans = [...new Set(doneJobs().map(({ worker }) => worker))].map((worker) => {
      const own = doneJobs().filter((record) => record.worker === worker);
      const endMs = Math.max(...own.map(({ at }) => Date.parse(at)));
      const firstMs = Math.min(...own.map(({ at, seconds }) => Date.parse(at) - seconds * 1_000));
      const seconds = (endMs - Math.min(startMs, firstMs)) / 1_000;
      return { jobs: own.length, seconds, busySeconds: sum(own.map((span) => span.seconds)) };
    });
    const busyShare =
      sum(spans.map((span) => span.busySeconds)) / sum(spans.map((span) => span.seconds));
    return {
      jobsPerMinute: round(sum(spans.map(({ jobs, seconds }) => (60 * jobs) / seconds))),
      cpuSecondsPerJob: round((cpuAfter[0] - cpuBefore[0]) / JOB_COUNT),
      redisMsPerJob: Math.round((1_000 * (cpuAfter[1] - cpuBefore[1])) / JOB_COUNT),
      idlePercent: round(100 * (1 - busyShare), 1),
    };
  } finally {
    await Promise.all(workers.map(stopProcess));
  }
}

export async function measureHosts(directory: string): Promise<object> {
  const hub = await createNamespaces('redis');
  const holders = [hub.holder];
  mkdirSync(join(directory, 'hub'));
  const settings = [
    '--dir',
    join(directory, 'hub'),
    '--appendonly',
    'yes',
    '--protected-mode',
    'no',
  ];
  const redis = spawn('nsenter', [...hub.enter.slice(1), 'redis-server', ...settings], {
    stdio: 'ignore',
  });
  try {
    const hosts: Host[] = [];
    for (const n of [0, 1]) {
      const { holder, enter } = await createNamespaces(`host${n}`);
      holders.push(holder);
      const linkUpCommand = (device: string, hostPart: number): string =>
        `ip address add 10.0.${n}.${hostPart}/24 dev ${device} && ip link set ${device} up`;
      const link = `ip link add to${n} type veth peer name eth0 netns ${holder.pid}`;
      run([...hub.enter, 'sh', '-c', `${link} && ${linkUpCommand(`to${n}`, 1)}`]);
      run([...enter, 'sh', '-c', linkUpCommand('eth0', 2)]);
      const hostDirectory = join(directory, `host${n}`);
      mkdirSync(hostDirectory);
      const isolation = ['taskset', '--cpu-list', String(n), 'env', `TMPDIR=${hostDirectory}`];
      hosts.push({ enter: [...enter, ...isolation], redisUrl: `redis://10.0.${n}.1:6379` });
    }
    while (spawnSync('nsenter', [...hub.enter.slice(1), 'redis-cli', 'ping']).status !== 0) {
      if (redis.exitCode !== null) throw new Error('redis-server exited');
      await setTimeout(50);
    }
    const one = await measureWorkers(hosts.slice(0, 1), redis, directory);
    const two = await measureWorkers(hosts, redis, directory);
    const perCpuSecond = (run: typeof one): number =>
      (100 - run.idlePercent) / run.cpuSecondsPerJob;
    return {
      jobs: JOB_COUNT,
      seedsEach: SEEDS_PER_JOB,
      one,
      two,
      timesAsMany: round(two.jobsPerMinute / one.jobsPerMinute),
      byProcessorTime: round((2 * perCpuSecond(two)) / perCpuSecond(one)),
    };
  } finally {
    await stopProcess(redis);
    for (const holder of holders) holder.stdin!.end();
  }
}
