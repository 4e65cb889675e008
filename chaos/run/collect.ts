/** Collects the outcomes of the tests on one build into a report. */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { PropertyResult, RunReport } from '../../reports';
import { hasVerdict } from '../../reports/result/runReport';
import { firstResult } from '../../src/base/helpers/lists';
import { emptyReport, reportOf } from './report';
import { withExplanations } from './explanations';
import { quickNotes } from './quickNotes';
import type { Suite } from './select';
import { type SessionOptions, type Tested } from './test';

export function titleOf({ preset, tests }: Suite, store: string): string {
  if (preset !== 'chaos') return `verify ${store}`;
  return tests.length === 1 ? `chaos ${tests[0]!.name}` : 'chaos';
}

/** @throws the error of the first workload, if the store could not be tested at all. */
export function collect(
  suite: Suite,
  all: readonly Tested[],
  { build: { choice }, settings }: SessionOptions,
): RunReport {
  const { preset, isNested } = suite;
  const error = firstResult(all, (one) => one.error);
  if (error && !all.some(({ results }) => results.some(hasVerdict))) throw error;
  const runs = all.flatMap((one) => one.runs ?? []);
  const { target } = runs.find((run) => run.target.name !== 'none') ?? {};
  const heading = { title: titleOf(suite, target?.name ?? choice.kind), command: '', isNested };
  const ofRuns =
    runs.length > 0
      ? reportOf(runs, heading)
      : emptyReport(heading, choice.kind, 'without workloads');
  const { members } = ofRuns.target;
  const validated = firstResult(all, (one) => one.validated);
  const properties = [...all.flatMap(({ checks = [] }) => checks), ...ofRuns.properties];
  const workNotes =
    preset === 'quick' ? quickNotes(all, choice) : all.flatMap(({ notes = [] }) => notes);
  const histories = ofRuns.histories.filter(({ file }) => file !== undefined || preset !== 'full');
  return {
    ...ofRuns,
    ...(target && { target: { ...target, ...(members && { members }) } }),
    ...(validated && { api: validated.table }),
    properties: withExplanations(rejectionsFirst(properties), validated?.outcomes ?? new Map()),
    faults: [...ofRuns.faults, ...all.flatMap(({ faults = [] }) => faults)],
    histories,
    notes: [
      ...ofRuns.notes,
      ...new Set(all.flatMap(({ warnings = [] }) => warnings)),
      ...workNotes,
      ...(preset === 'chaos' ? [] : joinHistories(histories, settings.directory)),
    ],
    workNotes,
  };
}

/** Moves the checks about rejected requests to the front, so that reports show them first. */
function rejectionsFirst(properties: readonly PropertyResult[]): readonly PropertyResult[] {
  const isRejection = ({ id }: PropertyResult): boolean => /(?:^|\/)refused$/.test(id);
  return [...properties.filter(isRejection), ...properties.filter((other) => !isRejection(other))];
}

/** Concatenates the histories into one file. Each has its own too, so an error is only noted. */
function joinHistories(histories: RunReport['histories'], directory: string): readonly string[] {
  const joined = join(directory, 'history.jsonl');
  if (existsSync(joined)) return [];
  try {
    writeFileSync(joined, '');
    for (const { file } of histories)
      if (file !== undefined) appendFileSync(joined, readFileSync(join(directory, file)));
    return [];
  } catch (error) {
    return [`no history.jsonl: ${(error as Error).message}`];
  }
}
