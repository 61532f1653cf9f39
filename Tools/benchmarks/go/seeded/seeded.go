// Package raft is added to etcd's package of the same name when raftnode is built.
package raft

// SeedTimeouts makes the random election timeouts repeatable.
func SeedTimeouts(seed int64) { globalRand.rand.Seed(seed) }
