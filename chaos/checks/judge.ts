/** Judges a run: all properties that it must have, with their verdicts. */
import { join, relative } from 'node:path';

import { judge as judgeHistory } from '../../models';
import { countRacing, faultWindows, type PropertyResult } from '../../reports';
import { sum } from '../../src/basics/lists';
import type { History } from '../../src/history';
import { checkExercised } from './exercised';
import { propertyOfModel, surroundings } from './linearizable';
import { checkAgreement, checkAlive, checkAvailable, checkHealed, checkReplay } from './recovery';
import { checkRefused } from './refused';
import { propertiesOfRules } from './rules';
import { missingCapabilities, type Fault } from '../faults/fault';
import type { NemesisResult } from '../faults/nemesis';
import type { FinalPhaseResult } from './readBack/finalPhase';
import { chaosDefaults, type ChaosOptions } from '../options';
import type { Cluster, UnexpectedExit } from '../target';
import { withCauses } from './symptoms';

/** What was seen while the cluster ran; judged when it is gone. */
export interface Observed {
  readonly history: History;
  readonly nemesis: NemesisResult;
  readonly ending: FinalPhaseResult;
  readonly exits: readonly UnexpectedExit[];
  readonly workedSeconds: number;
  /** Why there were no watches, where the store has none. */
  readonly refusal: string | undefined;
  /** Whether the members list each other as they should, where they were upgraded. */
  readonly members: PropertyResult | undefined;
}

/** One result per property, in the order of their weight. */
export function judge(
  options: Omit<ChaosOptions, 'seconds' | 'seed'>,
  name: string,
  observed: Observed,
): readonly PropertyResult[] {
  const { workload, target, directory } = options;
  const { history, nemesis, ending, exits, workedSeconds, refusal } = observed;
  const { operations } = history;
  const racing = countRacing(operations, faultWindows(history.faults));
  const faults = sum(nemesis.counts.values());
  const healLimitMs = options.healLimitMs ?? chaosDefaults.healLimitMs;
  const isStarted = target.description.target !== 'endpoints';
  const faultsPossible = options.faults.some(
    (fault) => missingCapabilities(fault, target).length === 0,
  );
  const file = shortPath(join(directory, 'history.jsonl'));
  const budgetMs = options.checkLimitMs ?? chaosDefaults.checkLimitMs;
  const { models, rules } = judgeHistory(history, { ...surroundings, budgetMs });
  const replay = `crucible check ${file}`;
  const context = { history, promise: workload.property, name, racing, directory, replay, refusal };
  const ofWatches = rules.filter(({ isAboutWatches }) => isAboutWatches);
  const ofAnswers = rules.filter(({ isAboutWatches }) => !isAboutWatches);
  const refused = checkRefused(operations);
  const all = [
    ...(refused === undefined ? [] : [refused]),
    ...models.map((one) => propertyOfModel(one, context)),
    ...propertiesOfRules(ofAnswers, context),
    checkAgreement(ending),
    checkReplay(ending),
    ...propertiesOfRules(ofWatches, context),
    checkAvailable(ending, healLimitMs, faults),
    checkHealed(nemesis, healLimitMs, history),
    checkAlive(exits, target.description.memberCount, workedSeconds, isStarted),
    ...(observed.members === undefined ? [] : [observed.members]),
    checkExercised({ operations, faults, racing, faultsPossible }),
  ];
  return withCauses(all, history);
}

/** Faults that could not be tried, one result for each reason. */
export function skippedFaults(
  { target, faults }: Pick<ChaosOptions, 'target' | 'faults'>,
  impossible: ReadonlyMap<string, string> = new Map(),
): readonly PropertyResult[] {
  const byReason = new Map<string, string[]>();
  for (const fault of faults) {
    const because = impossible.get(fault.name) ?? whyNot(fault, target);
    if (because === undefined) continue;
    byReason.set(because, [...(byReason.get(because) ?? []), fault.name]);
  }
  return [...byReason].map(([because, names]) => ({
    id: `fault:${names.join(', ')}`,
    title: `All of this holds under ${names.map((name) => `"${name}"`).join(', ')}`,
    verdict: 'skipped',
    evidence: {},
    reason: `skipped, because ${because}`,
  }));
}

function whyNot(fault: Fault, target: Cluster): string | undefined {
  const missing = missingCapabilities(fault, target);
  if (missing.length === 0) return undefined;
  const { target: name } = target.description;
  const reasons = new Set(missing.map((one) => target.missing?.get(one)));
  const [reason] = reasons;
  const alike = [...(target.missing?.values() ?? [])].filter((one) => one === reason).length;
  // A reason that holds for more is the whole story: what it is that cannot be done adds nothing.
  if (reasons.size === 1 && reason !== undefined && alike > missing.length) {
    return `the target ${name} cannot do this: ${reason}`;
  }
  const parts = missing.map((one) => {
    const why = target.missing?.get(one);
    return why === undefined ? one : `${one} (${why})`;
  });
  return `the target ${name} cannot do this: ${parts.join(', ')}`;
}

/** As one would type it here. */
function shortPath(file: string): string {
  const fromHere = relative(process.cwd(), file);
  return fromHere.startsWith('..') ? file : fromHere;
}
