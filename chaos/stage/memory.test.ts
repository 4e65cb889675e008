import { MIB } from '../../src/base/helpers/sizes';
import { memoryCap } from './memory';

const lines = [
  { label: 'm1', values: [50, null] },
  { label: 'm2', values: [60, 200] },
];
const series = [{ title: 'memory', unit: 'MiB', history: 'test', seconds: [0, 1], lines }];

test('the memory cap passes at the limit, and names the largest member above it', () => {
  expect(memoryCap(series, 200 * MIB).verdict).toBe('ok');
  expect(memoryCap(series, 192 * MIB).finding).toMatchObject({
    signature: 'memory',
    observed: 'the limit is 192 MiB, and m2 peaked at 200 MiB',
  });
});
