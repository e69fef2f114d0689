package node

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/verdict"
)

func TestPromise23TheOnlySiteForAJobIsWaitedForLonger(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, three)
		f.set(func() { f.slow["b"] = 3 * time.Second })
		a, before := f.worlds["a"], time.Now()
		require.Equal(t, ivoa.Yes, a.ask(alice, request(1)).Result)
		assert.LessOrEqual(t, time.Since(before), 2*time.Second, "offers that are there don't wait")

		var users sync.WaitGroup
		defer users.Wait()
		for _, req := range []*ivoa.ExecutionRequest{request(1), request(1), request(1, array("1-2"))} { // b has just timed out
			users.Go(func() {
				_, err := a.Direct(t.Context(), alice, req, nil, "", offers.Asking{Options: submit.Options{Sites: []identity.NodeName{"b"}}})
				assert.NoError(t, err)
			})
		}
	})
}

// forgetful is a network whose gossip has dropped b, as it does a member that has been down for three days.
type forgetful struct{ site.Network }

func (n forgetful) Known() []digest.Known {
	return slices.DeleteFunc(n.Network.Known(), func(k digest.Known) bool { return k.Node == "b" })
}

// threeMembers is a record whose log has all three sites.
type threeMembers struct{ site.Record }

func (threeMembers) Sites() []accounting.NodeName { return []accounting.NodeName{"a", "b", "c"} }

func TestPromise26ASiteThatGossipHasForgottenIsStillDown(t *testing.T) {
	inTime(t, func(t *testing.T) {
		a := newField(t, three, func(o *site.Options) { o.Network = forgetful{o.Network} }).worlds["a"]
		a.stop()
		a.hasThreeMembers = true
		a.start()
		for _, sites := range [][]identity.NodeName{{"b"}, nil} {
			how := offers.Asking{Options: submit.Options{Sites: sites}, Purpose: offers.ToStart}
			_, err := a.Direct(t.Context(), alice, request(1000), nil, "", how)
			assert.Equal(t, verdict.SiteDown, problem.VerdictOf(err).Cause, "%v: %v", sites, err)
		}
	})
}
