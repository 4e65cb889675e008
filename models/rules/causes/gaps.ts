/** Tells a store that skips revisions from one whose data is wrong. */

import { countWhile } from '../../../src/base/helpers/countWhile';
import { findingKinds } from '../../findingKinds';
import { writerOf } from '../durability';
import type { RuleInput } from '../subject';
import { describeHistory } from '../watchLines';
import type { Proof, Suspect } from './defect';

const REVISION_FIELDS = /^(?:rev|mod|create|revision|created|compacted|readUpTo|fence)$/;

/** Returns a copy of any part of a history, with other revisions. */
export function renumbered<T>(data: T, map: (revision: number) => number): T {
  if (Array.isArray(data)) return data.map((item: unknown) => renumbered(item, map)) as T;
  if (typeof data !== 'object' || data === null) return data;
  const fields = Object.entries(data).map(([name, value]: [string, unknown]) => {
    const subject = name === 'value' && 'target' in data ? String(data.target) : name;
    const isRevision = REVISION_FIELDS.test(subject) && typeof value === 'number' && value > 0;
    return [name, isRevision ? map(value) : renumbered(value, map)];
  });
  return Object.fromEntries(fields) as T;
}

/** Returns the proof of a gap, if a failed model passes once the gaps are closed. */
export function proofOfGaps(model: Suspect, subject: RuleInput): Proof | undefined {
  const { operations, watch, replay } = subject;
  const events = replay?.events ?? [];
  const at = events.findIndex(({ rev }, i) => i > 0 && rev > events[i - 1]!.rev + 1);
  if (at < 0 || watch === undefined) return undefined;
  const revisions = [...new Set(events.map(({ rev }) => rev))];
  const dense = renumbered(
    { operations, watch },
    (old) => 1 + countWhile(revisions, (rev) => rev <= old),
  );
  if (model.recheck([{ ...subject, ...dense }]) !== undefined) return undefined;
  const pair = events.slice(at - 1, at + 1);
  const writes = pair.flatMap((event) => writerOf(event, operations) ?? []);
  return {
    kind: findingKinds.counting,
    message: `the change after revision ${pair[0]!.rev} has revision ${pair[1]!.rev}`,
    operations: writes,
    culprit: writes.at(-1),
    lines: [describeHistory(pair)],
  };
}
