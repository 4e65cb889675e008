/** A defect that an earlier night has reported is new again once it has more than doubled. */
import { findingKinds, findingOf, type Finding } from '../../models';
import { causeOfKind, type Size } from '../../models/check';
import { wrongGuard } from '../../models/rules/singleKeys';
import type { StoredRun } from '../result/storedRuns';
import { legacyFailure, reportWith } from '../verdict/testing';
import { nightlyFindings } from './findings';
import { nightsOf } from './nights';

/** Both functions belong to one known defect of etcd. */
const IN_MEMBER = 'mvcc.watchableStore.watch';
const IN_PROXY = 'grpcproxy.newWatchBroadcasts';

function leak(size: Size, allocation = IN_MEMBER): Finding {
  const allocations = [allocation];
  const otherSignatures = ['leak:compacted-watch'];
  return findingOf(findingKinds.leak, {
    observed: 'it grows',
    signature: `leak:${allocation}`,
    formerSignature: 'memory-after-much-work',
    size,
    leak: { allocations, mainAllocations: allocations, requests: [], otherSignatures },
  });
}

function runOn(day: number, findings: readonly Finding[]): StoredRun {
  return {
    ...reportWith(
      ...findings.map((finding, i) => legacyFailure(`leaks-${i + 2}`, '', { finding })),
    ),
    path: `run-${day}`,
    label: 'etcd',
    startedAt: new Date(Date.UTC(2026, 11, day, 2)).toISOString(),
    target: { name: 'etcd', version: '3.7.5', how: '', memberCount: 3 },
    operations: 0,
    faults: [],
    memoryMiB: 0,
  };
}

/** Says for each night, oldest first, whether it has a new finding. */
function newsOf(...nights: readonly (readonly Finding[])[]): readonly boolean[] {
  const runs = nights.map((findings, i) => runOn(i + 1, findings));
  return runs.map(
    (_, i) => nightlyFindings(nightsOf(runs.slice(0, i + 1).reverse()), 'new').length > 0,
  );
}

const nightsWith = (...sizes: readonly number[]) => sizes.map((bytes) => [leak({ bytes })]);

it('a leak of up to twice its reported size is not new', () => {
  expect(newsOf(...nightsWith(400, 800, 200, 700))).toEqual([true, false, false, false]);
});

it('a leak that has more than doubled is new for one night', () => {
  expect(newsOf(...nightsWith(400, 4_000, 4_000))).toEqual([true, true, false]);
});

it('a leak that grows a little in each night is new once it has doubled', () => {
  expect(newsOf(...nightsWith(400, 600, 900))).toEqual([true, false, true]);
});

it('a leak is new if it keeps another kind of resource', () => {
  expect(newsOf([leak({ bytes: 400 })], [leak({ bytes: 400, files: 1 })])).toEqual([true, true]);
});

it('each size that a night has reported is a bound', () => {
  const first = [leak({ bytes: 400 }), leak({ bytes: 790 })];
  expect(newsOf(first, [leak({ bytes: 810 })])).toEqual([true, false]);
});

it('a larger leak of the same known defect does not hide the growth of a smaller one', () => {
  const inProxy = leak({ bytes: 2_300 }, IN_PROXY);
  const nights = nightsWith(400, 400, 4_000).map((own) => [...own, inProxy]);
  expect(newsOf(...nights)).toEqual([true, false, true]);
});

it.each([`leak:${IN_MEMBER}`, 'memory-after-much-work'])(
  'after an earlier version has reported %s without a size, the next size is the bound',
  (signature) => {
    const old = findingOf(findingKinds.leak, { observed: 'it grows', signature });
    expect(newsOf([old], ...nightsWith(400, 4_000))).toEqual([true, false, true]);
  },
);

describe('a signature that an earlier version gave to several defects', () => {
  const guard = (cause?: string) =>
    findingOf(cause ? causeOfKind(wrongGuard, cause) : wrongGuard, { observed: 'it is wrong' });

  it('hides no leak that appears after its leaks have got their own names', () => {
    const old = findingOf(findingKinds.leak, { observed: '', signature: 'memory-after-much-work' });
    const [small, large] = [leak({ bytes: 400 }), leak({ bytes: 50_000 }, 'index.Put')];
    expect(newsOf([old], [small], [small, large])).toEqual([true, false, true]);
  });

  it('hides no further cause of another kind of finding', () => {
    const nights = [[guard()], [guard('mild')], [guard('mild')], [guard('severe')]];
    expect(newsOf(...nights)).toEqual([true, false, false, true]);
  });

  it('is not new if a later finding has that signature itself', () => {
    expect(newsOf([guard()], [guard('mild')], [guard()])).toEqual([true, false, false]);
  });
});
