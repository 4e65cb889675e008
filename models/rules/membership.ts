/**
 * Checks member lists against the acknowledged membership changes.
 *
 * - A list after an acknowledged removal omits the member (ids are never reused), and one after an
 *   addition includes it, unless it may have been removed since.
 * - A voter never becomes a learner.
 * - A list has at least one voter, and no duplicate id or peer URL.
 *
 * Only linearizable lists are checked, because a serializable one may be stale.
 */

import type { ListedMember, MemberInput, MemberListOutput, Operation } from '../../src/history';
import {
  blame,
  checkEach,
  defineRule,
  opName,
  precedes,
  ruleResult,
  type RuleResult,
  type Violation,
} from './rule';

const memberChangesRule = defineRule({
  id: 'membership-changes',
  title: 'Member lists show every acknowledged change of the membership',
  category: 'reads',
  failureTitle: 'A member list did not show an acknowledged membership change',
});
const listsRule = defineRule({
  id: 'membership-lists',
  title: 'A member list has at least one voter and no duplicates',
  category: 'reads',
  failureTitle: 'A member list had no voter, or had a member twice',
});

const NO_LISTS = 'no member list was read';

export function checkMembership(operations: readonly Operation[]): readonly RuleResult[] {
  const lists = operations.filter(
    ({ f, outcome, input }) =>
      f === 'memberList' &&
      outcome === 'ok' &&
      (input as { readonly serializable?: boolean } | null | undefined)?.serializable !== true,
  );
  const changes = operations.filter(({ f }) => /^member(?:Add|Remove|Promote)$/.test(f));
  return [
    ruleResult(memberChangesRule, lists.length, findMissedChange(lists, changes), NO_LISTS),
    checkEach(listsRule, lists, NO_LISTS, (list) => {
      const why = malformation(membersOf(list));
      return why === undefined ? undefined : blame(`${opName(list)} ${why}`, list);
    }),
  ];
}

function membersOf({ output }: Operation): readonly ListedMember[] {
  return (output as MemberListOutput).members;
}

/** Returns the member id of a change, from the response (additions) or the request. */
function idOf({ input, output }: Operation): string | undefined {
  return (output as MemberInput | undefined)?.id ?? (input as MemberInput | undefined)?.id;
}

function findMissedChange(
  lists: readonly Operation[],
  changes: readonly Operation[],
): Violation | undefined {
  for (const change of changes) {
    const id = idOf(change);
    if (change.outcome !== 'ok' || id === undefined) continue;
    for (const list of lists) {
      if (!precedes(change, list)) continue;
      const why = contradiction(change, id, list, changes);
      if (why === undefined) continue;
      const message = `${opName(list)} ${why}, which ${opName(change)} had already completed`;
      return { message, operations: [change, list], culprit: list };
    }
  }
  return undefined;
}

function contradiction(
  change: Operation,
  id: string,
  list: Operation,
  changes: readonly Operation[],
): string | undefined {
  const listed = membersOf(list).find((member) => member.id === id);
  if (change.f === 'memberRemove') {
    return listed === undefined ? undefined : `shows member ${id} despite its removal`;
  }
  if (listed === undefined) {
    const mayBeRemoved = changes.some(
      (other) =>
        other.f === 'memberRemove' &&
        other.outcome !== 'fail' &&
        idOf(other) === id &&
        !precedes(list, other),
    );
    const action = change.f === 'memberAdd' ? 'addition' : 'promotion';
    return mayBeRemoved ? undefined : `omits member ${id} despite its ${action}`;
  }
  const isPromoted = change.f === 'memberPromote';
  const isVoterAdded = change.f === 'memberAdd' && (change.input as MemberInput).isLearner !== true;
  if (listed.isLearner !== true || (!isPromoted && !isVoterAdded)) return undefined;
  const action = isPromoted ? 'promotion' : 'addition as a voter';
  return `shows member ${id} as a learner despite its ${action}`;
}

function malformation(members: readonly ListedMember[]): string | undefined {
  if (!members.some(({ isLearner }) => isLearner !== true)) return 'shows no voter';
  const seen = new Set<string>();
  for (const { id, peerUrls = [] } of members) {
    for (const identity of [`member ${id}`, ...peerUrls.map((url) => `peer URL ${url}`)]) {
      if (seen.has(identity)) return `shows ${identity} twice`;
      seen.add(identity);
    }
  }
  return undefined;
}
