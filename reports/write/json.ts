/** Writes result.json, the machine-readable report. Histories are stored next to it as JSONL. */
import { diagnose } from '../verdict/diagnose';
import { upgradeAdviceFor } from '../verdict/upstreamUpgrades';
import { causeRecord } from './findingText';
import { faultWindows, countDuringFaults } from '../result/faultWindows';
import {
  RESULT_FORMAT_VERSION,
  type HistorySummary,
  type StoredResult,
} from '../result/resultFile';
import {
  reportHeadline,
  overallVerdict,
  type NamedHistory,
  type RunReport,
} from '../result/runReport';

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
