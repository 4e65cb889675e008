/**
 * The stored result of a job: one line of NDJSON, written by the worker that ran it.
 *
 * A job can run twice if its worker was presumed dead. Its records are merged in any order and any
 * number of times, so that no failure is lost and no seed counts twice.
 */
import type { RootCause } from '../../../reports/verdict/diagnose';

/** A job's verdict; `unknown` if it was killed, ran out of time or memory, or was inconclusive. */
export type JobVerdict = 'passed' | 'failed' | 'unknown';

export interface JobRecord {
  /** Id of the job. */
  readonly job: string;
  readonly build: string;
  readonly kind: JobKind;
  readonly name?: string;
  /** Whether the job was a rerun of a failure that another job had found. */
  readonly isAgain?: true;
  /** What was tested: `simulator`, or a store such as `etcd 3.5.9`. */
  readonly target: string;
  readonly verdict: JobVerdict;
  /** Why the verdict is `unknown`. */
  readonly reason?: string;
  readonly worker: string;
  readonly host: string;
  /** When the job ended, in ISO 8601 (UTC). */
  readonly at: string;
  readonly seconds: number;
  readonly seeds?: number;
  readonly simulatedSeconds?: number;
  readonly measures?: Measures;
  readonly failures?: readonly FoundFailure[];
}

/** Measurements from a run on a real cluster, for its scenario's trend. */
export interface Measures {
  /** Peak memory of any member. */
  readonly memoryMiB?: number;
  /** The longest time without a successful operation. */
  readonly pauseSeconds?: number;
  readonly operationsPerSecond?: number;
}

/** The part of a finding that the `size` and `allocations` of known.yaml limit. */
export type MeasuredFinding = Pick<RootCause['finding'], 'signature' | 'size' | 'leak'>;

export interface FoundFailure {
  /** Id of the invariant or check that failed. */
  readonly promise: string;
  readonly title: string;
  /** Signatures that known.yaml matches, for real clusters only. Absent in old records. */
  readonly signatures?: readonly string[];
  /** Its leaks and its unbounded memory, if it has any. Absent in old records. */
  readonly measured?: readonly MeasuredFinding[];
  /** The kinds of faults and operations in the shrunk plan; absent if it was not shrunk. */
  readonly traits?: readonly string[];
  /** Number of the job's seeds that failed this way. */
  readonly times: number;
  /** The first failing seed. */
  readonly seed: string;
  /** The command that reproduces the failure. */
  readonly repeat: string;
  /** Directory with the failed run's files, relative to the results folder. */
  readonly run?: string;
  readonly bytes?: number;
  /** The first build with this failure, if builds were bisected. */
  readonly since?: string;
}

const verdictWeights: Readonly<Record<JobVerdict, number>> = { failed: 2, passed: 1, unknown: 0 };

/** Picks one of a job's two records: failed over passed over unknown, and then the earlier. */
export function mergeRecords(a: JobRecord, b: JobRecord): JobRecord {
  const difference = verdictWeights[b.verdict] - verdictWeights[a.verdict];
  if (difference !== 0) return difference > 0 ? b : a;
  const keyOf = ({ at, worker }: JobRecord): string => `${at} ${worker}`;
  return keyOf(b) < keyOf(a) ? b : a;
}

/** Parses the records of a file, skipping lines that a killed worker left half written. */
export function parseRecords(text: string): readonly JobRecord[] {
  return text.split('\n').flatMap((line) => {
    const value = parseLine<JobRecord | null>(line);
    const isComplete = typeof value?.job === 'string' && typeof value.at === 'string';
    return isComplete && value.verdict in verdictWeights ? [value] : [];
  });
}

/** A set of records, merged to one per job. */
export class JobRecords {
  private readonly byJob = new Map<string, JobRecord>();

  add(record: JobRecord): void {
    const existing = this.byJob.get(record.job);
    this.byJob.set(record.job, existing === undefined ? record : mergeRecords(existing, record));
  }

  isDecided(job: string): boolean {
    const verdict = this.byJob.get(job)?.verdict;
    return verdict !== undefined && verdict !== 'unknown';
  }

  /** Returns all records, sorted by end time. */
  all(): readonly JobRecord[] {
    const isBefore = (a: JobRecord, b: JobRecord): boolean =>
      a.at < b.at || (a.at === b.at && a.job < b.job);
    return [...this.byJob.values()].sort((a, b) => (isBefore(a, b) ? -1 : 1));
  }
}

/** A `canary` job plants a known bug as a self-test. `bisect` finds a failure's first build. */
export type JobKind = 'seeds' | 'verify' | 'chaos' | 'mutants' | 'canary' | 'bisect';

/** Parses a line as JSON; undefined if it is not JSON. */
export function parseLine<T>(line: string): T | undefined {
  try {
    return JSON.parse(line) as T;
  } catch {
    return undefined;
  }
}
