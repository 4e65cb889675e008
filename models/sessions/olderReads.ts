/**
 * A quick test that sequential consistency implies: after its write, no session reads an older one.
 *
 * Without a clock, a write is older only if the session knew of it when it wrote: the initial
 * value, its own earlier writes, the writes that it had read, and the earlier writes of their
 * writers. A read is correct if any write of its value is not among those. One pass decides this.
 */

import { INITIAL, NONE, sessionsOf, withSources, writeCountOf, writersOf } from './accesses';
import type { Access, SessionCheck, Writer, Writers } from './accesses';

/** What one session knows about the order of the writes. */
class Knowledge {
  private lastWrite: Access | undefined;
  private readonly ownUncertain = new Map<number, readonly Access[]>();
  /** For each other writer, the rank below which its acknowledged writes precede `lastWrite`. */
  private readonly floors = new Map<number, number>();
  /** The writes without a response that precede `lastWrite`. */
  private readonly olderUncertain = new Set<Access>();
  /** The writers that reads since `lastWrite` have certainly read from. */
  private seen: Writer[] = [];

  constructor(
    private readonly session: number,
    private readonly writers: Writers,
  ) {}

  write(write: Access): void {
    if (!write.isCertain) {
      this.ownUncertain.set(write.writes, [...(this.ownUncertain.get(write.writes) ?? []), write]);
      return;
    }
    this.lastWrite = write;
    for (const writer of this.seen) {
      const { session, certain, uncertain } = writer;
      const floor = Math.min((certain[0]?.rank ?? Infinity) + 1, uncertain[0]?.rank ?? Infinity);
      this.floors.set(session, Math.max(floor, this.floors.get(session) ?? 0));
      if (writeCountOf(writer) === 1 && uncertain[0]) this.olderUncertain.add(uncertain[0]);
    }
    this.seen = [];
  }

  /** Returns whether the session may read this value now. */
  read(value: number): boolean {
    const { session, lastWrite } = this;
    if (value === (lastWrite?.writes ?? INITIAL)) return true;
    const uncertain = this.ownUncertain.get(value);
    const writers = [
      ...(this.writers.get(value) ?? []).filter((writer) => writer.session !== session),
      ...(uncertain === undefined ? [] : [{ session, certain: [], uncertain }]),
    ];
    if (writers.length === 1) this.seen.push(writers[0]!);
    return writers.some((writer) => this.mayBeNewer(writer));
  }

  private mayBeNewer({ session, certain, uncertain }: Writer): boolean {
    if ((certain.at(-1)?.rank ?? -1) >= (this.floors.get(session) ?? 0)) return true;
    return uncertain.some((write) => !this.olderUncertain.has(write));
  }
}

export const checkOlderReads: SessionCheck = (accesses) => {
  const writers = writersOf(accesses);
  for (const session of sessionsOf(accesses)) {
    const knowledge = new Knowledge(session[0]!.session, writers);
    for (const [i, access] of session.entries()) {
      if (access.writes !== NONE) knowledge.write(access);
      else if (!knowledge.read(access.reads)) return withSources(session.slice(0, i + 1), writers);
    }
  }
  return 'ok';
};
