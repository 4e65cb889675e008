/**
 * The steps of a plan whose cluster has a `ledger`. Clients write unique keys throughout such a
 * step, far more than the model could follow, and the members must have them all afterwards.
 */
import { diskModels } from '../../../src/base/disk/crashState';
import { callFault, disturbance, killAtMessage } from './faultShapes';
import { count, flag, listOf, oneOf, record, within } from './shapes';

export const ledgerShape = record(
  {},
  {
    /** What a power failure can lose. Default: members cannot lose power. */
    disk: oneOf(...diskModels, 'loop'),
    /** Whether one client also overwrites, deletes and uses leases. */
    hasChurn: flag,
    /** Whether other keys are overwritten, deleted and compacted before and between the faults. */
    hasPast: flag,
  },
);

export const activityNames = [
  'writes',
  'backup',
  'defragmentation',
  'compaction',
  'recovery',
  'shutdown',
  'first-start',
  'catch-up',
  'large-writes',
  'access',
  'membership',
  'election',
] as const;
export type ActivityName = (typeof activityNames)[number];

export const ledgerSteps = {
  /** Keeps one member busy. A `recover` step after it can have a second fault. */
  activity: record({ name: oneOf(...activityNames) }, { fault: callFault }),
  /** Clients read and write at all members. `fault` affects `percent` of its messages. */
  traffic: record(
    { ms: count },
    { fault: disturbance, percent: within('a percentage', 1, 100), trigger: killAtMessage },
  ),
  /** The leader gets a write of each size, and only `reach` followers receive them. */
  diverge: record({ reach: count, valueSizes: listOf(count) }),
  elect: record(
    {
      /**
       * Who may campaign: any follower, the follower that `diverge` reaches first or last, the old
       * leader, or two rivals that cannot reach each other and whose requests arrive in turn.
       */
      candidates: oneOf('followers', 'ahead', 'behind', 'leader', 'rivals'),
    },
    {
      /** What happens to an old leader that is no candidate. Default: it votes. */
      oldLeader: oneOf('paused', 'isolated'),
      /** Whether the new leader can replicate before the next step. */
      replicates: flag,
      /** Whether the held messages for the old leader are shuffled before they arrive. */
      shuffles: flag,
      trigger: killAtMessage,
    },
  ),
};
