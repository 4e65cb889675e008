/** An entry of known.yaml that was written for a mild defect accepts no worse one beside it. */
import fc from 'fast-check';

import { rankOf } from '../../models/check';
import { decide, diagnose, overallVerdict, type CheckResult } from '../../reports';
import { injections, trials } from './accuracy';
import { NotApplicable, type Chooser, type Injection } from './injection';
import { resultsOf, type RecordedRun } from './recordedRuns';

const TODAY = '2027-01-04';
const target = { name: 'store', how: '', memberCount: 3 };

const findingsOf = (properties: readonly CheckResult[]) =>
  diagnose({ properties, startedAt: TODAY });
const worstRankOf = (properties: readonly CheckResult[]) =>
  Math.min(...findingsOf(properties).map(({ harm }) => rankOf(harm)));

function verdictAfterAccepting(accepted: readonly CheckResult[], later: readonly CheckResult[]) {
  const known = findingsOf(accepted).flatMap(({ entries }) => entries);
  return overallVerdict(decide({ properties: later, notes: [], target }, known, TODAY).properties);
}

/** Returns the run with a further defect, and the rank of that defect without the first one. */
function withSecond(clean: RecordedRun, first: RecordedRun, defect: Injection, choice: number) {
  const pick: Chooser = (candidates) => {
    if (candidates.length === 0) throw new NotApplicable();
    return candidates[choice % candidates.length]!;
  };
  if (defect.workloads?.includes(first.workload) === false) return undefined;
  try {
    const alone = defect.inject({ ...clean, touched: first.touched }, pick);
    return { both: defect.inject(first, pick), rank: worstRankOf(resultsOf(alone)) };
  } catch (error) {
    if (error instanceof NotApplicable) return undefined;
    throw error;
  }
}

it('a run stays red if only the milder of two defects in its history is accepted', () => {
  const property = fc.property(
    trials(1),
    fc.constantFrom(...injections),
    fc.nat(),
    ({ clean, run }, second, choice) => {
      const mild = resultsOf(run);
      const worse = withSecond(clean, run, second, choice);
      fc.pre(worse !== undefined && worse.rank < worstRankOf(mild));
      expect(verdictAfterAccepting(mild, mild)).not.toBe('fail');
      expect(verdictAfterAccepting(mild, resultsOf(worse.both))).toBe('fail');
    },
  );
  fc.assert(property, { unbiased: true });
});
