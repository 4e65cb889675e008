/**
 * Warns of ways in which the real upgrade can fail although its rehearsal passes. A restore creates
 * new members, so it hides problems in the raft log, the v2 store and old member records.
 */
import { isBefore } from '../../../src/etcd/advice';
import type { EtcdMetadata } from './records';

export interface RehearsalWarning {
  readonly what: string;
  /** What to do before the real upgrade. */
  readonly remedy: string;
  /** Whether this can break the real upgrade, so that a rehearsal cannot count as passed. */
  readonly isDoubt: boolean;
}

type Rule = (from: string, to: string, records: EtcdMetadata) => RehearsalWarning | undefined;

const isMinor = (version: string, minor: number): boolean =>
  !isBefore(version, 3, minor) && isBefore(version, 3, minor + 1);

/** etcd's upgrade guide requires 3.5.32; 3.5.26 already repairs the member records. */
const REMEDY_FOR36 = 'upgrade all members to 3.5.32 or later first';

const tooOldFor36: Rule = (from, to) => {
  if (!isMinor(from, 5) || !isMinor(to, 6) || !isBefore(from, 3, 5, 32)) return undefined;
  const what = `etcd ${from} is too old to upgrade to 3.6, for which etcd's guide requires 3.5.32`;
  const reason = isBefore(from, 3, 5, 26)
    ? '3.6 may fail to start if a member was ever added as a learner or removed'
    : 'older releases cannot detect v2 API entries in the Raft log, which keep 3.6 from starting';
  return { what: `${what}: ${reason}`, remedy: REMEDY_FOR36, isDoubt: true };
};

/** Data does not show the flags of its members, so every upgrade to 3.6 or 3.7 gets a reminder. */
const removedFlags: Rule = (from, to) => {
  if (isMinor(from, 5) && isMinor(to, 6)) {
    return {
      what: 'etcd 3.6 does not start with --enable-v2 or --experimental-enable-v2v3',
      remedy:
        'if you use the v2 API, migrate its data, remove these flags and ETCD_ENABLE_V2, and ' +
        'check a stopped member with "etcdutl check v2store"',
      isDoubt: false,
    };
  }
  if (!isMinor(from, 6) || !isMinor(to, 7)) return undefined;
  return {
    what: 'etcd 3.7 removes all --experimental-* flags, and does not start with one',
    remedy: 'while still on 3.6, replace each with its stable flag or a --feature-gates entry',
    isDoubt: false,
  };
};

const tooOldFor37: Rule = (from, to) => {
  if (!isMinor(from, 6) || !isMinor(to, 7) || !isBefore(from, 3, 6, 11)) return undefined;
  return {
    what: `etcd ${from} is too old to upgrade to 3.7: a mixed cluster may not work`,
    remedy: 'upgrade all members to 3.6.11 or later first',
    isDoubt: true,
  };
};

const changedUsers: Rule = (from, to, { hasAuthentication }) => {
  if (!hasAuthentication || !isMinor(from, 4) || !isMinor(to, 5)) return undefined;
  return {
    what: 'authentication is on, and 3.4 and 3.5 write new users and passwords differently',
    remedy: 'do not change users or passwords until all members run 3.5',
    isDoubt: false,
  };
};

/** Warns of voters stored as learners. etcd ignored that flag before 3.6, but trusts it now. */
const staleLearnerFlags: Rule = (from, to, { members }) => {
  const misflagged = members.filter(({ isLearner, isVoter }) => isLearner && isVoter);
  if (misflagged.length === 0 || !isMinor(from, 5) || !isMinor(to, 6)) return undefined;
  const names = misflagged.map(({ name }) => name).join(' and ');
  const what =
    misflagged.length === 1
      ? `${names} votes, but the database lists it as a learner: 3.6 may demote it`
      : `${names} vote, but the database lists them as learners: 3.6 may fail to start`;
  return { what, remedy: REMEDY_FOR36, isDoubt: true };
};

const noSpace: Rule = (_from, _to, { alarms }) => {
  if (!alarms.includes('NOSPACE')) return undefined;
  return {
    what: 'the NOSPACE alarm is raised: all writes are rejected, before and after the upgrade',
    remedy: 'clear the alarm with the commands that "crucible advise" prints',
    isDoubt: false,
  };
};

const versionRules = [tooOldFor36, tooOldFor37, removedFlags, changedUsers];

/** Returns the warnings for an upgrade path (oldest first) that starts from `records`. */
export function warningsFor(
  versions: readonly string[],
  records: EtcdMetadata,
): readonly RehearsalWarning[] {
  const hops = versions.slice(1).map((to, i) => [versions[i]!, to] as const);
  const versionWarnings = hops.flatMap((hop) => versionRules.map((rule) => rule(...hop, records)));
  const dataWarnings = [noSpace, staleLearnerFlags].map((rule) => rule(...hops[0]!, records));
  return [...dataWarnings, ...versionWarnings].filter((warning) => warning !== undefined);
}
