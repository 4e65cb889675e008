/** Every way from a failure that a run has seen to exit code 0. A new one needs an entry here. */
import type { PropertyResult, RunReport } from '../../../../../reports';
import { placeOf } from '../../../../../reports/result/checkNames';

type Excuse = (failure: PropertyResult) => unknown;

const isInBoth = ({ trial, known }: PropertyResult) => known && trial?.outcome === 'both';
const isAccepted = ({ trial, known }: PropertyResult) => known && !trial;

/** The first that fits a failure is its excuse. */
const ofFailures: Readonly<Record<string, Excuse>> = {
  'it follows from an excused failure': ({ symptomOf, known }) => symptomOf && known,
  'a night only names a deviation of the API': ({ known, finding }) =>
    !known && finding?.category === 'api',
  'an earlier night has reported it': ({ known }) => !known,
  'it is a rare race that is listed': (one) => isInBoth(one) && one.trial!.reason,
  'it is rare, and like a failure of both builds': (one) =>
    isInBoth(one) && one.trial!.baseline.failures === 0,
  'a search found it in both builds': (one) => isInBoth(one) && one.finding!.builds,
  'its plan fails on both builds': (one) => isInBoth(one) && one.finding!.plan,
  'its row fails on both builds': (one) => isInBoth(one) && one.finding!.row,
  'its test fails on both builds': isInBoth,
  'it is accepted, and listed as new': ({ trial, known }) =>
    known && trial?.outcome === 'regression',
  'its check is accepted': ({ known }) => known?.startsWith('a check'),
  'torn transactions are accepted': ({ known }) => known?.startsWith('torn'),
  'the requests of its row are accepted': ({ known, finding }) =>
    known?.startsWith('a request') && finding!.row,
  'a listed defect is accepted': ({ known }) => known?.startsWith('expected in'),
  'an accepted row covers it': (one) =>
    isAccepted(one) && one.finding!.aliases?.some((name) => name.startsWith('api:')),
  'it repeats a stored plan': (one) => isAccepted(one) && one.finding!.plan && one.finding!.aliases,
  'its panic is accepted': (one) =>
    isAccepted(one) && one.finding!.crash && placeOf(one) === 'explore',
  'its signature is accepted': isAccepted,
};

/** These leave no failure in the report. */
const ofPasses: Readonly<Record<string, Excuse>> = {
  'the timeout of a plan did not recur': ({ evidence }) => evidence.counts?.['inconclusive cases'],
  'the timeout of a situation did not recur': ({ evidence }) => evidence.counts?.['inconclusive'],
};

export const allExcuses = Object.keys({ ...ofFailures, ...ofPasses });

export function excusesIn({ properties }: RunReport): readonly string[] {
  const found = properties.flatMap((result) => {
    const hasFailed = result.verdict === 'fail';
    const [name] =
      Object.entries(hasFailed ? ofFailures : ofPasses).find(([, fits]) => fits(result)) ?? [];
    return name ?? (hasFailed ? 'an unknown excuse' : []);
  });
  return [...new Set(found)];
}
