import { newestReleases } from './upstreamIssue';
import { knownDefects } from './versionDefects';

it('knownDefects names the affected members and the newest known patch release', () => {
  const members = ['3.5.36', '3.5.16', '3.5.14'].map((version, i) => ({ url: `m${i}`, version }));
  expect(knownDefects(members)).toMatchObject([
    {
      urls: ['m2', 'm1'],
      what: expect.stringMatching(/^etcd 3.5.14 has \d+ .* 3.5.37 fixes$/) as string,
    },
  ]);
});

it('knownDefects reports etcd issue 14370 only for a single-member cluster', () => {
  const warningsJson = (count: number) =>
    JSON.stringify(knownDefects(Array(count).fill({ url: 'm', version: '3.5.4' })));
  expect(warningsJson(1)).toContain('3.5.5 fixes etcd-io/etcd#14370');
  expect(warningsJson(3)).not.toContain('#14370');
});

it.each(['3.4.23', '3.5.22', '3.6.4', '3.7.0'])(
  'etcd %s should upgrade to the newest',
  (version) => {
    const newest = newestReleases.find((release) => release.startsWith(version.slice(0, 4)));
    const [advice] = knownDefects([{ url: 'm', version }]);
    expect(advice?.remedies[0]?.what).toContain(`upgrade to ${newest}`);
  },
);

it.each(['3.4.45', '3.5.36', '3.6.17', '3.7.4', ''])('etcd "%s" has no known defect', (version) => {
  expect(knownDefects([{ url: 'm', version }])).toEqual([]);
});
