#!/usr/bin/env python3
"""PySyncObj 0.3.17 behind the lines of `assay raft check`, for the laws `logs` and `transfers`.

The library gets a journal, a transport and a clock of this adapter. It is written for TCP, so the
adapter asks for ordered links.

Its answers to AppendEntries have no term, so a leader counts those from one of its earlier terms,
and commits without a quorum. The adapter drops such answers.
"""
import importlib
import json
import random
import sys
from types import SimpleNamespace
from typing import Any

# The library has no type annotations.
library: Any = importlib.import_module("pysyncobj.syncobj")
journals: Any = importlib.import_module("pysyncobj.journal")
transports: Any = importlib.import_module("pysyncobj.transport")

Fields = dict[str, Any]
NO_OP, REGULAR = b"\x01", b"\x00"


def command(request: int) -> bytes:
    """Returns a call of the method with the id 0, which `Node` registers."""
    return REGULAR + bytes(library.pickle.dumps((0, [request]))) if request else NO_OP


def entry(stored: tuple[bytes, int, int]) -> Fields:
    data, index, term = stored
    request = 0 if data == NO_OP else library.pickle.loads(data[1:])[1][0]
    return {"index": index, "term": term, "request": request}


class Node:
    """A SyncObj whose clock counts ticks as seconds."""

    def __init__(self, start: Fields) -> None:
        self.now = 1.0
        self.dice = random.Random(start["seed"])
        self.timeout: int = start["electionTicks"]
        self.outbox: list[Fields] = []
        self.applied = 1
        self.journal = journals.MemoryJournal()
        self.journal.add(NO_OP, 1, 1)
        for stored in start["entries"]:
            self.journal.add(command(stored.get("request", 0)), stored["index"], stored["term"])
        self.journal.setCurrentTerm(start["term"], start["vote"] or None)
        # The number of entries that Assay's copy of the journal still shares with it.
        self.stored = len(self.journal)
        self.delete_entries = self.journal.deleteEntriesFrom
        self.journal.deleteEntriesFrom = self.truncate
        self.truncation = 0

        own = library.Node(start["node"])
        peers = [library.Node(voter) for voter in start["snapshot"]["voters"] if voter != own.id]
        self.transport = transports.Transport(None, own, peers)
        self.transport.send = self.send
        settings = library.SyncObjConf(
            autoTick=False, appendEntriesPeriod=0.5, raftMinTimeout=self.timeout,
            raftMaxTimeout=2 * self.timeout, connectionTimeout=3 * self.timeout,
            leaderFallbackTimeout=4 * self.timeout, commandsWaitLeader=False, logCompactionMinTime=10**9)
        self.enter()
        library.createJournal = lambda _: self.journal
        self.raft = library.SyncObj(own, peers, settings, transport=self.transport)
        self.raft._idToMethod[0] = lambda *_, **__: None
        for peer in peers:
            self.transport._onNodeConnected(peer)

    def enter(self) -> None:
        """Gives the library the clock and the random numbers of this node."""
        library.monotonicTime, library.random = lambda: self.now, self.dice

    def truncate(self, count: int) -> None:
        self.delete_entries(count)
        if count < self.stored:
            self.stored, self.truncation = count, count + 1

    def send(self, peer: Any, message: Fields) -> bool:
        body = library.pickle.dumps((self.raft.selfNode.id, self.journal.getCurrentTerm(), message)).hex()
        facts = [message[name] for name in ("term", "prevLogIdx", "next_node_idx", "success") if name in message]
        label = " ".join(map(str, [message["type"][:6], *facts]))
        self.outbox.append({"to": peer.id, "label": label, "body": body})
        return True

    def handle(self, line: Fields) -> None:
        self.enter()
        op = line["op"]
        if op == "tick":
            self.now += 1
        elif op == "campaign" and not self.raft._isLeader():
            self.now += 2 * self.timeout + 1
        elif op == "step":
            sender, term, message = library.pickle.loads(bytes.fromhex(line["body"]))
            if message["type"] != "next_node_idx" or term == self.journal.getCurrentTerm():
                self.transport._onMessageReceived(library.Node(sender), message)
        elif op == "propose" and "request" in line:
            self.raft._applyCommand(command(line["request"]), None)
        elif op == "transfer":
            self.raft.transferLeadership(library.Node(line["to"]))
        elif op == "compact":
            sys.exit("this adapter has no snapshots")
        self.raft.doTick()

    def ready(self) -> Fields:
        answer = {
            "needs": ["orderedLinks"],
            "term": self.journal.getCurrentTerm(), "vote": self.journal.getVotedForNodeId(),
            "commit": self.raft.raftCommitIndex, "leader": self.raft._isLeader(),
            "truncate": self.truncation, "entries": [entry(stored) for stored in self.journal[self.stored:]],
            "committed": [entry(stored) for stored in self.journal[self.applied:self.raft.raftLastApplied]],
            "messages": self.outbox,
        }
        self.stored, self.truncation, self.applied = len(self.journal), 0, self.raft.raftLastApplied
        self.outbox = []
        return answer


def main() -> None:
    # No node has a socket to wait for.
    library.createPoller = lambda _: SimpleNamespace(poll=lambda _: None)
    nodes: dict[int, Node] = {}
    for text in sys.stdin:
        line = json.loads(text)
        if line["op"] == "start":
            nodes[line["node"]] = Node(line)
        elif line["op"] == "crash":
            del nodes[line["node"]]
        elif line["op"] == "ready":
            print(json.dumps(nodes[line["node"]].ready()), flush=True)
        else:
            nodes[line["node"]].handle(line)


if __name__ == "__main__":
    main()
