/** A situation is a short, targeted test on its own cluster, reported as a single check. */
import { defineCheck, type Check, type CheckDefinition, type Trigger } from '../../../models/check';
import type { Finding } from '../../../models';
import { findingKinds } from '../../../models/findingKinds';
import type { EarlierDefects } from '../../plans/triage/earlier';
import type { ClusterTest, FailVerdict, TestVerdict } from '../../stage';
import type { Cluster } from '../../cluster/targets/target';

/** How a test's failure is reported, unless its `violation` gives another kind or title. */
export interface FailureMeaning extends Pick<
  CheckDefinition,
  'failureTitle' | 'category' | 'kind' | 'effect'
> {
  /** What the test does to provoke the failure. */
  readonly trigger: Trigger;
}

export interface Situation extends ClusterTest<TestVerdict, EarlierDefects>, FailureMeaning {
  /** How often a test that passes is run, because its steps race with the store. Default 1. */
  readonly runs?: number;
  /** Whether a run reproduces its own failure, so that no second one is needed. Default false. */
  readonly replaysFailures?: boolean;
  /** Whether it needs no comparison of all keys after a restart. Default false. */
  readonly comparesOwnKeys?: boolean;
  /** The names of its own kind of failure. Default: the signature is its name. */
  readonly names?: Partial<Pick<Finding, 'signature' | 'breaks'>>;
}

/** What the situations share in which ordinary clients overload or misuse a single member. */
export const oneMemberAndClients = {
  trigger: 'client',
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
} as const satisfies Partial<Situation>;

export function needsThreeMembers({ description }: Cluster): string | undefined {
  return description.memberCount < 3 ? 'the test needs three members' : undefined;
}

/** A situation that takes this long runs only if it is named, or if a time limit covers it. */
const LONG_SECONDS = 120;

export function needsMinutes({ seconds }: Pick<ClusterTest, 'seconds'>): boolean {
  return seconds >= LONG_SECONDS;
}

export function checkOf(situation: Situation): Check {
  const { name, promise: title, kind = name, failureTitle, category, effect } = situation;
  const meaning = { kind, failureTitle, category, ...(effect !== undefined && { effect }) };
  return defineCheck({ id: `situations/${name}`, title, ...meaning, evidence: 'every' });
}

/** Returns the id that groups equal failures. All tests share one id for an ignored compaction. */
export function signaturesOf(
  { name }: Situation,
  { kind, isShared, cause = kind?.cause }: Pick<FailVerdict, 'kind' | 'isShared' | 'cause'>,
): Pick<Finding, 'signature' | 'formerSignature'> {
  const isOfAll = kind !== undefined && (isShared || kind === findingKinds.compactionIgnored);
  const whole = [isOfAll ? [] : name, kind?.kind ?? []].flat().join(':');
  return cause ? { signature: `${whole}:${cause}`, formerSignature: whole } : { signature: whole };
}
