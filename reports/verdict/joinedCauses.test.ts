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

const byKill = failure('basic', 'lost', { breaks: 'restart' });
const consequences = (['lost', 'incomplete', 'missing'] as const).map((kind) =>
  failure(`kv/${kind}`, kind, { explainedBy: 'basic' }),
);

it('linked failures are one finding, whose entry names each of them', () => {
  const causes = diagnose(reportWith(...consequences, byKill, failure('other', 'stale')));
  expect(
    causes.map(({ signature, symptoms, entries }) => [
      signature,
      symptoms.length,
      entries[0]!.also,
    ]),
  ).toEqual([
    ['basic', 3, expect.arrayContaining(consequences.map(({ id }) => id))],
    ['other', 0, []],
  ]);
});

it('accepting the loss by a kill does not accept the joined findings', () => {
  const known = [{ finding: 'basic', reason: 'accepted', until: '2030-01-01' }];
  const { properties } = decide(reportWith(byKill, ...consequences), known, '2027-01-01');
  expect(properties.filter((one) => one.known).map(({ id }) => id)).toEqual(['basic']);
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
  const causes = diagnose(reportWith(other, { ...stale, trial }, byKill));
  expect(causes.map(({ signature }) => signature)).toEqual(['basic', 'new', 'other']);
});
