/** Tests the table of upstream defects: affected versions, and matching of findings. */
import type { Crash, Finding } from '../../models/check';
import { builtInCheckIds } from '../../src/testing/reference/checksPage';
import { candidateIssues, issueWithId, upstreamOf } from './upstream';
import { affects, compareVersions, describeVersions, releaseLineOf } from './upstreamIssue';
import { upstreamIssues } from './upstreamIssues';

const issue = (number: number) => issueWithId(`etcd-io/etcd#${number}`)!;
const checkIds = upstreamIssues
  .flatMap(({ checks }) => checks)
  .map((entry) => (typeof entry === 'string' ? entry : entry.check));

describe('the affected releases of an upstream issue', () => {
  it.each([
    [14685, ['3.5.0', '3.5.5'], ['3.4.23', '3.5.6', '3.6.0']],
    [20418, ['3.4.20', '3.5.0', '3.6.8'], ['3.4.19', '3.4.42', '3.6.9', '3.7.0']],
    [22134, ['3.4.45', '3.5.32', '3.7.0'], ['3.5.33', '3.7.1', '3.8.0']],
    [22376, ['3.4.34', '3.6.0', '3.7.6'], ['3.4.33', '3.5.15']],
    [13435, ['3.4.19', '3.5.6'], ['3.4.20', '3.5.7', '3.6.0']],
    [18667, ['3.4.0', '3.6.18'], ['3.3.27', '3.7.0']],
    [15247, ['3.5.38', '3.6.0', '3.8.0'], ['3.3.27']],
  ])('issue #%d affects versions %j but not %j', (number, affected, others) => {
    expect([...affected, ...others].filter((one) => affects(issue(number), one))).toEqual(affected);
  });

  it('are described as fixed in some minor versions, fixed in none, or with an unknown fix', () => {
    expect([22134, 14685, 22445, 15247].map((id) => describeVersions(issue(id)))).toEqual([
      'fixed in 3.5.33, 3.6.14, 3.7.1; not fixed in 3.4',
      'since 3.5.0; fixed in 3.5.6',
      'not fixed in any release up to 3.7.5',
      'fix unknown',
    ]);
  });

  it.each(upstreamIssues)('are listed once per minor, oldest first: $id', (entry) => {
    expect(upstreamIssues.filter(({ id }) => id === entry.id)).toHaveLength(1);
    for (const releases of [entry.fixedIn, entry.introducedIn]) {
      const lines = (releases ?? []).map(releaseLineOf);
      expect(lines).toEqual([...new Set(lines)].sort(compareVersions));
    }
  });
});

it('the upstream issue table refers only to checks that a run can report', () => {
  const reportedIds = builtInCheckIds();
  expect(checkIds.filter((id) => !reportedIds.includes(id))).toEqual([]);
});

describe('matching a finding to an upstream issue', () => {
  function match(check: string, fields: Partial<Finding>, version = '3.4.23', memberCount = 3) {
    const text = { signature: 'x', title: 'x', observed: 'x' };
    const finding: Finding = { kind: check, category: 'data', ...text, ...fields };
    const found = upstreamOf(candidateIssues(check, finding), {
      name: 'etcd',
      version,
      memberCount,
    });
    return found && `${found.id.replace(/^.*#/, '')}${found.condition === undefined ? '' : '?'}`;
  }

  function crash(reason: string, place?: string, traits?: readonly string[]): Partial<Finding> {
    const exit: Crash = { process: 'm1', exit: 'exit code 2', reason };
    const fields = { kind: 'crash', crash: { ...exit, ...(place && { function: place }) } };
    return { ...fields, ...(traits && { traits }) };
  }

  const NIL_PANIC = 'panic: runtime error: invalid memory address or nil pointer dereference';
  const overlap = ['txn', 'txn: delete to the end', 'txn: put'];

  it.each([
    ['3.4.23', NIL_PANIC, 'etcdserver.(*applierV3backend).Range', '13554'],
    ['3.5.5', NIL_PANIC, 'bbolt.(*Tx).Bucket', '18810'],
    ['3.4.23', 'panic: unexpected error during txn: etcdserver: key not found', 'x', '22445'],
    ['3.7.4', 'panic: runtime error: index out of range [0] with length 0', 'txn.put', '22445'],
  ])('works by panic, for any check: etcd %s, %s in %s', (version, reason, place, id) => {
    for (const check of ['requests-alive', 'alive', 'watch-from-compaction']) {
      expect(match(check, crash(reason, place), version)).toBe(id);
    }
  });

  it('does not attribute a new crash to a known issue just because the same check failed', () => {
    const newCrash = crash(NIL_PANIC, 'example.(*server).Handle', [...overlap, 'rejected']);
    expect(checkIds.filter((id) => match(id, newCrash) !== undefined)).toEqual([]);
  });

  it('uses the failing requests to distinguish issues that have the same panic', () => {
    const revisionPanic = (traits?: readonly string[]) =>
      crash('range failed to find revision pair', undefined, traits);
    expect(match('requests-alive', revisionPanic([...overlap, 'compact']), '3.7.4')).toBe('22376');
    expect(match('requests-alive', revisionPanic(['put', 'compact']), '3.7.4')).toBeUndefined();
    expect(match('alive', revisionPanic(), '3.7.4')).toBe('22376?');
    const txnPanic = (traits: readonly string[]) =>
      crash('panic: unexpected error during txn', undefined, traits);
    expect(match('requests-alive', txnPanic(overlap), '3.5.0')).toBe('22445');
    expect(match('requests-alive', txnPanic(['txn', 'txn: put']), '3.5.0')).toBeUndefined();
  });

  it('suggests every issue with the panic if an older run stored no traits of its plan', () => {
    const fields = crash('range failed to find revision pair', undefined, ['crash:mvcc']);
    const counts = { steps: 15, replays: 0, reproduced: 0 };
    expect(match('generated-cases', { ...fields, counts }, '3.7.4')).toBe('22376?');
  });

  it('matches a finding without a crash by its kind, tags, fault and cluster size', () => {
    const afterFault = (name: string) => ({ fault: { name, isActive: false } });
    expect(match('kill-during-defragmentation', { kind: 'diverged' }, '3.5.5')).toBe('14685');
    expect(match('kill-during-defragmentation', { kind: 'lost' }, '3.5.5')).toBeUndefined();
    expect(match('agree', { kind: 'diverged' }, '3.5.2')).toBe('13766?');
    expect(match('agree', { kind: 'diverged' }, '3.5.3')).toBeUndefined();
    expect(match('requests-agreement', { traits: ['txn', 'rejected'] })).toBe('18667');
    expect(match('requests-agreement', { traits: ['txn'] })).toBeUndefined();
    expect(match('watches-over-a-snapshot', { traits: ['repeated'] })).toBe('15271');
    expect(match('watches-over-a-snapshot', { traits: ['before-start'] })).toBe('20221');
    expect(match('watches-over-a-snapshot', { traits: ['missed'] })).toBeUndefined();
    expect(match('lease-alive', afterFault('pause leader'))).toBe('15247');
    expect(match('lease-alive', afterFault('kill leader'))).toBeUndefined();
    expect(match('durable', { kind: 'lost', ...afterFault('kill all') }, '3.5.4', 1)).toBe('14370');
    expect(match('durable', { kind: 'lost', ...afterFault('kill all') }, '3.5.4')).toBeUndefined();
    expect(match('linearizable', { kind: 'stale', ...afterFault('pause leader') })).toBe('20418?');
    expect(match('watch-from-compaction', { kind: 'hang' })).toBeUndefined();
    expect(match('requests-alive', {})).toBeUndefined();
  });
});
