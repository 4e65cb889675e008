/**
 * Activates membership configurations.
 *
 * A change takes effect when it is applied, at the same index on every member. `confIndex` is the
 * index of the active configuration, so older queued entries cannot override a restored snapshot.
 */
import { NOBODY, type ConfState, type Index, type NodeId, type SnapshotMetadata } from './types';
import { changeConf, isJoint, normalizeConf, votersOf, type ConfChange } from './membership';
import { proposeLeaveJoint } from './proposals';
import { broadcastAppend, broadcastMissing, maybeCommit } from './replication';
import { startEarlyReads } from './reads';
import { becomeFollower } from './roles';
import type { RaftCoreState } from './state';

/**
 * Applies the committed change at `index` and returns the configuration at that index, which the
 * state machine must store. An invalid change is ignored, deterministically on all members.
 */
export function applyChange(raft: RaftCoreState, change: ConfChange, index: Index): ConfState {
  if (index <= raft.appliedConfIndex) return raft.appliedConf;
  raft.appliedConfIndex = index;
  const result = changeConf(raft.appliedConf, change);
  if (!result.ok) {
    raft.trace?.({ kind: 'changeFailed', change, reason: result.reason });
    return raft.appliedConf;
  }
  raft.appliedConf = result.conf;
  if (index > raft.confIndex) {
    raft.confIndex = index;
    switchConf(raft, result.conf, result.added);
  }
  return result.conf;
}

/** Records that the state machine has installed a received snapshot. */
export function snapshotInstalled(raft: RaftCoreState, snapshot: SnapshotMetadata): void {
  if (snapshot.index <= raft.appliedConfIndex) return;
  raft.appliedConf = normalizeConf(snapshot.conf);
  raft.appliedConfIndex = snapshot.index;
}

/** Activates a configuration. A leader then steps down, commits or replicates as needed. */
export function switchConf(raft: RaftCoreState, conf: ConfState, added: readonly NodeId[]): void {
  raft.installConf(conf, added);
  if (raft.role !== 'leader') return;
  const ownProgress = raft.tracker.get(raft.id);
  if (ownProgress === undefined || ownProgress.learner) {
    if (raft.settings.stepDownOnRemoval) becomeFollower(raft, raft.term, NOBODY);
    return;
  }
  if (conf.voters.length === 0) return;
  if (maybeCommit(raft)) {
    // Removing a voter shrank the quorum, so more entries are now committed.
    startEarlyReads(raft);
    broadcastAppend(raft);
  } else {
    // Probe new members now instead of waiting for the next proposal or heartbeat.
    broadcastMissing(raft);
  }
  if (raft.transferee !== NOBODY && !votersOf(conf).includes(raft.transferee)) {
    raft.transferee = NOBODY;
  }
}

/** Call after applying entries. Proposes to leave a joint configuration that has `autoLeave`. */
export function leaveJointIfDue(raft: RaftCoreState): void {
  const { conf } = raft.tracker;
  if (!conf.autoLeave || !isJoint(conf) || raft.role !== 'leader') return;
  if (raft.log.applied < raft.pendingChangeIndex) return;
  // During a leader transfer the proposal is dropped, and retried once the transfer times out.
  const proposed = proposeLeaveJoint(raft) === 'accepted';
  raft.trace?.({ kind: 'autoLeave', conf, proposed });
}
