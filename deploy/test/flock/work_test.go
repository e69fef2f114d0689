package flock

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

// Any node answers for any session, whoever of them made the offer.
func TestASessionIsAcceptedWatchedAndRunFromAnyNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		offer := f.nodes[0].ask(alice, work{}).from("b")[0]
		f.nodes[3].accept(alice, offer.id())
		f.await(f.nodes[4], alice, offer.id(), "COMPLETED")
		for _, n := range f.nodes {
			assert.Equal(t, "COMPLETED", n.session(alice, offer.id()).Phase, "at %s", n.name)
		}
	})
}

// Promise 2: what a node has promised survives its kill, and any node says so.
func TestPromise2WhatWasAcceptedSurvivesAKill(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		b, c := f.nodes[1], f.nodes[2]
		offer := b.ask(alice, work{}).from("b")[0]
		c.accept(alice, offer.id())
		b.kill()
		assert.NotEqual(t, 200, c.do(alice, "GET", "/sessions/"+offer.id(), nil).status)
		b.up()
		f.await(c, alice, offer.id(), "COMPLETED")
	})
}

// The tests of the program (deploy/test/program) see no race: here a whole node runs real programs
// with the race detector, from the request to the file that the user reads.
func TestAWholeNodeRunsPrograms(t *testing.T) {
	t.Parallel()
	f := newLoopbackFlock(t, 1, func(_ int, c *config.Config) { c.Executors = []string{"process"} })
	n := f.nodes[0]
	done := n.ask(alice, work{command: []string{"sh", "-c", "echo done"}}).Offers[0].id()
	stopped := n.ask(alice, work{command: []string{"sleep", "600"}}).Offers[0].id()
	n.accept(alice, done)
	n.accept(alice, stopped)
	f.await(n, alice, done, "COMPLETED")
	assert.Equal(t, "done\n", string(n.do(alice, "GET", "/sessions/"+done+"/stdout", nil).body))
	f.await(n, alice, stopped, "RUNNING")
	n.update(alice, stopped, "CANCELLED")
	f.await(n, alice, stopped, "CANCELLED")
}
