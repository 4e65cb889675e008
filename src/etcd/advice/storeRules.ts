/** Cluster-wide advice: alarms, split, diverged or unreachable members, and a missing leader. */
import { divergenceAdvice } from './divergenceRules';
import {
  atVoter,
  compactionCommands,
  fewerKeys,
  higherQuota,
  learnerDefragmentation,
  liveKeysText,
  votersOf,
  type Reach,
} from './maintenance';
import { commandRemedy } from './remedies';
import type { Replicas } from './replicas';
import type { LiveKeys } from './retention';
import type { Advice } from './ruleInput';
import type { Alarm } from './scrape';
import { splitAdvice, type MemberView } from './splitRules';
import { bytesText, etcdctl, LONG_TIMEOUT } from './text';

export interface MissingMember {
  readonly url: string;
  readonly why: string;
}

export interface StoreStatus extends Omit<Reach, 'urls'> {
  /** The client URLs of the members that responded, by decimal member id. */
  readonly members: ReadonlyMap<string, string>;
  readonly missing: readonly MissingMember[];
  readonly alarms: readonly Alarm[];
  /** Whether the cluster has a leader; undefined if no member reported that. */
  readonly hasLeader: boolean | undefined;
  readonly revision: bigint | undefined;
  readonly quotaBytes: number | undefined;
  /** Whether `revision` is compacted already, so that etcd would reject a compaction. */
  readonly isCompacted?: boolean;
  /** Set if live keys account for the size of the database. */
  readonly liveKeys?: LiveKeys | undefined;
  readonly replicas?: Replicas;
  readonly views?: readonly MemberView[];
}

const ALARM_TEXT = /\bmemberID:(\d+).*\balarm:(\w+)|\balarm:(\w+)/;

/** Parses alarms from a member's status errors, such as `memberID:104 alarm:NOSPACE`. */
export function alarmsIn(errors: readonly string[]): readonly Alarm[] {
  return errors.flatMap((text) => {
    const [, member = '0', kind, kindAlone] = ALARM_TEXT.exec(text) ?? [];
    const name = kind ?? kindAlone;
    return name === undefined ? [] : [{ kind: name, member }];
  });
}

function reachOf({ members, learners, access }: StoreStatus): Reach {
  return { urls: [...members.values()], learners, access };
}

function noSpaceAdvice(status: StoreStatus): Advice {
  const { missing, revision = 'REVISION', isCompacted, quotaBytes = 0, access } = status;
  const reach = reachOf(status);
  const quota = quotaBytes > 0 ? ` of ${bytesText(quotaBytes)}` : '';
  const effect = 'even with free space, writes are rejected until you take these steps';
  const what = `the NOSPACE alarm is raised: the database reached its quota${quota}`;
  const advice = { rule: 'alarm', level: 'limit', inOrder: true } as const;
  const disarm = commandRemedy(atVoter(reach, 'alarm disarm'));
  if (status.liveKeys !== undefined) {
    const cause = `${liveKeysText(status.liveKeys)} fill it, and writes are rejected`;
    return { ...advice, what: `${what}; ${cause}`, remedies: [higherQuota, disarm, fewerKeys] };
  }
  const steps = [
    ...(isCompacted ? [] : compactionCommands(reach, String(revision))),
    ...votersOf(reach).map((url) => etcdctl([url], `defrag ${LONG_TIMEOUT}`, access)),
  ];
  const laterSteps = missing.map(({ url }) =>
    commandRemedy(etcdctl([url], `defrag ${LONG_TIMEOUT}`, access), 'once that member is back up'),
  );
  return {
    ...advice,
    what: `${what}; ${effect}`,
    remedies: [
      ...steps.map((step) => commandRemedy(step)),
      // A learner that is still full would raise the alarm again.
      ...learnerDefragmentation(reach),
      disarm,
      ...laterSteps,
    ],
  };
}

function otherAlarm(kind: string, status: StoreStatus): Advice {
  const disarm = atVoter(reachOf(status), 'alarm disarm');
  const remedies = [commandRemedy(disarm, 'once its cause is gone, clear the alarm')];
  return { rule: 'alarm', level: 'limit', what: `the ${kind} alarm is raised`, remedies };
}

function missingAdvice({ members, missing, hasLeader }: StoreStatus): Advice {
  const count = members.size + missing.length;
  const urls = missing.map(({ url, why }) => `${url} (${why})`).join(', ');
  const verb = missing.length === 1 ? 'does' : 'do';
  const isQuorumLost =
    hasLeader === false || (hasLeader === undefined && 2 * members.size <= count);
  const spare = Math.ceil(count / 2) - 1 - missing.length;
  const atRisk = 'if one more fails, the cluster loses its quorum';
  const toleranceText = spare > 0 ? `${spare} more can fail without losing the quorum` : atRisk;
  const effect = isQuorumLost
    ? 'the others have no leader, so nothing can be written'
    : toleranceText;
  return {
    rule: 'missing-members',
    level: isQuorumLost ? 'limit' : 'warning',
    what: `${missing.length} of ${count} members ${verb} not respond: ${urls}; ${effect}`,
    remedies: [{ what: 'check its log, disk and network, and restart it' }],
  };
}

const noLeader: Advice = {
  rule: 'no-leader',
  level: 'limit',
  what: 'the members have no leader: nothing can be written',
  remedies: [{ what: 'start the members that are down; check the network between them' }],
};

export function storeAdviceFor(status: StoreStatus): readonly Advice[] {
  const kinds = [...new Set(status.alarms.map(({ kind }) => kind))];
  const { replicas = { all: [], listed: [] } } = status;
  // `alarm disarm` clears all alarms, and a compaction erases the evidence of a divergence.
  const split = splitAdvice(reachOf(status), status.views ?? []);
  const divergence =
    split ?? divergenceAdvice(reachOf(status), replicas, kinds.includes('CORRUPT'));
  const postponed = divergence && {
    remedies: [{ what: 'repair the members first, and then run advise again' }],
  };
  const alarms = kinds
    .filter((kind) => kind !== 'CORRUPT' || split !== undefined)
    .map((kind): Advice => ({
      ...(kind === 'NOSPACE' ? noSpaceAdvice(status) : otherAlarm(kind, status)),
      ...postponed,
    }));
  if (divergence !== undefined) alarms.unshift(divergence);
  const others = status.missing.length > 0 ? [missingAdvice(status)] : [];
  // An alarm cannot be cleared without a leader, so the missing leader comes first.
  if (status.hasLeader === false) return [...(others.length > 0 ? others : [noLeader]), ...alarms];
  return [...alarms, ...others];
}
