/** A member's id is replaced in the fields that name a member, and nowhere else. */
import { Variables } from './variables';

it.each([
  ['MemberRemove', '{"ID":"1"}', true],
  ['Alarm', '{"memberID":"1"}', true],
  ['MemberRemove', '{"ID":"11"}', false],
  ['MemberAdd', '{"peerURLs":["http://127.0.0.1:1"]}', false],
  ['LeaseRevoke', '{"ID":"1"}', false],
  [undefined, '--listen=127.0.0.1', false],
])('for the call %s, whether %s has the member with id 1: %s', (rpc, text, hasId) => {
  const variables = new Variables();
  variables.defineMember('1', '$m1_id');
  expect(variables.word(text, rpc).includes('$m1_id')).toBe(hasId);
});
