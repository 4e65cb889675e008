import { withEtcdFlags } from './memberOptions';

it('--etcd-flags applies only to etcd processes', () => {
  const flags = ['--snapshot-count=10'];
  expect(withEtcdFlags({ kind: 'etcd', runtime: 'process' }, flags)).toMatchObject({ flags });
  expect(() => withEtcdFlags({ kind: 'image', image: 'a' }, flags)).toThrow('as processes');
});
