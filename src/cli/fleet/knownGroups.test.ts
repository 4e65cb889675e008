/** Findings on real clusters are grouped and matched by signature, not by check id. */
import { parseKnownFailures } from '../../../reports';
import { groupFailures } from './failures';
import { markKnownGroups } from './knownGroups';
import type { FoundFailure, JobRecord } from './record';

function recordOf(job: string, ...overrides: readonly Partial<FoundFailure>[]): JobRecord {
  const base = { promise: '', title: '', times: 1, seed: job, repeat: '', traits: [job] };
  const origin = { build: 'b', target: 'etcd 3.7.4', worker: 'w', host: 'h' };
  const failures = overrides.map((failure) => ({ ...base, ...failure }));
  return { job, kind: 'verify', ...origin, verdict: 'failed', at: job, seconds: 1, failures };
}

const groups = groupFailures([
  recordOf('0', { promise: 'kv/durable' }),
  recordOf('1', { promise: 'requests-alive', signatures: ['issue#1', 'crash:a'] }),
  recordOf(
    '2',
    { promise: 'requests-alive', signatures: ['crash:b'] },
    { promise: 'requests-alive-2', signatures: ['issue#1', 'crash:a'] },
  ),
]);

it('groupFailures groups by signature, or by check id if a failure has no signature', () => {
  expect(
    groups.map(({ signatures, promise, times }) => [signatures?.[0] ?? promise, times]),
  ).toEqual([
    ['kv/durable', 1],
    ['issue#1', 2],
    ['crash:b', 1],
  ]);
});

it('markKnownGroups marks only the failure groups that known.yaml lists', () => {
  const result = markKnownGroups(groups, parseKnownFailures('[durable, "crash:a"]'), '2030-01-01');
  expect(result.map(({ known }) => known !== undefined)).toEqual([true, true, false]);
});

describe('a leak whose entry has a size', () => {
  const known = parseKnownFailures(
    '- { finding: "leak:a", reason: ours, until: 2031-01-01,' +
      ' size: { bytes: 400 }, allocations: [a] }',
  );
  const leakOf = (bytes: number, allocation = 'a') => {
    const allocations = [allocation];
    const leak = { allocations, mainAllocations: allocations, requests: [], otherSignatures: [] };
    return { signatures: ['leak:a'], measured: [{ signature: 'leak:a', size: { bytes }, leak }] };
  };

  it.each([
    ['within twice that size is known', [leakOf(400), leakOf(800)], true],
    ['is new once any job has measured more', [leakOf(4_000), leakOf(400)], false],
    ['is new if it allocates in another function', [leakOf(400, 'b')], false],
    ['is known if its record is too old to have a size', [{ signatures: ['leak:a'] }], true],
  ])('%s', (_, failures, isKnown) => {
    const records = failures.map((failure, i) => recordOf(`${i}`, failure));
    const marked = markKnownGroups(groupFailures(records), known, '2030-01-01');
    expect(marked.map((group) => group.known !== undefined)).toEqual([isKnown]);
  });
});
