/**
 * Disaster recovery as operators do it, with `--force-new-cluster` or from a snapshot. The old
 * cluster has a removed member, a learner, alarms, users, leases and a compacted history.
 */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { isBefore } from '../../../src/advice';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType, AuthService } from '../../../src/api';
import { pass, Unsupported, violation, type Stage, type TestVerdict } from '../../stage';
import { panicOf } from '../../targets/exitReason';
import { endOfLog } from '../../targets/memberProcess';
import { verdictOfCases } from '../cases';
import { putRepeatedly } from '../filling';
import { replaceByLearner } from '../members/membership';
import { PASSWORD } from '../permissions/calls';
import type { Situation } from '../situation';
import { alarmCall, COMPACTED, describeAlarm, fill, readContents, type Access } from './contents';
import { RecoveredCluster, SNAPSHOT_COUNT, type Recovery } from './recovered';
import { etcdOf, findRestoreTool, restoreMembers, saveSnapshot } from './restoreTool';

/** Where Raft has recorded the latest membership changes: in its log only, or in a snapshot. */
type Place = 'log' | 'snapshot';

interface OldCluster extends Pick<Recovery, 'before' | 'compacted' | 'revisionMin'> {
  readonly access: Access;
  /** The alarm of the member that was read. */
  readonly survivorAlarm: string;
}

const FILLER = 'filler';
/** Time in which etcd commits applied entries to its database. */
const COMMIT_MS = 300;
const REVISION_BUMP = 1_000_000;

/** Writes just enough entries that every member takes a Raft snapshot. */
async function causeSnapshot(stage: Stage, isFirst: boolean): Promise<void> {
  const written = isFirst ? await stage.highest('raftIndex') : 0;
  await putRepeatedly(stage, { key: FILLER, count: Math.max(1, SNAPSHOT_COUNT + 2 - written) });
}

/** Builds the old cluster, whose last member becomes a learner, and reads it from `survivor`. */
async function prepare(
  stage: Stage,
  survivor: number,
  record: Place,
  beforeAuth?: () => Promise<unknown>,
): Promise<OldCluster> {
  const { client, cluster, names } = stage;
  const compacted = await fill(stage);
  await causeSnapshot(stage, true);
  if (names.length > 1) await replaceByLearner(stage, names.length - 1, 0);
  if (record === 'snapshot') await causeSnapshot(stage, false);
  await beforeAuth?.();
  await stage.done(client.call(AuthService.authEnable, {}));
  const token = await stage.login({ name: ROOT_ROLE, password: PASSWORD }, { endpoint: survivor });
  const access = { endpoint: survivor, token };
  const { members } = (await stage.retried(() => client.memberList({}, access))).value;
  const voters = members.filter(({ isLearner }) => !isLearner);
  for (const { ID } of voters) await alarmCall(stage, access, AlarmAction.ACTIVATE, ID);
  const own = voters.find(({ peerURLs }) => peerURLs.includes(cluster.peerUrl(names[survivor]!)));
  const survivorAlarm = describeAlarm({ alarm: AlarmType.NOSPACE, memberID: own?.ID ?? 0n });
  const before = await readContents(stage, access, compacted);
  const { revision } = await stage.retried(() => client.range({ key: FILLER }, access));
  return { access, before, compacted, revisionMin: revision, survivorAlarm };
}

/**
 * Kills all members. A forced cluster may drop the entries that its member did not know to be
 * committed, so one last write, which is not checked, carries the commit index to its disk.
 */
async function destroy(stage: Stage, access: Access, survivor = access.endpoint): Promise<void> {
  const { client } = stage;
  await stage.retried(() => client.deleteRange({ key: FILLER }, access));
  await stage.until(`${stage.names[survivor]} to apply the last write`, async () => {
    const options = { ...access, endpoint: survivor };
    const read = await client.range({ key: FILLER, serializable: true }, options);
    return read.type === 'ok' && read.value.count === 0;
  });
  await stage.sleep(COMMIT_MS);
  await Promise.all(stage.running.map((name) => stage.cluster.kill(name)));
}

async function check(stage: Stage, recovery: Recovery): Promise<TestVerdict> {
  const recovered = new RecoveredCluster(stage, recovery);
  await recovered.check().catch((error: unknown) => {
    // A defect that was found often keeps the later steps from completing.
    if (recovered.failures.size === 0 || stage.signal.aborted) throw error;
  });
  const keys = recovery.before.data.items?.length ?? 0;
  return verdictOfCases([...recovered.failures.values()], {
    keys,
    comparisons: recovered.comparisons,
  });
}

const common = {
  category: 'data',
  trigger: 'administrator',
  isSentByKubernetes: false,
  needs: ['recovery', 'kill', 'leader', 'ownStore'],
  clusterOptions: { snapshotCount: SNAPSHOT_COUNT, cheapHashes: true, partitions: false },
  seconds: 14,
} as const;

function forcedCluster(record: Place): Situation {
  const what = '--force-new-cluster';
  return {
    ...common,
    name: `forced-cluster-from-the-${record}`,
    promise: `${what} keeps all data and only one member, with a learner in the Raft ${record}`,
    failureTitle: `The cluster was wrong after ${what}`,
    run: async (stage) => {
      etcdOf(stage);
      const survivor = stage.random.integer(2);
      const old = await prepare(stage, survivor, record);
      const [name, joiner] = [stage.names[survivor]!, stage.names[1 - survivor]];
      await destroy(stage, old.access);
      await stage.cluster.forceNewCluster!(name);
      return check(stage, { ...old, what, members: [name], joiner, ownAlarm: old.survivorAlarm });
    },
  };
}

/** A learner in another site may be all that is left. The store may reject that, but not panic. */
const forcedLearner: Situation = {
  ...common,
  name: 'forced-cluster-from-a-learner',
  promise:
    '--force-new-cluster on a learner starts a cluster with its data, or exits with an error',
  failureTitle: 'A learner panicked when it was started with --force-new-cluster',
  category: 'outage',
  seconds: 9,
  run: async (stage) => {
    const { client, cluster, names } = stage;
    etcdOf(stage);
    const endpoint = names.length - 1;
    const name = names[endpoint]!;
    // A learner that is still joining when authentication is enabled may reject every token.
    const old = await prepare(stage, 0, 'log', () =>
      stage.until(`${name} to catch up`, async () => {
        const options = { endpoint, timeoutMs: 1_000 };
        const read = await client.range({ key: 'a', end: 'z', serializable: true }, options);
        return read.type === 'ok' && read.value.count > 0;
      }),
    );
    await destroy(stage, old.access, endpoint);
    await cluster.forceNewCluster!(name);
    cluster.allowExit(name);
    const hasExited = (): boolean => !stage.running.includes(name);
    await stage.until(`${name} to lead or exit`, async () => {
      const login = client.authenticate(
        { name: ROOT_ROLE, password: PASSWORD },
        { endpoint, timeoutMs: 1_000 },
      );
      return (await login).type === 'ok' || hasExited();
    });
    if (!hasExited()) {
      cluster.allowExit(name, false);
      return check(stage, {
        ...old,
        what: '--force-new-cluster',
        members: [name],
        joiner: names[0],
      });
    }
    const { line, reason } = panicOf(endOfLog(cluster.log(name)!));
    if (line === undefined) return pass({ rejections: 1 });
    return violation(reason ?? line, 'a cluster of one member, or an error message', {
      logText: reason ?? line,
    });
  },
};

/** Saves a snapshot, deletes the data that the restore must bring back, and kills all members. */
async function saveAndDestroy(stage: Stage, access: Access): Promise<string> {
  const file = await saveSnapshot(stage, access);
  await stage.retried(() => stage.client.deleteRange({ key: 'a', end: 'z' }, access));
  await destroy(stage, access);
  return file;
}

const restoredCluster: Situation = {
  ...common,
  name: 'restored-cluster',
  promise: 'A cluster that is restored from a snapshot has all its data and only the new members',
  failureTitle: 'The cluster was wrong after a snapshot was restored',
  seconds: 17,
  run: async (stage) => {
    const tool = findRestoreTool(etcdOf(stage));
    const old = await prepare(stage, 0, 'snapshot');
    const file = await saveAndDestroy(stage, old.access);
    // The last member gets the id back that the old cluster had removed.
    const [first, joiner, last] = stage.names;
    const members = [first!, last!];
    await restoreMembers(stage, tool, file, members, []);
    return check(stage, { ...old, what: 'a snapshot was restored', members, joiner });
  },
};

const restoredWithBump: Situation = {
  ...common,
  name: 'restored-with-a-revision-bump',
  promise: 'A restore with a revision bump keeps all data, and marks older revisions as compacted',
  failureTitle: 'The cluster was wrong after a snapshot was restored with a revision bump',
  clusterOptions: { ...common.clusterOptions, memberCount: 1 },
  seconds: 6,
  run: async (stage) => {
    const tool = findRestoreTool(etcdOf(stage));
    const { version } = tool;
    if (isBefore(version, 3, 5, 0) ? isBefore(version, 3, 4, 27) : isBefore(version, 3, 5, 10)) {
      throw new Unsupported(`${tool.command} ${version} has no --bump-revision`);
    }
    const old = await prepare(stage, 0, 'log');
    const file = await saveAndDestroy(stage, old.access);
    const flags = [`--bump-revision=${REVISION_BUMP}`, '--mark-compacted'];
    await restoreMembers(stage, tool, file, stage.names, flags);
    return check(stage, {
      ...old,
      what: 'a snapshot was restored with a revision bump',
      members: stage.names,
      joiner: undefined,
      revisionMin: old.revisionMin + REVISION_BUMP,
      history: `${COMPACTED}, then ${COMPACTED}`,
    });
  },
};

export const recoverySituations: readonly Situation[] = [
  forcedCluster('log'),
  forcedCluster('snapshot'),
  forcedLearner,
  restoredCluster,
  restoredWithBump,
];
