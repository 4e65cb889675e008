/** Checks that all members have the same data at every revision. */
import { defineCheck, findingKinds, findingOf } from '../../models';
import { failed, passed, type CheckResult } from '../../reports';
import { compareMembers } from '../checks/readBack/memberComparison';
import { differingKeys } from '../checks/readBack/memberDifference';
import { wholeStoreScope } from '../storeScope';
import { Undecided } from './errors';
import type { Session } from './session';

const check = defineCheck({
  ...findingKinds.diverged,
  id: 'same-state',
  title: 'All members have the same hash over all revisions',
  evidence: { members: 2, revisions: 2 },
});

/** Compares the hash of all revisions across members, waiting up to `limitMs` for slow members. */
export async function checkSameState(session: Session, limitMs = 60_000): Promise<CheckResult> {
  await session.untilHealed(limitMs);
  const read = () => session.client.range({ key: session.storeKey('key'), countOnly: true });
  const { revision } = await session.retried(read, limitMs);
  const { client, signal, names } = session;
  const options = { client, signal, scope: wholeStoreScope, revision, limitMs };
  const { members, revision: compared } = await compareMembers({ ...options, mayHash: true });
  const evidence = { counts: { members: names.length, revisions: compared } };
  const behind = members.findIndex(({ divergedAt }) => divergedAt !== undefined);
  if (behind >= 0) {
    const observed = `${names[behind]} ${members[behind]!.reason}`;
    return failed(check, evidence, findingOf(check, { observed, traits: ['revisions'] }));
  }
  signal.throwIfAborted();
  const unread = members.findIndex(({ fingerprint }) => fingerprint === undefined);
  if (unread >= 0)
    throw new Undecided(`${names[unread]} could not be compared: ${members[unread]!.reason}`);
  if (new Set(members.map(({ compacted }) => compacted)).size > 1)
    throw new Undecided('the members could not be compared, as their compact revisions differ');
  if (new Set(members.map(({ fingerprint }) => fingerprint)).size === 1)
    return passed(check, evidence);
  const observed = `the members differ at revision ${compared}`;
  const differences = differingKeys(
    members.flatMap(({ keys }, i) => (keys ? { member: names[i]!, keys } : [])),
  );
  const lines =
    differences.length > 0
      ? differences
      : members.map((one, i) => `${names[i]}: ${one.fingerprint}`);
  return failed(check, evidence, findingOf(check, { observed }), { title: observed, lines });
}
