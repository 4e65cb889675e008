/**
 * Checks that the term, indexes and revision never decrease while a member runs. After a crash the
 * indexes may restart from a snapshot, so `DurablePromises` checks only the durable values.
 */
import {
  Field,
  type Invariant,
  type SimMemberState,
  type MemberView,
  type Report,
} from './invariant';

export class Monotonic implements Invariant {
  readonly name = 'monotonic';
  readonly sentence =
    'Term, commit index, applied index and revision of a running member never decrease.';
  readonly observedFieldBits = Field.term | Field.commitIndex | Field.appliedIndex | Field.revision;

  constructor(private readonly report: Report) {}

  changed(member: MemberView): void {
    const { before, now } = member;
    if (before === undefined) return;
    if (now.term < before.term) this.fail(member, 'term', before);
    if (now.commitIndex < before.commitIndex) this.fail(member, 'commitIndex', before);
    if (now.appliedIndex < before.appliedIndex) this.fail(member, 'appliedIndex', before);
    if (now.revision < before.revision) this.fail(member, 'revision', before);
    if (now.appliedIndex > now.commitIndex) {
      this.report(
        this,
        `n${member.id} has applied ${now.appliedIndex}, past its commit index ${now.commitIndex}`,
      );
    }
  }

  private fail(member: MemberView, field: keyof SimMemberState, before: SimMemberState): void {
    this.report(
      this,
      `${field} of n${member.id} decreases from ${before[field]} to ${member.now[field]}`,
    );
  }
}
