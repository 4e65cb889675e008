/** The result of `advise`: the members, the most written keys, and the recommendations. */
import type { DatabaseUsage } from './sampleHistory';
import { healthRules } from './healthRules';
import type { MemoryEstimate } from './memory';
import type { Advice, SharedAdvice } from './ruleInput';
import { rules } from './rules';
import type { MissingMember } from './storeRules';
import type { WriteSummary } from './writes';

export interface MemberAdvice {
  readonly url: string;
  readonly version: string;
  readonly memory: MemoryEstimate;
  /** Size of the member's database file, if it is reported. */
  readonly databaseBytes?: number | undefined;
  readonly advice: readonly Advice[];
}

export interface StoreAdvice {
  /** The operator's name for the cluster (`--name`); `clusterId` is in hex, as in etcdctl. */
  readonly name?: string | undefined;
  readonly clusterId?: string | undefined;
  /** Time of the health check in ISO 8601, UTC. */
  readonly at?: string;
  /** The members that responded. */
  readonly members: readonly MemberAdvice[];
  readonly missing: readonly MissingMember[];
  /** Advice about the cluster as a whole. */
  readonly advice: readonly Advice[];
  /** Warnings about disks, elections, certificates and versions. */
  readonly health?: readonly SharedAdvice[];
  readonly database?: DatabaseUsage | undefined;
  /** The reason and expiry date of each known problem, by rule name. */
  readonly known?: Readonly<Record<string, string>>;
  readonly writes: WriteSummary | undefined;
  /** The memory limit of each member. */
  readonly memoryLimitBytes: number;
  /** Whether `memoryLimitBytes` is only a default, because the operator gave no limit. */
  readonly isLimitAssumed?: boolean | undefined;
  /** Number of keys that were read; `keys` is the total number in the store. */
  readonly keysSeen: number;
  readonly keys: number | undefined;
  /** Set if the key scan ran out of time: an estimate of the `--seconds` that would complete it. */
  readonly fullScanSeconds?: number | undefined;
  /** The date of the table of known defects, if the members were looked up in it. */
  readonly defectsAsOf?: string | undefined;
  /** Why part of the health check could not be done, such as reading writes or keys. */
  readonly notSeen: string | undefined;
}

/** The names of all advice rules. */
export const ruleNames: readonly string[] = [
  'alarm',
  'diverged',
  'split-cluster',
  'missing-members',
  'no-leader',
  ...Object.keys(rules),
  ...Object.keys(healthRules),
  'known-defects',
];

/** Returns the members in descending order of their memory. */
export function largestFirst(members: readonly MemberAdvice[]): readonly MemberAdvice[] {
  return members.toSorted((a, b) => (b.memory.residentBytes ?? 0) - (a.memory.residentBytes ?? 0));
}

/** Returns all advice. Advice for several members is merged, with the figures of the largest. */
export function sharedAdvice(store: StoreAdvice): readonly SharedAdvice[] {
  const { members, advice: common, health = [] } = store;
  const nameOf = ({ level, rule }: Advice): string => `${level} ${rule}`;
  const adviceByName = new Map<string, SharedAdvice>();
  for (const item of largestFirst(members).flatMap(({ advice }) => advice)) {
    const name = nameOf(item);
    if (adviceByName.has(name)) continue;
    const affected = members.filter(({ advice }) => advice.some((one) => nameOf(one) === name));
    adviceByName.set(name, { ...item, urls: affected.map(({ url }) => url) });
  }
  const storeWide = common.map((advice) => ({ ...advice, urls: [] }));
  return [...storeWide, ...adviceByName.values(), ...health]
    .map((advice) => ({ ...advice, known: store.known?.[advice.rule] }))
    .sort((a, b) => Number(a.level !== 'limit') - Number(b.level !== 'limit'));
}
