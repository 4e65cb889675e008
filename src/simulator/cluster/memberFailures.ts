/** Decides whether an injected fault explains why a member failed. Any other failure is a bug. */
import { DiskError } from '../../reference/storage/disk';
import { CorruptionError } from '../../reference/storage/errors';
import type { SimMember } from './simMember';

export const noFailureInvariant = {
  name: 'noFailure',
  sentence: 'No simulated fault makes a member fail unexpectedly or prevents its restart.',
};

/** Whether the member has detected the damage that was done to its log. */
export function isInjectedDamage({ wasDamaged }: SimMember, error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof CorruptionError) return wasDamaged;
  }
  return false;
}

/** Whether the error is an injected one that has not yet explained another exit. */
export function isInjectedDiskError(member: SimMember, error: unknown): boolean {
  return error instanceof DiskError && member.disk.failuresSeen > member.diskFailuresHandled;
}
