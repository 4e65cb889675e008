/**
 * Raft's safety properties, for use as `always`. A violation shows up many steps before a client
 * could observe it, and usually in plans where no client ever does.
 *
 * Invariant: the Raft paper proves or requires each rule, so a correct node violates none.
 */

import { valueText } from '../history';
import { shortened } from '../base/helpers/words';
import type { RunView } from './invariants';
import { Member } from './members';
import { blamingSlip, slipInLogState } from './raftGlue';
import type { RaftEntry, RaftState } from './raftState';
import { TestMistake } from './testMistake';

export type { RaftEntry, RaftState };

interface CommittedEntry {
  readonly entry: RaftEntry;
  /** The term of the first node that reported the entry as committed. */
  readonly inTerm: number;
}

/** The state observed so far in one run. */
interface ObservedRun {
  readonly run: RunView;
  readonly leaders: Map<number, number>;
  readonly committed: (CommittedEntry | undefined)[];
  readonly latest: Map<number, RaftState>;
  /** For each applied index, the first state machine that was observed there. */
  readonly machines: Map<number, { readonly id: number; readonly text: string }>;
}

const ELECTED_MARK = 'a leader was elected';
const LEADER_CHANGE_MARK = 'another leader followed';
const COMMITTED_MARK = 'an entry was committed';
export const raftMarks: readonly string[] = [ELECTED_MARK, COMMITTED_MARK];

/** An invariant for the `always` option. `marks` names the states that some run must reach. */
export interface RaftInvariants<Node> {
  /** `store` is the list of nodes, or any store that was built with `members`. */
  (store: readonly Node[] | object, run: RunView): string | true;
  readonly marks: readonly string[];
}

/**
 * Returns an `always` invariant that checks Raft's safety properties.
 *
 * ```ts
 * always: raftInvariants(({ id, term, role, log, commit }) => {
 *   return { id, term, isLeader: role === 'leader', log, committed: commit };
 * }),
 * ```
 */
export function raftInvariants<Node>(stateOf: (node: Node) => RaftState): RaftInvariants<Node> {
  let latest: RaftState | undefined;
  const invariants = invariantsOfStates((node: Node) => (latest = stateOf(node)));
  // A state is examined only after a failure, because valid tests should not pay for it.
  const slip = (): string | undefined => latest && slipInLogState(latest, '"stateOf"');
  const check = (store: object, run: RunView): string | true => {
    latest = undefined;
    let verdict: string | true;
    try {
      verdict = invariants(store, run);
    } catch (error) {
      throw blamingSlip(error, slip());
    }
    if (verdict === true || slip() === undefined) return verdict;
    return `${verdict}. That may be because ${slip()}`;
  };
  return Object.assign(check, { marks: raftMarks });
}

/** Returns the same invariant for a caller that checks the types of the states itself. */
export function invariantsOfStates<Node>(
  stateOf: (node: Node) => RaftState,
): (store: object, run: RunView) => string | true {
  // Runs never overlap, so only the current one has to be remembered.
  let observed: ObservedRun | undefined;
  return (store: object, run: RunView): string | true => {
    if (observed?.run !== run)
      observed = { run, leaders: new Map(), committed: [], latest: new Map(), machines: new Map() };
    const nodes = nodesOf<Node>(store, run);
    const changed = run.changedNode?.() as Node | undefined;
    const isOnlyChange = changed !== undefined && nodes.includes(changed);
    for (const node of nodes) {
      if (isOnlyChange && node !== changed) continue;
      const state = stateOf(node);
      const before = observed.latest.get(state.id);
      if (before === undefined || !isSame(before, state)) {
        if (run.isTold && before !== undefined) traceChanges(state, before, observed);
        const violation =
          (state.isLeader ? checkLeader(state, before, observed) : undefined) ??
          checkLogMatching(state, before, observed) ??
          checkCommitted(state, observed);
        if (violation !== undefined) return violation;
        // Copy the log, because a node may mutate it in place.
        observed.latest.set(state.id, { ...state, log: [...state.log] });
      }
      const divergence = checkStateMachine(state, observed);
      if (divergence !== undefined) return divergence;
    }
    return true;
  };
}

function nodesOf<Node>(store: object, run: RunView): readonly Node[] {
  // A list holds the nodes themselves, or the handles that `members` returned.
  if (Array.isArray(store) && !(store[0] instanceof Member)) return store as readonly Node[];
  if (run.members === undefined) {
    throw new TestMistake(
      'raftInvariants found no nodes: use the "nodes" option, start them with members(), or pass ' +
        'them in, as in always: (store, run) => invariants(store.nodes, run)',
    );
  }
  return run.members() as readonly Node[];
}

function isSame(left: RaftState, right: RaftState): boolean {
  return (
    left.term === right.term &&
    left.isLeader === right.isLeader &&
    left.committed === right.committed &&
    hasSameLog(left, right)
  );
}

function hasSameLog({ log, dropped }: RaftState, right: RaftState): boolean {
  if (dropped !== right.dropped || log.length !== right.log.length) return false;
  for (let i = 0; i < log.length; i++) if (log[i] !== right.log[i]) return false;
  return true;
}

const TERMS_SHOWN = 8;

/** Formats the terms of the last entries, the way the Raft paper draws a log. */
function termsText({ log, dropped = 0 }: RaftState): string {
  const terms = log.slice(-TERMS_SHOWN).map(({ term }) => term);
  const before = dropped + log.length - terms.length;
  return `[${before > 0 ? `${before} earlier, ` : ''}${terms.join(' ')}]`;
}

/** Adds changes of role, term, log and commit index to the trace. */
function traceChanges(state: RaftState, before: RaftState, { latest, run }: ObservedRun): void {
  const { id, term, isLeader, committed } = state;
  const note = (text: string): void => run.note(`node ${id} ${text}`, id);
  const terms = termsText(state);
  if (isLeader && !(before.isLeader && before.term === term)) {
    note(`is leader in term ${term}; its log has terms ${terms}`);
  } else {
    if (before.isLeader && !isLeader) note(`steps down, in term ${term}`);
    // The trace shows only the first node that enters a term, because the others follow it.
    else if ([...latest.values()].every((node) => node.term < term)) note(`starts term ${term}`);
    else if (term < before.term) note(`falls back to term ${term}`);
    if (terms !== termsText(before)) note(`has log terms ${terms}`);
  }
  if (isLeader && committed > before.committed) note(`commits entry ${committed}`);
}

function checkLeader(
  { id, term, log, dropped = 0, committed }: RaftState,
  before: RaftState | undefined,
  { leaders, committed: committedEntries, latest, run }: ObservedRun,
): string | undefined {
  const other = leaders.get(term);
  if (other !== undefined && other !== id) {
    return `term ${term} has two leaders: nodes ${other} and ${id}`;
  }
  if (other === undefined) {
    run.mark(leaders.size === 0 ? ELECTED_MARK : LEADER_CHANGE_MARK);
    leaders.set(term, id);
  }
  const missing = committedEntries.findIndex(
    (first, i) =>
      first !== undefined &&
      first.inTerm < term &&
      i >= dropped &&
      log[i - dropped]?.term !== first.entry.term,
  );
  if (missing !== -1) {
    return (
      `node ${id} leads term ${term} without the committed entry ${missing + 1} ` +
      `of term ${committedEntries[missing]!.entry.term}`
    );
  }
  const wasLeader = before?.isLeader === true && before.term === term;
  const newEntry = log[committed - 1 - dropped];
  if (!wasLeader || committed <= before.committed || newEntry === undefined) return undefined;
  if (newEntry.term === term) return undefined;
  // Safe if another node has an entry of this term, whose commit also commits older entries.
  const isTermReplicated = [...latest.values()].some(
    (other) => other.id !== id && other.log.some((entry) => entry.term === term),
  );
  // The Raft paper also allows this commit if every node has the entry.
  const isOnAllNodes = [...latest.values()].every((other) => {
    const at = committed - 1 - (other.dropped ?? 0);
    return at < 0 || other.log[at]?.term === newEntry.term;
  });
  if (isTermReplicated || isOnAllNodes) return undefined;
  return (
    `node ${id} leads term ${term} and commits entry ${committed}, which is from term ` +
    `${newEntry.term}, before any from its own term (unsafe: figure 8 of the Raft paper)`
  );
}

/** Log Matching: logs that share an entry's index and term are identical up to that entry. */
function checkLogMatching(
  state: RaftState,
  before: RaftState | undefined,
  { latest }: ObservedRun,
): string | undefined {
  if (before !== undefined && hasSameLog(before, state)) return undefined;
  const { id, log, dropped = 0 } = state;
  for (const other of latest.values()) {
    if (other.id === id) continue;
    const shift = dropped - (other.dropped ?? 0);
    let match: number | undefined;
    const last = Math.min(log.length, other.log.length - shift) - 1;
    for (let i = last; i >= Math.max(0, -shift); i--) {
      const [own, theirs] = [log[i]!, other.log[i + shift]!];
      if (own.term === theirs.term) match ??= dropped + i + 1;
      if (match === undefined || isSameEntry(own, theirs)) continue;
      const index = dropped + i + 1;
      return (
        `nodes ${other.id} and ${id} agree on the term of entry ${match}, but differ in ` +
        `entry ${index}: ${entryText(theirs)} and ${entryText(own)}`
      );
    }
  }
  return undefined;
}

function checkCommitted(
  { id, term, log, dropped = 0, committed }: RaftState,
  { committed: committedEntries, run }: ObservedRun,
): string | undefined {
  for (let i = dropped; i < Math.min(committed, dropped + log.length); i++) {
    const entry = log[i - dropped]!;
    const first = committedEntries[i];
    if (first === undefined) {
      run.mark(COMMITTED_MARK);
      committedEntries[i] = { entry, inTerm: term };
    } else if (!isSameEntry(first.entry, entry)) {
      return (
        `entry ${i + 1} was committed as ${entryText(first.entry)}, and node ${id} has committed ` +
        `${entryText(entry)} there`
      );
    }
  }
  return undefined;
}

const STATE_LENGTH_MAX = 200;

/** State Machine Safety, checked on the data, so that it covers snapshots and `apply` too. */
function checkStateMachine(
  { id, applied, stateMachine }: RaftState,
  { machines, run }: ObservedRun,
): string | undefined {
  if (stateMachine === undefined) return undefined;
  if (applied === undefined) {
    throw new TestMistake('raftInvariants needs "applied" in order to compare "stateMachine"');
  }
  const text = valueText(stateMachine);
  const first = machines.get(applied);
  if (first === undefined) {
    if (applied > 0) run.mark(COMMITTED_MARK);
    machines.set(applied, { id, text });
  }
  if (first === undefined || first.text === text) return undefined;
  // Long states are shown from shortly before their first difference.
  const differsAt = text.split('').findIndex((character, i) => character !== first.text[i]);
  const from = differsAt < STATE_LENGTH_MAX / 2 ? 0 : differsAt - STATE_LENGTH_MAX / 4;
  const excerpt = (whole: string): string =>
    `${from > 0 ? '...' : ''}${shortened(whole.slice(from), STATE_LENGTH_MAX)}`;
  return (
    `state machines differ at applied index ${applied}: node ${first.id} had ` +
    `${excerpt(first.text)}, and node ${id} has ${excerpt(text)}`
  );
}

function isSameEntry(left: RaftEntry, right: RaftEntry): boolean {
  return left === right || (left.term === right.term && valueText(left) === valueText(right));
}

function entryText({ term, ...entry }: RaftEntry): string {
  return `${valueText(entry)} of term ${term}`;
}
