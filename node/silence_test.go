package node

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/site"
)

// beforeGossip is a network that knows no node yet, not even its own.
type beforeGossip struct{ unreachable }

func (beforeGossip) Tell(context.Context, identity.NodeName, []fanout.OfferNotice) error {
	return errors.New("nobody answers")
}

func TestANodeNeverReportsItselfAsSilent(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newFlock(t, 2, 1, func(o *site.Options) {
			if o.Name == "a" { // b would refute each report
				o.Network, o.Placement = beforeGossip{}, config.Default(true).Placement
			}
		})
		time.Sleep(2 * time.Minute)
		require.NoError(t, f.sites[0].raft.View(t.Context(), func(view accounting.View) error {
			silent, _ := ledger.Silence(view, "a")
			assert.Equal(t, []accounting.NodeName{"b"}, silent)
			return nil
		}))
	})
}
