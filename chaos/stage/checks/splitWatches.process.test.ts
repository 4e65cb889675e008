/** Watchers leave at any moment, which may be in the middle of a split transaction. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { diagnose } from '../../../reports';
import { op } from '../../../src/history';
import { runChaos } from '../../suites/harness/underFaults';
import { endpoints } from '../../cluster/targets/live/endpoints';
import { FaultyStore } from '../../testing/faultyStores/faultyStore';
import { watchDefects } from '../../testing/faultyStores/watchDefects';
import { txnWorkload } from '../workloads';

it('a store that splits every transaction gets no finding about missed events', async () => {
  const { members } = watchDefects.find(({ name }) => name.startsWith('splits a transaction'))!;
  const directory = mkdtempSync(join(tmpdir(), 'crucible-split-'));
  const store = await FaultyStore.start(...members);
  const workload = txnWorkload();
  let count = 0;
  const next = () => op.txn({ success: workload.keys.map((key) => op.put(key, `v${++count}`)) });
  try {
    const result = await runChaos({
      target: endpoints({ urls: store.urls, isOwn: true }),
      workload: { ...workload, generator: () => ({ next, observe: () => undefined }) },
      faults: [],
      operations: 100,
      clients: 1,
      seed: 'split',
      directory,
    });
    expect(diagnose(result).map(({ finding }) => finding.kind)).toEqual(['split']);
  } finally {
    await store.close();
    rmSync(directory, { recursive: true, force: true });
  }
});
