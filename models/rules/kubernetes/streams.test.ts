/** Tests the rules for the lists that Kubernetes streams. */
import type { Operation } from '../../../src/history';
import { operation } from '../testing';
import { kubernetesViolations, pod, pods, write } from './testing';

const writes = [write([0, 1], 'a', 0, '1', { rev: 2 }), write([2, 3], 'b', 0, '2', { rev: 3 })];
const request = { key: pods.key, input: { end: pods.end, limit: 1 } };

function page(f: string, more: boolean): Operation {
  const output = { kvs: [{ key: pod('a'), value: '1', mod: 2 }], count: 2, more };
  return operation(f, [4, 5], { ...request, output, rev: 3, process: 1 });
}

function fails(...reads: readonly Operation[]): boolean {
  return 'kubernetes-pages' in kubernetesViolations([...writes, ...reads]);
}

it('a streamed page must say that more objects follow', () => {
  expect([true, false].map((more) => fails(page('rangeStream', more)))).toEqual([false, true]);
});

it.each([
  ['unknown: unsupported', true],
  ['unimplemented: unknown method', false],
  ['unavailable: no leader', false],
])('streams that all get "%s" fail the check: %s', (error, expected) => {
  const streams = Array.from({ length: 10 }, () =>
    operation('rangeStream', [6, 7], { ...request, outcome: 'fail', error, process: 1 }),
  );
  const amongReads = streams.flatMap((one) => [one, page('range', true)]);
  expect(fails(...amongReads)).toBe(expected);
  expect(fails(...amongReads, page('rangeStream', true))).toBe(false);
  expect(fails(page('range', true), ...streams)).toBe(false);
});
