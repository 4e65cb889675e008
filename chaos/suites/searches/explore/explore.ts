/**
 * The scenario `explore`: a stateful fast-check test on real clusters. Each case combines a few
 * features and faults, is judged only by general checks, and shrinks if it fails.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type fc from 'fast-check';
import type { CheckResult } from '../../../../reports';
import { counted, shortened } from '../../../../src/base/helpers/words';
import type { SearchSettings } from '../../../plans/triage/earlier';
import { thisMachine } from '../../../time/machine';
import { Admission } from '../../../time/schedule/admission';
import type { Stage } from '../../../stage';
import { scenarioOf, type LongTest, type Scenario } from '../../harness/scenario';
import { Workers } from '../../harness/workers';
import { derivedPlans } from '../../../plans/draw/derive';
import { plans } from '../../../plans/draw/drawPlan';
import { trafficPlans } from '../../../plans/draw/traffic';
import { fitted, fittedOrReason, withRejectedFeatures } from '../../../plans/draw/fit';
import type { Plan } from '../../../plans/format/plan';
import { readPlan } from '../../../plans/format/planFile';
import { isAccepted } from '../../../plans/search/controls';
import {
  controlsOf,
  doubtsText,
  findingOfDefect,
  notesOf,
  resultsOf,
  casesCheck,
  withPlan,
  workCheck,
  workResult,
} from '../../../plans/search/results';
import { drawing, Search, type SearchOptions } from '../../../plans/search/search';
import {
  earlierOn,
  otherBuildOf,
  openExecutor,
  type OpenedExecutor,
} from '../../../plans/search/openExecutor';
import { finishSecondsOf, startClock } from '../../../time/budget';
import type { ExploreWork } from '../../../stage/test';
import { planWithoutFlaws } from '../../../plans/search/avoidance';
import { titleOf } from '../../../plans/execute/titles';
import { needsRepeat } from '../../../plans/triage/confirmation';
import type { Defect } from '../../../plans/triage/defects';
import { Deadline } from './deadline';

export const EXPLORE = 'explore';
export const CASES_DEFAULT = 60;
export const SHORT_CASES = 20;
const NOTICE_LENGTH_MAX = 300;

export const exploreTest: LongTest = {
  name: EXPLORE,
  promise: 'Generated tests that combine any requests, settings and faults find no defect',
  needs: [],
  clusterOptions: { memberCount: 1, electionMs: 100, partitions: false },
  seconds: 15,
  tags: ['timed', 'kubernetes', 'anySize', 'search'],
  run: async (stage, context) => {
    const opened = await openExecutor(stage, context, EXPLORE);
    await using executor = opened.executor;
    const otherBuild = otherBuildOf(executor, stage, context.earlier);
    const drawn = plans(opened.scope, context.work?.mayBeLong);
    const traffic = trafficPlans(opened.scope, context.work?.mayBeLong);
    const cases = { drawn, traffic, hasRoom: roomFor(context) };
    return await explore({ ...opened, ...cases, otherBuild }, stage, context);
  },
};

/** It gets more of a run's time than all other timed scenarios together. */
export const exploreScenario: Scenario = { ...scenarioOf(exploreTest), weight: 12 };

interface Cases extends OpenedExecutor, Pick<SearchOptions, 'otherBuild'> {
  readonly drawn: fc.Arbitrary<Plan>;
  /** Default: no case has traffic. */
  readonly traffic?: fc.Arbitrary<Plan> | undefined;
  readonly hasRoom: (runningCount: number) => boolean;
}

/** Runs the search on any executor: real clusters, or a simulated store. */
export async function explore(
  opened: Cases,
  stage: Stage,
  context: Partial<SearchSettings>,
): Promise<readonly CheckResult[]> {
  const { cases, hasTime, flaws } = { ...usualWorkOf(context), ...context.work };
  const { scope, executor, directory, signal } = opened;
  const { planFile, choice } = context;
  const { accepted, isBlind, onReplays } = context.earlier ?? {};
  const earlier = earlierOn(stage, context.earlier);
  // A worker needs more time to warm up than a few cases would save.
  const isLong = planFile === undefined && (cases > SHORT_CASES || hasTime());
  await using workers = choice && isLong && !scope.isLive ? new Workers(choice) : undefined;
  const sizes = [...scope.features.keys()];
  const deadline = new Deadline(context);
  const search: Search = new Search({
    executor,
    earlier,
    fit: (plan) => fittedOrReason(plan, withRejectedFeatures(scope)),
    replaysStored: true,
    findingOf: findingOfDefect,
    choose: (number, known) => ({ plan: deadline.fit(choose(number, known).plan) }),
    turn: context.turn,
    otherBuild: opened.otherBuild,
    runCase: workers?.caseRunnerOf(executor),
    sizes,
    keepsRequests: scope.isKubernetes,
    cases,
    hasTime,
    ...(!scope.isLive && { hasRoom: opened.hasRoom }),
    directory,
    signal,
    onProgress: () => stage.progress(describeProgress(search), search.doneShareOf(cases)),
    measure: (defect, onOther) => {
      const finding = withPlan(findingOfDefect(defect), defect);
      if (isAccepted(finding, casesCheck.id, accepted)) return Promise.resolve({});
      return controlsOf(defect, finding, { executor, scope, signal, onOther });
    },
    onDefect: (defect) => stage.options.onNotice?.(describeDefect(defect)),
  });
  const stored = search.replayed.map(({ plan }) => plan);
  const derived = isBlind ? undefined : derivedPlans(stored, scope);
  const choose = drawing(
    opened.drawn,
    stage.random,
    (plan) => planWithoutFlaws(flaws, sizes, plan),
    { derived, traffic: opened.traffic },
  );
  if (planFile !== undefined) await replay(search, planFile, scope, stage);
  else {
    await search.run();
    onReplays?.(search.replayed.map(({ replay }) => replay));
    stage.notes.push(...notesOf(search, scope), ...deadline.notes);
    writeRecords(search, directory);
  }
  if (search.totals.faults > 0) stage.faults.countUnrecorded('planned fault', search.totals.faults);
  const stopReason = opened.stopReason();
  const casesMin = planFile === undefined ? cases : 1;
  const results = resultsOf(search, scope, casesMin, stopReason);
  // If all findings are accepted, only this result says whether the search did its work.
  if (results[0]!.verdict !== 'fail') return results;
  // A single plan may fail at its first request, before any response agrees with the model.
  const check = planFile === undefined ? workCheck : { ...workCheck, evidence: {} };
  return [...results, workResult(check, search, scope, casesMin, stopReason)];
}

function usualWorkOf({
  isShort,
  seconds = 0,
  turn,
  earlier,
}: Partial<SearchSettings>): ExploreWork {
  // Only a search with a turn has a deadline, at which it is stopped.
  const finishSeconds = turn ? finishSecondsOf(seconds, earlier?.otherBuild ? 2 : 1) : 0;
  const timeLeft = startClock(seconds);
  const hasTime = (): boolean => timeLeft()! > finishSeconds;
  return { cases: isShort ? SHORT_CASES : CASES_DEFAULT, hasTime, flaws: [] };
}

/** @throws Unsupported if the target cannot run the plan, or passes only by rejecting it. */
async function replay(
  search: Search,
  file: string,
  scope: OpenedExecutor['scope'],
  { options }: Stage,
): Promise<void> {
  const plan = readPlan(file);
  await search.replay(fitted(plan, withRejectedFeatures(scope)), file, ({ failure }) => {
    const doubt = needsRepeat(failure) ? ', unless the machine was only busy' : '';
    options.onNotice?.(`the plan fails${doubt}: ${titleOf(failure)}`);
    options.onNotice?.(
      shortened(`${failure.actual}; expected: ${failure.expected}`, NOTICE_LENGTH_MAX),
    );
    if (plan.isUnfinished) options.onNotice?.('shrinking it; Ctrl-C keeps the result so far');
  });
  if (search.defects.length + search.triage.register.pending.length === 0) fitted(plan, scope);
}

function writeRecords(search: Search, directory: string): void {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'coverage.tsv'), search.coverage.table());
  if (search.doubts.length > 0)
    writeFileSync(join(directory, 'inconclusive.txt'), doubtsText(search));
}

/** While other parts wait for CPU time, the cases leave most of it to them. */
export function roomFor(
  { turn, earlier }: Partial<SearchSettings>,
  machine = thisMachine(),
): (runningCount: number) => boolean {
  const admission = new Admission(machine);
  // In a comparison, some of the room goes to the questions to the other build.
  const countMax = machine.cores * (earlier?.otherBuild ? 2 : 1);
  return (count) => (count <= countMax || !turn?.isContested()) && admission.admitsCase(count);
}

function describeDefect(defect: Defect): string {
  const size = counted(defect.plan.steps.length, 'step');
  const state = defect.plan.isUnfinished ? `has ${size}, not fully shrunk` : `shrunk to ${size}`;
  return `plan ${state}: ${findingOfDefect(defect).title}`;
}

function describeProgress({ totals, triage, comparing }: Search): string {
  const { defects } = triage.register;
  const runs = totals.attempts === 0 ? [] : `${counted(totals.attempts, 'run')} to shrink`;
  const tests = counted(totals.cases, 'generated test');
  return [tests, counted(defects.length, 'finding'), comparing ?? runs].flat().join(', ');
}
