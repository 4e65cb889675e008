/** A store that loses its writes at every restart has one finding for that. */
import { findingOf } from '../../models/check';
import { findingKinds } from '../../models/findingKinds';
import { decide } from './decide';
import { diagnose } from './diagnose';
import { legacyFailure, reportWith } from './testing';

function failure(id: string, kind: keyof typeof findingKinds, details = {}) {
  const fault = { name: 'kill all', isActive: false };
  const common = { observed: '', signature: id, trigger: 'fault', fault } as const;
  const finding = findingOf(findingKinds[kind], { ...common, ...details });
  return legacyFailure(id, '', { finding });
}

const attempt = { scenario: 'crashes', point: 'writes:kill', memberCount: 1 };
const byKill = failure('sweep', 'lost', { traits: ['writes', 'no-power-failure'], attempt });
const byPower = failure('sweep', 'lost', { traits: ['writes', 'power'], attempt });
const consequences = [
  failure('kv/durable', 'lost'),
  failure('kv/reads', 'incomplete'),
  failure('explore/restart', 'missing', { traits: ['kill'] }),
];

it('losses after restarts join the loss by a plain kill, and its entry names each of them', () => {
  const causes = diagnose(reportWith(byKill, ...consequences));
  expect(causes.map(({ symptoms, entry }) => [symptoms.length, entry!.also!.length])).toEqual([
    [3, 3],
  ]);
});

it('a loss by a power failure explains no other finding', () => {
  expect(diagnose(reportWith(byPower, ...consequences))).toHaveLength(4);
});

it.each([
  failure('explore/partition', 'missing', { traits: ['kill', 'partition'] }),
  failure('txn/durable', 'lost', { trigger: 'client', fault: undefined }),
  failure('txn/reads', 'incomplete'),
])('$id stays a finding of its own', (other) => {
  expect(diagnose(reportWith(byKill, ...consequences, other))).toHaveLength(2);
});

it('accepting the loss by a kill does not accept the joined findings', () => {
  const known = [{ finding: 'sweep', reason: 'accepted', until: '2030-01-01' }];
  const { properties } = decide(reportWith(byKill, ...consequences), known, '2027-01-01');
  expect(properties.filter((one) => one.known).map(({ id }) => id)).toEqual(['sweep']);
});

it('findings that are accepted for different reasons stay joined', () => {
  const accepted = [byKill, ...consequences].map((one) => ({ ...one, known: one.id }));
  expect(diagnose(reportWith(...accepted))).toHaveLength(1);
});

it('a regression comes before other findings of its kind, but after more severe ones', () => {
  const [other, stale] = [failure('other', 'stale'), failure('new', 'stale')];
  const tally = { runs: 6, failures: 6 };
  const counts = { target: tally, baseline: { ...tally, failures: 0 } };
  const trial = { ...stale.finding!, ...counts, outcome: 'regression' } as const;
  const causes = diagnose(reportWith(other, { ...stale, trial }, byPower));
  expect(causes.map(({ signature }) => signature)).toEqual(['sweep', 'new', 'other']);
});
