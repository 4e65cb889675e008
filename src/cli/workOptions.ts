/** The options that select jobs, shared by `crucible worker` and `crucible fleet start`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { InvalidArgumentError } from 'commander';
import type { Scenario } from '../../chaos';
import { packageDirectory } from '../../reports';
import { SEEDS_PER_JOB, type JobList, type Work } from './fleet/job';
import type { JobKind } from './fleet/record';
import { positiveInteger, atMost } from './numbers';
import { UsageError } from '../base/runtime/command/usageError';
import { duration } from './units';
import { canonicalTarget } from './verify/targetSpelling';
import { runtimeFlag, type Flags, type OptionsOf } from './flags';

const jobKinds: readonly JobKind[] = ['seeds', 'verify', 'chaos', 'mutants'];
const MINUTES_MAX = 10;

export const workFlags = {
  '--run <kinds>': {
    help:
      `jobs to run in rotation: ${jobKinds.join(', ')}; chaos:kill is one long test, ` +
      'mutants:E7 one mutant',
    parse: parseKinds,
    default: ['seeds'],
  },
  '--target <target>': {
    help: 'store for verify and chaos jobs, as for verify (default: reference)',
    parse: canonicalTarget,
  },
  ...runtimeFlag,
  '--minutes <time>': {
    help: `length of a job, at most ${MINUTES_MAX}m`,
    parse: duration('minutes', { max: MINUTES_MAX }),
    default: 5,
  },
  '--seeds <n>': {
    help: 'seeds per job (default: as many as fit the time)',
    parse: atMost(SEEDS_PER_JOB),
  },
  '--from <n>': { help: 'first seed (default: random)', parse: positiveInteger },
  '--jobs <n>': { help: 'stop after this many jobs (default: no limit)', parse: positiveInteger },
} satisfies Flags;

/** Where a fleet keeps its jobs and its results. */
export const fleetFlags = {
  '--redis <url>': {
    help:
      "the fleet's queue: redis://HOST:PORT, or rediss:// for TLS; " +
      'fleet start and stop need it',
    // The variable keeps a password out of `ps`.
    env: 'CRUCIBLE_REDIS',
  },
  '--results <place>': {
    help:
      'folder or s3://BUCKET/PREFIX for job results and the status page, ' +
      'shared by all workers',
    default: 'reports/fleet',
  },
} satisfies Flags;

/** Builds the job list from the options. */
export function jobListOf(flags: OptionsOf<typeof workFlags>, build: string): JobList {
  const { run, target, runtime, seeds: count, minutes: length, from = drawFirstSeed() } = flags;
  const fields = {
    ...(target !== undefined && { target }),
    ...(runtime === 'container' && { isContained: true }),
  };
  const needsCluster = ({ kind }: Work): boolean => kind === 'verify' || kind === 'chaos';
  return {
    build,
    from,
    minutes: length,
    works: run
      .flatMap(parseJobs)
      .map((work) => (needsCluster(work) ? { ...work, ...fields } : work)),
    ...(count !== undefined && { seeds: count }),
  };
}

/** Number of possible random starts: enough to avoid collisions, yet seeds stay safe integers. */
const RANDOM_STARTS = 2 ** 32;
/** Each pod of a Kubernetes Indexed Job gets seeds for this many jobs, far more than it runs. */
const JOBS_PER_POD = 10_000;

/** Picks the first seed: from the index of a Kubernetes Indexed Job if any, else at random. */
function drawFirstSeed(): number {
  const index = process.env['JOB_COMPLETION_INDEX'];
  const start =
    index === undefined ? Math.floor(Math.random() * RANDOM_STARTS) : Number(index) * JOBS_PER_POD;
  return start * SEEDS_PER_JOB + 1;
}

function parseJobs(text: string): readonly Work[] {
  const [kind, name] = text.split(':') as [JobKind, string?];
  if (name !== undefined) return [{ kind, name }];
  if (kind === 'chaos') {
    // Load the scenarios lazily, because they pull in gRPC and more.
    // oxlint-disable-next-line typescript/no-require-imports
    const { scenarios } = require('../../chaos') as { scenarios: readonly Scenario[] };
    return scenarios.map((scenario) => ({ kind, name: scenario.name }));
  }
  return kind === 'mutants' ? mutantNames().map((id) => ({ kind, name: id })) : [{ kind }];
}

function mutantNames(): readonly string[] {
  const zooDir = join(packageDirectory(), 'properties', 'mutants', 'zoo');
  try {
    return readdirSync(zooDir)
      .filter((name) => name.endsWith('.json'))
      .flatMap((name) => JSON.parse(readFileSync(join(zooDir, name), 'utf8')) as { id: string }[])
      .map(({ id }) => id);
  } catch {
    throw new UsageError('mutants need a clone of raft-crucible: they are not in the package');
  }
}

function parseKinds(text: string): readonly string[] {
  const kinds = text.split(',');
  for (const word of kinds) {
    const [kind, name] = word.split(':');
    const acceptsName = kind === 'chaos' || kind === 'mutants';
    if (!jobKinds.includes(kind as JobKind) || (name !== undefined && !acceptsName)) {
      throw new InvalidArgumentError(`"${word}" is not one of ${jobKinds.join(', ')}, chaos:NAME.`);
    }
  }
  return kinds;
}
