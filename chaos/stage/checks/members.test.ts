/** Tests which member lists are accepted and rejected after an upgrade. */
import { checkMembers, type MemberListEntry } from './members';

const startedMembers = new Map([
  ['m1', 'http://h:1'],
  ['m2', 'http://h:2'],
]);
const voters = [...startedMembers.values()].map((peerUrl): MemberListEntry => ({
  peerUrl,
  isLearner: false,
}));

function checkLists(...lists: (readonly MemberListEntry[])[]) {
  return checkMembers(new Map(lists.map((list, i) => [`m${i + 1}`, list])), startedMembers);
}

describe('the membership check after an upgrade', () => {
  it('passes when every member lists exactly the started members', () => {
    expect(checkLists(voters, [...voters].reverse())).toMatchObject({ verdict: 'ok' });
  });

  it.each([
    [
      'a removed member is listed again',
      [...voters, { peerUrl: 'http://h:3', isLearner: false }],
      'an unknown member at http://h:3',
    ],
    ['a voter is demoted', [voters[0]!, { ...voters[1]!, isLearner: true }], 'm2 as a learner'],
    ['a member is missing', voters.slice(1), 'lists no m1'],
    ['a member is listed twice', [...voters, voters[0]!], 'a member twice'],
  ])('fails when: %s', (_, list, reason) => {
    const result = checkLists(voters, list);
    expect(result.verdict).toBe('fail');
    expect(result.reason).toContain(reason);
  });

  it('is inconclusive when a member does not respond', () => {
    expect(checkLists(voters)).toMatchObject({ verdict: 'unknown' });
  });
});
