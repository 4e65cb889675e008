/**
 * Bugs for copies of the Go examples (`go`) and of their libraries (`etcd` and `hashicorp`).
 *
 * `BUG(right, wrong)` is `wrong` if the bug is switched on, and `$&` is the text that is replaced.
 * A bug is reached when the two values differ.
 */

type Edit = readonly [file: string, find: string, replacement: string];

export const bugs: Readonly<Record<string, Edit>> = {
  previousTerm: ['etcd/log.go', '!l.matchTerm(a.prev)', 'BUG($&, a.prev.index > l.lastIndex())'],
  twoVotes: ['etcd/raft.go', 'r.Vote == None && r.lead == None', 'BUG($&, r.lead == None)'],
  shorterLog: ['etcd/raft.go', 'r.raftLog.isUpToDate(candLastID)', 'BUG($&, true)'],
  localRead: ['etcd/raft.go', 'r.trk.IsSingleton()', 'BUG($&, true)'],
  forgottenVote: ['etcd/raft.go', 'r.Vote = state.GetVote()', '$&; r.Vote = BUG(r.Vote, None)'],
  oldEntry: ['etcd/log.go', 'l.matchTerm(at)', 'BUG($&, true)'],
  lateSync: [
    'go/linkv/linkv.go',
    'Check(file.Sync())',
    'if BUG(true, false) { $& } else { go file.Sync() }',
  ],

  // These were chosen after the checks of promises and the plans for hard states were written.
  keptMatch: [
    'etcd/raft.go',
    'Match:     0,',
    'Match: func() uint64 { if id == r.id { return 0 }; ' +
      'return BUG(0, min(pr.Match, r.raftLog.lastIndex())) }(),',
  ],
  heartbeatCommit: [
    'etcd/raft.go',
    'min(pr.Match, r.raftLog.committed)',
    'BUG($&, r.raftLog.committed)',
  ],
  commitBeyondAppend: [
    'etcd/log.go',
    'min(committed, lastnewi)',
    'BUG($&, min(committed, l.lastIndex()))',
  ],
  snapshotByIndex: [
    'etcd/raft.go',
    'r.raftLog.matchTerm(id)',
    'BUG($&, id.index <= r.raftLog.lastIndex())',
  ],
  snapshotDropsTail: [
    'etcd/raft.go',
    'r.raftLog.matchTerm(id)',
    '$& && BUG(true, id.index == r.raftLog.lastIndex())',
  ],
  longerLog: [
    'etcd/log.go',
    'their.term == our.term && their.index >= our.index',
    'BUG($&, their.index >= our.index)',
  ],
  unsavedVote: [
    'etcd/rawnode.go',
    'st.GetVote() != prevst.GetVote()',
    'st.GetTerm() == prevst.GetTerm() && BUG($&, false)',
  ],
  earlierHeartbeat: [
    'etcd/read_only.go',
    'binary.LittleEndian.Uint64(ctx)',
    'BUG($&, ro.confirmedReads + uint64(len(ro.unconfirmedReads)))',
  ],
  staleVote: [
    'etcd/raft.go',
    'case m.GetTerm() < r.Term',
    '$& && BUG(true, m.GetType() != pb.MsgVoteResp || m.GetReject() || r.state != StateCandidate)',
  ],
  staleAppend: [
    'hashicorp/raft.go',
    'a.Term < r.getCurrentTerm()',
    '$& && BUG(true, r.getState() != Follower)',
  ],
  unsavedTerm: [
    'hashicorp/raft.go',
    'r.setCurrentTerm(a.Term)',
    'if BUG(true, a.Term == r.getCurrentTerm()) { $& } else { r.raftState.setCurrentTerm(a.Term) }',
  ],
  matchOwnLog: [
    'hashicorp/replication.go',
    'updateLastAppended(s, &req)',
    '$&; if BUG(false, r.getLastIndex() >= s.nextIndex) ' +
      '{ s.commitment.match(peer.ID, r.getLastIndex()) }',
  ],
};

export const REACHED_MARK = 'the bug was reached';

/** Returns the Go file behind `BUG`. The variable `BUG` switches on another bug than `chosen`. */
export function switchSource(packageName: string, chosen: string): string {
  const report = JSON.stringify({ dest: 'observer', body: { mark: REACHED_MARK } });
  return `package ${packageName}

import ("cmp"; "os")

var plantedBug, isBugReached = cmp.Or(os.Getenv("BUG"), "${chosen}"), false

func planted[T comparable](bug string, right, wrong T) T {
	if bug != plantedBug || right == wrong {
		return right
	}
	if !isBugReached {
		isBugReached = true
		os.Stdout.WriteString(${JSON.stringify(`${report}\n`)})
	}
	return wrong
}
`;
}
