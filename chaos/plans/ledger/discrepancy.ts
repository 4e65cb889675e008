/** Compares the members' data with a ledger, and names the defect that a difference proves. */
import { findingKinds, findingOf, type Finding, type FindingKind } from '../../../models';
import { counted, listed, shortened } from '../../../src/base/helpers/words';
import type { EtcdKeyValue } from '../../../src/history';
import type { ProvenFinding } from '../../stage';
import { isAcknowledged, valueOf, type LedgerWrite, type MissedWrite } from './ledger';

/** The result of a linearizable read of the keys in question. */
export interface MemberRead {
  readonly member: string;
  readonly kvs: ReadonlyMap<string, EtcdKeyValue>;
}

const invented: FindingKind = {
  kind: 'invented',
  category: 'data',
  failureTitle: 'A member returned a key or a value that no client wrote',
};

const renumbered: FindingKind = {
  kind: 'renumbered',
  category: 'data',
  failureTitle: 'A write no longer has the revision at which it was acknowledged',
  effect: 'Clients that compare revisions, or resume a watch at one, skip or repeat changes.',
};

const VALUE_LENGTH_MAX = 60;

function describeWrite({ key, acknowledgement }: LedgerWrite): string {
  if (acknowledgement === undefined) return `${key} was written once, without a response`;
  const { member, revision } = acknowledgement;
  return `${key} was written once, and ${member} acknowledged it at revision ${revision}`;
}

function describeRead(key: string, { member, kvs }: MemberRead): string {
  const kv = kvs.get(key);
  if (kv === undefined) return `${member} does not have it`;
  const version = kv.version === undefined ? '' : `, version ${kv.version}`;
  return `${member} has it at revision ${kv.mod}${version}`;
}

function proven(
  kind: FindingKind,
  writes: readonly LedgerWrite[],
  reads: readonly MemberRead[],
  details: Pick<Finding, 'traits' | 'counts'> = {},
): ProvenFinding {
  const write = writes.find(isAcknowledged) ?? writes[0]!;
  const states = reads.map((read) => describeRead(write.key, read));
  const more = writes.length === 1 ? '' : ` (and ${counted(writes.length - 1, 'similar key')})`;
  const observed = `${describeWrite(write)}; ${listed(states)}${more}`;
  const signature = [kind.kind, ...(details.traits ?? [])].join(':');
  const lines = [describeWrite(write), ...states.map((state) => `after recovery, ${state}`)];
  return { finding: findingOf(kind, { observed, signature, ...details }), lines };
}

function inventedIn(
  writes: readonly LedgerWrite[],
  reads: readonly MemberRead[],
): ProvenFinding | undefined {
  const byKey = new Map(writes.map((write) => [write.key, write]));
  const quoted = (text: string): string => JSON.stringify(shortened(text, VALUE_LENGTH_MAX));
  for (const { member, kvs } of reads) {
    for (const { key, value } of kvs.values()) {
      const write = byKey.get(key);
      if (write !== undefined && value === valueOf(write)) continue;
      const written = valueOf(write ?? { key, valueBytes: 0 });
      let at = 0;
      while (at < value.length && value[at] === written[at]) at += 1;
      const observed =
        write === undefined
          ? `${member} returned the key ${quoted(key)}, which was never written`
          : `from byte ${at} on, ${member} returned ${quoted(value.slice(at))} for ${key}, ` +
            `but ${quoted(written.slice(at))} was written`;
      return { finding: findingOf(invented, { observed }), lines: [observed] };
    }
  }
  return undefined;
}

/**
 * Returns the most severe defect that the reads prove. Only the writes that were acknowledged
 * before the reads began may have an acknowledgement, and `reads` must not be empty.
 */
export function findDiscrepancy(
  writes: readonly LedgerWrite[],
  reads: readonly MemberRead[],
): ProvenFinding | undefined {
  const copiesOf = ({ key }: LedgerWrite) => reads.flatMap(({ kvs }) => kvs.get(key) ?? []);
  const acknowledged = writes.filter(isAcknowledged);
  const revisions = acknowledged.map(({ acknowledgement }) => acknowledgement.revision);
  const settledRevision = revisions.reduce((a, b) => Math.max(a, b), 0);
  // A write without a response may still take effect between two reads, at a newer revision.
  const settled = writes.filter(
    (write) => isAcknowledged(write) || copiesOf(write).some(({ mod }) => mod <= settledRevision),
  );
  const lost = acknowledged.filter((write) => copiesOf(write).length === 0);
  const skipped = settled.filter((write) => copiesOf(write).length < reads.length);
  const repeated = writes.filter((write) => copiesOf(write).some(({ version = 1 }) => version > 1));
  const differs = (write: LedgerWrite) => new Set(copiesOf(write).map(({ mod }) => mod)).size > 1;
  const moved = acknowledged.filter((write) =>
    copiesOf(write).some(({ mod }) => mod !== write.acknowledgement.revision),
  );
  const wrongData = inventedIn(writes, reads);
  if (wrongData !== undefined) return wrongData;
  if (lost.length > 0) {
    // If later writes moved down to fill the gap, the log had the entry but it was not applied.
    const traits = [moved.length > 0 ? 'skipped' : 'newest'];
    return proven(findingKinds.lost, lost, reads, { traits, counts: { lost: lost.length } });
  }
  const { diverged, doubled } = findingKinds;
  if (skipped.length > 0) return proven(diverged, skipped, reads, { traits: ['skipped'] });
  if (repeated.length > 0) {
    const kind = differs(repeated[0]!) ? diverged : doubled;
    return proven(kind, repeated, reads, { traits: ['reapplied'] });
  }
  const apart = settled.filter(differs);
  if (apart.length > 0) return proven(diverged, apart, reads, { traits: ['revisions'] });
  return moved.length > 0 ? proven(renumbered, moved, reads) : undefined;
}

/** Returns the finding for a read that missed a write, if no loss of data was seen. */
export function staleRead({ write, member, revision }: MissedWrite): ProvenFinding {
  const read = `a later linearizable read at ${member} did not find it, at revision ${revision}`;
  const observed = `${describeWrite(write)}; ${read}`;
  return {
    finding: findingOf(findingKinds.stale, { observed }),
    lines: [describeWrite(write), read],
  };
}
