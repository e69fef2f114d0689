package flock

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/wire"
	"starling/consensus"
	"starling/node/controller/retention"
)

func TestPromise17APeriodIsClosedByAllWhoWorkedInIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFlock(t, 3, nil)
		a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
		for _, n := range []*node{a, b} {
			id := n.ask(alice, work{seconds: 0.05}).from(n.name)[0].id()
			n.accept(alice, id)
			f.await(n, alice, id, "COMPLETED")
		}
		var history struct{ History []struct{ Period string } }
		for _, n := range []*node{a, b} {
			n.get(operator, "/history?consistency=strong", &history)
		}
		require.Len(t, history.History, 2)
		period := history.History[0].Period
		archiveAt := func(n *node) (last wire.Archive) {
			var list struct{ Archives []wire.Archive }
			n.get(operator, "/archives", &list)
			for _, last = range list.Archives {
				require.Empty(t, last.Error)
			}
			return last
		}
		sign := func(n *node) {
			require.Equal(t, http.StatusAccepted, n.do(operator, http.MethodPost, "/archives", object{"period": period, "early": true}).status)
			eventually(t, n.name+" to sign", func() bool { return archiveAt(n).Directory != "" })
		}
		var before, after struct{ Totals any }
		c.get(alice, "/statements?consistency=strong&period="+period, &before)

		sign(a)
		sign(c)
		assert.Equal(t, []accounting.NodeName{"b"}, archiveAt(c).Awaited)
		assert.Len(t, c.history(), 2)
		sign(b)
		for _, n := range f.nodes {
			eventually(t, "the period to be closed at "+n.name, func() bool { return archiveAt(n).State == accounting.Closed })
			assert.Empty(t, n.history())
			n.get(alice, "/statements?period="+period, &after)
			assert.Equal(t, before, after)
		}
		eventually(t, "the first archive to have all signatures", func() bool {
			verdict, err := retention.Verify(archiveAt(a).Directory, "")
			require.NoError(t, err)
			return len(verdict.Signers) == 3
		})
		eventually(t, "all to hold the same record", func() bool {
			sums := map[any]bool{}
			for _, n := range f.nodes {
				var status consensus.Status
				n.get(operator, "/federation/log", &status)
				sums[status.Record] = true
			}
			return len(sums) == 1
		})
	})
}
