/** The three kinds of plan that a ledger checks, each with its check and its clusters. */
import { defineCheck, findingKinds } from '../../../models';
import { MIB } from '../../../src/base/helpers/sizes';
import { shortLog, type TargetOptions } from '../../cluster/targets/makeTarget';
import { kinds } from '../format/kinds';
import type { ClusterPlan, Plan, Step } from '../format/plan';

const evidence = { faults: 1, operations: 1 };

export const sweepChecks = {
  crashes: defineCheck({
    ...findingKinds.lost,
    id: 'crash-points',
    title: 'After a crash at any point, every member restarts and has each acknowledged write once',
    evidence,
  }),
  messages: defineCheck({
    ...findingKinds.lost,
    id: 'message-faults',
    title: 'Members keep the safety rules of Raft when single messages are late, lost or repeated',
    evidence: { ...evidence, 'disturbed messages': 1 },
  }),
  corruption: defineCheck({
    ...kinds.servesDamage,
    id: 'corrupted-files',
    title: 'A damaged file of one member causes no wrong response and no lost write',
    evidence,
  }),
};
export type SweepName = keyof typeof sweepChecks;

export function sweepOfStep({ f }: Step): SweepName | undefined {
  if (f === 'recover') return undefined;
  return f === 'activity' ? 'crashes' : f === 'damage' ? 'corruption' : 'messages';
}

/** Returns the search that draws such a plan. */
export function sweepOf({ steps }: Plan): SweepName {
  return steps.map(sweepOfStep).find((name) => name !== undefined) ?? 'crashes';
}

export function sweepOptions(sweep: SweepName, { members, ledger }: ClusterPlan): TargetOptions {
  if (sweep === 'messages') return { memberCount: members, electionMs: 300, messages: true };
  const common = { ...shortLog, memberCount: members, electionMs: members === 1 ? 100 : 500 };
  if (sweep === 'corruption') return common;
  const crashing = { ...common, fileCalls: true, cheapStarts: true, quickChanges: true };
  if (ledger?.disk === undefined) return { ...crashing, partitions: false };
  return {
    ...crashing,
    ...(ledger.disk === 'loop' ? { disks: 'own', diskBytes: 1_024 * MIB } : { disks: 'logged' }),
  };
}
