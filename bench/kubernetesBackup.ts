/**
 * Writes a backup with the shape of a Kubernetes cluster's, for the figures of recovery drills:
 *
 *   node -r esbuild-register bench/kubernetesBackup.ts ETCD MEGABYTES FILE
 *
 * Every key and value contains the word `hunter2`, which no output of a drill may show.
 */
import { randomBytes } from 'node:crypto';

import { saveSnapshot } from '../chaos/operate/rehearsal/rehearse';
import { inParallel } from '../chaos/stage/writer';
import { etcdProcess } from '../chaos/cluster/targets/processes/etcdProcess';
import { clientOf } from '../chaos/cluster/targets/storeClient';
import { op } from '../src/history';

const objectBytes = { pods: 6_000, events: 600, secrets: 2_500, configmaps: 1_500, leases: 500 };
const OBJECTS_PER_ROUND = 200;

async function main(binary: string, megabytes: string, file: string): Promise<void> {
  await using cluster = await etcdProcess({ binary, memberCount: 1 }).start();
  using client = clientOf(cluster, { timeoutMs: 60_000 });
  for (let round = 1; ; round++) {
    const status = await client.status();
    if (status.type !== 'ok') throw new Error(status.error);
    if (status.value.dbSize >= Number(megabytes) * 1e6) return await saveSnapshot(cluster, file);
    const lease = String(round);
    await client.leaseGrant({ lease, ttlSeconds: 3_660 });
    await inParallel(OBJECTS_PER_ROUND, 32, async (i) => {
      const success = Object.entries(objectBytes).map(([kind, bytes]) => {
        // A quarter of the writes update an object.
        const key = `/registry/${kind}/namespace-${round}/hunter2-${i % 150}`;
        const value = `k8s\0hunter2${randomBytes(bytes / 2).toString('hex')}`;
        return op.put(key, value, kind === 'events' ? { lease } : {});
      });
      await client.txn({ compare: [], success, failure: [] });
    });
  }
}

void main(...(process.argv.slice(2) as [string, string, string]));
