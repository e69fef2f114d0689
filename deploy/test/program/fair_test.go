package program

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// run is one attempt of a user, from its despatch to its end.
type run struct {
	user     string
	from, to time.Time
}

// ended lists the attempts that have ended, in the order of their despatch.
func (n *Node) ended() (list []run) {
	type entry struct {
		Opened, Ended time.Time
		Owners        struct{ User struct{ ID string } }
	}
	for _, e := range mustAllOf[entry](n, "/history?limit=1000", "history") {
		if !e.Ended.IsZero() {
			list = append(list, run{e.Owners.User.ID, e.Opened, e.Ended})
		}
	}
	slices.SortFunc(list, func(a, b run) int { return a.from.Compare(b.from) })
	return list
}

// Promise 15 with real programs. The first user sends all her jobs before the second sends any.
func TestPromise15UsersWhoFloodASiteGetTheirShares(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		shares string
		want   float64
	}{
		"equal":    {"[]", 0.5},
		"weighted": {`[{owner: "user:bob", weight: 3}]`, 0.75},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const cores, measured = 8, 96
			n, g := newNode(t, filepath.Join(t.TempDir(), "data")), newGate(t)
			require.NoError(t, os.WriteFile(n.Data+".yaml", []byte(prices+"scheduling: {shares: "+c.shares+"}\n"), 0o600))
			n.Start()
			n.accept(work{command: g.program(), cores: cores})
			g.began(1)
			for _, user := range []string{"alice", "bob"} {
				as := as(n.token(user))
				for range measured {
					n.accept(work{command: []string{"sleep", "1"}, cores: 1}, as)
				}
			}
			g.Open()
			eventually(t, "enough jobs to end", func() bool { return len(n.ended()) > measured+2*cores })

			runs := n.ended()[1:]
			from, to := runs[0].from, runs[measured].from
			used := map[string]float64{}
			for _, r := range runs {
				used[r.user] += max(0, min(r.to.Sub(from), to.Sub(from))-r.from.Sub(from)).Seconds()
			}
			all := used["alice"] + used["bob"]
			busy := all / cores / to.Sub(from).Seconds()
			t.Logf("bob had %.1f %%, and the cores were %.1f %% busy", 100*used["bob"]/all, 100*busy)
			assert.InDelta(t, c.want, used["bob"]/all, 0.05)
			assert.Greater(t, busy, 0.6, "other tests slow this machine down; alone it is above 0.95")
			for _, s := range mustAllOf[session](n, "/sessions?limit=1000&phase=WAITING", "sessions") {
				n.setPhase(s.Meta.UUID, "CANCELLED")
			}
		})
	}
}

func TestUsageAtOneSiteChangesTheOrderAtAnother(t *testing.T) {
	t.Parallel()
	f, elsewhere, here := federate(t, 2), newGate(t), newGate(t)
	f.allVote()
	a, b := f.nodes[0], f.nodes[1]
	a.accept(work{command: elsewhere.program(), cores: 8}, as(a.token("alice")))
	b.accept(work{command: here.program(), cores: 8})
	here.began(1)
	job := work{command: []string{"true"}, cores: 8, duration: "PT1S"}
	var last string
	for _, user := range []string{"alice", "bob"} {
		b.accept(job, as(b.token(user))) // each gets one reservation
		last = b.accept(job, as(b.token(user)))
	}
	eventually(t, "her job at the other site to count", func() bool {
		var s struct{ Waiting struct{ Ahead *int } }
		b.do("GET", "/sessions/"+last, nil).into(t, &s)
		require.NotNil(t, s.Waiting.Ahead)
		return *s.Waiting.Ahead == 0
	})
	elsewhere.Open()
	here.Open()
}

func TestPromise15ANewcomerGoesBeforeAFlood(t *testing.T) {
	t.Parallel()
	n, first, flood := start(t), newGate(t), newGate(t)
	alice := as(n.token("alice"))
	for range 2 {
		n.accept(work{command: first.program(), cores: 4}, alice)
	}
	for range 40 {
		n.accept(work{command: flood.program(), cores: 1}, alice)
	}
	first.began(2)
	newcomer := n.accept(work{command: []string{"true"}, cores: 1}, as(n.token("bob")))
	first.Open()
	n.await(newcomer, "COMPLETED")
	assert.Zero(t, flood.count("ended"))
	flood.Open()
	eventually(t, "the flood to end", func() bool { return flood.count("ended") == 40 })
}
