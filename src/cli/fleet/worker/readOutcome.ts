/**
 * Derives a job's outcome from its command's exit status, output and files.
 *
 * A command that was killed or left no result is inconclusive, since running out of memory is not a
 * store bug. Failures that it had already found still count.
 */
import { readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { readRun, type RunReport } from '../../../../reports';
import { separateCauses, type RootCause } from '../../../../reports/verdict/diagnose';
import { namesOf } from '../../../../reports/verdict/known/knownFailures';
import type { Job } from '../job';
import {
  type FoundFailure,
  type JobRecord,
  type MeasuredFinding,
  type Measures,
  parseLine,
} from '../record';
import { exitCodes } from '../../../base/runtime/command/exitCodes';
import { loadFailure } from '../../../simulator/sweep/failure';
import type { CommandResult } from './runCommand';
import { peakMemoryMiB } from '../../../../reports/result/runReport';

export type JobOutcome = Pick<
  JobRecord,
  'verdict' | 'reason' | 'target' | 'seeds' | 'simulatedSeconds' | 'measures' | 'failures'
>;

/** A line of `crucible simulate --json`: the result of one seed, or the summary. */
interface SimulatedLine {
  readonly summary?: true;
  readonly seed?: string;
  readonly seeds?: number;
  readonly simulatedMs?: number;
  readonly failed?: readonly string[];
  readonly replays?: readonly string[];
  readonly violation?: { readonly invariant: string; readonly sentence: string };
}

/** Returns a job's outcome from its command's result and the files that it wrote to `directory`. */
export async function readOutcome(
  job: Job,
  result: CommandResult,
  directory: string,
): Promise<JobOutcome> {
  if (job.kind === 'verify' || job.kind === 'chaos') return clusterOutcome(job, result, directory);
  if (job.kind === 'mutants') return mutantsOutcome(result);
  return simulationOutcome(job, result, directory);
}

function simulationOutcome(job: Job, result: CommandResult, directory: string): JobOutcome {
  const target = 'simulator';
  const lines = result.lines.flatMap((line) => parseLine<SimulatedLine>(line) ?? []);
  const summary = lines.find((line) => line.summary === true);
  if (summary === undefined) return { target, ...inconclusive(result) };
  const { seeds = 0, simulatedMs = 0, failed = [], replays = [] } = summary;
  const hasFailed = failed.length > 0;
  if (job.kind === 'canary') {
    const reason = `the planted self-test bug was not found in ${seeds} seeds`;
    return hasFailed ? { target, verdict: 'passed' } : { target, verdict: 'failed', reason };
  }
  const totals = { target, seeds, simulatedSeconds: Math.round(simulatedMs / 1_000) };
  if (!hasFailed) return { ...totals, ...withoutFailures(result) };
  const replayed = replays.map((path) => failureFromReplay(path, directory));
  const unshrunk = lines.filter(
    (line) => line.violation !== undefined && !replayed.some(({ seed }) => seed === line.seed),
  );
  return { ...totals, verdict: 'failed', failures: [...replayed, ...countByInvariant(unshrunk)] };
}

function withoutFailures(result: CommandResult): Pick<JobOutcome, 'verdict' | 'reason'> {
  return result.code === exitCodes.ok ? { verdict: 'passed' } : inconclusive(result);
}

function repeatSeed(seed: string): string {
  return `crucible simulate --seed ${seed}`;
}

function failureFromReplay(path: string, directory: string): FoundFailure {
  const { plan, violation } = loadFailure(path);
  const faults = plan.faults.map((fault) =>
    fault.kind === 'hunt' ? `${fault.action} as ${fault.moment}` : fault.kind,
  );
  const traits = [...faults, ...plan.operations.map(({ kind }) => kind)];
  return {
    promise: violation.invariant,
    title: violation.sentence,
    traits: [...new Set(traits)].sort(),
    times: 1,
    seed: plan.seed,
    repeat: repeatSeed(plan.seed),
    run: relative(directory, dirname(path)),
  };
}

/** Counts the failures that were not shrunk, by invariant, keeping the first seed of each. */
function countByInvariant(lines: readonly SimulatedLine[]): readonly FoundFailure[] {
  return [...Map.groupBy(lines, ({ violation }) => violation!.invariant)].map(([promise, all]) => {
    const { seed = '', violation } = all[0]!;
    const title = violation!.sentence;
    return { promise, title, seed, repeat: repeatSeed(seed), times: all.length };
  });
}

async function clusterOutcome(
  job: Job,
  result: CommandResult,
  directory: string,
): Promise<JobOutcome> {
  const run = readdirSync(directory).find((name) => /^\d{4}-/.test(name));
  // The command may have been killed before it could write its report.
  const report = run ? await readRun(join(directory, run)).catch(() => undefined) : undefined;
  if (report === undefined) return { target: job.target ?? 'reference', ...inconclusive(result) };
  const { name, version } = report.target;
  const target = [name, version].filter(Boolean).join(' ');
  const totals = { target, measures: measure(report) };
  // A report also joins findings by a guess, by which the entry for one would accept the others.
  const findings = separateCauses(report).flatMap((cause) => [
    cause,
    ...crashesCausedBy(cause, report),
  ]);
  if (findings.length === 0) return { ...totals, ...withoutFailures(result) };
  const traits = report.faults.filter(({ count }) => count > 0).map((fault) => fault.name);
  const failures = findings.map((cause): FoundFailure => {
    const { id: promise, counterexample } = cause.witness;
    const origin = {
      seed: report.seed,
      repeat: counterexample?.replay ?? report.command,
      run: run!,
    };
    const measured = measuredFindingsOf(cause);
    const defect = { signatures: namesOf(cause), ...(measured.length > 0 && { measured }) };
    return { promise, title: cause.title, ...defect, traits, times: 1, ...origin };
  });
  return { ...totals, verdict: 'failed', failures };
}

function measuredFindingsOf({ properties }: RootCause): readonly MeasuredFinding[] {
  return properties.flatMap(({ finding }) => {
    if (finding?.size === undefined) return [];
    const { signature, size, leak } = finding;
    return { signature, size, ...(leak && { leak }) };
  });
}

/** Returns the crashes that a finding caused, since each needs its own entry in known.yaml. */
function crashesCausedBy({ symptoms }: RootCause, report: RunReport): readonly RootCause[] {
  const crashes = symptoms.filter(({ finding }) => finding?.crash);
  return separateCauses({ ...report, properties: crashes });
}

const NANOSECONDS = 1e9;

export function measure({ series, histories }: RunReport): Measures {
  const memory = peakMemoryMiB(series);
  const endTimes = histories.map(({ history }) =>
    history.operations
      .filter(({ outcome }) => outcome === 'ok')
      .map((operation) => operation.return / NANOSECONDS)
      .sort((a, b) => a - b),
  );
  const pauses = endTimes.flatMap((times) => times.slice(1).map((end, i) => end - times[i]!));
  const seconds = pauses.reduce((sum, pause) => sum + pause, 0);
  const max = (values: readonly number[]): number => values.reduce((a, b) => Math.max(a, b), 0);
  return {
    ...(memory > 0 && { memoryMiB: Math.round(memory) }),
    ...(seconds > 0 && {
      pauseSeconds: Number(max(pauses).toFixed(2)),
      operationsPerSecond: Math.round(pauses.length / seconds),
    }),
  };
}

/** One mutant's result from `crucible mutants --json`. */
interface MutantLine {
  readonly id?: string;
  readonly title?: string;
  readonly outcome?: string;
}

function mutantsOutcome(result: CommandResult): JobOutcome {
  const target = 'reference';
  // Exit code 0 means that every mutant was caught, except those that are expected to survive.
  if (result.code === exitCodes.ok) return { target, verdict: 'passed' };
  const scores = result.lines.flatMap((line) => parseLine<MutantLine>(line) ?? []);
  const survivors = scores.filter(({ outcome }) => outcome === 'survived');
  if (survivors.length === 0) return { target, ...inconclusive(result) };
  const failures = survivors.map(({ id = '', title = '' }) => ({
    promise: `mutant ${id}`,
    title: `The checks catch: ${title}`,
    times: 1,
    seed: '1',
    repeat: `crucible mutants --only ${id} --verbose`,
  }));
  return { target, verdict: 'failed', failures };
}

/** Builds an inconclusive outcome, with a reason that is stable across runs. */
function inconclusive({
  code,
  killedBy,
  stoppedFor,
  stderr,
}: CommandResult): Pick<JobOutcome, 'verdict' | 'reason'> {
  const unknown = (reason: string) => ({ verdict: 'unknown', reason }) as const;
  if (stoppedFor === 'time') return unknown('timed out');
  if (stoppedFor === 'stop') return unknown('the worker was stopped');
  if (killedBy === 'SIGABRT' || /heap out of memory/.test(stderr)) return unknown('out of memory');
  if (killedBy !== null) return unknown(`killed by ${killedBy}, perhaps out of memory`);
  if (code === exitCodes.undecided) return unknown('inconclusive');
  const lines = stderr.split('\n');
  const errorLine = lines.find((line) => /^\w*error: /i.test(line)) ?? lines.at(-1)!;
  return unknown(`exited with code ${code}: ${errorLine.slice(0, 200)}`);
}
