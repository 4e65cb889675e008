/** Limits `verify` to the tests in which some checks failed, so that they can be run again. */
import type { PropertyResult } from '../../reports';
import { checkNameOf, placeOf, splitCheckName } from '../../reports/checkNames';
import { situations } from '../suite';
import { nothing } from './amounts';
import { API } from '../validate/results';
import type { VerifyOptions } from './options';
import { quickSteps } from './quick';

export function narrowed(
  options: VerifyOptions,
  failures: readonly PropertyResult[],
): VerifyOptions {
  const places = failures.map(placeOf);
  // A check that all workloads share may not say in which of them it failed.
  const has = (name: string): boolean => places.includes(name) || places.includes(undefined);
  const titles = failures.flatMap(({ finding }) => finding?.row ?? []);
  const rows = titles.length === failures.length ? titles : undefined;
  if (options.isQuick)
    return { ...options, rows, isRerun: true, steps: (options.steps ?? quickSteps).filter(has) };
  const rules = failures.map((failure) => splitCheckName(checkNameOf(failure)).rule);
  const scripts = situations.map(({ name }) => name).filter((name) => rules.includes(name));
  const { amounts } = options;
  // The compaction workload avoids the requests that the random ones find unsafe.
  const hasRequests = places.includes('requests') || places.includes('compaction');
  return {
    ...options,
    rows,
    isRerun: true,
    hasTable: places.includes(API) || places.includes('requests'),
    workloads: options.workloads.filter(has),
    situations: scripts,
    amounts: {
      workloads: amounts.workloads,
      situations: places.includes('situations') ? 'all' : nothing,
      cases: places.includes('explore') ? amounts.cases : 0,
      requests: hasRequests ? amounts.requests : nothing,
      simulation: places.includes('simulation') ? amounts.simulation : nothing,
    },
  };
}
