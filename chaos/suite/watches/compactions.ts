/** Targeted tests in which a compaction coincides with deletes and writes. */
import { violation, pass, watchMark } from '../../stage';
import { withAftermathChecks } from '../resources/aftermath';
import type { Situation } from '../situation';
import { eventsSince } from './listener';

/** A watch may start at the compacted revision, and must still get that revision's events. */
const watchFromCompaction: Situation = {
  name: 'watch-from-compaction',
  promise: 'A watch that starts at the compacted revision gets the events of that revision',
  failureTitle: 'A watch from the compacted revision missed the deletion at that revision',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['compaction', 'ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 4,
  run: async (stage) => {
    const { client } = stage;
    await stage.done(client.put({ key: 'a', value: '1' }));
    await stage.done(client.put({ key: 'b', value: '1' }));
    const { revision } = await stage.done(client.deleteRange({ key: 'a' }));
    await stage.done(client.compact({ revision, physical: true }));
    const events = await eventsSince(stage, revision);
    if (events === 'delete "a"') return pass({ events: 1 });
    return violation(events, 'delete "a"', { step: watchMark() });
  },
};

export const compactionSituations: readonly Situation[] = [watchFromCompaction].map(
  withAftermathChecks,
);
