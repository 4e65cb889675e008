/** Runs all checks on a finished chaos run. */
import { join, relative } from 'node:path';

import { judge as judgeHistory, withoutMembers } from '../../../models';
import { countDuringFaults, faultWindows, skipped, type CheckResult } from '../../../reports';
import { addTo, sum } from '../../../src/base/helpers/lists';
import { shellWord } from '../../../src/base/helpers/shell';
import type { History } from '../../../src/history';
import { checkMembersAgree, checkReplay, divergedMembers } from './agreement';
import { checkExercised } from './exercised';
import { modelCheckResult, checkerRuntime } from './linearizable';
import {
  checkAlive,
  checkAvailable,
  checkHealed,
  isExplainedByCrashes,
  markOutageSymptoms,
} from './recovery';
import { checkRejections } from './rejected';
import { missingCapabilities, type Fault } from '../../cluster/faults/fault';
import type { NemesisResult } from '../../cluster/faults/nemesis';
import { withoutFields } from './withoutFields';
import type { FinalPhaseResult } from './readBack/finalPhase';
import { chaosDefaults, type ChaosOptions } from '../options';
import { brokenFields } from '../../cluster/targets/flaws';
import type { Cluster, UnexpectedExit } from '../../cluster/targets/target';
import { ruleCheckResults, type RuleContext } from './rules';

/** Data collected while the cluster ran. It is checked after the cluster has stopped. */
export interface RunObservations {
  readonly history: History;
  readonly nemesis: NemesisResult;
  readonly finalPhase: FinalPhaseResult;
  readonly exits: readonly UnexpectedExit[];
  /** Describes the requests that preceded a crash. Default: they are unknown. */
  readonly requestsBefore?: (exit: UnexpectedExit) => readonly string[];
  readonly workedSeconds: number;
  /** The store's error, if it does not support watches. */
  readonly refusal: string | undefined;
  readonly flaws?: RuleContext['flaws'];
  /** Result of the membership check, if members were upgraded. */
  readonly members: CheckResult | undefined;
}

/** Kinds of findings that replica divergence cannot cause, so they never count as its symptoms. */
const kindsUnrelatedToData = new Set([
  'response-shape',
  'headers',
  'duplicates',
  'disorder',
  'split',
  'unasked',
  'progress',
  'regress',
]);

type RunOptions = Omit<ChaosOptions, 'seconds' | 'seed'>;

/** Returns one result per check, most important first. */
export function checkChaosRun(
  options: RunOptions,
  name: string,
  observed: RunObservations,
): readonly CheckResult[] {
  const { target } = options;
  const { history, nemesis, finalPhase, exits, workedSeconds } = observed;
  const { operations } = history;
  const racing = countDuringFaults(operations, faultWindows(history.faults));
  const faults = sum(nemesis.counts.values());
  const healLimitMs = options.healLimitMs ?? chaosDefaults.healLimitMs;
  const isStartedByRun = target.description.target !== 'endpoints';
  const faultsPossible = options.faults.some(
    (fault) => missingCapabilities(fault, target).length === 0,
  );
  // A conformance table with flaws has already reported what the store rejects.
  const needsEveryForm = options.workload.vocabulary === 'kubernetes' && !observed.flaws?.length;
  const rejectionResult = checkRejections(operations);
  const outageResults = [
    checkAvailable(finalPhase, healLimitMs, faults),
    checkHealed(nemesis, healLimitMs, history),
    ...checkAlive(exits, target.description.memberCount, workedSeconds, {
      ownsMembers: isStartedByRun,
      hasFaults: faults > 0,
      requestsBefore: observed.requestsBefore,
    }),
  ];
  return [
    ...(rejectionResult === undefined ? [] : [rejectionResult]),
    ...checkData(options, name, observed, racing),
    ...markOutageSymptoms(outageResults, isExplainedByCrashes(finalPhase.finalStates, exits)),
    ...(observed.members === undefined ? [] : [observed.members]),
    checkExercised({ operations, faults, racing, faultsPossible, needsEveryForm }),
  ];
}

/** Runs the checks of the history and of the members' data. */
function checkData(
  { workload, directory, checkLimitMs: budgetMs = chaosDefaults.checkLimitMs }: RunOptions,
  name: string,
  { history: recorded, finalPhase, refusal, flaws }: RunObservations,
  racing: number,
): readonly CheckResult[] {
  const replay = `crucible check ${shellWord(shortPath(join(directory, 'history.jsonl')))}`;
  const agreement = checkMembersAgree(finalPhase);
  const resultsOf = (input: History, members: FinalPhaseResult): readonly CheckResult[] => {
    const { models, rules, history } = judgeHistory(withoutFields(input, brokenFields(flaws)), {
      ...checkerRuntime,
      budgetMs,
    });
    const context = {
      history,
      promise: workload.property,
      name,
      racing,
      directory,
      replay,
      refusal,
      flaws,
    };
    const ruleResults = (isAboutWatches: boolean): readonly CheckResult[] =>
      ruleCheckResults(
        rules.filter((result) => Boolean(result.isAboutWatches) === isAboutWatches),
        context,
      );
    const modelResults = models.map((result) => modelCheckResult(result, context));
    return [
      ...modelResults,
      ...ruleResults(false),
      agreement,
      checkReplay(members),
      ...ruleResults(true),
    ];
  };
  const results = resultsOf(recorded, finalPhase);
  const candidates = agreement.verdict === 'fail' ? divergedMembers(finalPhase) : [];
  const failures = results.filter(({ verdict }) => verdict === 'fail');
  if (candidates.length === 0 || failures.length === 1) return results;
  // A failure that disappears once the diverged members are left out is a symptom of divergence. If
  // no majority agrees, blame the members whose removal leaves the fewest failures.
  const remaining = candidates
    .map((diverged) => {
      const otherStates = finalPhase.finalStates.filter(({ member }) => !diverged.includes(member));
      const otherResults = resultsOf(withoutMembers(recorded, diverged), {
        ...finalPhase,
        finalStates: otherStates,
      });
      return otherResults.filter(({ verdict }) => verdict === 'fail');
    })
    .reduce((fewest, next) => (next.length < fewest.length ? next : fewest));
  const marked = results.map((result) => {
    const rechecked = remaining.find(({ id }) => id === result.id);
    if (result.verdict !== 'fail' || kindsUnrelatedToData.has(result.finding.kind)) return result;
    return rechecked ?? { ...result, symptomOf: agreement.id };
  });
  return [...marked, ...remaining.filter((result) => !results.some(({ id }) => id === result.id))];
}

/** Returns one skipped result for each reason why faults could not be injected. */
export function skippedFaults(
  { target, faults }: Pick<ChaosOptions, 'target' | 'faults'>,
  impossible: ReadonlyMap<string, string> = new Map(),
): readonly CheckResult[] {
  const faultsByReason = new Map<string, string[]>();
  for (const fault of faults) {
    const reason = impossible.get(fault.name) ?? skipReason(fault, target);
    if (reason !== undefined) addTo(faultsByReason, reason, fault.name);
  }
  const prefix = `the target ${target.description.target} does not support this`;
  return [...faultsByReason].map(([cause, names]) => {
    const id = `fault:${names.join(', ')}`;
    const title = `All checks pass under ${names.map((name) => `"${name}"`).join(', ')}`;
    return skipped({ id, title }, impossible.has(names[0]!) ? cause : `${prefix}: ${cause}`, cause);
  });
}

function skipReason(fault: Fault, target: Cluster): string | undefined {
  const missing = missingCapabilities(fault, target);
  if (missing.length === 0) return undefined;
  const reasons = new Set(missing.map((need) => target.missing?.get(need)));
  const [reason] = reasons;
  const sharedBy = [...(target.missing?.values() ?? [])].filter((need) => need === reason).length;
  // If the reason is general (it covers other capabilities too), do not name the capabilities.
  if (reasons.size === 1 && reason !== undefined && sharedBy > missing.length) {
    return reason;
  }
  const parts = missing.map((need) => {
    const cause = target.missing?.get(need);
    return cause === undefined ? need : `${need} (${cause})`;
  });
  return parts.join(', ');
}

/** Returns a relative path if the file is under the working directory. */
function shortPath(file: string): string {
  const relativePath = relative(process.cwd(), file);
  return relativePath.startsWith('..') ? file : relativePath;
}
