/**
 * The scenario `explore`: a stateful fast-check test on real clusters. Each case combines a few
 * features and faults, is judged only by general checks, and shrinks if it fails.
 *
 * `plan` generates and stores plans, `run` runs one, and `search` runs many and shrinks them.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { groupDigits, type CheckResult } from '../../../reports';
import { counted } from '../../../src/basics/words';
import { thisMachine } from '../../machine';
import { Admission } from '../../schedule/admission';
import { stopReasonOf, Unsupported, type Stage, type TestContext } from '../../stage';
import { scenarioOf, type LongTest, type Scenario } from '../scenario';
import { harmless, plans, type Scope } from './plan/drawPlan';
import { respelled } from './plan/flags';
import { implicitLeases, isOpaque, isRequest, type Plan, type Step } from './plan/plan';
import { readPlan } from './plan/planFile';
import { featuresOfCluster, featuresOfStep, leasesIn } from './plan/traits';
import { Ground } from './run/ground';
import { coverageTable, doubtsText, findingOfDefect, notesOf, resultsOf } from './search/results';
import { Search } from './search/search';
import { survey } from './survey';

export const EXPLORE = 'explore';
export const CASES_DEFAULT = 60;
const SHORT_CASES = 20;

export interface ExploreWork {
  /** How many cases must reach a verdict. Default 60, or 20 in a short run. */
  readonly cases?: number;
  /** Whether there is time for more. Default: until the test's seconds are up. */
  readonly hasTime?: () => boolean;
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
  const { directory = tmpdir(), signal = new AbortController().signal, onNotice } = stage.options;
  const endMs = performance.now() + context.seconds * 1_000;
  const {
    cases = context.isShort ? SHORT_CASES : CASES_DEFAULT,
    hasTime = () => performance.now() < endMs,
  } = work;
  const { scope, ...store } = await survey(stage, context);
  const live = scope.isLive ? stage.cluster : undefined;
  if (live === undefined) await stage.close();
  const stop = AbortSignal.any([signal, ...(live?.part ? [live.part.spent] : [])]);
  const { makeCluster, planFile } = context;
  const admission = new Admission(thisMachine());
  const search: Search = new Search({
    ground: new Ground({ ...store, ...scope, makeCluster, live, directory, signal: stop }),
    plans: plans(scope),
    sizes: [...scope.features.keys()],
    keepsRequests: scope.isKubernetes,
    random: stage.random,
    cases,
    hasTime,
    ...(live === undefined && { hasRoom: (count: number) => admission.admitsCase(count) }),
    directory,
    signal: stop,
    onProgress: () => stage.progress(describeProgress(search)),
    onDefect: (defect) => {
      const size = counted(defect.plan.steps.length, 'step');
      onNotice?.(`case ${defect.caseNumber}, shrunk to ${size}: ${findingOfDefect(defect).title}`);
    },
  });
  if (planFile !== undefined) {
    const plan = fitted(readPlan(planFile), scope);
    await search
      .replay(plan, planFile)
      .catch((error: unknown) => stop.aborted || Promise.reject(error as Error));
  } else {
    await search.run();
    stage.notes.push(...notesOf(search, scope));
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, 'coverage.tsv'), coverageTable(search));
    if (search.doubts.length > 0)
      await writeFile(join(directory, 'inconclusive.txt'), doubtsText(search));
  }
  const stopReason = signal.aborted
    ? stopReasonOf(signal)
    : stop.aborted
      ? (stop.reason as Error).message
      : undefined;
  return resultsOf(search, scope, planFile === undefined ? cases : 1, stopReason);
}

function describeProgress({ totals, defects }: Search): string {
  const shrinking = totals.attempts === 0 ? '' : `, ${groupDigits(totals.attempts)} runs to shrink`;
  return `${groupDigits(totals.cases)} cases, ${counted(defects.length, 'defect')}${shrinking}`;
}

/** Whether a step that no search draws could reach the leases or watches of other clients. */
function mayAffectOthers(step: Step): boolean {
  if (step.f === 'watch') return step.value.offset !== undefined;
  const leases = isRequest(step) ? leasesIn(step) : [];
  return isOpaque(step) || leases.some((id) => !implicitLeases.includes(id));
}

/** Spells a plan's flags as this store does. @throws Unsupported if the target cannot run it. */
export function fitted(
  { cluster, steps }: Plan,
  { features, isLive, flags: offered }: Scope,
): Plan {
  const sizes = [...features.keys()];
  if (sizes.length === 1 && !features.has(cluster.members))
    throw new Unsupported(
      `the plan needs ${counted(cluster.members, 'member')}, and the target has ${sizes[0]}`,
    );
  const possible = features.get(cluster.members) ?? features.get(3)!;
  const needed = [...featuresOfCluster(cluster), ...steps.flatMap(featuresOfStep)];
  const missing = needed.find((name) => !possible.includes(name));
  const reason = isLive ? 'is not safe on a live cluster' : 'this target or profile lacks';
  if (missing !== undefined) throw new Unsupported(`the plan uses ${missing}, which ${reason}`);
  const unsafe = isLive && steps.find(mayAffectOthers);
  if (unsafe) throw new Unsupported(`the plan has a ${unsafe.f} step that ${reason}`);
  // A plan may come from someone else, so it may set no flag that a search would not draw.
  const flags = (cluster.flags ?? []).map((flag) => {
    const spelled = respelled(flag, offered);
    if (spelled === undefined) throw new Unsupported(`plans cannot set ${flag} on this target`);
    return spelled;
  });
  return {
    cluster: { ...cluster, ...(cluster.flags && { flags }) },
    steps: isLive ? steps.flatMap(harmless) : steps,
  };
}
