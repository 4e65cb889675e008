/** Tests how a member's keys are read in pages. */
import type { EtcdClient } from '../../../src/etcd/client';
import { contentsOf } from './contents';

function readWithPagesOf(keysMax: number) {
  const ok = (value: object) => Promise.resolve({ type: 'ok', value });
  const kvs = [{ key: Buffer.from('a'), value: Buffer.from('1'), lease: 0n }];
  const tooLarge = { type: 'fail', code: 'resourceExhausted', error: 'too large' };
  const client = {
    call: (_: unknown, { limit }: { limit: bigint }) =>
      limit > keysMax ? Promise.resolve(tooLarge) : ok({ kvs: kvs.splice(0), more: false }),
    leaseLeases: () => ok({ leases: [] }),
    memberList: () => ok({ members: [] }),
  };
  const options = { excludedPrefix: 'own/', signal: new AbortController().signal };
  return contentsOf(client as unknown as EtcdClient, 0, options);
}

it('a page that exceeds the size of a message is read again with fewer keys', async () => {
  expect((await readWithPagesOf(3)).keys).toBe(1);
  await expect(readWithPagesOf(0)).rejects.toThrow('too large');
});
