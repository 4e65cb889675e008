/** The work of `validate` beyond one table: it makes a record to store, or compares two. */
import { join } from 'node:path';

import type { ApiTable, TargetReport } from '../../../reports';
import { compareRecords } from '../../suites/record/compareRecords';
import type { Part, Recording, StoredPart, StoredRecord } from '../../suites/record/facts';
import { partsOf } from '../../suites/record/parts';
import { hasRecentRows, rowsPart } from '../../suites/record/parts/rows';
import { storedPlanOf, withPlansOf } from '../../suites/record/parts/storedPlans';
import { forEachPart, Recorder } from '../../suites/record/recorder';
import { mergedRuns } from '../../suites/record/stored/mergedRuns';
import { resultsOfRecords, type RecordResults } from '../../suites/record/results';
import { buildOf, type Build } from '../build';
import { makeTarget, type TargetChoice } from '../../cluster/targets/makeTarget';
import type { Validated } from '../../suites/table/results';
import { clustersOf, validateFully } from '../../suites/table/validate';
import { thisMachine } from '../../time/machine';
import { blameBaseline, type BuildOptions } from '../../plans/search/openBuild';
import { settleAll } from '../../time/wait';

export interface ValidationOptions extends BuildOptions {
  readonly target: TargetChoice;
  readonly failsOnChange: boolean;
  readonly onProgress: (text: string) => void;
  readonly onChange: (line: string) => void;
}

export interface Validation {
  readonly validated: Validated;
  readonly compared?: RecordResults;
  /** The other build, and its table if it has made one. */
  readonly baseline?: { readonly target: TargetReport; readonly table: ApiTable | undefined };
  /** A record to store, unless the `doubt` says why there is none. */
  readonly record?: StoredRecord;
  readonly doubt?: string | undefined;
}

const OLDER_RECORD = 'the stored record is older than this row; --update-known adds it';

/** Unlike that of `verify`, this table is made with the users of `--auth`. */
function validatedBuild(
  choice: TargetChoice,
  signal: AbortSignal,
  whyNoRecentRows?: string,
): Build {
  const makeCluster: Build['makeCluster'] = (directory, options) =>
    makeTarget(choice, directory, options, signal);
  const table: Build['table'] = async (options) =>
    validateFully({
      ...options,
      whyNoRecentRows,
      ...(await clustersOf(makeCluster, options.directory)),
    });
  return { ...buildOf(choice, signal), table };
}

/** @throws the error that has kept the store from being tested. */
async function tableOf(recorder: Recorder, signal: AbortSignal): Promise<Validated> {
  const { validated, error } = await recorder.first(rowsPart);
  if (validated === undefined) throw error ?? (signal.reason as Error);
  return validated;
}

export async function validateWithBaseline(
  other: TargetChoice,
  options: ValidationOptions,
): Promise<Validation> {
  const { profile, signal, directory } = options;
  const parts = partsOf(options.target, profile, other);
  const placeOf = (name: string): BuildOptions => ({
    profile,
    signal,
    directory: join(directory, name),
  });
  await using build = validatedBuild(options.target, signal);
  await using otherBuild = validatedBuild(other, signal);
  const own = await build.open(placeOf('target-plans'));
  const target = new Recorder(build, placeOf('target'), own);
  const opened = await otherBuild.open(placeOf('baseline-plans')).catch(blameBaseline(signal));
  const baseline = new Recorder(otherBuild, placeOf('baseline'), opened);
  const compared = await compareRecords({
    ...options,
    parts,
    target,
    baseline,
    machine: thisMachine(),
    stores: { target: own.report, baseline: opened.report },
  });
  // The table comes last, and the changes before a Ctrl-C must not be lost with it.
  const validated = await tableOf(target, signal).catch((error: Error): Validated => {
    if (!signal.aborted) throw error;
    const { name, version = '' } = own.report;
    const table = { target: name, version, profile, findings: [], incidents: [] };
    return { table: { ...table, stopReason: error.message }, outcomes: new Map(), incidents: [] };
  });
  return {
    validated,
    compared: resultsOfRecords(compared, options),
    baseline: { target: opened.report, table: (await baseline.first(rowsPart)).table },
  };
}

export async function validateWithRecord(
  baseline: StoredRecord,
  options: ValidationOptions,
): Promise<Validation> {
  const { profile, signal } = options;
  const parts = withPlansOf(baseline, partsOf(options.target, profile));
  // An unchanged store must equal its record, even if a later version has rows that it fails.
  const why = hasRecentRows(baseline, profile) ? undefined : OLDER_RECORD;
  await using build = validatedBuild(options.target, signal, why);
  const target = new Recorder(build, options);
  options.onProgress('making the table');
  const validated = await tableOf(target, signal);
  const store = { name: validated.table.target, version: validated.table.version };
  const compared = await compareRecords({
    ...options,
    parts,
    target,
    baseline,
    machine: thisMachine(),
    checksTable: true,
    stores: { target: store, baseline: store },
  });
  return { validated, compared: resultsOfRecords(compared, options) };
}

/** Runs each part twice, to mark the facts that vary. The result replaces the `earlier` record. */
export async function validateAndRecord(
  options: ValidationOptions,
  earlier: StoredRecord | undefined,
): Promise<Validation> {
  const { profile, signal, onProgress } = options;
  const parts = partsOf(options.target, profile);
  await using build = validatedBuild(options.target, signal);
  const target = new Recorder(build, options);
  onProgress('making the table');
  const validated = await tableOf(target, signal);
  const runs = new Map<Part, readonly Recording[]>();
  await forEachPart(parts, { ...thisMachine(), clusterCount: 2 }, async (part) => {
    runs.set(part, await settleAll([target.first(part), target.recordWhole(part)]));
    onProgress(`recorded ${runs.size} of ${parts.length} parts`);
  });
  // A store that its own table stops has that as a finding, and gets a record of the rest.
  const doubt = [...runs.values()]
    .flat()
    .find((one) => one.isInconclusive && one.incidents.length === 0)?.failure;
  if (doubt !== undefined) return { validated, doubt };
  return {
    validated,
    record: new Map(
      parts.map((part): [string, StoredPart] => [
        part.name,
        { ...mergedRuns(runs.get(part)!, earlier?.get(part.name)), ...storedPlanOf(part) },
      ]),
    ),
  };
}
