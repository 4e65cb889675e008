/** The names that `--only` takes, and what they select. */
import { API_SERVER_TEST_NAME, EXPLORE, scenarios, situations, workloadNames } from '../../chaos';
import { API } from '../../chaos/validate/results';
import { quickSteps } from '../../chaos/verify/quick';
import { Mistake, withoutFlag, type Correction } from './usage/mistake';

export const partNames = ['simulation', API, EXPLORE, 'requests', 'situations', 'workloads'];
export const allWorkloadNames = [...workloadNames, API_SERVER_TEST_NAME];
export const situationNames = situations.map(({ name }) => name);
export const scenarioNames = scenarios.map(({ name }) => name);
/** The tests of a full run of `verify`. */
export const verifyNames = [...partNames, ...allWorkloadNames, ...situationNames];
export const testNames = [...new Set([...verifyNames, ...scenarioNames])];

type Names = readonly string[] | undefined;

interface SelectingOptions {
  readonly quick?: boolean;
  readonly only?: Names;
  readonly step?: Names;
  readonly workload?: Names;
  readonly situation?: Names;
}

/** What `verify` runs. A list that is undefined stands for the default. */
export interface Selection {
  /** If set, the run consists of these scenarios, as in `chaos`. */
  readonly scenarios?: Names;
  readonly steps?: Names;
  readonly parts?: Names;
  readonly workloads?: Names;
  readonly situations?: Names;
}

/** @throws Mistake if the names cannot be part of one run. */
export function selectionOf(options: SelectingOptions): Selection {
  const { quick, only, step, workload, situation } = options;
  if (only === undefined) return { steps: step, workloads: workload, situations: situation };
  const areAllIn = (names: readonly string[]): boolean => only.every((one) => names.includes(one));
  if (quick && areAllIn(quickSteps)) return { steps: [...(step ?? []), ...only] };
  if (!quick && areAllIn(verifyNames)) return partsOf(only, options);
  if (areAllIn(scenarioNames)) return { scenarios: only };
  if (areAllIn(verifyNames)) {
    const message = `--quick has only these tests: ${quickSteps.join(', ')}`;
    throw new Mistake(message, (words) => words.filter((word) => word !== '--quick'));
  }
  throw new Mistake(
    'scenarios need a run of their own',
    selecting(only.filter((name) => verifyNames.includes(name))),
    selecting(only.filter((name) => !verifyNames.includes(name))),
  );
}

function selecting(names: readonly string[]): Correction {
  return (words) => [...withoutFlag('--only')(words), '--only', names.join(',')];
}

/** A workload or a situation selects its part, and limits it to the tests that are named. */
function partsOf(only: readonly string[], { workload, situation }: SelectingOptions): Selection {
  const parts = only.filter((name) => partNames.includes(name));
  const testsOf = (part: string, tests: readonly string[], ofOwnFlag: Names): Names => {
    const named = only.filter((name) => tests.includes(name));
    if (named.length === 0) return ofOwnFlag;
    if (parts.includes(part))
      throw new Mistake(`--only takes either all ${part} or single ones, such as ${named[0]}`);
    parts.push(part);
    return [...new Set([...named, ...(ofOwnFlag ?? [])])];
  };
  return {
    workloads: testsOf('workloads', allWorkloadNames, workload),
    situations: testsOf('situations', situationNames, situation),
    parts,
  };
}
