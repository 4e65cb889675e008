import { isReceivingSnapshot } from './snapshotLog';

test.each([
  ['receiving a snapshot', 'received a snapshot'],
  ['receiving database snapshot', 'received and saved database snapshot'],
  ['receiving database snapshot', 'failed to save incoming database snapshot'],
  ['receiving database snapshot', 'failed to save KV snapshot'],
])('a transfer is under way only between "%s" and "%s"', (start, end) => {
  const logs = [[], [start], [start, end], [start, end, start]].map((lines) => lines.join('\n'));
  expect(logs.map(isReceivingSnapshot)).toEqual([false, true, false, true]);
});
