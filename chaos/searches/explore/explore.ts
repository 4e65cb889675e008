/**
 * The scenario `explore`: a stateful fast-check test on real clusters. Each case combines a few
 * features and faults, is judged only by general checks, and shrinks if it fails.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { CheckResult } from '../../../reports';
import { counted } from '../../../src/basics/words';
import { thisMachine } from '../../machine';
import { Admission } from '../../schedule/admission';
import type { Turn } from '../../schedule/job';
import type { Stage, TestContext } from '../../stage';
import { unlessAborted } from '../../wait';
import { scenarioOf, type LongTest, type Scenario } from '../../runners/scenario';
import { derivedPlans } from '../../plans/draw/derive';
import { plans } from '../../plans/draw/drawPlan';
import { fitted } from '../../plans/format/fit';
import { readPlan } from '../../plans/format/planFile';
import { isAccepted } from '../../plans/search/controls';
import type { Flaw } from '../../plans/search/defects';
import { Memory } from '../../plans/search/memory';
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
} from '../../plans/search/results';
import { drawing, Search } from '../../plans/search/search';
import { openGround } from '../../plans/search/openGround';

export const EXPLORE = 'explore';
export const CASES_DEFAULT = 60;
export const SHORT_CASES = 20;

export interface ExploreWork {
  /** How many cases must reach a verdict. Default 60, or 20 in a short run. */
  readonly cases?: number;
  /** Whether there is time for more. Default: until the test's seconds are up. */
  readonly hasTime?: () => boolean;
  /** Requests that are known to get wrong responses, and would end many cases. Default none. */
  readonly flaws?: () => readonly Flaw[];
  /** Makes the search breadth first. Default: it is not. */
  readonly turn?: Turn | undefined;
}

export function exploreTest(work: ExploreWork = {}): LongTest {
  return {
    name: EXPLORE,
    promise: 'Generated cases that combine any requests, settings and faults find no defect',
    needs: [],
    clusterOptions: { memberCount: 1, electionMs: 100, partitions: false },
    seconds: 15,
    tags: ['timed', 'kubernetes', 'anySize', 'search'],
    run: (stage, context) => explore(stage, context, work),
  };
}

/** It gets more of a run's time than all other timed scenarios together. */
export const exploreScenario: Scenario = { ...scenarioOf(exploreTest()), weight: 12 };

async function explore(
  stage: Stage,
  context: TestContext,
  work: ExploreWork,
): Promise<readonly CheckResult[]> {
  const endMs = performance.now() + context.seconds * 1_000;
  const {
    cases = context.isShort ? SHORT_CASES : CASES_DEFAULT,
    hasTime = () => performance.now() < endMs,
  } = work;
  const opened = await openGround(stage, context, EXPLORE);
  const { scope, directory, signal } = opened;
  await using ground = opened.ground;
  const { planFile } = context;
  const { plans: stored = [], crashes = [], accepted, isBlind, onReplays } = context.earlier ?? {};
  const { target } = stage.target.description;
  const own = stored.filter((one) => (one.target ?? target) === target);
  const memory = new Memory({ stored: own, crashes, ground, scope, directory, signal });
  const derived = isBlind
    ? undefined
    : derivedPlans(
        memory.entries.map(({ plan }) => plan),
        scope,
      );
  const search: Search = new Search({
    ground,
    memory,
    choose: drawing(plans(scope), stage.random, work.flaws, derived),
    turn: work.turn,
    sizes: [...scope.features.keys()],
    keepsRequests: scope.isKubernetes,
    cases,
    hasTime,
    ...(!scope.isLive && { hasRoom: roomFor(work.turn) }),
    directory,
    signal,
    onProgress: () => stage.progress(describeProgress(search), search.totals.cases / cases),
    measure: (defect) => {
      const finding = withPlan(findingOfDefect(defect), defect);
      if (isAccepted(finding, casesCheck.id, accepted)) return Promise.resolve({});
      return controlsOf(defect, finding, { ground, scope, signal });
    },
    onDefect: (defect) => {
      const size = counted(defect.plan.steps.length, 'step');
      stage.options.onNotice?.(
        `case ${defect.caseNumber}, shrunk to ${size}: ${findingOfDefect(defect).title}`,
      );
    },
  });
  if (planFile !== undefined) {
    const plan = fitted(readPlan(planFile), scope);
    await unlessAborted(search.replay(plan, planFile), signal);
  } else {
    await search.run();
    onReplays?.(memory.replays);
    stage.notes.push(...notesOf(search, scope));
    await writeRecords(search, directory);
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

async function writeRecords(search: Search, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'coverage.tsv'), search.coverage.table());
  if (search.doubts.length > 0)
    await writeFile(join(directory, 'inconclusive.txt'), doubtsText(search));
}

/** While other parts wait for CPU time, the cases leave most of it to them. */
function roomFor(turn: Turn | undefined): (runningCount: number) => boolean {
  const machine = thisMachine();
  const admission = new Admission(machine);
  return (count) => (count <= machine.cores || !turn?.isContested()) && admission.admitsCase(count);
}

function describeProgress({ totals, defects }: Search): string {
  const shrinking = totals.attempts === 0 ? '' : `, ${counted(totals.attempts, 'run')} to shrink`;
  return `${counted(totals.cases, 'case')}, ${counted(defects.length, 'defect')}${shrinking}`;
}
