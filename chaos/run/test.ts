/** A test is a value without state, so it can run any number of times, on any build. */
import {
  requireEvidence,
  type CheckResult,
  type PropertyResult,
  type RunReport,
  type TargetReport,
} from '../../reports';
import type { EarlierDefects } from '../plans/triage/earlier';
import type { Machine } from '../time/machine';
import type { ChaosResult } from '../stage/options';
import type { ProfileName } from '../stage/workloads/profile';
import type { Job, Slot } from '../time/schedule/job';
import { Scheduler } from '../time/schedule/scheduler';
import type { Validated } from '../suites/table/results';
import type { Build } from './build';

export interface Test {
  /** Tests with one name share their reruns. */
  readonly name: string;
  /** How many reruns of tests of its size a comparison makes at once. Default 1. */
  readonly rerunsAtOnce?: number;
  /** Queues its jobs. The returned function gives the outcome once the scheduler has ended. */
  queue(session: Session): () => Outcome | Promise<Outcome>;
}

export interface Outcome extends Partial<Pick<RunReport, 'notes' | 'faults'>> {
  /** The checks that have their final ids. */
  readonly checks?: readonly CheckResult[];
  /** The runs whose histories go into the report, with their checks. */
  readonly runs?: readonly ChaosResult[];
  /** Notes that even a short list of findings shows, unlike those on the work. */
  readonly warnings?: readonly string[];
  readonly validated?: Validated;
  /** What kept a workload from running. */
  readonly error?: Error;
  /** Whether the endpoints of a live cluster did not respond. */
  readonly isUnreachable?: boolean;
  /** Returns the smallest test that can give one of these results again. Default: this one. */
  readonly again?: (result: PropertyResult) => Test;
}

/** The result of a check, with the test that repeats it. */
export interface Repeatable extends PropertyResult {
  readonly test: Test;
  /** Whether known.yaml names it. That only spares work: `decide` excuses failures. */
  readonly isAccepted?: boolean;
}

export interface Progress {
  /** Replaces the status, which may have a line for each part. */
  readonly update: (text: string, parts?: readonly string[]) => void;
  /** Prints a permanent line. */
  readonly line: (text: string) => void;
}

/** What all tests of a run get, whatever their kind. */
export interface Settings {
  readonly seed: string;
  readonly profile: ProfileName;
  /** The number of members that the user chose. */
  readonly memberCount?: number | undefined;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly earlier?: EarlierDefects | undefined;
  readonly onTarget?: ((target: TargetReport) => void) | undefined;
}

export interface SessionOptions {
  readonly build: Build;
  /** The build with which it is compared. Default none. */
  readonly other?: Build | undefined;
  /** The conformance table, if a comparison has made it already. */
  readonly table?: Validated | undefined;
  readonly settings: Settings;
  /** The time from now until the tests must have ended. Default: no deadline. */
  readonly deadlineSeconds?: number | undefined;
  /** How much of that time later work has claimed so far. Default: none. */
  readonly claimedSeconds?: () => number;
  /** How much longer the tests that a pass needs may go on. Default: no longer. */
  readonly overtimeSeconds?: () => number;
  readonly progress: Progress;
  /** Gets results as soon as they are known. It may return a promise for the work they cause. */
  readonly announce?: (test: string, results: readonly Repeatable[]) => unknown;
  /** Whether known.yaml names a finding of the table. Absent unless the file has entries. */
  readonly isAccepted?: ((signature: string) => boolean) | undefined;
  /** Whether findings are sure to fail the run, so that their scripts are needed. Default false. */
  readonly runsScripts?: boolean;
  readonly machine: Machine;
}

/** One execution of some tests on one build. */
export interface Session extends SessionOptions {
  readonly scheduler: Scheduler;
  /** The job of each test that has only one, and its outcome once it has ended, by name. */
  readonly jobs: Map<string, Job>;
  readonly outcomes: Map<string, Outcome>;
  /** The conditions that have failed a basic situation. */
  readonly broken: Set<string>;
}

export interface Schedule {
  readonly tests: readonly Test[];
  /** Returns the order of the first slices, if the run is breadth first. Default: it is not. */
  readonly partsWithin?: (deadlineSeconds: number | undefined) => readonly string[] | undefined;
  /** The time in which all failures are shrunk, without a deadline. Default: the worst get more. */
  readonly shrinkSeconds?: number;
  /** Whether the tests run one at a time, and each prints its own result. Default false. */
  readonly isSerial?: boolean;
}

export interface Tested extends Outcome {
  readonly name: string;
  readonly results: readonly Repeatable[];
}

export const silence: Progress = { update: () => undefined, line: () => undefined };

/** The group of short tests has the id `situations`, which says nothing to a new user. */
function withGroupLabel(line: string): string {
  return line.replace(/^situations:/, 'short tests:');
}

/** After an interrupt or at the deadline, the outcomes have the results so far. */
export async function runTests(
  { tests, partsWithin, shrinkSeconds, isSerial = false }: Schedule,
  options: SessionOptions,
): Promise<readonly Tested[]> {
  const { build, settings, deadlineSeconds, progress, machine } = options;
  const scheduler = new Scheduler({
    deadlineSeconds,
    claimedSeconds: options.claimedSeconds,
    overtimeSeconds: options.overtimeSeconds,
    parts: partsWithin?.(deadlineSeconds),
    shrinkSeconds,
    isSerial: isSerial || build.choice.kind === 'endpoints',
    signal: settings.signal,
    machine,
    onProgress: (text, parts) => progress.update(text, parts.map(withGroupLabel)),
    onPartEnd: (part, seconds) => {
      if (!isSerial) progress.line(withGroupLabel(`${part}: done at ${Math.round(seconds)} s`));
    },
  });
  const session: Session = {
    ...options,
    scheduler,
    jobs: new Map(),
    outcomes: new Map(),
    broken: new Set(),
  };
  const queued = tests.map((test) => ({ test, outcome: test.queue(session) }));
  await scheduler.run();
  return Promise.all(queued.map(async ({ test, outcome }) => tested(test, await outcome())));
}

export function tested(test: Test, outcome: Outcome): Tested {
  const { runs = [], again = () => test } = outcome;
  const checks = requireEvidence(outcome.checks ?? []);
  const ofRuns = runs.flatMap(({ name, properties }) =>
    properties.map((one) => ({ ...one, promise: `${name}/${one.promise ?? one.id}` })),
  );
  const results = [...checks, ...ofRuns].map((one) => ({ ...one, test: again(one) }));
  return { ...outcome, name: test.name, checks, results };
}

interface SingleJob extends Omit<Test, 'queue'> {
  /** Says how its job differs from a generated one that is the first slice of its own part. */
  job(session: Session): Partial<Job> & Pick<Job, 'seconds'>;
  /** Returns undefined if the test has not run after all. */
  run(
    session: Session,
    slot: Slot,
    announce: (soFar: Outcome) => unknown,
  ): Promise<Outcome | undefined>;
  /** Default: a test that never ran has no result. */
  leftOut?(session: Session): Outcome;
}

export function singleJobTest(definition: SingleJob): Test {
  const { name } = definition;
  const queue: Test['queue'] = (session) => {
    const announce = (outcome: Outcome): unknown =>
      session.announce?.(name, tested(test, outcome).results);
    const run = async (slot: Slot): Promise<void> => {
      const outcome = await definition.run(session, slot, announce);
      if (outcome === undefined) return;
      session.outcomes.set(name, outcome);
      announce(outcome);
    };
    const usual = { name, kind: 'generated', part: name, isFirstSlice: true, run } as const;
    const job = { ...usual, ...definition.job(session) };
    session.jobs.set(name, job);
    session.scheduler.add(job);
    return () => session.outcomes.get(name) ?? definition.leftOut?.(session) ?? {};
  };
  const test = { ...definition, queue };
  return test;
}

/** Returns a test that only says why it does not run. */
export function skippedTest(name: string, ...checks: readonly CheckResult[]): Test {
  return { name, queue: () => () => ({ checks }) };
}
