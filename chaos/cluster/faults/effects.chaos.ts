/**
 * Tests that every fault has its intended effect and that healing undoes it, on etcd and the
 * reference store, as processes and in containers. Unsupported faults are skipped with a reason.
 */
import { spawnSync } from 'node:child_process';

import { EtcdClient } from '../../../src/etcd/client';
import { etcdContainers, referenceContainers } from '../targets/containers/containerCluster';
import { etcdProcess } from '../targets/processes/etcdProcess';
import { referenceProcess } from '../targets/processes/referenceProcess';
import { TargetError, type Capability, type Cluster } from '../targets/target';
import { describeWithEtcd, quickTimings } from '../../testing';
import { waitFor } from '../../time/wait';
import { faults } from './faults';
import { aimedEffects } from './testing/aimedEffects';
import { companionEffects } from './testing/companionEffects';
import { EffectBench, type FaultEffect } from './testing/effectBench';
import { linkEffects } from './testing/linkEffects';
import { machineEffects } from './testing/machineEffects';
import { memberEffects } from './testing/memberEffects';

/** One test per fault. Adding a fault without a test here is a compile error. */
const effects: Readonly<Record<keyof typeof faults, FaultEffect>> = {
  ...memberEffects,
  ...linkEffects,
  ...machineEffects,
  ...companionEffects,
  ...aimedEffects,
};

const processOptions = {
  ...quickTimings,
  disks: 'own',
  fakeClock: true,
  fileCalls: true,
  messages: true,
} as const;
const targets: Readonly<Record<string, () => Cluster>> = {
  // The upgrade fault needs a newer etcd; this test just uses the same binary again.
  'etcd processes': () => etcdProcess({ ...processOptions, newer: 'etcd', upgraded: 0 }),
  'processes of the reference': () => referenceProcess(processOptions),
  'containers of etcd': () => probedTarget('etcdContainers'),
  'containers of the reference': () => probedTarget('referenceContainers'),
};

/** Returns a container target, probed in a child process: Jest defines tests synchronously. */
function probedTarget(kind: 'etcdContainers' | 'referenceContainers'): Cluster {
  const script = `
    require(process.argv[1]).${kind}().probe()
      .then(({ missing }) => console.log(JSON.stringify([...missing])))
      .catch((error) => { console.error(error.message); process.exit(1); });`;
  const argv = ['--require', require.resolve('esbuild-register'), '-e', script];
  const module = require.resolve('../targets/containers/containerCluster');
  const probe = spawnSync(process.execPath, [...argv, module], { encoding: 'utf8' });
  if (probe.status !== 0) throw new TargetError('notFound', probe.stderr.trim());
  const cluster = { etcdContainers, referenceContainers }[kind](quickTimings);
  const missing = new Map(JSON.parse(probe.stdout) as [Capability, string][]);
  return {
    description: cluster.description,
    capabilities: cluster.capabilities,
    missing,
    start: async (signal) => (await cluster.probe(signal)).start(signal),
  };
}

/** Returns the target, or the reason why it is unavailable on this machine. */
function targetOrReason(make: () => Cluster): Cluster | string {
  try {
    return make();
  } catch (error) {
    if (error instanceof TargetError && error.code === 'notFound') return error.message;
    throw error;
  }
}

describe.each(Object.entries(targets))('the effect of each fault on the target: %s', (_, make) => {
  const target = targetOrReason(make);
  if (typeof target === 'string') {
    it.todo(`skipped: ${target}`);
    return;
  }
  let bench: EffectBench;

  beforeAll(async () => {
    bench = await EffectBench.start(target);
  });

  beforeEach(() => bench.reconnect());

  afterAll(() => bench.close());

  for (const { title, needs, verify } of Object.values(effects)) {
    const reasons = needs.flatMap((need) => target.missing?.get(need) ?? []);
    if (reasons.length === 0) it(title, () => verify(bench));
    else it.todo(`skipped: ${title}, because ${reasons.join(', ')}`);
  }
});

describeWithEtcd('a disk that ignores fsync', () => {
  const missingReason = etcdProcess({ disks: 'lying' }).missing.get('disk');
  const title = 'loses acknowledged writes in a power failure, but not in a kill';
  if (missingReason !== undefined) {
    it.todo(`skipped: ${title}: ${missingReason}`);
    return;
  }
  it(title, async () => {
    await using cluster = await etcdProcess({
      ...quickTimings,
      disks: 'lying',
      memberCount: 1,
    }).start();
    const client = new EtcdClient({ endpoints: [cluster.members()[0]!.clientUrl] });
    const countKeys = async (): Promise<number> => {
      const read = await waitFor(
        async () => {
          const range = await client.range({ key: 'p', end: 'q', countOnly: true });
          return range.type === 'ok' ? range : undefined;
        },
        { what: 'the member to serve', limitMs: 20_000 },
      );
      return read.value.count;
    };
    for (let i = 0; i < 200; i += 1) await client.put({ key: `p${i}`, value: 'x' });
    await cluster.kill('m1');
    await cluster.start('m1');
    expect(await countKeys()).toBe(200);
    await faults.powerFailure('all').inject(cluster, ['m1']);
    await cluster.start('m1');
    expect(await countKeys()).toBeLessThan(200);
    client.close();
  });
});
