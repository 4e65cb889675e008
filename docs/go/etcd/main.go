// A Maelstrom lin-kv node on etcd-io/raft. Writes go through the log, and reads use ReadIndex.
// PRE_VOTE=1 turns on PreVote and CheckQuorum, as etcd does.
// MESSAGE_BYTES and INFLIGHT limit the appends. They are small, so that a catch-up takes several steps.
package main

import (
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	. "example.com/nodes/linkv"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A record is what one Ready asks to persist.
type record struct {
	Snapshot *pb.Snapshot  `json:",omitempty"`
	Entries  []*pb.Entry   `json:",omitempty"`
	State    *pb.HardState `json:",omitempty"`
}

type node struct {
	*raft.RawNode
	names   []string // Raft id i is names[i-1].
	voters  *pb.ConfState
	storage *raft.MemoryStorage
	save    func(record)
	machine Machine
	reads   []raft.ReadState
}

func main() {
	first, inbox := Listen()
	n := start(first.Body.NodeIDs)
	n.report()
	first.Acknowledge()
	ticks := time.Tick(100 * time.Millisecond)
	for {
		select {
		case <-ticks:
			n.Tick()
		case m := <-inbox:
			n.handle(m)
		}
		for n.HasReady() {
			n.process(n.Ready())
		}
	}
}

func start(names []string) *node {
	n := &node{names: names, voters: &pb.ConfState{}, storage: raft.NewMemoryStorage()}
	for i := range names {
		n.voters.Voters = append(n.voters.Voters, uint64(i+1))
	}
	n.load(record{Snapshot: &pb.Snapshot{
		Data:     Encode(Machine{Index: 1, Data: map[int]int{}}),
		Metadata: &pb.SnapshotMetadata{ConfState: n.voters, Index: proto.Uint64(1), Term: proto.Uint64(1)},
	}})
	n.save = OpenJournal(n.load)
	n.RawNode = Must(raft.NewRawNode(&raft.Config{
		ID:                        uint64(slices.Index(names, Self) + 1),
		ElectionTick:              10,
		HeartbeatTick:             3,
		Storage:                   n.storage,
		MaxSizePerMsg:             uint64(Setting("MESSAGE_BYTES", 64)),
		MaxInflightMsgs:           Setting("INFLIGHT", 16),
		DisableProposalForwarding: true,
		PreVote:                   os.Getenv("PRE_VOTE") == "1",
		CheckQuorum:               os.Getenv("PRE_VOTE") == "1",
	}))
	return n
}

func (n *node) load(r record) {
	if !raft.IsEmptySnap(r.Snapshot) {
		Check(n.storage.ApplySnapshot(r.Snapshot))
		n.machine = Decode[Machine](r.Snapshot.Data)
	}
	Check(n.storage.Append(r.Entries))
	if r.State != nil {
		Check(n.storage.SetHardState(r.State))
	}
}

func (n *node) handle(m Message) {
	if m.Body.Proto != nil {
		var message pb.Message
		Check(proto.Unmarshal(m.Body.Proto, &message))
		Check(n.Step(&message))
		return
	}
	switch status := n.BasicStatus(); {
	case m.Body.Type == "take_snapshot":
		if _, err := n.storage.CreateSnapshot(n.machine.Index, n.voters, Encode(n.machine)); err == nil {
			Check(n.storage.Compact(n.machine.Index))
		}
		m.Acknowledge()
	case status.RaftState != raft.StateLeader:
		m.Fail(Unavailable, "not the leader")
	case m.Body.Type == "transfer":
		n.TransferLeader(status.ID%uint64(len(n.names)) + 1)
		m.Acknowledge()
	case m.Body.Type == "read":
		n.ReadIndex(Encode(m))
	default:
		if err := n.Propose(Encode(m)); err != nil {
			m.Fail(Unavailable, err.Error())
		}
	}
}

func (n *node) process(ready raft.Ready) {
	hasSnapshot := !raft.IsEmptySnap(ready.Snapshot)
	if ready.MustSync || hasSnapshot {
		n.save(record{ready.Snapshot, ready.Entries, ready.HardState})
	}
	if ready.MustSync || ready.SoftState != nil || ready.HardState != nil {
		n.report()
	}
	for _, m := range ready.Messages {
		// The text is only for the trace of a failure.
		text := fmt.Sprint("term ", m.GetTerm(), " index ", m.GetIndex(), " entries ", len(m.Entries),
			" commit ", m.GetCommit(), " reject ", m.GetReject())
		Send(n.names[m.GetTo()-1], Body{
			Type: m.GetType().String(), Text: text, Proto: Must(proto.Marshal(m)), Promise: promiseOf(m),
		})
	}
	for _, entry := range ready.CommittedEntries {
		n.machine.Index = entry.GetIndex()
		if len(entry.Data) > 0 {
			n.run(entry.Data)
		}
	}
	if hasSnapshot || len(ready.CommittedEntries) > 0 {
		n.machine.Report()
	}
	n.reads = append(n.reads, ready.ReadStates...)
	for len(n.reads) > 0 && n.reads[0].Index <= n.machine.Index {
		n.run(n.reads[0].RequestCtx)
		n.reads = n.reads[1:]
	}
	n.Advance(ready)
	// Until it gets this report, the leader sends the follower no more entries.
	for _, m := range ready.Messages {
		if m.GetType() == pb.MsgSnap {
			n.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
	}
}

func (n *node) run(data []byte) {
	request := Decode[Message](data)
	if response := n.machine.Run(request.Body); request.Dest == Self {
		request.Reply(response)
	}
}

var promises = map[pb.MessageType]string{
	pb.MsgVote: "campaign", pb.MsgVoteResp: "vote", pb.MsgAppResp: "ack",
}

func promiseOf(m *pb.Message) *Promise {
	if kind, ok := promises[m.GetType()]; ok && !m.GetReject() {
		return &Promise{Type: kind, Term: m.GetTerm(), Index: m.GetIndex()}
	}
	return nil
}

// report lets the test check Raft's invariants on elections and logs.
func (n *node) report() {
	first, last := Must(n.storage.FirstIndex()), Must(n.storage.LastIndex())
	entries, _ := n.storage.Entries(first, last+1, math.MaxUint64) // An empty log is an error.
	terms := []uint64{}
	for _, entry := range entries {
		terms = append(terms, entry.GetTerm())
	}
	status := n.BasicStatus()
	vote := ""
	if status.GetVote() != raft.None {
		vote = n.names[status.GetVote()-1]
	}
	Send("observer", map[string]any{
		"role": status.RaftState.String(), "term": status.GetTerm(), "vote": vote,
		"log": terms, "dropped": first - 1, "commit": status.GetCommit(), "confirms_reads": true,
	})
}
