/** Checks, from the final reads, that all members hold the same data and the same history. */
import {
  checkAgreement as compareReadings,
  defineCheck,
  findingKinds,
  findingOf,
} from '../../../models';
import { failed, inconclusive, passed, skipped, type CheckResult } from '../../../reports';
import { listed } from '../../../src/base/helpers/words';
import { describeDivergence } from './readBack/divergence';
import type { FinalPhaseResult, MemberFinalState } from './readBack/finalPhase';
import { differingKeys } from './readBack/memberDifference';

const agreeCheck = defineCheck({
  id: 'agree',
  title: 'All members hold the same data',
  ...findingKinds.diverged,
  evidence: { members: 2, revisions: 2 },
  needsResponses: true,
});

const replay = defineCheck({
  id: 'replay',
  title: 'A watch from the beginning shows the same changes, in order, at every member',
  ...findingKinds.missed,
  evidence: { members: 2, changes: 1 },
  needsResponses: true,
});

const NOTHING_TO_COMPARE = 'there is only one member, so there is nothing to compare';

/** Lists the keys on which the members differ, or their hashes if all keys are equal. */
function differenceOf(states: readonly MemberFinalState[], revision: number) {
  const names = states.map(({ member }) => member);
  const title = `${listed(names)} differ at revision ${revision}`;
  const keysByMember = states.flatMap(({ member, keys }) => (keys ? [{ member, keys }] : []));
  const lines = keysByMember.length === states.length ? differingKeys(keysByMember) : [];
  if (lines.length > 0) return { observed: `${title}: ${lines[0]}`, title, lines };
  const observed =
    keysByMember.length < states.length
      ? title
      : `${title} in old revisions only; their keys match`;
  const hashes = states.map(({ member, fingerprint }) => `${member}: ${fingerprint}`);
  return { observed, title: observed, lines: hashes };
}

/**
 * Returns the members whose data differs from the majority's. If equally large groups of members
 * disagree, any of them could be right, so one list is returned for each.
 */
export function divergedMembers({ finalStates }: FinalPhaseResult): readonly (readonly string[])[] {
  const comparedStates = finalStates.filter(({ fingerprint }) => fingerprint !== undefined);
  const groups = [...Map.groupBy(comparedStates, ({ fingerprint }) => fingerprint).values()];
  const maxSize = Math.max(0, ...groups.map(({ length }) => length));
  const largestGroups = maxSize === 0 ? [[]] : groups.filter(({ length }) => length === maxSize);
  const divergedEarlier = finalStates.filter(({ divergedAt }) => divergedAt !== undefined);
  return largestGroups
    .map((majority) => [...groups.filter((group) => group !== majority).flat(), ...divergedEarlier])
    .filter(({ length }) => length > 0)
    .map((diverged) => diverged.map(({ member }) => member));
}

/** Checks that all members hold the same data at the same revision. */
export function checkMembersAgree(result: FinalPhaseResult): CheckResult {
  const { finalStates, comparedBy, isInUse, comparedAt: revision = result.revision } = result;
  const comparedStates = finalStates.filter(({ fingerprint }) => fingerprint !== undefined);
  const isLimitedToRun = isInUse && comparedBy === 'range';
  const check = isLimitedToRun
    ? { ...agreeCheck, title: `${agreeCheck.title} for the keys of this run` }
    : agreeCheck;
  const evidence = { counts: { members: comparedStates.length, revisions: revision } };
  const diverged = finalStates.find(({ divergedAt }) => divergedAt !== undefined);
  if (diverged !== undefined) {
    const observed = `${diverged.member} ${describeDivergence(diverged.divergedAt!, revision)}`;
    const lines = [
      `another member reported revision ${revision}`,
      `${diverged.member} then served a linearizable read at revision ${diverged.divergedAt}`,
    ];
    return failed(check, evidence, findingOf(check, { observed }), { title: observed, lines });
  }
  const { violation, reason } = compareReadings(
    finalStates.map(({ fingerprint: hash, stuckAt, ...state }) => {
      return { ...state, hash, revision: hash === undefined ? stuckAt : revision };
    }),
  );
  if (violation !== undefined && violation.kind === undefined) {
    const { observed, ...counterexample } = differenceOf(comparedStates, revision);
    return failed(check, evidence, findingOf(check, { observed }), counterexample);
  }
  if (violation !== undefined) {
    const observed = violation.message;
    const lagNote = `${observed}; etcd does not limit how far a member may lag`;
    if (isInUse) return inconclusive(check, evidence, lagNote);
    return failed(check, evidence, findingOf(violation.kind!, { observed }));
  }
  if (finalStates.length < 2) return skipped(check, NOTHING_TO_COMPARE);
  return reason === undefined ? passed(check, evidence) : inconclusive(check, evidence, reason);
}

/**
 * Checks that a watch from the first revision returns the same events on every member. Events after
 * the final revision are ignored: a response can include them, as when a lease expires.
 */
export function checkReplay({ finalStates, revision }: FinalPhaseResult): CheckResult {
  const read = finalStates.flatMap(({ member, replay: log }) => {
    if (log.changes === undefined) return [];
    return [{ ...log, member, changes: log.changes.filter(({ rev }) => rev <= revision) }];
  });
  const [first] = read;
  const changes = first?.changes.length ?? 0;
  const evidence = { counts: { changes, members: read.length } };
  const invalidLog = read.find(({ problem }) => problem !== undefined);
  if (invalidLog !== undefined) {
    const kind = invalidLog.isRepeated ? findingKinds.duplicates : findingKinds.disorder;
    const observed = `${invalidLog.member}: ${invalidLog.problem}`;
    return failed(replay, evidence, findingOf(kind, { observed }));
  }
  for (const other of read.slice(1)) {
    const lines = firstDifference(first!, other);
    if (lines === undefined) continue;
    const observed = `${first!.member} and ${other.member} replay different changes`;
    return failed(replay, evidence, findingOf(replay, { observed }), { title: observed, lines });
  }
  for (const { member, replay: log } of finalStates) {
    if (log.changes !== undefined) continue;
    const reason = `${member}: ${log.reason}`;
    return read.length === 0 ? skipped(replay, reason) : inconclusive(replay, evidence, reason);
  }
  if (finalStates.length < 2) return skipped(replay, NOTHING_TO_COMPARE);
  if (revision > 0 && changes > 0) return passed(replay, evidence);
  return inconclusive(replay, evidence, 'the run changed no key');
}

interface ReplayedLog {
  readonly member: string;
  readonly changes: readonly unknown[];
}

function firstDifference(a: ReplayedLog, b: ReplayedLog): readonly string[] | undefined {
  for (let i = 0; i < Math.max(a.changes.length, b.changes.length); i += 1) {
    const [left, right] = [a, b].map(
      ({ changes }) => JSON.stringify(changes[i]) ?? 'no more changes',
    );
    if (left !== right) return [`${a.member}: ${left}`, `${b.member}: ${right}`];
  }
  return undefined;
}
