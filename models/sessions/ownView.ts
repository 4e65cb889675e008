/**
 * The two session guarantees of Terry et al. (1994) that concern only what one session reads.
 * Neither orders the writes of other sessions: that takes monotonic writes, or writes that follow
 * reads, which are guarantees of their own.
 */

import { INITIAL, NONE, sessionsOf, writesByValue, type SessionCheck } from './accesses';

/** A session never returns to a write that it has seen replaced, nor to the initial value. */
export const checkMonotonicReads: SessionCheck = (accesses) => {
  const writes = writesByValue(accesses);
  for (const session of sessionsOf(accesses.filter((access) => access.writes === NONE))) {
    // Each change of the value needs a write of its own.
    const changes = session.filter(({ reads }, i) => reads !== (session[i - 1]?.reads ?? INITIAL));
    const counts = new Map<number, number>();
    for (const [i, { reads }] of changes.entries()) {
      counts.set(reads, (counts.get(reads) ?? 0) + 1);
      if (counts.get(reads)! > (writes.get(reads)?.length ?? 0)) return changes.slice(0, i + 1);
    }
  }
  return 'ok';
};

/** After an acknowledged write, a session reads neither the initial value nor its earlier ones. */
export const checkReadYourWrites: SessionCheck = (accesses) => {
  const writers = new Map<number, ReadonlySet<number>>();
  for (const [value, writes] of writesByValue(accesses))
    writers.set(value, new Set(writes.map(({ session }) => session)));
  for (const own of sessionsOf(accesses)) {
    let last = INITIAL;
    const pending = new Set<number>();
    for (const { session, reads, writes, isCertain, at } of own) {
      if (!isCertain) pending.add(writes);
      else if (writes !== NONE) last = writes;
      else if (reads !== last && !pending.has(reads)) {
        const sessions = writers.get(reads) ?? new Set();
        if (sessions.size === Number(sessions.has(session)))
          return own.filter((access) => access.writes !== NONE || access.at === at);
      }
    }
  }
  return 'ok';
};
