package flock

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"starling/consensus/consensustest"
)

// faults are what befalls a federation in a storm.
var faults = []struct {
	name   string
	strike func(*storm)
}{
	{"the leader is killed", (*storm).killLeader},
	{"a node is restarted", (*storm).restartOne},
	{"most nodes are killed at once", (*storm).killMost},
	{"a minority is cut off", (*storm).cutMinority},
	{"no node reaches another", (*storm).cutAll},
	{"a node answers others slowly", (*storm).slowOne},
	{"a node answers questions with nonsense", (*storm).breakOne},
}

// Promises 1 to 6 and 8 hold for the whole federation, whatever befalls its nodes
// while users ask and accept at all of them. -nodes 15 -rounds 10 is a long one.
func TestPromises1To6And8OfAFederationInAStorm(t *testing.T) {
	t.Parallel()
	for _, seed := range consensustest.Seeds(t, 1, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { runStorm(t, seed) })
		})
	}
}

func runStorm(t *testing.T, seed uint64) {
	s := newStorm(t, seed)
	for range *roundsFlag {
		for _, i := range s.random.Perm(len(faults)) {
			begun := time.Now()
			faults[i].strike(s)
			s.goesOn(2, s.nodes...)
			t.Logf("%s: %s", faults[i].name, time.Since(begun).Round(time.Second/10))
		}
	}
	s.seesAll()
	s.calm()
	s.keepsPromises()
}

// some are so many nodes, by chance, and the rest.
func (s *storm) some(count int) (some, others []*node) {
	shuffled := s.but()
	s.random.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	return shuffled[:count], shuffled[count:]
}

func (s *storm) killLeader() {
	leader := s.leader(s.nodes...)
	s.kill([]*node{leader}, s.but(leader))
}

// killMost leaves no majority: the rest goes on all the same (promise 6).
func (s *storm) killMost() { s.kill(s.some(len(s.nodes)/2 + 1)) }

func (s *storm) restartOne() {
	some, others := s.some(1)
	some[0].down()
	s.goesOn(1, others...)
	some[0].up()
}

func (s *storm) kill(some, others []*node) {
	for _, n := range some {
		n.kill()
	}
	s.goesOn(2, others...)
	s.together(some, (*node).start)
	s.goesOn(1, some...)
}

func (s *storm) cutMinority() {
	some, others := s.some((len(s.nodes) - 1) / 2)
	s.part(some, others)
	s.goesOn(1, some...)
	s.goesOn(1, others...)
	s.mend()
}

func (s *storm) cutAll() {
	var alone [][]*node
	for _, n := range s.nodes {
		alone = append(alone, []*node{n})
	}
	s.part(alone...)
	s.goesOn(3, s.nodes...)
	s.mend()
}

// lateAfter is how long nodes wait for each other's offers in a storm.
const lateAfter = time.Second

func (s *storm) slowOne() {
	some, others := s.some(1)
	s.answers(some[0].name, func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(lateAfter * 3 / 2):
			asItself(w, r)
		case <-r.Context().Done():
		}
	})
	s.goesOn(3, others...)
	s.answers(some[0].name, nil)
}

func (s *storm) breakOne() {
	some, others := s.some(1)
	s.answers(some[0].name, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/requests" { // whoever lies about what is his own hurts his own users
			asItself(w, r)
			return
		}
		w.Header().Set("X-Request-Id", "x")
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"result": "YES", "offers": [{}]}`))
	})
	s.goesOn(3, others...)
	s.answers(some[0].name, nil)
}
