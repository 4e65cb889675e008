package main

import (
	"sync"

	. "example.com/nodes/linkv"
	"github.com/hashicorp/raft"
)

// store puts a journal in front of the library's in-memory store, because bbolt needs mmap.
type store struct {
	*raft.InmemStore
	mutex   sync.Mutex
	journal func(change)
}

type change struct {
	Entries    []*raft.Log `json:",omitempty"`
	Deleted    []uint64    `json:",omitempty"`
	Key, Value []byte      `json:",omitempty"`
	Number     *uint64     `json:",omitempty"`
}

func openStore() *store {
	memory := raft.NewInmemStore()
	return &store{InmemStore: memory, journal: OpenJournal(func(c change) {
		switch {
		case c.Entries != nil:
			Check(memory.StoreLogs(c.Entries))
		case c.Deleted != nil:
			Check(memory.DeleteRange(c.Deleted[0], c.Deleted[1]))
		case c.Number != nil:
			Check(memory.SetUint64(c.Key, *c.Number))
		default:
			Check(memory.Set(c.Key, c.Value))
		}
	})}
}

func (s *store) save(c change) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.journal(c)
	return nil
}

func (s *store) StoreLog(entry *raft.Log) error  { return s.StoreLogs([]*raft.Log{entry}) }
func (s *store) StoreLogs(all []*raft.Log) error { return s.save(change{Entries: all}) }
func (s *store) DeleteRange(from, to uint64) error {
	if from == 0 { // The log is empty, and the last index of InmemStore would underflow.
		return nil
	}
	return s.save(change{Deleted: []uint64{from, to}})
}
func (s *store) Set(key, value []byte) error          { return s.save(change{Key: key, Value: value}) }
func (s *store) SetUint64(key []byte, n uint64) error { return s.save(change{Key: key, Number: &n}) }
