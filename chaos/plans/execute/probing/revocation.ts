/** Revokes the leases of a case. `created` holds their ids, and the names of its users. */
import type { ContentsReader } from './contents';
import { CaseFailure } from '../failure';
import { isLeaseId } from './finalReads';
import type { Execution } from '../execution';

export async function revokeLeases(
  execution: Execution,
  member: number,
  created: ReadonlySet<string>,
): Promise<void> {
  for (const lease of [...created].filter(isLeaseId)) {
    const reply = await execution.sendPlanned(member, { f: 'leaseRevoke', value: { lease } });
    if (reply.type === 'served') execution.lines.push(`revoke lease ${lease}`);
  }
}

/** Only its revocation shows which keys a follower has attached to a lease. */
export async function probeRevocation(
  execution: Execution,
  members: readonly number[],
  created: ReadonlySet<string>,
  contents: ContentsReader,
): Promise<void> {
  await revokeLeases(execution, members[0]!, created);
  await contents.assertAgreement(members).catch((error: Error) => {
    if (!(error instanceof CaseFailure)) throw error;
    const request = { f: 'leaseRevoke', value: { lease: '1' } } as const;
    throw new CaseFailure({ ...error.failure, request }, error.sinceMs, error.correct);
  });
}
