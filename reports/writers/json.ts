/**
 * Writes and parses result.json, the machine-readable report. Histories are stored next to it as
 * JSONL; `readRun` combines the two, so that the report files can be written again.
 */
import type { History } from '../../src/history';
import { diagnose } from '../diagnosis/diagnose';
import { upgradeAdviceFor, type UpgradeAdvice } from '../diagnosis/upstreamUpgrades';
import { causeRecord } from '../diagnosis/findingText';
import { faultWindows, countDuringFaults } from '../faultWindows';
import {
  reportHeadline,
  overallVerdict,
  type HistoryCounts,
  type NamedHistory,
  type RunReport,
  type Verdict,
} from '../runReport';
import { maskedResult } from '../maskedResult';
import { noteOption } from '../../src/runtime/secrets';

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
  /** The findings, stored for other programs; raft-crucible recomputes them from the results. */
  readonly causes?: readonly object[];
  readonly upgrades?: readonly UpgradeAdvice[];
  readonly histories: readonly HistorySummary[];
}

export function summarizeHistory(named: NamedHistory): HistorySummary {
  const { name, file, history, counts: storedCounts } = named;
  if (storedCounts !== undefined) return { name, ...storedCounts };
  const { operations, faults } = history;
  const counts = { ok: 0, fail: 0, info: 0 };
  for (const { outcome } of operations) counts[outcome] += 1;
  return {
    name,
    ...(file === undefined ? {} : { file }),
    operations: operations.length,
    ...counts,
    racing: countDuringFaults(operations, faultWindows(faults)),
  };
}

export function writeJson(report: RunReport): string {
  const { histories, ...rest } = report;
  const causes = diagnose(report);
  const stored: StoredResult = {
    formatVersion: RESULT_FORMAT_VERSION,
    verdict: overallVerdict(report.properties),
    headline: reportHeadline(report),
    causes: causes.map(causeRecord),
    upgrades: upgradeAdviceFor(causes, report.target),
    ...rest,
    histories: histories.map(summarizeHistory),
  };
  return `${JSON.stringify(stored, null, 2)}\n`;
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
