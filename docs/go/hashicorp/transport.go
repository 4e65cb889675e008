package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	. "example.com/nodes/linkv"
	"github.com/hashicorp/raft"
)

type (
	id      = raft.ServerID
	address = raft.ServerAddress
)

const rpcTimeout = time.Second

// transport sends the library's RPCs as Maelstrom messages.
type transport struct {
	rpcs        chan raft.RPC
	onHeartbeat func(raft.RPC)
	lastID      atomic.Int64
	waiting     sync.Map
}

func (t *transport) call(to address, kind string, request, response any, snapshot []byte) error {
	msgID, replies := t.lastID.Add(1), make(chan Body, 1)
	t.waiting.Store(msgID, replies)
	defer t.waiting.Delete(msgID)
	body := Body{Type: kind, MsgID: msgID, Raft: Encode(request), Snapshot: snapshot}
	Send(string(to), withPromise(body, request, nil))
	select {
	case reply := <-replies:
		if reply.Text != "" {
			return errors.New(reply.Text)
		}
		return json.Unmarshal(reply.Raft, response)
	case <-time.After(rpcTimeout):
		return errors.New("timeout")
	}
}

func (t *transport) receive(m Message) {
	responses := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Reader: bytes.NewReader(m.Body.Snapshot), RespChan: responses}
	switch m.Body.Type {
	case "append", "heartbeat":
		rpc.Command = Decode[*raft.AppendEntriesRequest](m.Body.Raft)
	case "vote":
		rpc.Command = Decode[*raft.RequestVoteRequest](m.Body.Raft)
	case "pre_vote":
		rpc.Command = Decode[*raft.RequestPreVoteRequest](m.Body.Raft)
	case "install_snapshot":
		rpc.Command = Decode[*raft.InstallSnapshotRequest](m.Body.Raft)
	case "timeout_now":
		rpc.Command = Decode[*raft.TimeoutNowRequest](m.Body.Raft)
	default:
		if replies, ok := t.waiting.LoadAndDelete(m.Body.InReplyTo); ok {
			replies.(chan Body) <- m.Body
		}
		return
	}
	// In the library's NetworkTransport, heartbeats bypass the main goroutine.
	if m.Body.Type == "heartbeat" && os.Getenv("FAST_HEARTBEATS") == "1" {
		t.onHeartbeat(rpc)
	} else {
		t.rpcs <- rpc
	}
	response := <-responses
	reply := Body{Type: m.Body.Type + "_reply", Raft: Encode(response.Response)}
	if response.Error != nil {
		reply.Text = response.Error.Error()
	}
	m.Reply(withPromise(reply, rpc.Command, response.Response))
}

func (t *transport) AppendEntries(_ id, to address, in *raft.AppendEntriesRequest, out *raft.AppendEntriesResponse) error {
	if in.PrevLogEntry == 0 && len(in.Entries) == 0 && in.LeaderCommitIndex == 0 {
		return t.call(to, "heartbeat", in, out, nil)
	}
	return t.call(to, "append", in, out, nil)
}

func (t *transport) RequestVote(_ id, to address, in *raft.RequestVoteRequest, out *raft.RequestVoteResponse) error {
	return t.call(to, "vote", in, out, nil)
}

func (t *transport) RequestPreVote(_ id, to address, in *raft.RequestPreVoteRequest, out *raft.RequestPreVoteResponse) error {
	return t.call(to, "pre_vote", in, out, nil)
}

func (t *transport) TimeoutNow(_ id, to address, in *raft.TimeoutNowRequest, out *raft.TimeoutNowResponse) error {
	return t.call(to, "timeout_now", in, out, nil)
}

func (t *transport) InstallSnapshot(_ id, to address, in *raft.InstallSnapshotRequest, out *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.call(to, "install_snapshot", in, out, Must(io.ReadAll(data)))
}

func (t *transport) AppendEntriesPipeline(id, address) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) Consumer() <-chan raft.RPC            { return t.rpcs }
func (t *transport) LocalAddr() address                   { return address(Self) }
func (t *transport) EncodePeer(_ id, peer address) []byte { return []byte(peer) }
func (t *transport) DecodePeer(peer []byte) address       { return address(peer) }
func (t *transport) SetHeartbeatHandler(f func(raft.RPC)) { t.onHeartbeat = f }
