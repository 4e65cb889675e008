/** Turns each advice rule into a check, so that known.yaml applies to `advise` as to `verify`. */
import {
  bytesText,
  durationText,
  ruleNames,
  sharedAdvice,
  type StoreAdvice,
} from '../../src/etcd/advice';
import { counted } from '../../src/base/helpers/words';
import { targetText } from '../result/checkNames';
import type { PropertyResult, RunReport, TargetReport } from '../result/runReport';

export type AdviceVerdict = Pick<RunReport, 'target' | 'properties' | 'notes'>;

export function adviceTarget({ members, missing, name, clusterId }: StoreAdvice): TargetReport {
  const version = [...new Set(members.map((member) => member.version))].filter(Boolean).join(', ');
  return {
    name: 'endpoints',
    how: [...members, ...missing].map(({ url }) => url).join(', '),
    memberCount: members.length + missing.length,
    ...(version !== '' && { version }),
    ...(name !== undefined && { clusterName: name }),
    ...(clusterId !== undefined && { clusterId }),
  };
}

export function adviceVerdict(store: StoreAdvice): AdviceVerdict {
  const problems = sharedAdvice(store);
  const properties = ruleNames.map((id): PropertyResult => {
    const verdict = problems.some(({ rule }) => rule === id) ? 'fail' : 'ok';
    return { id, title: id, verdict, evidence: {} };
  });
  if (store.notSeen !== undefined) {
    properties.push({ id: 'seen', title: 'seen', verdict: 'unknown', evidence: {} });
  }
  return { target: adviceTarget(store), properties, notes: [] };
}

/** Summarizes the advice: `prod (...): 1 warning (slow-disk). Usage: memory 83 MiB of 8.0 GiB`. */
export function adviceHeadline(store: StoreAdvice): string {
  const { members, database, memoryLimitBytes, isLimitAssumed = false, notSeen } = store;
  const problems = sharedAdvice(store);
  const newProblems = problems.filter(({ known }) => known === undefined);
  const knownCount = problems.length - newProblems.length;
  const countAtLevel = (wantedLevel: string, noun: string, pluralNoun?: string): string | false => {
    const rules = newProblems.filter(({ level }) => level === wantedLevel).map(({ rule }) => rule);
    return rules.length > 0 && `${counted(rules.length, noun, pluralNoun)} (${rules.join(', ')})`;
  };
  const state = [
    countAtLevel('limit', 'limit exceeded', 'limits exceeded'),
    countAtLevel('warning', 'warning'),
    knownCount > 0 && `${newProblems.length > 0 ? '' : 'no new problems, '}${knownCount} known`,
  ];
  const gap = notSeen === undefined ? store.fullScanSeconds !== undefined && 'key scan' : 'check';
  const memory = Math.max(0, ...members.map((member) => member.memory.residentBytes ?? 0));
  const fullSeconds = quotaFullSeconds(store);
  const limitText = isLimitAssumed ? '' : ` of ${bytesText(memoryLimitBytes)}`;
  const figures = [
    memory > 0 && `memory ${bytesText(memory)}${limitText}`,
    database && `database ${bytesText(database.bytes)} of ${bytesText(database.quotaBytes)}`,
    fullSeconds !== undefined && `quota full in ${durationText(fullSeconds)}`,
  ];
  const joinPresent = (parts: readonly unknown[]): string => parts.filter(Boolean).join(', ');
  const found = joinPresent(state) || (gap ? 'no warnings so far' : 'no problems found');
  const verdict = joinPresent([found, gap && `${gap} incomplete`]);
  const status = `${targetText(adviceTarget(store))}: ${verdict}`;
  return [status, joinPresent(figures)].filter(Boolean).join('. Usage: ');
}

/** A linear forecast is meaningless beyond this time. */
const FORECAST_SECONDS_MAX = 365 * 86_400;

/** Returns the time until the quota is full: the shorter of the current and the daily forecast. */
export function quotaFullSeconds({ members, database }: StoreAdvice): number | undefined {
  const forecasts = [database?.trend, ...members.map(({ memory }) => memory.quota)];
  const soonest = Math.min(...forecasts.map((trend) => trend?.fullSeconds ?? Infinity));
  return soonest <= FORECAST_SECONDS_MAX ? soonest : undefined;
}
