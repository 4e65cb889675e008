/** Finds the revocations of leases that are in a member's log, but are not applied yet. */
import { decodeCommand, withoutLogin, type LeaseId } from '../../kv';
import type { RaftNode } from '../../raft';
import type { Index } from '../../raft/types';

/** Bytes of the log that are read at a time. */
const READ_BYTES = 1024 * 1024;

export function unappliedRevocations(node: RaftNode, appliedIndex: Index): ReadonlySet<LeaseId> {
  const ids = new Set<LeaseId>();
  for (let next = appliedIndex + 1; next <= node.lastIndex;) {
    const entries = node.entriesFrom(next, READ_BYTES);
    if (entries === undefined) throw new Error(`entry ${next} was compacted before it was applied`);
    for (const { type, data } of entries) {
      if (type !== 'normal' || data.length === 0) continue;
      const command = withoutLogin(decodeCommand(data).command);
      if (command.kind === 'leaseRevoke') ids.add(command.id);
    }
    next += entries.length;
  }
  return ids;
}
