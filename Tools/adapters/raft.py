#!/usr/bin/env python3
"""A short raft, as in Figure 2 of the paper, with its adapter for `assay raft check --law logs`."""
import json
import random
import sys
from typing import Any

Fields = dict[str, Any]


class Node:
    """One node. It has no snapshots of its own: `log[0]` is the entry that has founded the group."""

    def __init__(self, start: Fields) -> None:
        self.id: int = start["node"]
        self.voters: list[int] = start["snapshot"]["voters"]
        self.peers = [voter for voter in self.voters if voter != self.id]
        self.least_timeout: int = start["electionTicks"]
        self.batch = 1 if start["singleEntries"] else 100
        self.dice = random.Random(start["seed"])
        # The persistent state.
        self.term: int = start["term"]
        self.vote: int = start["vote"]
        self.log: list[Fields] = [{"index": 1, "term": 1}, *start["entries"]]
        # The volatile state.
        self.role = "follower"
        self.commit = self.applied = 1
        self.votes: set[int] = set()
        self.next: dict[int, int] = {}
        self.match: dict[int, int] = {}
        self.restart_timer()
        # What the next `ready` hands over.
        self.stored = len(self.log)
        self.outbox: list[Fields] = []

    def restart_timer(self) -> None:
        self.timer = self.dice.randrange(self.least_timeout, 2 * self.least_timeout)

    def term_at(self, index: int) -> int:
        return int(self.log[index - 1]["term"]) if index <= len(self.log) else 0

    def send(self, to: int, kind: str, label: str, **fields: Any) -> None:
        body = json.dumps({"kind": kind, "sender": self.id, "term": self.term, **fields})
        self.outbox.append({"to": to, "label": f"{kind} T{self.term} {label}", "body": body})

    def tick(self) -> None:
        if self.role == "leader":
            for peer in self.peers:
                self.replicate(peer)
            return
        self.timer -= 1
        if self.timer == 0:
            self.campaign()

    def campaign(self) -> None:
        if self.role == "leader":
            return
        self.role, self.term, self.vote, self.votes = "candidate", self.term + 1, self.id, set()
        self.restart_timer()
        last = [self.term_at(len(self.log)), len(self.log)]
        for peer in self.peers:
            self.send(peer, "Vote", f"{last[0]}/{last[1]}", last=last)
        self.count_vote(self.id)

    def count_vote(self, voter: int) -> None:
        self.votes.add(voter)
        if 2 * len(self.votes) > len(self.voters):
            self.role = "leader"
            self.next = {peer: len(self.log) + 1 for peer in self.peers}
            self.match = {peer: 0 for peer in self.peers}
            self.propose(0)

    def propose(self, request: int) -> None:
        if self.role == "leader":
            self.log.append({"index": len(self.log) + 1, "term": self.term, "request": request})
            self.advance_commit()
            self.tick()

    def replicate(self, peer: int) -> None:
        before = self.next[peer] - 1
        entries = self.log[before:before + self.batch]
        self.send(peer, "App", f"{self.term_at(before)}/{before} +{len(entries)} c{self.commit}",
                  before=before, before_term=self.term_at(before), entries=entries, commit=self.commit)

    def advance_commit(self) -> None:
        matches = sorted([len(self.log), *self.match.values()], reverse=True)
        index = matches[len(self.voters) // 2]
        if index > self.commit and self.term_at(index) == self.term:
            self.commit = index

    def step(self, message: Fields) -> None:
        kind, sender = message["kind"], message["sender"]
        if message["term"] > self.term:
            self.role, self.term, self.vote = "follower", message["term"], 0
        if message["term"] < self.term:
            if kind == "App":
                self.send(sender, "AppResp", "✗", ok=False, index=len(self.log))
        elif kind == "Vote":
            is_up_to_date = message["last"] >= [self.term_at(len(self.log)), len(self.log)]
            if self.vote in (0, sender) and is_up_to_date:
                self.vote = sender
                self.restart_timer()
                self.send(sender, "VoteResp", "✓")
        elif kind == "VoteResp" and self.role == "candidate":
            self.count_vote(sender)
        elif kind == "App":
            self.append(message)
        elif kind == "AppResp" and self.role == "leader":
            self.take_answer(sender, message["ok"], message["index"])

    def append(self, message: Fields) -> None:
        self.role = "follower"
        self.restart_timer()
        before = message["before"]
        if self.term_at(before) != message["before_term"]:
            self.send(message["sender"], "AppResp", "✗", ok=False, index=min(before - 1, len(self.log)))
            return
        for entry in message["entries"]:
            if self.term_at(entry["index"]) != entry["term"]:
                self.log[entry["index"] - 1:] = [entry]
                self.stored = min(self.stored, entry["index"] - 1)
        last = before + len(message["entries"])
        self.commit = max(self.commit, min(message["commit"], last))
        self.send(message["sender"], "AppResp", f"✓{last}", ok=True, index=last)

    def take_answer(self, peer: int, ok: bool, index: int) -> None:
        before = self.next[peer]
        if ok:
            self.match[peer] = max(self.match[peer], index)
            self.advance_commit()
        self.next[peer] = max(self.match[peer], min(index, before - 1)) + 1
        if self.next[peer] != before and self.next[peer] <= len(self.log):
            self.replicate(peer)

    def ready(self) -> Fields:
        answer = {
            "term": self.term, "vote": self.vote, "commit": self.commit, "leader": self.role == "leader",
            "entries": self.log[self.stored:], "committed": self.log[self.applied:self.commit],
            "messages": self.outbox,
        }
        self.stored, self.applied, self.outbox = len(self.log), self.commit, []
        return answer


def main() -> None:
    """The adapter. It drops the requests for features that this raft does not have."""
    nodes: dict[int, Node] = {}
    for text in sys.stdin:
        line = json.loads(text)
        op, number = line["op"], line["node"]
        if op == "start":
            nodes[number] = Node(line)
        elif op == "crash":
            del nodes[number]
        elif op == "tick":
            nodes[number].tick()
        elif op == "campaign":
            nodes[number].campaign()
        elif op == "step":
            nodes[number].step(json.loads(line["body"]))
        elif op == "propose" and "request" in line:
            nodes[number].propose(line["request"])
        elif op == "compact":
            sys.exit("this raft has no snapshots")
        elif op == "ready":
            print(json.dumps(nodes[number].ready()), flush=True)


if __name__ == "__main__":
    main()
