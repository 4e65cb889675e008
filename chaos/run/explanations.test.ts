/** The failures that a wrong row explains are one finding with it, and no other failure is. */
import { findingKinds, findingOf } from '../../models';
import type { PropertyResult } from '../../reports';
import { diagnose } from '../../reports/verdict/diagnose';
import { legacyFailure, reportWith } from '../../reports/verdict/testing';
import { decide } from '../../reports/verdict/decide';
import { op } from '../../src/history';
import { planText } from '../plans/format/planFile';
import { failureOfRow, signatureOfRow } from '../suites/table/results';
import { rowsOf } from '../suites/table/profiles';
import { withExplanations } from './explanations';
import { flawsForTests } from '../suites/table/flaws';

const row = rowsOf('etcd').find(({ title }) => title === 'range: keys_only')!;
const wrong = { result: 'wrong', how: 'got values' } as const;
const outcomes = new Map([[row, wrong]]);
const ofRow = legacyFailure('api/behaviours', '', {
  finding: failureOfRow(row, wrong, 'etcd')!.finding,
});
const OPTION = 'range with keysOnly';

function failure(id: string, kind: keyof typeof findingKinds, mark: string, details = {}) {
  const common = { observed: '', signature: id, trigger: 'client', marks: [mark] } as const;
  return legacyFailure(id, '', {
    finding: findingOf(findingKinds[kind], { ...common, ...details }),
  });
}

const reportOf = (...others: PropertyResult[]) =>
  reportWith(...withExplanations([ofRow, ...others], outcomes));
const causesOf = (...others: PropertyResult[]) =>
  diagnose(reportOf(...others)).map(({ witness }) => witness.id);

it('a row and its effects are one finding, under the worst effect', () => {
  const effect = failure('requests', 'incomplete', OPTION);
  expect(causesOf(effect, failure('explore/a', 'incomplete', OPTION))).toHaveLength(1);
  expect(causesOf(effect)).toEqual(['requests']);
});

it('a fault is not blamed for what a row shows without it', () => {
  const details = { trigger: 'fault', fault: { name: 'kill all', isActive: false } };
  expect(causesOf(failure('explore/a', 'incomplete', OPTION, details))).toEqual([ofRow.id]);
});

it.each([
  ['another option', failure('requests', 'incomplete', 'range with limit')],
  ['a lost write', failure('requests', 'lost', OPTION)],
])('a row does not explain %s', (_, other) => {
  expect(causesOf(other)).toHaveLength(2);
});

it('a row that works explains nothing, and no search avoids its option', () => {
  const works = new Map([[row, { result: 'works' } as const]]);
  const results = [failure('requests', 'incomplete', OPTION)];
  expect(withExplanations(results, works)).toEqual(results);
  expect(flawsForTests(works, 'etcd')).toEqual([]);
  expect(flawsForTests(outcomes, 'etcd')).toEqual([{ feature: OPTION, row: row.title }]);
});

describe('an accepted row', () => {
  const needing = (...trigger: string[]) => {
    const shows = { signature: 'a', title: 'a', runs: 3, failures: 3, trigger };
    return { plan: planText({ cluster: { members: 1 }, steps: [op.range('a')] }, shows) };
  };
  const isAccepted = (title: string, mark: string, details: object) => {
    const own = rowsOf('etcd').find((one) => one.title === title)!;
    const results = withExplanations(
      [failure('explore/a', 'missed', mark, { category: 'api', ...details })],
      new Map([[own, wrong]]),
    );
    const known = [{ finding: signatureOfRow(own), reason: 'accepted' }];
    return decide(reportWith(...results), known, '2027-01-01').properties[0]!.known !== undefined;
  };
  const LEASE = 'a key shows its lease';
  const EVENT = 'a put event has the revisions, version and lease of its key';

  it.each([
    ['goes away without its option', row.title, OPTION, needing(OPTION)],
    ['is in its field, and needs only a write', LEASE, 'wrong-lease:range', needing('write')],
  ])('covers a failure that %s', (_, title, mark, details) => {
    expect(isAccepted(title, mark, details)).toBe(true);
  });

  it.each([
    ['has its option, but was not tried without it', row.title, OPTION, {}],
    ['remains without its option', row.title, OPTION, needing('restart')],
    [
      'needs its option, but is more severe',
      row.title,
      OPTION,
      { ...needing(OPTION), category: 'reads' },
    ],
    [
      'needs a fault, unlike the stored one',
      row.title,
      OPTION,
      { ...needing(OPTION), differsFrom: ['b'], trigger: 'fault' },
    ],
    ['is in its field, but needs a restart', LEASE, 'wrong-lease:range', needing('restart')],
    ['is only in its field of a key', LEASE, 'wrong-lease:txn', {}],
    ['is only in its field of a response', 'status includes the leader', 'field:Status.leader', {}],
    ['is only linked to it', EVENT, 'missed', {}],
  ])('does not cover a failure that %s', (_, title, mark, details) => {
    expect(isAccepted(title, mark, details)).toBe(false);
  });
});

it('a row explains a situation about lost data only if the failure itself is no loss', () => {
  const failing = (kind: string) => failure('situations/a', 'lost', '', { marks: [kind, OPTION] });
  expect(causesOf(failing('missing'))).toHaveLength(2);
  expect(causesOf(failing('wrong-response'))).toHaveLength(1);
});

it('a torn transaction explains an unclassified violation only among transactions', () => {
  const unordered = (place: string) => failure(`${place}/linearizable`, 'unordered', place);
  const torn = failure('txn/linearizable', 'torn', 'txn');
  expect(causesOf(torn, unordered('compaction'))).toHaveLength(2);
  expect(causesOf(torn, unordered('register'))).toHaveLength(3);
});

it('a check without evidence follows only from a blocking failure in its history', () => {
  const open = { id: 'txn/serializable', title: '', verdict: 'unknown', evidence: {} } as const;
  const causeAfter = (id: string, kind: 'counting' | 'missed') =>
    reportOf(failure(id, kind, ''), open).properties.at(-1)!.symptomOf;
  expect(causeAfter('txn/a', 'counting')).toBe('txn/a');
  expect(causeAfter('txn/a', 'missed')).toBeUndefined();
  expect(causeAfter('kv/a', 'counting')).toBeUndefined();
});

it('a basic failure leads the report, and explains only the failures that need its fault', () => {
  const afterFault = { trigger: 'fault' };
  expect(
    causesOf(
      failure('kv/durable', 'lost', 'a', afterFault),
      failure('requests', 'lost', 'b'),
      failure('situations/kill', 'stale', 'c', { ...afterFault, breaks: 'restart' }),
      failure('situations/stop', 'stale', 'c', { ...afterFault, breaks: 'stop' }),
    ),
  ).toEqual(['situations/stop', 'requests', ofRow.id]);
});
