import { parseEtcdFlags as parse, withEtcdFlags } from './memberOptions';

it('--etcd-flags accepts flags that tune a member', () => {
  const flags = ['--snapshot-count=10', '--pre-vote', '--initial-election-tick-advance=false'];
  expect(parse(` ${flags.join('\n  ')}`)).toEqual(flags);
  expect(() => parse('--snapshot-count 10')).toThrow('"10" is not --flag or --flag=value');
  expect(() => withEtcdFlags({ kind: 'image', image: 'a' }, flags)).toThrow('as processes');
});

it.each([
  '--data-dir=/var/lib/etcd',
  '-wal-dir=/wal',
  '--config-file=etcd.yaml',
  '--initial-cluster=a=http://a:2380',
  '--listen-peer-urls=http://a:2380',
  '--force-new-cluster',
])("--etcd-flags rejects a flag for a real member's files or peers: %s", (flag) => {
  expect(() => parse(flag)).toThrow(`Remove ${flag}`);
});
