package simulation

import (
	"fmt"
	"time"

	"starling/node/strikes"
)

// meetBug checks promise 31: a job for which its node panics is quarantined or fails, and the model holds for all others.
func (sc *scenario) meetBug(s *site, meanwhile func()) {
	mayNotGetThere := sc.since(outage|sick|drained|denying|unfinalised, time.Now())
	if mayNotGetThere || sc.bugs == strikes.MaxJobs {
		return
	}
	sc.bugs++
	erin, faulty := user{User: "erin"}, pick(sc.dice, faultyJobs()...)
	j := &job{askedAt: s.name, asked: time.Now(), spec: spec{owner: erin, tag: fmt.Sprintf("faulty%d", sc.bugs)}}
	sc.note("FAULT %s will panic in %s", j.tag, faulty.claim)
	mend := sc.plantWith(&bug{name: j.tag, trigger: faulty.trigger, onExit: func(s *site) func() { return sc.open(down, s) }})
	sent := s.submitFaulty(erin, faulty, j.tag)
	if sent.status != 0 {
		mend()
		sc.judge(j, "refused", true, sc.commandExcuse(sent), "%s", sent.err)
		return
	}
	j.id = sent.out
	before := s.exits.Load()
	fate := s.awaitFate(erin, j.id)
	mend()
	sc.judge(j, "too many exits", s.exits.Load()-before > faulty.exits, "", "%d, not %d", s.exits.Load()-before, faulty.exits)
	sc.judge(j, "fault not contained", fate != faulty.fate, "", "it is %s, not %s", fate, faulty.fate)
	meanwhile()
	if fate == "quarantined" {
		s.do(operator, "release %s", j.id) // drain sees to its end
	}
}
