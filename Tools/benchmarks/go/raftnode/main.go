// raftnode puts etcd's raft behind the JSON lines of `assay raft check`.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"strconv"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

type entry struct {
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Request uint64 `json:"request,omitempty"`
	Add     uint64 `json:"add,omitempty"`
	Remove  uint64 `json:"remove,omitempty"`
}

type snapshot struct {
	Index  uint64   `json:"index"`
	Term   uint64   `json:"term"`
	Voters []uint64 `json:"voters"`
}

type message struct {
	To    uint64 `json:"to"`
	Label string `json:"label"`
	Body  []byte `json:"body"`
}

type read struct {
	Read  uint64 `json:"read"`
	Index uint64 `json:"index"`
}

// command has the fields of all lines.
type command struct {
	Op                    string
	Node, To, Read        uint64
	Request, Add, Remove  uint64
	Term, Vote, Commit    uint64
	ElectionTicks         int
	Seed                  int64
	SingleEntries, Stable bool
	Snapshot              snapshot
	Entries               []entry
	Body                  []byte
}

type answer struct {
	Term      uint64    `json:"term"`
	Vote      uint64    `json:"vote"`
	Commit    uint64    `json:"commit"`
	Leader    bool      `json:"leader"`
	Snapshot  *snapshot `json:"snapshot"`
	Entries   []entry   `json:"entries"`
	Committed []entry   `json:"committed"`
	Messages  []message `json:"messages"`
	Reads     []read    `json:"reads"`
}

type node struct {
	*raft.RawNode
	storage *raft.MemoryStorage
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func encode(e entry) raftpb.Entry {
	stored := raftpb.Entry{Index: e.Index, Term: e.Term}
	if e.Request != 0 {
		stored.Data = strconv.AppendUint(nil, e.Request, 10)
	} else if e.Add != 0 || e.Remove != 0 {
		change := raftpb.ConfChange{Type: raftpb.ConfChangeAddNode, NodeID: e.Add}
		if e.Remove != 0 {
			change = raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode, NodeID: e.Remove}
		}
		stored.Type = raftpb.EntryConfChange
		stored.Data, _ = change.Marshal()
	}
	return stored
}

// decode returns an entry, and its membership change if it has one.
func decode(stored raftpb.Entry) (entry, *raftpb.ConfChange) {
	e := entry{Index: stored.Index, Term: stored.Term}
	if stored.Type != raftpb.EntryConfChange {
		e.Request, _ = strconv.ParseUint(string(stored.Data), 10, 64)
		return e, nil
	}
	var change raftpb.ConfChange
	must(change.Unmarshal(stored.Data))
	if change.Type == raftpb.ConfChangeAddNode {
		e.Add = change.NodeID
	} else {
		e.Remove = change.NodeID
	}
	return e, &change
}

func start(c command) node {
	storage := raft.NewMemoryStorage()
	if s := c.Snapshot; s.Index > 0 {
		members := raftpb.ConfState{Voters: s.Voters}
		metadata := raftpb.SnapshotMetadata{Index: s.Index, Term: s.Term, ConfState: members}
		must(storage.ApplySnapshot(raftpb.Snapshot{Metadata: metadata}))
	}
	must(storage.SetHardState(raftpb.HardState{Term: c.Term, Vote: c.Vote, Commit: c.Commit}))
	for _, e := range c.Entries {
		must(storage.Append([]raftpb.Entry{encode(e)}))
	}
	config := raft.Config{
		ID: c.Node, ElectionTick: c.ElectionTicks, HeartbeatTick: 1, Storage: storage,
		Applied: c.Snapshot.Index, MaxSizePerMsg: math.MaxUint64, MaxInflightMsgs: 256,
		PreVote: c.Stable, CheckQuorum: c.Stable,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}
	if c.SingleEntries {
		config.MaxSizePerMsg = 1
	}
	raft.SeedTimeouts(c.Seed)
	raw, err := raft.NewRawNode(&config)
	must(err)
	return node{raw, storage}
}

// handle ignores the errors of requests that raft drops.
func (n node) handle(c command) {
	switch c.Op {
	case "tick":
		n.Tick()
	case "campaign":
		_ = n.Campaign()
	case "step":
		var m raftpb.Message
		must(m.Unmarshal(c.Body))
		_ = n.Step(m)
	case "propose":
		e := encode(entry{Request: c.Request, Add: c.Add, Remove: c.Remove})
		if _, change := decode(e); change != nil {
			_ = n.ProposeConfChange(*change)
		} else {
			_ = n.Propose(e.Data)
		}
	case "read":
		n.ReadIndex(strconv.AppendUint(nil, c.Read, 10))
	case "transfer":
		n.TransferLeader(c.To)
	case "compact":
		_, err := n.storage.CreateSnapshot(c.Snapshot.Index, &raftpb.ConfState{Voters: c.Snapshot.Voters}, nil)
		must(err)
		must(n.storage.Compact(c.Snapshot.Index))
	default:
		panic("unknown op " + c.Op)
	}
}

func (n node) ready() (a answer) {
	for n.HasReady() {
		ready := n.Ready()
		if m := ready.Snapshot.Metadata; m.Index > 0 {
			must(n.storage.ApplySnapshot(ready.Snapshot))
			a.Snapshot = &snapshot{m.Index, m.Term, m.ConfState.Voters}
		}
		must(n.storage.Append(ready.Entries))
		for _, stored := range ready.Entries {
			e, _ := decode(stored)
			a.Entries = append(a.Entries, e)
		}
		for _, stored := range ready.CommittedEntries {
			e, change := decode(stored)
			a.Committed = append(a.Committed, e)
			if change != nil {
				n.ApplyConfChange(*change)
			}
		}
		for _, state := range ready.ReadStates {
			number, _ := strconv.ParseUint(string(state.RequestCtx), 10, 64)
			a.Reads = append(a.Reads, read{number, state.Index})
		}
		n.Advance(ready)
		for _, m := range ready.Messages {
			body, _ := m.Marshal()
			label := fmt.Sprintf("%s T%d %d/%d", m.Type.String()[3:], m.Term, m.LogTerm, m.Index)
			a.Messages = append(a.Messages, message{m.To, label, body})
			if m.Type == raftpb.MsgSnap {
				n.ReportSnapshot(m.To, raft.SnapshotFinish)
			}
		}
	}
	status := n.BasicStatus()
	a.Term, a.Vote, a.Commit = status.Term, status.Vote, status.Commit
	a.Leader = status.RaftState == raft.StateLeader
	return a
}

func main() {
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	nodes := map[uint64]node{}
	for input.More() {
		var c command
		must(input.Decode(&c))
		switch c.Op {
		case "start":
			nodes[c.Node] = start(c)
		case "crash":
			delete(nodes, c.Node)
		case "ready":
			must(output.Encode(nodes[c.Node].ready()))
		default:
			nodes[c.Node].handle(c)
		}
	}
}
