#!/usr/bin/env bash
# etcd's Raft library: a leader that has removed itself from a group of two confirms safe reads without asking the remaining voter.
#
# Versions: go.etcd.io/etcd/raft 3.4.23 and Go 1.19, from Debian 12.
# Expected: in the default mode, ReadOnlySafe, a read index needs the confirmation of a majority of the voters.
# Observed: a removed leader does not step down. If one voter remains, it skips the confirmation as if it were that voter. It returns
#   its old commit index, although the real voter has elected itself and committed a write. With two remaining voters, it asks them.
# Why it matters: adding a second node and removing the first is the usual way to move a group of one. A program that embeds the
#   library must stop serving reads as soon as it applies its own removal.
# Output:
#   3 voters: node 2 has applied "new"; the removed leader served []
#   2 voters: node 2 has applied "new"; the removed leader served ["old"]
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
apt-get download golang-etcd-server-dev=3.4.23-4 golang-1.19-{go,src}=1.19.8-2 golang-github-gogo-protobuf-dev=1.3.2-3 \
  golang-github-golang-protobuf-1-3-dev=1.3.5-4 >install.log 2>&1 || { cat install.log; exit 2; }
for package in *.deb; do dpkg -x "$package" packages; done
export GOROOT=$dir/packages/usr/lib/go-1.19 GOPATH=$dir/packages/usr/share/gocode GOCACHE=$dir/cache GO111MODULE=off CGO_ENABLED=0

cat >main.go <<'GO'
package main

import (
	"fmt"
	"io"
	"log"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

type node struct {
	*raft.RawNode
	storage *raft.MemoryStorage
	applied uint64
	value   string
	reads   []string
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func newNode(id uint64, voters []uint64) *node {
	storage := raft.NewMemoryStorage()
	must(storage.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: pb.ConfState{Voters: voters}}}))
	raw, err := raft.NewRawNode(&raft.Config{ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: storage, MaxSizePerMsg: 1 << 20,
		MaxInflightMsgs: 16, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	must(err)
	return &node{RawNode: raw, storage: storage}
}

// work stores and applies the ready entries, serves the confirmed reads, and returns the messages to send.
func (n *node) work() []pb.Message {
	ready := n.Ready()
	must(n.storage.Append(ready.Entries))
	for _, entry := range ready.CommittedEntries {
		n.applied = entry.Index
		if entry.Type == pb.EntryConfChange {
			var change pb.ConfChange
			must(change.Unmarshal(entry.Data))
			n.ApplyConfChange(change)
		} else if len(entry.Data) > 0 {
			n.value = string(entry.Data)
		}
	}
	for _, read := range ready.ReadStates {
		if read.Index <= n.applied {
			n.reads = append(n.reads, n.value)
		}
	}
	n.Advance(ready)
	return ready.Messages
}

// settle delivers all messages, except those from and to the isolated node.
func settle(nodes []*node, isolated uint64) {
	for busy := true; busy; {
		busy = false
		for _, n := range nodes {
			for n.HasReady() {
				busy = true
				for _, message := range n.work() {
					if message.From != isolated && message.To != isolated {
						_ = nodes[message.To-1].Step(message)
					}
				}
			}
		}
	}
}

func main() {
	for _, voters := range [][]uint64{{1, 2, 3}, {1, 2}} {
		var nodes []*node
		for _, id := range voters {
			nodes = append(nodes, newNode(id, voters))
		}
		removed, successor := nodes[0], nodes[1]
		must(removed.Campaign())
		settle(nodes, 0)
		must(removed.Propose([]byte("old")))
		must(removed.ProposeConfChange(pb.ConfChange{Type: pb.ConfChangeRemoveNode, NodeID: 1}))
		settle(nodes, 0)

		for successor.Status().RaftState != raft.StateLeader {
			successor.Tick()
			settle(nodes, 1)
		}
		must(successor.Propose([]byte("new")))
		settle(nodes, 1)
		removed.ReadIndex([]byte("read"))
		settle(nodes, 1)
		fmt.Printf("%d voters: node 2 has applied %q; the removed leader served %q\n", len(voters), successor.value, removed.reads)
	}
}
GO
"$GOROOT/bin/go" run main.go | tee output
diff - output <<'EXPECTED'
3 voters: node 2 has applied "new"; the removed leader served []
2 voters: node 2 has applied "new"; the removed leader served ["old"]
EXPECTED
