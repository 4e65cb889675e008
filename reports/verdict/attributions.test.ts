/** Tests the names of single defects of etcd, and that older names of them keep working. */
import { findingKinds, findingOf, type Finding, type FindingKind } from '../../models';
import { decide } from './decide';
import { parseKnownFailures } from './known/knownFailures';
import type { RunReport } from '../result/runReport';
import { causeMarkdown } from '../write/markdown';
import { diagnose } from './diagnose';
import { legacyFailure, reportWith } from './testing';

const wrong: FindingKind = { kind: 'wrong-response', category: 'api', failureTitle: 'Wrong' };

function runWith(id: string, details: Partial<Finding>, kind = wrong): RunReport {
  const finding = findingOf(kind, { observed: 'x', signature: 'own', ...details });
  const target = { name: 'etcd', how: 'etcd', version: '3.7.5', memberCount: 1 };
  return { ...reportWith(legacyFailure(id, 'x', { finding })), target };
}

const runs = {
  sortedLimit: runWith('requests', { traits: ['limit without a sort order'] }),
  negativeRevision: runWith('api/behaviours', {
    signature: 'api:transactions-a-negative-revision-means-the-newest',
  }),
  header: runWith('generated-cases', { traits: ['field Maintenance.header'] }),
  firstStart: runWith('crash-points', { traits: ['first-start'] }, findingKinds.hang),
  firstEvents: runWith(
    'situations/watch-from-compaction',
    { traits: ['only the first events lack prev_kv', 'incidental'] },
    findingKinds.previous,
  ),
  otherEvents: runWith('watch-prev-kv', {}, findingKinds.previous),
};

it.each([
  ['sortedLimit', 'etcd:limit-before-sort'],
  ['negativeRevision', 'etcd-io/etcd#13871'],
  ['header', 'etcd-io/etcd#22327'],
  ['firstStart', 'etcd-io/etcd#12578'],
  ['firstEvents', 'etcd:first-events-without-prev-kv'],
  ['otherEvents', 'own'],
] as const)('the defect %s has the signature %s', (name, signature) => {
  expect(diagnose(runs[name])).toMatchObject([{ signature }]);
});

it.each([
  ['sortedLimit', 'etcd:limit-before-sort'],
  ['negativeRevision', '"#13871"'],
  ['negativeRevision', 'https://github.com/etcd-io/etcd/issues/13871'],
  ['negativeRevision', 'api:transactions-a-negative-revision-means-the-newest'],
  ['negativeRevision', '13871'],
  ['header', 'own'],
  ['firstStart', 'own'],
  ['firstEvents', 'own'],
] as const)('known.yaml accepts the defect %s by the name %s', (name, entry) => {
  const known = parseKnownFailures(`- { finding: ${entry}, reason: accepted, until: 2027-03-31 }`);
  expect(decide(runs[name], known, '2026-12-31').properties[0]!.known).toMatch(/^accepted/);
});

it('an entry for one issue accepts no other defect that once had its id', () => {
  const known = [{ finding: 'etcd-io/etcd#13871', reason: 'accepted' }];
  expect(decide(runs.sortedLimit, known, '2026-12-31').properties[0]!.known).toBeUndefined();
});

it('a defect that is not reported upstream has no link to an issue', () => {
  const text = JSON.stringify(causeMarkdown(diagnose(runs.sortedLimit)[0]!));
  expect(text).toContain('no upstream issue is known');
  expect(text).not.toContain('github.com');
});
