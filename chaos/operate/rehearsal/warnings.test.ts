import type { EtcdMetadata, RecordedMember } from './records';
import { warningsFor } from './warnings';

const voter = (name: string): RecordedMember => ({
  id: name,
  name,
  peerUrls: [],
  isLearner: false,
  isVoter: true,
});

const metadata: EtcdMetadata = {
  version: '3.5',
  members: ['m1', 'm2', 'm3'].map(voter),
  hasAuthentication: false,
  alarms: [],
};

/** Returns the metadata of a healthy cluster in which the given members replace others. */
function withMembers(...members: readonly RecordedMember[]): EtcdMetadata {
  return { ...metadata, members: [...metadata.members.slice(members.length), ...members] };
}

function blockingFlags(path: string, records = metadata): readonly boolean[] {
  return warningsFor(path.split(' '), records).map(({ isDoubt }) => isDoubt);
}

it.each([
  // Blocking: the patch release is too old to upgrade to the next minor version.
  ['3.5.0 3.6.17', [true, false]],
  ['3.5.25 3.6.0', [true, false]],
  ['3.5.31 3.6.17', [true, false]],
  ['3.6.10 3.7.4', [true, false]],
  ['3.4.23 3.5.16 3.6.5 3.7.4', [true, false, true, false]],
  // Paths that etcd's upgrade guides recommend get only the reminders of removed flags.
  ['3.5.32 3.6.17', [false]],
  ['3.5.36 3.6.17 3.7.4', [false, false]],
  ['3.6.11 3.7.4', [false]],
  ['3.5.16 3.5.36 3.6.17', [false]],
  ['3.4.23 3.5.36', []],
  ['3.5.16 3.5.36', []],
  ['3.6.5 3.6.17', []],
])('upgrading along %s gives warnings that block or not: %p', (path, expected) => {
  expect(blockingFlags(path)).toEqual(expected);
});

it.each([
  ['3.5.31 3.6.17', 'requires 3.5.32'],
  ['3.5.36 3.6.17', '--enable-v2'],
  ['3.6.17 3.7.4', '--experimental-*'],
])('the first warning for %s mentions %s', (path, text) => {
  expect(warningsFor(path.split(' '), metadata)[0]?.what).toContain(text);
});

it('warningsFor warns of voters stored as learners only when the next version is 3.6', () => {
  const learner = (name: string, isVoter = true) => ({ ...voter(name), isLearner: true, isVoter });
  const twoLearners = withMembers(learner('m2'), learner('m3'));
  const [firstWarning] = warningsFor(['3.5.36', '3.6.17'], twoLearners);
  expect(firstWarning?.what).toBe(
    'm2 and m3 vote, but the database lists them as learners: 3.6 may fail to start',
  );
  expect(blockingFlags('3.5.36 3.6.17', withMembers(learner('m3')))).toEqual([true, false]);
  expect(blockingFlags('3.5.16 3.5.36 3.6.17', twoLearners)).toEqual([false]);
  expect(blockingFlags('3.5.36 3.6.17', withMembers(learner('m3', false)))).toEqual([false]);
});

it('warningsFor warns not to change users during an upgrade from 3.4 to 3.5', () => {
  const withUsers = { ...metadata, hasAuthentication: true };
  expect(blockingFlags('3.4.23 3.5.36', withUsers)).toEqual([false]);
  expect(blockingFlags('3.5.36 3.6.17', withUsers)).toEqual(blockingFlags('3.5.36 3.6.17'));
});
