// hashicorp puts hashicorp/raft behind the JSON lines of `assay raft check`, for the law `logs`.
//
// The library has goroutines and timers. Each node runs in a bubble of testing/synctest, whose clock
// moves only when the adapter sleeps, and in which the adapter can wait until all goroutines rest.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"sort"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

const tick = 100 * time.Millisecond

type entry struct {
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Request uint64 `json:"request"`
}

// command has the fields of all lines.
type command struct {
	Op                        string
	Node, Request, Term, Vote uint64
	ElectionTicks             int
	SingleEntries             bool
	Snapshot                  struct{ Voters []uint64 }
	Entries                   []entry
	Body                      []byte
}

type message struct {
	To    uint64 `json:"to"`
	Label string `json:"label"`
	Body  []byte `json:"body"`
}

// answer has no commit index, which the library does not show; the applied entries imply it.
type answer struct {
	Needs     []string  `json:"needs"`
	Term      uint64    `json:"term"`
	Vote      uint64    `json:"vote"`
	Leader    bool      `json:"leader"`
	Truncate  uint64    `json:"truncate"`
	Entries   []entry   `json:"entries"`
	Committed []entry   `json:"committed"`
	Messages  []message `json:"messages"`
}

// packet is a call, or the reply to the call with the same number.
type packet struct {
	From, Call uint64
	Append     *raft.AppendEntriesRequest `json:",omitempty"`
	Vote       *raft.RequestVoteRequest   `json:",omitempty"`
	Reply      json.RawMessage            `json:",omitempty"`
}

// node is the library's log store, transport and state machine.
type node struct {
	*raft.InmemStore
	*raft.InmemTransport
	id      uint64
	raft    *raft.Raft
	inbox   chan raft.RPC
	lock    sync.Mutex
	next    answer
	waiting map[uint64]chan json.RawMessage
}

// callCount is shared by all nodes, so that no reply fits a call of a later start.
var callCount uint64

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func number(text []byte) uint64 {
	value, _ := strconv.ParseUint(string(text), 10, 64)
	return value
}

func name(id uint64) string { return strconv.FormatUint(id, 10) }

func decode(log *raft.Log) entry { return entry{log.Index, log.Term, number(log.Data)} }

func (n *node) note(change func(next *answer)) {
	n.lock.Lock()
	defer n.lock.Unlock()
	change(&n.next)
}

func (n *node) StoreLogs(logs []*raft.Log) error {
	for _, log := range logs {
		n.note(func(next *answer) { next.Entries = append(next.Entries, decode(log)) })
	}
	return n.InmemStore.StoreLogs(logs)
}

func (n *node) DeleteRange(first, last uint64) error {
	n.note(func(next *answer) {
		for len(next.Entries) > 0 && next.Entries[len(next.Entries)-1].Index >= first {
			next.Entries = next.Entries[:len(next.Entries)-1]
		}
		if next.Truncate == 0 || first < next.Truncate {
			next.Truncate = first
		}
	})
	return n.InmemStore.DeleteRange(first, last)
}

func (n *node) Apply(log *raft.Log) interface{} {
	n.note(func(next *answer) { next.Committed = append(next.Committed, decode(log)) })
	return nil
}

func (n *node) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("no snapshots") }
func (n *node) Restore(io.ReadCloser) error         { return errors.New("no snapshots") }
func (n *node) Consumer() <-chan raft.RPC           { return n.inbox }

func (n *node) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (n *node) AppendEntries(to raft.ServerID, _ raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	// A bug of release 1.1.2: a deposed leader goes on to replicate in its old term, even entries that
	// it has got from its successor. The adapter loses these messages, as a network may.
	if q.Term < n.term() {
		return errors.New("deposed")
	}
	label := fmt.Sprintf("App T%d %d/%d +%d c%d", q.Term, q.PrevLogTerm, q.PrevLogEntry, len(q.Entries), q.LeaderCommitIndex)
	return n.call(to, label, packet{Append: q}, r)
}

func (n *node) RequestVote(to raft.ServerID, _ raft.ServerAddress, q *raft.RequestVoteRequest, r *raft.RequestVoteResponse) error {
	return n.call(to, fmt.Sprintf("Vote T%d %d/%d", q.Term, q.LastLogTerm, q.LastLogIndex), packet{Vote: q}, r)
}

func (n *node) send(to uint64, label string, p packet) {
	p.From = n.id
	body, err := json.Marshal(p)
	must(err)
	n.note(func(next *answer) { next.Messages = append(next.Messages, message{to, label, body}) })
}

func (n *node) call(to raft.ServerID, label string, p packet, reply interface{}) error {
	done := make(chan json.RawMessage, 1)
	n.note(func(*answer) {
		callCount++
		p.Call, n.waiting[callCount] = callCount, done
	})
	n.send(number([]byte(to)), label, p)
	select {
	case bytes := <-done:
		return json.Unmarshal(bytes, reply)
	case <-time.After(2 * tick):
		return errors.New("timeout")
	}
}

func (n *node) receive(body []byte) {
	var p packet
	must(json.Unmarshal(body, &p))
	if p.Reply != nil {
		n.note(func(*answer) {
			if done, found := n.waiting[p.Call]; found {
				delete(n.waiting, p.Call)
				done <- p.Reply
			}
		})
		return
	}
	replies := make(chan raft.RPCResponse, 1)
	if p.Append != nil {
		n.inbox <- raft.RPC{Command: p.Append, RespChan: replies}
	} else {
		n.inbox <- raft.RPC{Command: p.Vote, RespChan: replies}
	}
	reply, err := json.Marshal((<-replies).Response)
	must(err)
	n.send(p.From, "reply", packet{Call: p.Call, Reply: reply})
}

func start(c command) *node {
	n := &node{InmemStore: raft.NewInmemStore(), id: c.Node, inbox: make(chan raft.RPC)}
	n.waiting = map[uint64]chan json.RawMessage{}
	_, n.InmemTransport = raft.NewInmemTransport(raft.ServerAddress(name(c.Node)))
	// The first entry of the library's log is the founders' configuration.
	var founders raft.Configuration
	for _, id := range c.Snapshot.Voters {
		server := raft.Server{ID: raft.ServerID(name(id)), Address: raft.ServerAddress(name(id))}
		founders.Servers = append(founders.Servers, server)
	}
	logs := []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(founders)}}
	for _, e := range c.Entries {
		log := &raft.Log{Index: e.Index, Term: e.Term, Type: raft.LogNoop}
		if e.Request != 0 {
			log.Type, log.Data = raft.LogCommand, []byte(name(e.Request))
		}
		logs = append(logs, log)
	}
	must(n.InmemStore.StoreLogs(logs))
	must(n.SetUint64([]byte("CurrentTerm"), c.Term))
	if c.Vote != 0 {
		must(n.SetUint64([]byte("LastVoteTerm"), c.Term))
		must(n.Set([]byte("LastVoteCand"), []byte(name(c.Vote))))
	}
	config, timeout := raft.DefaultConfig(), time.Duration(c.ElectionTicks)*tick
	config.LocalID, config.LogOutput, config.LogLevel = raft.ServerID(name(c.Node)), io.Discard, "ERROR"
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout
	config.CommitTimeout, config.SnapshotThreshold = tick/2, 1<<40
	if c.SingleEntries {
		config.MaxAppendEntries = 1
	}
	var err error
	n.raft, err = raft.NewRaft(config, n, n, n, raft.NewInmemSnapshotStore(), n)
	must(err)
	return n
}

func (n *node) term() uint64 {
	term, _ := n.GetUint64([]byte("CurrentTerm"))
	return term
}

func (n *node) ready() answer {
	a := n.next
	n.next = answer{}
	a.Needs, a.Term, a.Leader = []string{"orderedLinks"}, n.term(), n.raft.State() == raft.Leader
	if term, _ := n.GetUint64([]byte("LastVoteTerm")); term == a.Term {
		vote, _ := n.Get([]byte("LastVoteCand"))
		a.Vote = number(vote)
	}
	sort.SliceStable(a.Messages, func(i, j int) bool { return a.Messages[i].To < a.Messages[j].To })
	return a
}

func (n *node) handle(c command, output *json.Encoder) {
	switch c.Op {
	case "tick":
		time.Sleep(tick)
	case "campaign":
		for term, count := n.term(), 0; n.term() == term && n.raft.State() != raft.Leader && count < 100; count++ {
			time.Sleep(tick)
			synctest.Wait()
		}
	case "step":
		n.receive(c.Body)
	case "propose":
		if c.Request != 0 {
			n.raft.Apply([]byte(name(c.Request)), 0)
		}
	case "compact":
		fmt.Fprintln(os.Stderr, "this adapter has no snapshots")
		os.Exit(1)
	case "ready":
		must(output.Encode(n.ready()))
	}
}

// serve runs one node at a time. Its channels are made outside the bubbles, so that the clock of a
// node stands still while the node waits for a line.
func serve(t *testing.T) {
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	nodes, done := map[uint64]chan command{}, make(chan bool)
	for input.More() {
		var c command
		must(input.Decode(&c))
		if lines, found := nodes[c.Node]; found && (c.Op == "start" || c.Op == "crash") {
			delete(nodes, c.Node)
			close(lines)
			<-done
		}
		if c.Op == "start" {
			lines := make(chan command)
			nodes[c.Node] = lines
			go synctest.Test(t, func(*testing.T) {
				n := start(<-lines)
				synctest.Wait()
				done <- true
				for line := range lines {
					n.handle(line, output)
					synctest.Wait()
					done <- true
				}
				must(n.raft.Shutdown().Error())
				done <- true
			})
		}
		if c.Op != "crash" {
			nodes[c.Node] <- c
			<-done
		}
	}
	os.Exit(0)
}

func main() {
	runtime.GOMAXPROCS(1)
	all := func(string, string) (bool, error) { return true, nil }
	testing.Main(all, []testing.InternalTest{{Name: "serve", F: serve}}, nil, nil)
}
