import type { EtcdClient } from '../../../src/etcd/client';
import { op, type EtcdRequest } from '../../../src/history';
import { Random } from '../../time/random';
import type { Read } from '../../stage/writtenState';
import { Chain } from './churn';

const KEY = '/registry/churn/0/1';
const LEASE = '7000000';
const requests: readonly EtcdRequest[] = [
  { f: 'leaseGrant', value: { lease: LEASE, ttlSeconds: 60 } },
  op.put(KEY, '1'),
  op.put(KEY, '2', { lease: LEASE }),
  { f: 'leaseRevoke', value: { lease: LEASE } },
];
const leased = { key: KEY, value: '2', lease: LEASE };

it.each([
  ['ok', [], [], undefined],
  ['ok', [leased], [], 'lost:overwrite'],
  ['ok', [], [LEASE], 'lost:lease'],
  ['info', [], [], undefined],
  ['info', [leased], [LEASE], undefined],
  ['info', [{ key: KEY, value: '1' }], [LEASE], 'lost:overwrite'],
])(
  'after a revoke that ends as %s, the keys %j and leases %j give %s',
  async (type, kvs, leases, signature) => {
    const send = ({ f }: EtcdRequest) =>
      Promise.resolve({ type: f === 'leaseRevoke' ? type : 'ok' });
    const chain = new Chain({ send } as unknown as EtcdClient, new Random('churn'), 0);
    for (const request of requests) await chain.send(0, request);
    const read = (() => Promise.resolve({ kvs, leases })) as unknown as Read;
    expect((await chain.check('m1', read))?.finding.signature).toBe(signature);
  },
);

it.each([
  ['Deleted data came back', 4, [leased], []],
  ['Acknowledged writes were lost', 3, [], [LEASE]],
])('a chain reports "%s"', async (title, count, kvs, leases) => {
  const send = () => Promise.resolve({ type: 'ok' });
  const chain = new Chain({ send } as unknown as EtcdClient, new Random('churn'), 0);
  for (const request of requests.slice(0, count)) await chain.send(0, request);
  const read = (() => Promise.resolve({ kvs, leases })) as unknown as Read;
  expect((await chain.check('m1', read))?.finding.title).toBe(title);
});
