/**
 * A job is a fleet's unit of work: one `crucible` command that runs for a few minutes.
 *
 * Its id consists of everything that determines its result: build, command and first seed. So a job
 * that runs twice counts only once. The jobs of a list never share a seed.
 */
import type { FoundFailure, JobKind } from './record';

/** What a job can require of a worker, such as containers or root. Each has its own queue. */
export const abilities = ['seeds', 'processes', 'containers', 'root'] as const;
export type Ability = (typeof abilities)[number];

/** What a job runs, independent of the seed. */
export interface Work {
  readonly kind: JobKind;
  /** The scenario for `chaos`, the mutant for `mutants`, or the host for `canary`. */
  readonly name?: string;
  /** The target store, for `verify` and `chaos`. Default: the reference store. */
  readonly target?: string;
  /** Whether members run in containers, for `verify` and `chaos`. */
  readonly isContained?: boolean;
}

export interface Job extends Work {
  /** The commit or version that is tested. */
  readonly build: string;
  /** The job's first seed. For a self-test (`canary`) job, this is the current hour. */
  readonly from: number;
  /** Maximum number of seeds. Default: as many as fit into the time. */
  readonly seeds?: number;
  readonly minutes: number;
  /** Set if the job is a rerun: the host where it failed, so that a different host runs it. */
  readonly againOf?: string;
  /** For a `bisect` job: the failure to replay, with the path of its stored plan. */
  readonly failure?: FoundFailure;
}

/** Describes an endless sequence of jobs, from which `jobAt` computes the n-th job. */
export interface JobList {
  readonly build: string;
  readonly works: readonly Work[];
  readonly from: number;
  readonly seeds?: number;
  readonly minutes: number;
}

/** Size of a job's seed range: more than any machine simulates in ten minutes. */
export const SEEDS_PER_JOB = 1_000_000;

export function jobAt({ build, works, from, seeds, minutes }: JobList, n: number): Job {
  const work = works[n % works.length]!;
  const firstSeed = from + n * (seeds ?? SEEDS_PER_JOB);
  return { build, ...work, from: firstSeed, ...(seeds !== undefined && { seeds }), minutes };
}

export function jobId(job: Job): string {
  const { build, kind, name, target, isContained, from, seeds, againOf, failure } = job;
  const targetLabel = isContained === true ? `${target ?? 'reference'} in containers` : target;
  const hasRange = kind === 'seeds' && seeds !== undefined;
  const parts = [
    build,
    kind,
    name,
    targetLabel,
    failure?.promise,
    hasRange ? `${from}-${from + seeds - 1}` : String(from),
    againOf === undefined ? undefined : 'again',
  ];
  return parts.filter((part) => part !== undefined).join('/');
}

/** Sanitizes a job id for use as a file name or queue id. */
export function fileNameOf(id: string): string {
  return id.replaceAll(/[^\w.+-]+/g, '_');
}

/** Scenarios with disk faults, which need root. */
const rootScenarios: readonly string[] = ['power', 'disk'];

export function abilityOf({ kind, name = '', target = '', isContained }: Work): Ability {
  if (kind !== 'verify' && kind !== 'chaos') return 'seeds';
  if (isContained === true || target.startsWith('image:')) return 'containers';
  return rootScenarios.includes(name) ? 'root' : 'processes';
}

/** Whether a worker needs the machine to itself, because its jobs measure time and memory. */
export function needsMachine(abilities: readonly Ability[]): boolean {
  return abilities.some((ability) => ability !== 'seeds');
}

/** Time limit for shrinking a failure. A rerun of the failure gets the longer limit below. */
const SHRINK_SECONDS = 20;
const SHRINK_RERUN_SECONDS = 120;
const CANARY_SEEDS = 20;

/**
 * Returns a job's `crucible` arguments; empty for `bisect`, which runs many short commands.
 * @param threads simulator threads. A self-test job uses one, as its bug is patched into only one.
 */
export function jobArguments(job: Job, out: string, threads: number): readonly string[] {
  const { kind, name, target, isContained, from, seeds = SEEDS_PER_JOB, minutes, againOf } = job;
  const command = (
    words: readonly string[],
    flags: Record<string, string | number | undefined>,
  ) => {
    const given = Object.entries({ ...flags, minutes, out }).filter(
      ([, value]) => value !== undefined,
    );
    return [...words, ...given.flatMap(([flag, value]) => [`--${flag}`, String(value)]), '--json'];
  };
  const simulate = (count: number, workers: number, shrinkSeconds: number): readonly string[] =>
    command(['simulate'], { from, seeds: count, workers, 'shrink-seconds': shrinkSeconds });
  const cluster = { seed: from, target, runtime: isContained ? 'container' : undefined };
  switch (kind) {
    case 'seeds':
      return againOf === undefined
        ? simulate(seeds, threads, SHRINK_SECONDS)
        : simulate(1, 1, SHRINK_RERUN_SECONDS);
    case 'canary':
      return simulate(CANARY_SEEDS, 1, 1);
    case 'verify':
      return command(['verify'], cluster);
    case 'chaos':
      return command(['chaos', name ?? '--all'], cluster);
    case 'mutants':
      return ['mutants', '--only', name ?? '', '--workers', String(threads), '--json'];
    case 'bisect':
      return [];
  }
}

/** Time limit after which a job is killed, because it hangs or the machine is far too slow. */
export function secondsMax({ kind, minutes }: Job): number {
  // Allow for work beyond `minutes`: checking, cleaning up and shrinking.
  const overheadSeconds = kind === 'verify' || kind === 'mutants' ? 300 : 180;
  return minutes * 60 * 1.5 + overheadSeconds;
}
