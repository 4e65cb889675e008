/** Checks that all members have the same data at every revision. */
import { defineCheck, findingKinds, findingOf } from '../../models';
import { failed, passed, type CheckResult } from '../../reports';
import { compareMembers } from './checks/readBack/memberComparison';
import { differingKeys } from './checks/readBack/memberDifference';
import { wholeStoreScope } from '../cluster/targets/storeScope';
import { Undecided } from '../time/errors';
import type { Session } from './session';

const check = defineCheck({
  ...findingKinds.diverged,
  id: 'same-state',
  title: 'All members have the same hash over all revisions',
  evidence: { members: 2, revisions: 2 },
});

/** What keeps members from being equal. Only the first two types prove that they have diverged. */
export interface Difference {
  readonly type: 'revisions' | 'data' | 'compaction' | 'stuck' | 'unread';
  readonly text: string;
  /** The keys or else the hashes that differ. */
  readonly lines?: readonly string[];
}

export async function findDifference(
  { client, signal, names }: Session,
  at: { readonly revision: number; readonly limitMs: number },
): Promise<Difference | undefined> {
  const options = { ...at, client, signal, scope: wholeStoreScope, mayHash: true };
  const comparison = await compareMembers(options);
  const members = comparison.members.map((state, i) => ({ ...state, member: names[i]! }));
  const diverged = members.find(({ divergedAt }) => divergedAt !== undefined);
  if (diverged) return { type: 'revisions', text: `${diverged.member} ${diverged.reason}` };
  signal.throwIfAborted();
  const read = members.filter(({ fingerprint }) => fingerprint !== undefined);
  if (new Set(read.map(({ fingerprint }) => fingerprint)).size > 1) {
    const text = `the members differ at revision ${comparison.revision}`;
    const lines = differingKeys(read.flatMap(({ member, keys }) => (keys ? { member, keys } : [])));
    if (lines.length > 0) return { type: 'data', text, lines };
    // Members that compacted to different revisions have different hashes even for the same data.
    const type = new Set(read.map(({ compacted }) => compacted)).size > 1 ? 'compaction' : 'data';
    return {
      type,
      text,
      lines: read.map(({ member, fingerprint }) => `${member}: ${fingerprint}`),
    };
  }
  const unread = members.find((member) => !read.includes(member));
  const type = unread?.stuckAt === undefined ? 'unread' : 'stuck';
  return unread && { type, text: `${unread.member} could not be compared: ${unread.reason}` };
}

/** Compares the hash of all revisions across members, waiting up to `limitMs` for slow members. */
export async function checkSameState(session: Session, limitMs = 60_000): Promise<CheckResult> {
  await session.untilHealed(limitMs);
  const read = () => session.client.range({ key: session.storeKey('key'), countOnly: true });
  const { revision } = await session.retried(read, limitMs);
  const difference = await findDifference(session, { revision, limitMs });
  const evidence = { counts: { members: session.names.length, revisions: revision } };
  if (difference === undefined) return passed(check, evidence);
  const { type, text: observed, lines } = difference;
  if (type === 'stuck' || type === 'unread') throw new Undecided(observed);
  if (type === 'compaction')
    throw new Undecided('the members could not be compared, as their compact revisions differ');
  const finding = findingOf(check, { observed, ...(type === 'revisions' && { traits: [type] }) });
  return failed(check, evidence, finding, lines && { title: observed, lines });
}
