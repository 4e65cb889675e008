/**
 * A run whose documents are there from its first moment, whatever becomes of it.
 *
 * Invariants: `latest` is this run from the start on; until the run ends its documents say that it
 * has not finished, so a run that was killed says so too; a start that failed and a disk that fills
 * up end in documents with the reason. For that some space on the disk is held back.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { reportOfNothing } from '../../chaos';
import { writeReports, type KnownFailure, type RunReport } from '../../reports';
import { announce, type Announcements } from './announce';
import { makeRunDirectory, markKnown } from './runOutput';
import type { Shard } from './shard';

export interface RunPlan {
  readonly title: string;
  readonly command: string;
  readonly seed: string;
  /** Kind of the target, for documents of a run that never came to know more. */
  readonly target: string;
  readonly runsDirectory: string;
  /** Which part of a job it is. Default all of it. */
  readonly shard?: Shard | undefined;
  /** Where the result is sent, however the run ended. Default: nowhere. */
  readonly announcements?: Announcements | undefined;
  /** Failures that are expected. Default none. */
  readonly known?: readonly KnownFailure[] | undefined;
  /** For tests. */
  readonly write?: typeof writeReports;
}

export interface KeptRun {
  readonly report: RunReport;
  readonly directory: string;
}

/** Enough for the documents of a run without its histories. */
const reserveBytes = 2 * 2 ** 20;
const reserveName = '.reserve';

function isDiskFull(error: unknown): boolean {
  const { code, cause } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT' || (cause !== undefined && isDiskFull(cause));
}

function incomplete(plan: RunPlan, reason: string): RunReport {
  return {
    ...reportOfNothing(plan, plan.target, 'not started'),
    properties: [
      { id: 'completed', title: 'The run completes', verdict: 'unknown', evidence: {}, reason },
    ],
  };
}

/** Writes the last documents; on a full disk those parts of them that are small. */
function writeLast(report: RunReport, directory: string, write: typeof writeReports): RunReport {
  try {
    write(report, directory, { amongRuns: true });
    return report;
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    rmSync(join(directory, reserveName), { force: true });
    const note = `the disk is full (${(error as Error).message}): charts and series are left out`;
    const small = { ...report, histories: [], series: [], notes: [...report.notes, note] };
    write(small, directory, { amongRuns: true });
    return small;
  } finally {
    rmSync(join(directory, reserveName), { force: true });
  }
}

/**
 * Carries out a run and writes its documents, with the seed, the times and what else the plan says.
 * @throws what the run throws, once the documents say so; a full disk is a result, not an error.
 */
export async function keepRun(
  plan: RunPlan,
  run: (directory: string) => Promise<RunReport>,
): Promise<KeptRun> {
  const { seed, shard, announcements = {}, write = writeReports } = plan;
  const { name: clusterName } = announcements;
  const startedAt = new Date();
  const startedMs = performance.now();
  const stamped = (report: RunReport): RunReport => ({
    ...report,
    seed,
    startedAt: startedAt.toISOString(),
    seconds: (performance.now() - startedMs) / 1_000,
    target: { ...report.target, ...(clusterName !== undefined && { clusterName }) },
    ...(shard && { shard }),
  });
  const directory = makeRunDirectory(plan.runsDirectory, startedAt);
  const begun = incomplete(plan, 'it is still running, or was ended from outside');
  write(stamped(begun), directory, { amongRuns: true });
  writeFileSync(join(directory, reserveName), Buffer.alloc(reserveBytes, 1));
  let report: RunReport;
  let failure: Error | undefined;
  try {
    report = markKnown(await run(directory), plan.known);
  } catch (error) {
    report = incomplete(plan, (error as Error).message);
    if (!isDiskFull(error)) failure = error as Error;
  }
  const written = writeLast(stamped(report), directory, write);
  await announce(written, directory, announcements);
  if (failure !== undefined) throw failure;
  return { report: written, directory };
}
