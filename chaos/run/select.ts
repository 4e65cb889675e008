/** Turns the flags of a command into tests. A full run, `--quick` and `chaos` are its presets. */
import { API_SERVER_TEST_NAME } from '../suites/apiserver/apiServerTest';
import { NOT_SENT_BY_KUBERNETES, profiles, type ProfileName } from '../stage/workloads/profile';
import type { Amount } from '../time/schedule/job';
import { EXPLORE } from '../suites/searches/explore/explore';
import { skippedResults } from '../suites/searches/requests/results';
import type { RunSettings } from '../stage/test';
import { scenarios } from '../suites/fixed';
import { leakSituations } from '../suites/leaks/tests';
import { API } from '../suites/table/results';
import {
  allWorkloadNames,
  basicSituations,
  LEAKS,
  quickNames,
  quickScenarios,
  quickWork,
  scenarioNames,
  situationNames,
  TIMED_MINUTES,
  usualWork,
  verifyNames,
} from './catalogue';
import { isTimed, orderOf, scenarioTest, SHORT_SECONDS, type Series } from './kinds/scenarios';
import {
  casesTest,
  NOT_REQUESTED,
  REQUESTS,
  requestsTest,
  SIMULATION,
  simulationTest,
  type Simulate,
} from './kinds/searches';
import { SITUATIONS, situationsTest } from './kinds/situations';
import { tableTest } from './kinds/table';
import { WORKLOADS, workloadTest } from './kinds/workloads';
import { skippedTest, type Schedule, type Test } from './test';

export type Preset = 'full' | 'quick' | 'chaos';
type Names = readonly string[];

/** The flags that choose tests and their work. The reference of the command line describes them. */
export interface Selectors extends Pick<RunSettings, 'point' | 'disk'> {
  readonly profile: ProfileName;
  readonly only?: Names;
  readonly step?: Names;
  readonly workload?: Names;
  readonly situation?: Names;
  readonly quick?: boolean;
  readonly short?: boolean;
  readonly plan?: string;
  readonly apiserver?: string;
  readonly clients?: number;
  readonly cases?: number;
  readonly seeds?: number;
  readonly seconds?: number;
  readonly searchMinutes?: number;
  readonly simulationSeconds?: number;
  readonly requestSeconds?: number;
  readonly situationSeconds?: number;
}

export interface Suite extends Schedule {
  readonly preset: Preset;
  /** Whether each history has a folder of its own in the run. */
  readonly isNested: boolean;
  /** The plan whose responses a comparison looks at, in place of the whole records. */
  readonly planFile?: string | undefined;
  /** Whether it has long tests, which a baseline may have to repeat. */
  readonly hasLongTests: boolean;
  /** How long its timed scenarios may look for failures, however late the deadline is. */
  readonly searchSeconds?: number | undefined;
}

/** The order of the first slices: by findings per CPU second, as docs/benchmarks.md gives them. */
const fullParts = [API, REQUESTS, SITUATIONS, WORKLOADS, EXPLORE, 'crashes'];

/** Returns the preset of `verify`. Scenarios without any other test run as they do in `chaos`. */
export function presetOf({ quick, only = [], cases }: Selectors): Preset {
  const areAllIn = (names: Names): boolean => only.every((one) => names.includes(one));
  const isChaos = areAllIn(scenarioNames) && !areAllIn(quick ? quickNames : verifyNames);
  return isChaos && cases === undefined ? 'chaos' : quick ? 'quick' : 'full';
}

export function select(preset: Preset, flags: Selectors, simulate: Simulate): Suite {
  const own = { full: verifyNames, quick: quickNames, chaos: [] as Names }[preset];
  const chosen = scenarios.filter(({ name }) => flags.only?.includes(name) && !own.includes(name));
  const searchSeconds = flags.searchMinutes && flags.searchMinutes * 60;
  const series: Series = {
    scenarios: chosen,
    isLimited: searchSeconds !== undefined,
    seconds:
      searchSeconds ??
      Math.min(TIMED_MINUTES * 60, flags.quick ? SHORT_SECONDS * chosen.length : Infinity),
    isShort: flags.quick === true || flags.short === true,
    point: flags.point,
    disk: flags.disk,
    planFile: flags.plan,
    // A scenario of a fixed length measures time or memory, and a search would leave it no turn.
    ...(preset !== 'chaos' && { amongOthers: { isFirstSlice: true, isAlone: true } }),
  };
  const suite = {
    preset,
    tests: chosen.map((scenario) => scenarioTest(scenario, series)),
    isNested: true,
    planFile: flags.plan,
    searchSeconds,
    hasLongTests: !chosen.every(isTimed),
  };
  if (preset === 'full') return withFullRun(suite, flags, simulate);
  if (preset === 'quick') return withQuickRun(suite, flags);
  return {
    ...suite,
    isSerial: true,
    partsWithin: (seconds) => (seconds === undefined ? undefined : orderOf(chosen, seconds)),
  };
}

function withQuickRun(suite: Suite, { only = [], step = [], profile, clients }: Selectors): Suite {
  const named = [...only, ...step];
  const series = { scenarios: [], seconds: 0, amongOthers: { isFirstSlice: true } };
  const own = [
    situationsTest(undefined, undefined, basicSituations),
    tableTest(),
    requestsFor(profile, { count: quickWork.sequences }),
    ...quickScenarios(profile, clients).map((scenario) => scenarioTest(scenario, series)),
    // One plan with several rounds can take as long as the rest of the run.
    casesTest(quickWork.cases, false, false),
  ].filter(({ name }) => named.length === 0 || named.includes(name));
  const { shrinkSeconds } = quickWork;
  return {
    ...suite,
    tests: [...own, ...suite.tests],
    partsWithin: () => quickNames,
    shrinkSeconds,
  };
}

function withFullRun(suite: Suite, flags: Selectors, simulate: Simulate): Suite {
  const { profile, seeds, requestSeconds, situationSeconds } = flags;
  const leakNames = leakSituations.map(({ name }) => name);
  const only = flags.only?.flatMap((name) => (name === LEAKS ? leakNames : name));
  const has = (part: string): boolean => only?.includes(part) ?? true;
  const amountOf = (part: string, count: number, seconds?: number): Amount | undefined => {
    if (!has(part) || seconds === 0) return undefined;
    return seconds === undefined ? { count } : { seconds };
  };
  /** A workload or a situation selects its part, and limits it to the tests that are named. */
  const namesOf = (part: string, all: Names, ofOwnFlag?: Names): Names | undefined => {
    const named = only?.filter((name) => all.includes(name)) ?? [];
    if (named.length > 0) return [...new Set([...named, ...(ofOwnFlag ?? [])])];
    return has(part) ? ofOwnFlag : [];
  };
  // Commands from before `explore` limit all generated requests with this time, and stay as short.
  const isLimited = requestSeconds !== undefined && only === undefined;
  const cases = has(EXPLORE) ? (flags.cases ?? (isLimited ? 0 : usualWork.cases)) : 0;
  const simulated = seeds
    ? amountOf(SIMULATION, seeds)
    : amountOf(SIMULATION, usualWork.seeds, flags.simulationSeconds);
  const { clients, apiserver, seconds } = flags;
  const usual = [...profiles[profile].workloads, ...(apiserver ? [API_SERVER_TEST_NAME] : [])];
  const workloads = namesOf(WORKLOADS, allWorkloadNames, flags.workload) ?? usual;
  const isNested = workloads.length !== 1 || suite.tests.length > 0;
  const load = {
    amount: seconds ? { seconds: seconds / workloads.length } : { count: usualWork.operations },
    isElastic: !seconds && cases === 0,
    isNested,
    apiserver,
    ...(clients && { clients }),
  };
  const situations =
    situationSeconds === 0 ? [] : namesOf(SITUATIONS, situationNames, flags.situation);
  return {
    ...suite,
    tests: [
      ...(has(API) ? [tableTest()] : []),
      simulationTest(simulated, simulate),
      requestsFor(profile, amountOf(REQUESTS, usualWork.sequences, requestSeconds)),
      ...workloads.map((name, i) => workloadTest(name, { ...load, isFirstSlice: i === 0 })),
      casesTest(cases, flags.cases !== undefined),
      situationsTest(situations, situationSeconds),
      ...suite.tests,
    ],
    isNested,
    partsWithin: (deadline) => (deadline === undefined ? undefined : fullParts),
  };
}

function requestsFor(profile: ProfileName, amount: Amount | undefined): Test {
  const { usesFullApi } = profiles[profile];
  if (usesFullApi && amount !== undefined) return requestsTest(amount);
  return skippedTest(
    REQUESTS,
    ...skippedResults(usesFullApi ? NOT_REQUESTED : NOT_SENT_BY_KUBERNETES),
  );
}
