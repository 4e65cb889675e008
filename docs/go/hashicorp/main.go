// A Maelstrom lin-kv node on hashicorp/raft. Reads and writes go through the log.
// TRAILING_LOGS sets how many entries the log keeps after a snapshot, and BATCH how many an append has.
// FAST_HEARTBEATS=1 handles heartbeats beside the main goroutine, which races with elections.
package main

import (
	"io"
	"time"

	. "example.com/nodes/linkv"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func main() {
	first, inbox := Listen()
	network := &transport{rpcs: make(chan raft.RPC)}
	node := start(first.Body.NodeIDs, network)
	first.Acknowledge()
	for m := range inbox {
		if m.Body.Raft != nil {
			go network.receive(m)
		} else {
			go serve(node, m)
		}
	}
}

func start(names []string, network *transport) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(Self)
	config.Logger = hclog.New(&hclog.LoggerOptions{DisableTime: true})
	config.CommitTimeout = 500 * time.Millisecond // Fewer idle messages make plans cheaper.
	// A plan has a dozen entries, so with the default of 10,240 no snapshot would ever be sent.
	config.TrailingLogs = uint64(Setting("TRAILING_LOGS", 1))
	config.MaxAppendEntries = Setting("BATCH", config.MaxAppendEntries)
	logs := openStore()
	snapshots := Must(raft.NewFileSnapshotStoreWithLogger(Self, 2, config.Logger))
	if Must(logs.LastIndex()) == 0 && len(Must(snapshots.List())) == 0 {
		var voters raft.Configuration
		for _, name := range names {
			voters.Servers = append(voters.Servers, raft.Server{ID: id(name), Address: address(name)})
		}
		// BootstrapCluster writes twice, and cannot be repeated after a crash in between.
		entry := raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(voters)}
		Check(logs.SetUint64([]byte("CurrentTerm"), 1))
		Check(logs.StoreLog(&entry))
	}
	node := Must(raft.NewRaft(config, &fsm{Machine{Data: map[int]int{}}}, logs, logs, snapshots, network))
	report = reporter(node, logs)
	report()
	// A filter runs at the moment of the change, whereas a channel would deliver it in a later term.
	node.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if _, ok := o.Data.(raft.RaftState); ok {
			report()
		}
		return false
	}))
	return node
}

func serve(node *raft.Raft, m Message) {
	switch m.Body.Type {
	case "transfer":
		node.LeadershipTransfer()
		m.Acknowledge()
	case "take_snapshot":
		node.Snapshot()
		m.Acknowledge()
	default:
		future := node.Apply(Encode(m.Body), 0)
		switch err := future.Error(); err {
		case nil:
			report()
			m.Reply(future.Response().(Body))
		case raft.ErrNotLeader, raft.ErrLeadershipTransferInProgress:
			m.Fail(Unavailable, err.Error())
		default:
			m.Fail(Indeterminate, err.Error())
		}
	}
}

type fsm struct{ Machine }

func (f *fsm) Apply(entry *raft.Log) any {
	defer f.Report()
	f.Index = entry.Index
	return f.Run(Decode[Body](entry.Data))
}

func (f *fsm) Restore(data io.ReadCloser) error {
	f.Machine = Decode[Machine](Must(io.ReadAll(data)))
	f.Report()
	return nil
}

func (f *fsm) Snapshot() (raft.FSMSnapshot, error) { return snapshot(Encode(f.Machine)), nil }

type snapshot []byte

func (s snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	Must(sink.Write(s))
	return sink.Close()
}
