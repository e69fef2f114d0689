package api

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/api/wire"
)

func TestASiteIsCalledFullOnlyWhenJobsFillIt(t *testing.T) {
	for want, a := range map[string]wire.Availability{
		"is full: 4 of 4 cores are in use, with 2 jobs running and 3 waiting.": {Running: 2, Queue: 3},
		"has free cores: 3 of 4 cores are in use, with 1 job running.":         {Running: 1, Free: despatch.Capacity{Cores: 1, Memory: 1}},
		"with 1 job waiting. `starling queue`":                                 {Queue: 1, Free: despatch.Capacity{Cores: 4, Memory: 8}},
		"has no free memory":                                                   {Running: 1, Free: despatch.Capacity{Cores: 1}},
		"reserved or out of service":                                           {},
		"executors are sick":                                                   {Sick: true},
		"starts no new jobs":                                                   {Closed: true},
	} {
		a.Executors, a.Capacity = 1, despatch.Capacity{Cores: 4, Memory: 8}
		assert.Contains(t, loadAnswer(nodeEntry{Alive: true, Availability: &a}), want)
		assert.Contains(t, loadAnswer(nodeEntry{Availability: &a}), "is offline")
	}
	assert.Contains(t, loadAnswer(nodeEntry{Alive: true}), "has not reported")
}

func TestTheHealthOfANodeIsItsWorstFinding(t *testing.T) {
	r, a := readiness{Ready: true, Messages: []string{"the outbox grows"}}, wire.Availability{Executors: 1}
	assert.Equal(t, "Node a needs attention: the outbox grows.", healthAnswer("a", r, a))
	a.Sick = true
	assert.Contains(t, healthAnswer("a", r, a), "executors are sick")
	r.Ready, r.Reasons = false, []string{"the disk is full"}
	assert.Contains(t, healthAnswer("a", r, a), "accepts no jobs: the disk is full")
}
