/** Tests which advice on a live cluster fails a night. */
import { overallVerdict } from '../../../reports';
import { GIB } from '../../base/helpers/sizes';
import type { SharedAdvice, StoreAdvice } from '../../etcd/advice';
import { adviceContentOf } from './ownRuns';

it.each<[string, Partial<SharedAdvice>, Partial<StoreAdvice>, string]>([
  ['a forecast above the limit', { forecastBytes: 5 * GIB }, {}, 'fail'],
  ['a forecast below the limit', { forecastBytes: GIB }, {}, 'ok'],
  ['a limit that is only assumed', { level: 'limit' }, { isLimitAssumed: true }, 'ok'],
  ['a full quota', { rule: 'quota', level: 'limit' }, { isLimitAssumed: true }, 'fail'],
  ['keys that could not be read', {}, { notSeen: 'permission denied' }, 'unknown'],
])('a live cluster with %s gets its verdict and its remedy', (_, more, ofStore, verdict) => {
  const remedies = [{ what: 'split the key' }];
  const run = adviceContentOf({
    members: [],
    missing: [],
    advice: [{ rule: 'log-size', level: 'warning', what: 'it grows', remedies, ...more }],
    writes: undefined,
    memoryLimitBytes: 4 * GIB,
    keysSeen: 1,
    keys: 1,
    notSeen: undefined,
    ...ofStore,
  });
  expect(overallVerdict(run.properties)).toBe(verdict);
  expect(JSON.stringify(run)).toContain('it grows. Remedy: split the key');
});
