package main

import (
	"bytes"
	"encoding/json"
	"strconv"
	"sync"

	. "example.com/nodes/linkv"
	"github.com/hashicorp/raft"
)

// report lets the test check Raft's invariants and promises.
var report func()

func reporter(node *raft.Raft, logs *store) func() {
	var mutex sync.Mutex // An older state must not overtake a newer one.
	var dropped uint64
	var latest json.RawMessage
	return func() {
		mutex.Lock()
		defer mutex.Unlock()
		// The library keeps entries that a snapshot has replaced, and installs outdated snapshots.
		dropped = max(dropped, Must(strconv.ParseUint(node.Stats()["last_snapshot_index"], 10, 64)))
		terms := []uint64{}
		var entry raft.Log
		for index := dropped + 1; logs.GetLog(index, &entry) == nil; index++ {
			terms = append(terms, entry.Term)
		}
		var vote []byte
		if Must(logs.GetUint64([]byte("LastVoteTerm"))) == node.CurrentTerm() {
			vote, _ = logs.Get([]byte("LastVoteCand")) // A missing key is an error.
		}
		state := Encode(map[string]any{
			"role": node.State().String(), "term": node.CurrentTerm(), "vote": string(vote),
			"log": terms, "dropped": dropped, "commit": node.CommitIndex(), "confirms_reads": true,
		})
		if !bytes.Equal(state, latest) {
			latest = state
			Send("observer", latest)
		}
	}
}

// withPromise adds the promise of a request or its response, and reports the state behind it.
func withPromise(body Body, request, response any) Body {
	switch in := request.(type) {
	case *raft.RequestVoteRequest:
		if out, ok := response.(*raft.RequestVoteResponse); !ok {
			body.Promise = &Promise{Type: "campaign", Term: in.Term}
		} else if out.Granted {
			body.Promise = &Promise{Type: "vote", Term: out.Term}
		}
	case *raft.AppendEntriesRequest:
		index := in.PrevLogEntry + uint64(len(in.Entries))
		if out, ok := response.(*raft.AppendEntriesResponse); ok && out.Success && index > 0 {
			body.Promise = &Promise{Type: "ack", Term: out.Term, Index: index}
		}
	case *raft.InstallSnapshotRequest:
		if out, ok := response.(*raft.InstallSnapshotResponse); ok && out.Success {
			body.Promise = &Promise{Type: "ack", Term: out.Term, Index: in.LastLogIndex}
		}
	}
	if body.Promise != nil {
		report()
	}
	return body
}
