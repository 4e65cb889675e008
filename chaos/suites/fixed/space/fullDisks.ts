/** Test cases in which a member's disk is full during maintenance. */
import { violation, pass, noVerdict, Unsupported } from '../../../stage';
import { fillKeys } from '../filling';
import type { Situation } from '../../harness/situation';

/** Tests that a defragmentation without space for its copy fails without harming the member. */
export const fullDiskDefrag: Situation = {
  name: 'defragment-on-a-full-disk',
  promise: 'A member keeps working after a defragmentation fails on a full disk',
  failureTitle: 'A read missed an acknowledged write after a defragmentation on a full disk',
  category: 'data',
  trigger: 'fault',
  needs: ['disk', 'defragment', 'ownStore'],
  clusterOptions: { memberCount: 1, disks: 'own' },
  seconds: 8,
  run: async (stage) => {
    const { client, cluster, names } = stage;
    const name = names[0]!;
    await fillKeys(stage, { prefix: 'k', count: 200, valueBytes: 20_000 });
    // Defragment once to flush pending writes, which would otherwise hit the full disk too.
    await stage.done(client.defragment({ timeoutMs: 20_000 }));
    await stage.sleep(1_000);
    const disk = cluster.disk(name);
    await disk.fill();
    const defragmented = await client.defragment({ timeoutMs: 20_000 });
    await disk.release();
    const put = await client.put({ key: 'after', value: '1' });
    await stage.sleep(500);
    const read = await client.range({ key: 'after' });
    if (put.type !== 'ok') return noVerdict(put.error);
    if (read.type !== 'ok') return noVerdict(read.error);
    const value = read.value.kvs[0]?.value ?? 'nothing';
    if (value !== '1') return violation(value, '1', { step: read });
    if (defragmented.type === 'ok')
      throw new Unsupported('the store defragments without more disk space');
    if (defragmented.code === 'deadlineExceeded')
      return noVerdict('the defragmentation neither failed nor finished');
    return pass({ 'failed defragmentations': 1, 'values read': 1 });
  },
};
