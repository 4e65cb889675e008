import { findingOf } from '../../models';
import { failed } from '../result/checkResults';
import { issuesLike } from '../verdict/legacy/issuePatterns';
import { diagnose } from '../verdict/diagnose';
import { legacyFailure } from '../verdict/testing';
import { upstreamOf as matching, type TestedStore } from './upstream';

const upstreamOf = (rule: string, text: string, store: TestedStore) =>
  matching(
    issuesLike(rule, text, store.name).map((id) => ({ id })),
    store,
  );

describe('matching a failure from an older result.json to an upstream issue', () => {
  it.each([
    ['watch-bookmarkable', '3.4.9', '3.4.25'],
    ['watch-bookmarkable', '3.5.7', '3.5.10'],
    ['watch-bookmarkable', '3.4.23', '3.6.0'],
    ['requests-agreement', '3.6.17', '3.7.0'],
    ['watch-from-minus-one', '3.5.16', '3.5.36'],
  ])('a %s failure is a known bug of etcd %s, not of etcd %s', (rule, affected, fixedVersion) => {
    const find = (version: string) => upstreamOf(rule, 'txn -> refused', { name: 'etcd', version });
    expect(find(affected)?.url).toMatch(/^https:\/\/github.com\/etcd-io\/etcd\/issues\/\d+$/);
    expect(find(fixedVersion)).toBeUndefined();
  });

  it("matches only affected stores, and adds a caveat if the store's identity is unsure", () => {
    const find = (name: string, version = '3.4.23') =>
      upstreamOf('watch-bookmarkable', '', { name, version });
    expect(find('image:registry/etcd:v3.4.23')).toEqual(find('etcd'));
    expect(find('endpoints')).toEqual({ ...find('etcd'), condition: 'if this store is etcd' });
    expect(find('kine on SQLite')).toMatchObject({
      id: 'k3s-io/kine#731',
      condition: 'if this kine version is affected',
    });
    expect([
      find('reference'),
      find('t4'),
      find('image:etcd/mine:1'),
      find('endpoints', '3.4.0'),
    ]).toEqual(Array(4).fill(undefined));
  });

  it('attributes no etcd issue to the reference store, even behind external endpoints', () => {
    const store = { name: 'endpoints', version: '3.4.31' };
    expect(upstreamOf('requests-agreement', 'txn refused', store)).toBeUndefined();
  });

  it('does not match a failure with a different symptom', () => {
    const find = (rule: string, text: string) =>
      upstreamOf(rule, text, { name: 'etcd', version: '3.4.23' })?.id;
    expect(find('lease-alive', 'after pause leader')).toBe('etcd-io/etcd#15247');
    expect(find('lease-alive', 'after kill leader')).toBeUndefined();
    expect(find('requests-alive', 'put "a"')).toBeUndefined();
    expect(find('watch-from-compaction', 'm1 exited unexpectedly (SIGSEGV)')).toBeUndefined();
  });

  it('yields one finding even if several checks detect the same issue', () => {
    const properties = [
      legacyFailure('situations/progress-while-behind'),
      legacyFailure('watch-bookmarkable'),
    ];
    expect(diagnose({ properties, target: { name: 'etcd', version: '3.4.23' } })).toHaveLength(1);
  });
});

describe('a finding of the crash sweep', () => {
  const upstreamFor = (kind: string, traits: string[], memberCount: number, version = '3.5.0') => {
    const attempt = { scenario: 'crashes', point: 'writes:kill', memberCount };
    const finding = findingOf(
      { kind, failureTitle: 'It broke', category: 'data' },
      { observed: '', traits, attempt },
    );
    const properties = [failed({ id: 'crash-points', title: '' }, {}, finding)];
    return diagnose({ properties, target: { name: 'etcd', version, memberCount: 3 } })[0]!.upstream;
  };

  it('is matched by the size of its own cluster, not that of the run', () => {
    expect(upstreamFor('lost', ['newest'], 1)?.id).toBe('etcd-io/etcd#14370');
    expect(upstreamFor('lost', ['newest'], 3)).toBeUndefined();
  });

  it('is #14685 only if the crash came during defragmentation', () => {
    const find = (activity: string) => upstreamFor('diverged', ['reapplied', activity], 3, '3.5.5');
    expect(find('defragmentation')?.id).toBe('etcd-io/etcd#14685');
    expect(find('compaction')).toBeUndefined();
  });

  it('is certainly #13766 only without a power failure, and on an affected release', () => {
    const killed = ['skipped', 'no-power-failure'];
    expect(upstreamFor('diverged', killed, 3)).toMatchObject({ id: 'etcd-io/etcd#13766' });
    expect(upstreamFor('diverged', killed, 3)?.condition).toBeUndefined();
    expect(upstreamFor('diverged', ['skipped', 'power'], 3)?.isAmbiguous).toBe(true);
    expect(upstreamFor('diverged', killed, 3, '3.6.17')).toBeUndefined();
  });
});

it('#22376 counts as lost data, although it is found as a wrong response or a crash', () => {
  const traits = ['kvs of range', 'txn: delete to the end', 'txn: put', 'compact', 'kill'];
  const kind = { kind: 'responses', failureTitle: 'It differed', category: 'api' } as const;
  const finding = findingOf(kind, { observed: '', traits });
  const properties = [failed({ id: 'generated-cases', title: '' }, {}, finding)];
  expect(diagnose({ properties, target: { name: 'etcd', version: '3.7.5' } })).toMatchObject([
    { signature: 'etcd-io/etcd#22376', harm: 'data' },
  ]);
});
