/** Tests the wording of the details of a finding. */
import { diagnose } from '../verdict/diagnose';
import { lossyStoreFailures, reportWith } from '../verdict/testing';
import { findingDetails } from './findingText';

it('a failed comparison of builds is not described as a failure in the baseline', () => {
  const [cause] = diagnose(reportWith(...lossyStoreFailures));
  const details = findingDetails({ ...cause!, places: ['txn', 'baseline'] });
  expect(Object.fromEntries(details)['where']).toContain('also in the comparison of the builds');
});
