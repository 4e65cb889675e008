/** Scenarios that run a random workload under one family of faults, then check the history. */
import { defineCheck } from '../../../../models';
import { inconclusive, passed, type CheckResult } from '../../../../reports';
import type { Fault } from '../../../cluster/faults/fault';
import { allFaults, faults } from '../../../cluster/faults/faults';
import { OPERATIONS_MIN } from '../../../stage/options';
import { Random } from '../../../time/random';
import type { RunSettings, Stage } from '../../../stage';
import { unsupportedReason } from '../../../cluster/targets/target';
import { loopDiskSkipReason } from '../../../cluster/targets/processes/loopDisk';
import type { TargetOptions } from '../../../cluster/targets/makeTarget';
import {
  kubernetesWorkload,
  registerWorkload,
  txnWorkload,
  type Workload,
} from '../../../stage/workloads';
import { shrunkPowerFailures } from '../../searches/crashes/crashes';
import { scenarioOf, type LongTest, type Scenario } from '../../harness/scenario';
import { underFaults } from '../../harness/underFaults';

interface FaultRun extends Pick<LongTest, 'name' | 'promise' | 'clusterOptions'> {
  readonly faults: (random: Random, settings: RunSettings) => readonly Fault[];
  readonly workload?: () => Workload;
}

function faultTest(run: FaultRun): LongTest {
  const { name, promise, clusterOptions: own, workload: defaultWorkload = registerWorkload } = run;
  const faultsOf = (settings: RunSettings) =>
    run.faults(new Random(`${settings.seed}/${name}`), settings);
  return {
    name,
    promise,
    needs: [],
    // Skip if the target supports none of the faults: such a run must not look like a pass.
    skipReason: (target, settings) => {
      const reasons = faultsOf(settings).map(({ needs }) => unsupportedReason(needs, target));
      return reasons.includes(undefined) ? undefined : [...new Set(reasons)].join('; ');
    },
    // Start every member on the older version, since the test itself upgrades them.
    clusterOptions: (settings) => ({
      ...(typeof own === 'function' ? own(settings) : own),
      upgraded: 0,
    }),
    seconds: 15,
    tags: ['timed', 'kubernetes', 'anySize'],
    run: (stage, context) => {
      const workload = context.profile === 'kubernetes' ? kubernetesWorkload() : defaultWorkload();
      const work = { seconds: context.seconds, operations: OPERATIONS_MIN };
      return underFaults(stage, { workload, faults: faultsOf(context), ...work });
    },
  };
}

const faultScenario = (run: FaultRun): Scenario => scenarioOf(faultTest(run));

/** Fault kinds in one run of the all-faults scenario. Fewer kinds overlap more often. */
const SINK_FAULT_KINDS = 12;

export const allFaultsScenario = faultScenario({
  name: 'sink',
  promise: 'Transactions stay correct under a random mix of all available faults',
  clusterOptions: { disks: 'own', fakeClock: true },
  // Some faults compact, so a watch cannot replay the workload from its first revision.
  workload: () => ({ ...txnWorkload(), compacts: true }),
  faults: (random) => random.shuffled(allFaults()).slice(0, SINK_FAULT_KINDS),
});

/** Uses loop disks where they can be mounted, as a cross-check of the undo log of `crashes`. */
function powerOptions(settings: RunSettings, lies: boolean): TargetOptions {
  const isLoop = settings.disk ? settings.disk === 'loop' : loopDiskSkipReason() === undefined;
  if (isLoop) return { disks: lies ? 'lying' : 'own' };
  return { disks: lies ? 'logged-lying' : 'logged', fileCalls: true };
}

const powerWorkload = faultTest({
  name: 'power',
  promise: 'Acknowledged writes survive a power failure of one member or of all members at once',
  clusterOptions: (settings) => powerOptions(settings, false),
  faults: (_, settings) =>
    (['all', 'leader', 'minority'] as const).map((aim) =>
      faults.powerFailure(aim, settings.disk === 'posix' ? 'posix' : 'journal'),
    ),
});

/** Duration of the run on disks that ignore syncs; one cluster-wide power loss is enough. */
const LYING_DISK_SECONDS = 8;

/** Control for the `power` scenario: its checks must detect loss on disks that ignore syncs. */
const lyingDiskTest = faultTest({
  name: 'power-lying',
  promise: 'On disks that ignore every sync, the loss of acknowledged writes is detected',
  clusterOptions: (settings) => powerOptions(settings, true),
  faults: () => [faults.powerFailure('all')],
});

/** A workload has many crash states and cannot be replayed, so a sweep looks for a small one. */
const powerTest: LongTest = {
  ...powerWorkload,
  run: async (stage, context) => {
    const results = await powerWorkload.run(stage, context);
    const hasLog = stage.cluster.gateOf?.(stage.names[0]!)?.log !== undefined;
    if (!hasLog || results.every(({ verdict }) => verdict !== 'fail')) return results;
    let reason = 'no single power failure showed a defect';
    const shrunk = await shrunkPowerFailures(context).catch((error: Error) => {
      reason = error.message;
      return [];
    });
    if (shrunk.length === 0)
      stage.notes.push(`power: no crash state was shrunk (${reason}); try "chaos crashes"`);
    return [...shrunk, ...results];
  },
};

const power = scenarioOf(powerTest, {
  ...lyingDiskTest,
  tags: ['kubernetes', 'anySize'],
  // A cluster that lost synced data often never recovers, so the run does not wait for it.
  healLimitMs: 5_000,
  run: async (stage, context) => {
    const seconds = Math.min(LYING_DISK_SECONDS, context.seconds);
    return [checkLossDetected(stage, await lyingDiskTest.run(stage, { ...context, seconds }))];
  },
});

const lossDetected = defineCheck({
  id: 'lying-disk-is-caught',
  title: lyingDiskTest.promise,
  failureTitle: 'The loss of writes on disks that ignore syncs went unnoticed',
  category: 'other',
  evidence: { faults: 1, 'broken promises': 1 },
});

function checkLossDetected(stage: Stage, properties: readonly CheckResult[]): CheckResult {
  const failureCount = properties.filter(({ verdict }) => verdict === 'fail').length;
  const { count } = stage.faults;
  const operations = stage.recorder.history().operations.length;
  const evidence = { operations, faults: count, counts: { 'broken promises': failureCount } };
  if (failureCount > 0) return passed(lossDetected, evidence);
  const reason =
    count === 0 ? 'no power failure was injected' : 'no data loss was detected on these disks';
  return inconclusive(lossDetected, evidence, reason);
}

export const faultScenarios: readonly Scenario[] = [
  faultScenario({
    name: 'kill',
    promise:
      'When the leader, a majority or all members are killed repeatedly, no acknowledged write ' +
      'is lost, and the cluster recovers within 30 s',
    faults: () => [
      faults.kill('leader'),
      faults.kill('random'),
      faults.restart('leader'),
      faults.kill('majority'),
      faults.kill('all'),
      faults.kill({ member: 'm1' }),
    ],
  }),
  faultScenario({
    name: 'partition',
    promise: 'Network partitions never let two leaders accept writes',
    clusterOptions: { memberCount: 5 },
    faults: () => [
      faults.partition('leader'),
      faults.partition('minority'),
      faults.partition('majority'),
      faults.isolate('all'),
      faults.mute('leader'),
      faults.deafen('follower'),
      faults.cutLink('leader'),
      faults.bridge('random'),
      faults.ring(),
    ],
  }),
  faultScenario({
    name: 'network',
    promise: 'A slow and unreliable network causes delays, but no wrong responses',
    faults: () => [
      faults.latency('all'),
      faults.latency('leader', 150),
      faults.bandwidth('leader'),
      faults.loss('all'),
      faults.duplicate('all'),
      faults.reorder('all'),
      faults.reset('all'),
      faults.reset('leader'),
    ],
  }),
  faultScenario({
    name: 'disk',
    promise: 'A full, stalled, slow or failing disk may stop a member, but no data is lost',
    clusterOptions: { disks: 'own' },
    faults: () => [
      faults.diskFull('minority'),
      faults.diskFull('leader'),
      faults.diskHangs('leader'),
      faults.diskHangs('follower'),
      faults.slowDisk('leader'),
      faults.diskFails('follower'),
      faults.diskFails('leader'),
    ],
  }),
  power,
  faultScenario({
    name: 'rolling',
    promise: 'The store stays correct under load during a rolling restart',
    faults: () => ['m1', 'm2', 'm3'].map((member) => faults.stop({ member })),
  }),
  faultScenario({
    name: 'membership',
    promise: 'The store stays correct under load during membership changes and leader transfers',
    faults: () => [
      faults.wipeAndRejoin('follower'),
      faults.removeAndAdd('follower'),
      faults.removeAndAdd('leader'),
      faults.moveLeader(),
      faults.wipeAndRejoin('leader'),
    ],
  }),
];
