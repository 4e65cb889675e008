/** Tests each reason for which a failure is excused, beside a similar failure that is not. */
import { findingKinds, findingOf } from '../../models';
import type { Trial } from '../result/changes';
import { overallVerdict, type PropertyResult } from '../result/runReport';
import { nextCommandLines } from '../write/nextCommands';
import { decide } from './decide';
import { parseKnownFailures } from './known/knownFailures';
import { updateKnown } from './known/knownUpdate';
import { legacyFailure, reportWith } from './testing';

const TODAY = '2027-01-01';

function failure(id: string, signature: string, details = {}, more = {}): PropertyResult {
  const finding = findingOf(findingKinds.stale, { observed: 'x', signature, ...details });
  return legacyFailure(id, 'x', { finding, ...more });
}

function tried(outcome: Trial['outcome'], failures: number) {
  const [target, baseline] = [9, failures].map((count) => ({ runs: 9, failures: count }));
  return { trial: { signature: '', title: '', outcome, target, baseline } };
}

function decided(text: string, ...results: PropertyResult[]) {
  const known = parseKnownFailures(`# Ours.\n${text}`, 'known.yaml');
  return decide(reportWith(...results), known, TODAY).properties;
}

it.each([
  ['own', 'entry'],
  ['former', 'entry'],
  ['kv/*', 'entry'],
  ['stored', 'trigger'],
])('the entry %s is named with its line, and gives the reason %s', (name, reason) => {
  const details = { aliases: ['stored'], formerSignature: 'former' };
  const [result] = decided(`- other\n- ${name}`, failure('kv/a', 'own', details));
  expect(result!.excuse).toEqual({ reason, name, file: 'known.yaml', line: 3 });
  expect(result!.known).toContain('accepted by known.yaml, line 3');
});

it.each([
  [
    'the checker derives from it',
    {},
    { symptomOf: 'kv/a' },
    { reason: 'consequence', name: 'kv/a' },
  ],
  ['is a crash', { crash: { process: 'm1', exit: '2' } }, { symptomOf: 'kv/a' }, undefined],
  ['is only grouped with it', { explainedBy: 'own' }, {}, undefined],
])('an accepted failure gives one that %s the right excuse', (_, details, more, excuse) => {
  const results = decided('- own', failure('kv/a', 'own'), failure('kv/b', 'other', details, more));
  expect(results[1]!.excuse).toEqual(excuse);
});

it('failures that name each other as their cause excuse nothing', () => {
  const cycle = ['a', 'b'].map((id, i) => failure(id, id, {}, { symptomOf: 'ba'[i] }));
  expect(overallVerdict(decided('', ...cycle))).toBe('fail');
});

it.each([
  ['both', 9, 'baseline', 'ok'],
  ['both', 0, 'rare', 'ok'],
  ['untried', 0, undefined, 'unknown'],
  ['regression', 0, undefined, 'fail'],
] as const)(
  'the trial %s with %i old failures gives %s and %s',
  (outcome, count, reason, verdict) => {
    const results = decided('', failure('kv/a', 'own', {}, tried(outcome, count)));
    expect([results[0]!.excuse?.reason, overallVerdict(results)]).toEqual([reason, verdict]);
  },
);

it.each([
  [{}, 'release'],
  [tried('regression', 0), undefined],
])('a release accepts its defect unless the baseline lacks it: %#', (more, reason) => {
  const entry = '- { release: etcd 3.7.5, reason: ours, until: 2099-01-01 }';
  const [result] = decided(entry, failure('kv/a', 'watch-ids-used-again', {}, more));
  expect(result!.excuse?.reason).toBe(reason);
});

it.each([
  ['drill-restore', false],
  ['drill-quota', true],
])('a failed %s can be accepted: %s', (id, expected) => {
  const run = reportWith(failure(id, id));
  expect([
    overallVerdict(decided(`- ${id}\n- "*"`, ...run.properties)) === 'ok',
    updateKnown('', run, TODAY, false).text !== '',
    nextCommandLines(run, { directory: 'run' }).join().includes('--update-known'),
  ]).toEqual([expected, expected, expected]);
});
