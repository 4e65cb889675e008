/** The format of result.json, and how it is read back, so that its reports can be written again. */
import type { History } from '../../src/history';
import { noteOption } from '../../src/base/runtime/secrets';
import { maskedResult } from './maskedResult';
import type { HistoryCounts, NamedHistory, RunReport, Verdict } from './runReport';

/** Incremented whenever an older reader would misinterpret the file. */
export const RESULT_FORMAT_VERSION = 1;

/** The entry for a history in result.json: its name, file and counts, without the operations. */
export interface HistorySummary extends HistoryCounts {
  readonly name: string;
  readonly file?: string;
}

export interface StoredResult extends Omit<RunReport, 'histories'> {
  readonly formatVersion: number;
  readonly verdict: Verdict;
  readonly headline: string;
  /** Findings and upgrades are stored for other programs; raft-crucible computes them again. */
  readonly causes?: readonly object[];
  readonly upgrades?: readonly object[];
  readonly histories: readonly HistorySummary[];
}

/** Returns a stored result without the fields that are computed again when it is written. */
export function reportIn({
  formatVersion,
  verdict: _verdict,
  headline: _headline,
  causes: _causes,
  upgrades: _upgrades,
  ...report
}: StoredResult) {
  if (formatVersion === RESULT_FORMAT_VERSION && Array.isArray(report.properties)) {
    // Older versions stored secrets with the command, and those must not reach new outputs.
    for (const { flag, value = '' } of report.invocation?.options ?? []) noteOption(flag, value);
    return maskedResult(report);
  }
  throw new Error(
    `expected a result in format version ${RESULT_FORMAT_VERSION}, ` +
      `but it has version ${formatVersion}`,
  );
}

/**
 * Combines a stored result with its histories.
 * @param contents histories by file name; a missing history keeps only its counts.
 * @throws Error if the text is not a result in a supported format version.
 */
export function parseResultJson(text: string, contents: ReadonlyMap<string, History>): RunReport {
  const result = reportIn(JSON.parse(text) as StoredResult);
  const histories = result.histories.map(({ name, file, ...counts }): NamedHistory => {
    const history = file === undefined ? undefined : contents.get(file);
    if (file !== undefined && history !== undefined) return { name, file, history };
    return { name, history: { meta: {}, operations: [], faults: [] }, counts };
  });
  return { ...result, histories };
}
