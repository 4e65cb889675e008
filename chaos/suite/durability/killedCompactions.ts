/** Tests in which a member is killed during a compaction. */
import { FROM_KEY } from '../../../src/client';
import { violation, pass, Unsupported, watchMark, type TestVerdict, type Stage } from '../../stage';
import { fillKeys } from '../filling';
import { withAftermathChecks } from '../resources/aftermath';
import type { FailureMeaning, Situation } from '../situation';
import { untilServes } from '../snapshots/leftBehind';
import { eventsSince } from '../watches/listener';

/**
 * etcd removes old revisions in batches of 1,000, and records the compaction as done after a batch
 * that is not full. The kill must come before that, so the tests write a multiple of 1,000.
 */
const BATCH = 1_000;
const allKeys = { key: '\0', end: FROM_KEY } as const;

/** Deletes and compacts everything, leaving a single revision in the store. */
async function emptyStore(stage: Stage): Promise<void> {
  const { client } = stage;
  await stage.done(client.deleteRange(allKeys));
  const { revision } = await stage.done(client.put({ key: 'z', value: '1' }));
  await stage.done(client.compact({ revision, physical: true }));
}

/** Deletes a key, compacts at that revision and kills the member. Returns the revision. */
async function killDuringCompaction(stage: Stage): Promise<number> {
  const { client, names, random } = stage;
  await emptyStore(stage);
  const filled = await fillKeys(stage, { prefix: 'k', count: BATCH * (1 + random.integer(2)) - 3 });
  await stage.done(client.put({ key: 'a', value: '1' }));
  const { revision } = await stage.done(client.deleteRange({ key: 'a' }));
  if (revision <= filled) throw new Unsupported('the store does not increment revisions');
  await stage.done(client.compact({ revision }));
  const waitMs = 5 + random.integer(110);
  await stage.sleep(waitMs);
  await stage.restart(names, 'kill');
  await untilServes(stage, 0);
  return revision;
}

function killedCompaction(
  description: Pick<Situation, 'name' | 'promise'> & FailureMeaning,
  verify: (stage: Stage, revision: number) => Promise<TestVerdict | undefined>,
): Situation {
  return {
    ...description,
    needs: ['kill', 'compaction', 'ownStore'],
    clusterOptions: { memberCount: 1 },
    seconds: 12,
    runs: 2,
    run: async (stage) => {
      const rounds = 6;
      for (let i = 0; i < rounds; i += 1) {
        stage.restartTrace();
        const revision = await killDuringCompaction(stage);
        const verdict = await verify(stage, revision);
        if (verdict !== undefined) return verdict;
      }
      return pass({ kills: rounds });
    },
  };
}

const revisionAfterKill = killedCompaction(
  {
    name: 'revision-after-a-killed-compaction',
    promise: 'Revisions do not go backwards when a member is killed during a compaction',
    failureTitle: 'The revision went backwards after a member was killed during a compaction',
    category: 'data',
    trigger: 'fault',
    isSentByKubernetes: true,
  },
  async (stage, revision) => {
    const read = await stage.done(stage.client.range({ key: 'a' }));
    if (read.revision >= revision) return undefined;
    return violation(`revision ${read.revision}`, `${revision} or later`, { step: read });
  },
);

const deletionKept = killedCompaction(
  {
    name: 'deletion-after-a-killed-compaction',
    promise: 'A deletion at the compacted revision stays watchable after a crash during compaction',
    failureTitle: 'A watch missed a deletion after a member was killed during a compaction',
    category: 'events',
    trigger: 'fault',
    isSentByKubernetes: true,
  },
  async (stage, revision) => {
    // An interrupted compaction resumes after the restart.
    await stage.sleep(500);
    const events = await eventsSince(stage, revision);
    if (events === 'delete "a"') return undefined;
    return violation(events, 'delete "a"', { step: watchMark() });
  },
);

export const killedCompactionSituations: readonly Situation[] = [
  revisionAfterKill,
  withAftermathChecks(deletionKept),
];
