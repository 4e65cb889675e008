/**
 * Dispatches messages and ticks: first by term, then by role.
 *
 * A message with a higher term makes this node a follower in that term. One with a lower term is
 * dropped or gets a response with our term. Messages may be duplicated, reordered or delayed.
 */
import { NOBODY, type Message, type MessageType, type StepOutcome } from './types';
import { leaveJointIfDue, snapshotInstalled } from './configuration';
import {
  checkQuorum,
  campaign,
  adoptCommitIndex,
  shouldIgnoreVote,
  receiveVoteRequest,
  receiveVoteResponse,
  rejectStalePreVote,
  rejectStaleVote,
  timeOut,
} from './election';
import { receiveAppend, receiveHeartbeat, receiveSnapshot } from './follower';
import { entriesBytes } from './log';
import { receiveProposal } from './proposals';
import { broadcastHeartbeat, receiveRead, receiveReadResponse } from './reads';
import { receiveAppendResponse, receiveHeartbeatResponse } from './replication';
import { becomeFollower } from './roles';
import type { RaftCoreState } from './state';
import { requestTransfer } from './transfer';

/** Advances the logical clock by one tick. All timers count ticks, not time. */
export function tick(raft: RaftCoreState): void {
  raft.electionElapsed++;
  raft.ticksSinceLeader++;
  if (raft.role === 'leader') tickLeader(raft);
  else if (raft.promotable && raft.electionElapsed >= raft.electionTimeout) {
    raft.electionElapsed = 0;
    timeOut(raft);
  }
}

function tickLeader(raft: RaftCoreState): void {
  raft.heartbeatElapsed++;
  if (raft.electionElapsed >= raft.settings.electionTicks) {
    raft.electionElapsed = 0;
    if (raft.settings.checkQuorum) checkQuorum(raft);
    if (raft.role !== 'leader') return;
    // Abort a leader transfer that has timed out, and accept proposals again.
    raft.transferee = NOBODY;
    // The transfer may have blocked the change that leaves a joint configuration.
    leaveJointIfDue(raft);
  }
  if (raft.heartbeatElapsed >= raft.settings.heartbeatTicks) {
    raft.heartbeatElapsed = 0;
    broadcastHeartbeat(raft);
  }
}

/** Processes a message from a peer, or a local acknowledgement of a disk write or an apply. */
export function step(raft: RaftCoreState, message: Message): StepOutcome {
  if (message.to !== raft.id) return 'misaddressed';
  if (message.type === 'persisted' || message.type === 'applied') {
    if (message.from !== raft.id) return 'misaddressed';
    if (message.type === 'persisted') receivePersisted(raft, message);
    else receiveApplied(raft, message);
    return 'stepped';
  }
  if (isResponse(message.type) && raft.tracker.get(message.from) === undefined) {
    return 'unknownPeer';
  }
  if (message.type === 'propose') return receiveProposal(raft, message);
  if (message.type === 'readIndex') {
    if (raft.role === 'leader') receiveRead(raft, message.from, message.context);
    else raft.trace?.({ kind: 'readDropped', term: raft.term });
    return 'stepped';
  }
  if (message.term > raft.term) {
    if (!enterTerm(raft, message)) return 'stepped';
  } else if (message.term < raft.term) {
    receiveOldTerm(raft, message);
    return 'stepped';
  }
  receive(raft, message);
  return 'stepped';
}

function isResponse(type: MessageType): boolean {
  return (
    type === 'appendResponse' ||
    type === 'heartbeatResponse' ||
    type === 'voteResponse' ||
    type === 'preVoteResponse' ||
    type === 'readIndexResponse'
  );
}

/** Handles a message with a higher term. Returns false if the message must be ignored. */
function enterTerm(raft: RaftCoreState, message: Message): boolean {
  const { type } = message;
  if ((type === 'vote' || type === 'preVote') && shouldIgnoreVote(raft, message)) return false;
  // Pre-vote requests and grants carry a future term that no node has entered yet.
  if (type === 'preVote' || (type === 'preVoteResponse' && !message.reject)) return true;
  raft.trace?.({
    kind: 'higherTerm',
    message: type,
    from: message.from,
    term: raft.term,
    messageTerm: message.term,
  });
  const fromLeader = type === 'append' || type === 'heartbeat' || type === 'snapshot';
  becomeFollower(raft, message.term, fromLeader ? message.from : NOBODY);
  return true;
}

function receiveOldTerm(raft: RaftCoreState, message: Message): void {
  const { type } = message;
  if (type === 'voteResponse' || type === 'preVoteResponse') adoptCommitIndex(raft, message);
  const avoidsDisruption = raft.settings.checkQuorum || raft.settings.preVote;
  if (avoidsDisruption && (type === 'append' || type === 'heartbeat')) {
    // Tell the stale leader about our higher term. With PreVote or CheckQuorum our campaigns do not
    // disrupt it, so this node could otherwise never rejoin.
    raft.acknowledge(message.from, 0);
  } else if (type === 'preVote') {
    rejectStalePreVote(raft, message);
  } else {
    if (type === 'vote') rejectStaleVote(raft, message);
    raft.trace?.({
      kind: 'lowerTermIgnored',
      message: type,
      from: message.from,
      term: raft.term,
      messageTerm: message.term,
    });
  }
}

/** Handles a message of the current term, or a pre-vote for a higher term. */
function receive(raft: RaftCoreState, message: Message): void {
  switch (message.type) {
    case 'vote':
    case 'preVote':
      return receiveVoteRequest(raft, message);
    case 'voteResponse':
    case 'preVoteResponse':
      return receiveVoteResponse(raft, message);
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      return receiveFromLeader(raft, message);
    case 'appendResponse':
    case 'heartbeatResponse':
      return receiveAsLeader(raft, message);
    case 'readIndexResponse':
      return receiveReadResponse(raft, message);
    case 'timeoutNow':
      return receiveTimeoutNow(raft, message);
    case 'transferLeader':
      return receiveTransfer(raft, message);
    default:
      return;
  }
}

function receiveFromLeader(raft: RaftCoreState, message: Message): void {
  // A term has only one leader, so this can only be our own message, looped back.
  if (raft.role === 'leader') return;
  if (raft.role !== 'follower') becomeFollower(raft, raft.term, message.from);
  raft.electionElapsed = 0;
  raft.ticksSinceLeader = 0;
  raft.leader = message.from;
  if (message.type === 'append') receiveAppend(raft, message);
  else if (message.type === 'heartbeat') receiveHeartbeat(raft, message);
  else receiveSnapshot(raft, message);
}

function receiveAsLeader(raft: RaftCoreState, message: Message): void {
  if (raft.role !== 'leader') return;
  const progress = raft.tracker.get(message.from)!;
  if (message.type === 'appendResponse') receiveAppendResponse(raft, progress, message);
  else receiveHeartbeatResponse(raft, progress, message);
}

/** Handles a request, forwarded by a follower, to transfer leadership to `message.from`. */
function receiveTransfer(raft: RaftCoreState, message: Message): void {
  if (raft.role === 'leader') requestTransfer(raft, message.from);
  else raft.trace?.({ kind: 'transferDropped', term: raft.term });
}

/** Handles a leadership transfer to this node by campaigning at once, without a pre-vote. */
function receiveTimeoutNow(raft: RaftCoreState, message: Message): void {
  const { term, role } = raft;
  if (role === 'follower') {
    raft.trace?.({ kind: 'timeoutNowReceived', term, peer: message.from, role });
    campaign(raft, 'transfer');
  } else if (role !== 'leader') {
    raft.trace?.({ kind: 'timeoutNowIgnored', term, peer: message.from, role });
  }
}

/** Handles the local acknowledgement that entries or a snapshot are now durable on disk. */
function receivePersisted(raft: RaftCoreState, message: Message): void {
  if (message.index !== 0) {
    if (message.term === raft.term) raft.log.unstable.stableTo(message.index, message.logTerm);
    else {
      // Ignore an ack from an older term: its entry may have been truncated and rewritten since. A
      // newer ack always follows, because entering a term persists the hard state.
      raft.trace?.({ kind: 'persistedOfOldTerm', term: raft.term, messageTerm: message.term });
    }
  }
  if (message.snapshot !== undefined) {
    // A snapshot contains only committed entries, so it is valid in any term.
    raft.log.unstable.snapshotStable(message.snapshot.index);
    snapshotInstalled(raft, message.snapshot);
    markApplied(raft, message.snapshot.index, 0);
  }
}

/** Handles the local acknowledgement that all entries up to `message.index` are applied. */
function receiveApplied(raft: RaftCoreState, message: Message): void {
  markApplied(raft, message.index, entriesBytes(message.entries));
  raft.releaseUncommitted(message.entries);
}

function markApplied(raft: RaftCoreState, index: number, bytes: number): void {
  raft.log.appliedTo(index, bytes);
  leaveJointIfDue(raft);
}
