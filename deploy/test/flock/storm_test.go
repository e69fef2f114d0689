package flock

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

var (
	nodesFlag  = flag.Int("nodes", 5, "nodes in the storm, 3 to 15")
	roundsFlag = flag.Int("rounds", 1, "how often the storm has each of its faults")
)

// storm is users that never rest, at all nodes of a federation, and what they were
// told. A seed makes what they and the faults do, though not when.
type storm struct {
	*flock
	seed    uint64
	random  *rand.Rand      // the faults'
	shown   map[string]bool // attempts that the last strong read has shown, and whether they had ended
	stop    chan struct{}
	clients sync.WaitGroup

	mu       sync.Mutex
	sets     map[string][]string // the offers of each that somebody was told of
	accepted map[string]user     // sessions of which somebody was told that they are accepted
	ended    map[string]string   // sessions that somebody saw ended, and how
	promises map[string]int      // sessions accepted, by their owner
	events   map[string]int      // what users did, of everything that is checked
	seen     []string            // sessions of alice's and bob's, for mallory
}

// events are what users do in a storm. None is over before all of them have happened.
const (
	acceptedElsewhere = "an offer was accepted at another node than its own"
	acceptedTwice     = "two were accepted at one instant"
	full              = "an offer had to begin later, since others had the cores"
	leftBehind        = "offers were left to expire"
	readAgain         = "a job that had ended was read again"
	pried             = "a stranger was refused"
	readTwice         = "a strong read had to show what another one had shown"
)

var allEvents = []string{acceptedElsewhere, acceptedTwice, full, leftBehind, readAgain, pried, readTwice}

// fewCores is what two of the nodes have: there users are in each other's way.
const fewCores = 5

// newStorm begins one. Whatever users leave behind is free again soon, and who is slow
// is waited for by nobody.
func newStorm(t *testing.T, seed uint64) *storm {
	// As many as keep the nodes busy: with more, most ask in vain.
	const users = 3
	s := &storm{
		flock: newFlock(t, *nodesFlag, func(i int, c *config.Config) {
			c.Offers.HoldTime, c.Offers.HoldGroupsPerUser, c.Placement.Deadline = 3*time.Second, 1000, lateAfter
			if i < 2 {
				c.Capacity.Cores = fewCores
			}
			c.Federation.Voters = 3                                                                         // the others have a copy
			c.Tariff.Rates = map[string]config.Rate{"core-seconds": {Price: "1", Energy: "1", Carbon: "1"}} // nothing is too short to be charged
		}),
		seed: seed, random: rand.New(rand.NewPCG(seed, 0)), stop: make(chan struct{}),
		sets: map[string][]string{}, accepted: map[string]user{}, ended: map[string]string{}, promises: map[string]int{}, events: map[string]int{},
	}
	for i := range users {
		choose := rand.New(rand.NewPCG(seed, uint64(i)+1))
		s.clients.Go(func() { s.flies(choose) })
	}
	s.clients.Go(s.watch)
	s.clients.Go(func() { s.readsStrongly(rand.New(rand.NewPCG(seed, users+1))) })
	t.Cleanup(s.rest)
	return s
}

// rest sends the users home.
func (s *storm) rest() {
	select {
	case <-s.stop:
	default:
		close(s.stop)
	}
	s.clients.Wait()
}

// deeds are what a user does, one after the other in an order of chance, and again.
var deeds = slices.Concat(
	slices.Repeat([]func(*storm, *rand.Rand){(*storm).takesOne}, 6),
	slices.Repeat([]func(*storm, *rand.Rand){(*storm).takesTwo}, 3),
	slices.Repeat([]func(*storm, *rand.Rand){(*storm).givesBack}, 2),
	slices.Repeat([]func(*storm, *rand.Rand){(*storm).reads}, 2),
	slices.Repeat([]func(*storm, *rand.Rand){(*storm).pries}, 2),
	[]func(*storm, *rand.Rand){(*storm).leaves},
)

// flies does them until the storm is over.
func (s *storm) flies(choose *rand.Rand) {
	for {
		for _, i := range choose.Perm(len(deeds)) {
			select {
			case <-s.stop:
				return
			default:
				deeds[i](s, choose)
			}
		}
	}
}

// told is an answer to somebody, at a node.
type told struct {
	user
	at     *node
	offers []string
	soon   []string // those that begin soon enough for the test to wait for them
}

// asks asks for something, at any node.
func (s *storm) asks(choose *rand.Rand) (said told) {
	said.user, said.at = one(choose, []user{alice, bob}), one(choose, s.nodes)
	w := work{cores: 1 + choose.IntN(fewCores), seconds: choose.Float64() / 2, duration: "PT5S"}
	a, err := s.at(said.at, said.user, "POST", "/requests", w.request())
	var set offerSet
	if err != nil || a.status != http.StatusSeeOther || json.Unmarshal(a.body, &set) != nil || len(set.Offers) == 0 {
		time.Sleep(5 * time.Millisecond) // the node is down, or all is taken
		return said
	}
	for _, o := range set.Offers {
		said.offers = append(said.offers, o.id())
		start, _ := window(o)
		if time.Until(start) < 5*time.Second {
			said.soon = append(said.soon, o.id())
		}
		if time.Until(start) > time.Second {
			s.happened(full)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sets[set.Meta.UUID] = said.offers
	s.seen = append(s.seen, said.offers...)
	return said
}

// somewhere is where an offer is taken: as often where it was asked for as anywhere.
func (s *storm) somewhere(choose *rand.Rand, said told) *node {
	if choose.IntN(2) == 0 {
		return said.at
	}
	return one(choose, s.nodes)
}

func (s *storm) takesOne(choose *rand.Rand) {
	said := s.asks(choose)
	if len(said.soon) == 0 {
		s.rejects(choose, said)
		return
	}
	s.accepts(s.somewhere(choose, said), said.user, one(choose, said.soon))
}

// takesTwo takes an offer at two nodes at once; or two offers of one set.
func (s *storm) takesTwo(choose *rand.Rand) {
	said := s.asks(choose)
	if len(said.soon) == 0 {
		s.rejects(choose, said)
		return
	}
	var both sync.WaitGroup
	for range 2 {
		at, id := s.somewhere(choose, said), one(choose, said.soon)
		both.Go(func() { s.accepts(at, said.user, id) })
	}
	both.Wait()
	s.happened(acceptedTwice)
}

func (s *storm) givesBack(choose *rand.Rand) { s.rejects(choose, s.asks(choose)) }

func (s *storm) rejects(choose *rand.Rand, said told) {
	for _, id := range said.offers {
		_, _ = s.at(one(choose, s.nodes), said.user, "POST", "/sessions/"+id, phaseUpdate("REJECTED"))
	}
}

// leaves changes his mind and says nothing.
func (s *storm) leaves(choose *rand.Rand) {
	if said := s.asks(choose); len(said.offers) > 0 {
		s.happened(leftBehind)
	}
}

func (s *storm) happened(event string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events[event]++
}

// seesAll waits until everything has happened that users do.
func (s *storm) seesAll() {
	s.t.Helper()
	for _, event := range allEvents {
		eventually(s.t, event, func() bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			return s.events[event] > 0
		})
	}
}

// at asks a node that may be down: then there is no token of this life yet, and no answer.
func (s *storm) at(n *node, u user, method, path string, body any) (answer, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return n.try(ctx, u, method, path, body)
}

func (s *storm) accepts(at *node, u user, id string) {
	if a, err := s.at(at, u, "POST", "/sessions/"+id, phaseUpdate("ACCEPTED")); ok(a, err) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if _, before := s.accepted[id]; !before {
			s.promises[s.owner(id).name]++
		}
		if s.owner(id) != at {
			s.events[acceptedElsewhere]++
		}
		s.accepted[id] = u
	}
}

// reads looks at a session that was accepted: whatever node answers, it is never
// again an offer, and what has ended has ended so for good (promise 2).
func (s *storm) reads(choose *rand.Rand) {
	s.mu.Lock()
	some := slices.Collect(maps.Keys(s.accepted))
	if len(s.ended) > 0 && choose.IntN(2) == 0 {
		some = slices.Collect(maps.Keys(s.ended))
	}
	s.mu.Unlock()
	if len(some) == 0 {
		return
	}
	id := one(choose, some)
	s.mu.Lock()
	u, before := s.accepted[id], s.ended[id]
	s.mu.Unlock()
	asked := one(choose, s.nodes)
	a, err := s.at(asked, u, "GET", "/sessions/"+id, nil)
	if !ok(a, err) {
		return
	}
	var now session
	a.into(s.t, &now)
	assert.NotContains(s.t, []string{"OFFERED", "REJECTED", "EXPIRED"}, now.Phase, "job %s was accepted", id)
	// A node that can't reach the job's site answers from its record, which may lack the end, and names that site. The
	// simulation checks that only a fault keeps an end out of the record.
	if owner := s.owner(id); !terminal(now.Phase) && owner != asked && bytes.Contains(a.body, []byte(`"`+owner.name+" is unreachable")) {
		return
	}
	if before != "" {
		assert.Equal(s.t, before, now.Phase, "session %s had ended", id)
		s.happened(readAgain)
	}
	if terminal(now.Phase) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ended[id] = now.Phase
	}
}

// readsStrongly reads the history at one node and at once at another, again and again.
func (s *storm) readsStrongly(choose *rand.Rand) {
	for {
		for range 2 {
			s.readStrongly(one(choose, s.nodes))
		}
		select {
		case <-s.stop:
			return
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// readStrongly checks promise 5: what any strong read has shown, at any node, the next
// one shows, too.
func (s *storm) readStrongly(at *node) {
	history, err := tryAll[attempt](at, operator, "/history?limit=1000&consistency=strong", "history")
	if err != nil {
		return // the node is down, or in a minority
	}
	now := map[string]bool{}
	for _, a := range history {
		now[a.HistoryRef] = !a.Ended.IsZero()
	}
	for ref, ended := range s.shown {
		found, is := now[ref]
		assert.True(s.t, is, "attempt %s was shown by a strong read, and is gone", ref)
		assert.True(s.t, found || !ended, "attempt %s had ended, and goes on", ref)
	}
	if len(s.shown) > 0 {
		s.happened(readTwice)
	}
	s.shown = now
}

// pries is what mallory does: sessions of others, at any node (promise 8).
func (s *storm) pries(choose *rand.Rand) {
	s.mu.Lock()
	var id string
	if len(s.seen) > 0 {
		id = one(choose, s.seen)
	}
	s.mu.Unlock()
	if id == "" {
		return
	}
	method, body := "GET", any(nil)
	if choose.IntN(2) == 0 {
		method, body = "POST", phaseUpdate(one(choose, []string{"ACCEPTED", "REJECTED", "CANCELLED"}))
	}
	a, err := s.at(one(choose, s.nodes), user{name: "mallory"}, method, "/sessions/"+id, body)
	if err == nil {
		assert.GreaterOrEqual(s.t, a.status, 400, "%s %s: %s", method, id, a.body)
		assert.NotContains(s.t, string(a.body), "alice")
		s.happened(pried)
	}
}

// promised counts what these nodes have promised.
func (s *storm) promised(nodes []*node) (total int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range nodes {
		total += s.promises[n.name]
	}
	return total
}

// goesOn waits until these nodes have promised some more, all together.
func (s *storm) goesOn(more int, nodes ...*node) {
	s.t.Helper()
	before := s.promised(nodes)
	eventually(s.t, "promises", func() bool { return s.promised(nodes) >= before+more })
}
