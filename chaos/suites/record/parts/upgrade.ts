/**
 * Rolls a cluster with keys, leases, users and former members from the baseline to a build, and
 * back. The baseline records this part too, as a rolling restart, which is the control.
 */
import type { Rolls } from '../../../../reports/result/changes';
import { isInternalError } from '../../../../src/base/helpers/internalError';
import { crashOf } from '../../../stage/checks/crash';
import { without } from '../../../plans/format/shapes';
import { Unsupported } from '../../../stage';
import { TemplateError } from '../../../cluster/targets/clusterFile/template';
import {
  numbersOf,
  printsEtcdVersion,
  versionOf,
} from '../../../cluster/targets/processes/binaryVersions';
import { findBinary } from '../../../cluster/targets/processes/etcdProcess';
import {
  makeTarget,
  shortLog,
  withoutUsers,
  type TargetChoice,
} from '../../../cluster/targets/makeTarget';
import { unsupportedReason, type Cluster } from '../../../cluster/targets/target';
import { MachineBusy } from '../../../time/clock';
import { base64 } from '../../sampleCalls/samples';
import { quickCluster, RecordTestbed } from '../calls/testbed';
import type { Part, PartContext, Recording } from '../facts';
import { withoutNumbers } from '../../sampleCalls/observe';
import type { Seen } from '../../sampleCalls/seen';

export const UPGRADE = 'upgrade';
const ROLLBACK = 'rollback';

/** Returns how many minor versions one etcd is ahead of another; 0 for any other store. */
function minorSteps(...choices: readonly [from: TargetChoice, to: TargetChoice]): number {
  const [from, to] = choices.map((choice) => {
    const binary = choice.kind === 'etcd' && findBinary(choice.binary || 'etcd');
    return binary && printsEtcdVersion(binary) ? numbersOf(versionOf(binary))[1] : 0;
  });
  return to! - from!;
}

function clusterOf(choice: TargetChoice, { directory, signal }: PartContext): Promise<Cluster> {
  // The coverage counters of a member cannot be read once it changes its binary.
  const plain: TargetChoice = without(withoutUsers(choice), 'coverage');
  return makeTarget(plain, directory, { ...quickCluster(3), ...shortLog }, signal);
}

/** Restarts one member after the other with a build, and compares the data of each. */
async function roll(testbed: RecordTestbed, build: Cluster): Promise<Seen> {
  const { cluster, fixture, admin } = testbed;
  const seen = { outcome: 'served' };
  for (const name of testbed.names) {
    cluster.useBuildOf!(name, build);
    await testbed.restart([name], 'stop');
    await testbed.findLeader();
    Object.assign(seen, await fixture.lossesAt(testbed.clientOf(name)));
    // The members that follow must get this write from a cluster of both builds.
    await admin.send('Put', { key: base64(name) });
    await fixture.remember();
  }
  return seen;
}

async function recordRolls(
  baseline: TargetChoice,
  recording: Recording,
  context: PartContext,
): Promise<void> {
  const { choice, signal } = context;
  const [older, newer] = [await clusterOf(baseline, context), await clusterOf(choice, context)];
  const reason = unsupportedReason(['stop', 'files'], older);
  if (reason !== undefined) throw new Unsupported(reason);
  const [from, to] = [older, newer].map(({ description }) =>
    [description.target, description.memberCount].join(),
  );
  if (choice.kind !== baseline.kind || from !== to)
    throw new Unsupported('an upgrade needs two targets of the same kind, name and size');
  const steps = minorSteps(baseline, choice);
  if (steps < 0 || steps > 1) throw new Unsupported('etcd upgrades only to the next minor version');
  await using testbed = new RecordTestbed(await older.start(signal), signal);
  const [follower] = await testbed.findLeader();
  if (follower !== undefined && older.capabilities.has('rejoin'))
    await testbed.admin.insist('MemberPromote', {
      ID: String(await testbed.rejoinAsLearner(follower)),
    });
  await testbed.fixture.create();
  await testbed.fixture.setAuth(true);
  await testbed.fixture.remember();
  if (steps > 0)
    recording.skipped.push('etcd returns to an older minor version only by a downgrade');
  for (const subject of steps > 0 ? [UPGRADE] : [UPGRADE, ROLLBACK]) {
    const seen = await roll(testbed, subject === UPGRADE ? newer : older).catch(
      (error: Error): Seen => {
        if (signal.aborted || isInternalError(error) || error instanceof MachineBusy) throw error;
        if (error instanceof TemplateError)
          throw new Unsupported('the cluster files differ in their layout');
        const [exit] = testbed.cluster.unexpectedExits();
        return {
          outcome: 'rejected',
          error: withoutNumbers((exit && crashOf(exit).reason) ?? error.message),
        };
      },
    );
    recording.add({ kind: 'upgrade', subject, seen });
    if (seen['outcome'] !== 'served') return;
  }
}

/** Says how the upgrade and the rollback of a recording have ended. */
export function rollsIn({ facts, failure, skipped }: Recording): Rolls {
  const resultOf = (subject: string) => {
    const seen = facts.get(`${subject}|`)?.seen;
    return seen === undefined ? 'untested' : Object.keys(seen).length === 1 ? 'passed' : 'failed';
  };
  return {
    upgrade: resultOf(UPGRADE),
    rollback: resultOf(ROLLBACK),
    reason: failure ?? skipped[0],
  };
}

export function upgradePart(baseline: TargetChoice): Part {
  return {
    name: UPGRADE,
    needsBoth: true,
    record: (recording, context) => recordRolls(baseline, recording, context),
  };
}
