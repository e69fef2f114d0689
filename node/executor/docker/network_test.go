package docker

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/outbound"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestChangedNetworkHoldsForNewContainersAtOnceAndLeavesOthersTheirs(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := newBackend(t, root, networked)
	serving := executable(theImage(), ports(8080, "http", ""), "print:begun", "await:/control/go")
	r := background(t, b, with(executortest.Despatch("a", serving), despatch.Volume{Path: "/control", Mode: despatch.ReadWrite}))
	printed(t, b, "a", "begun\n")
	r.end(executor.ErrDetached)
	b.Close()

	next := newBackend(t, root, func(o *Options) { o.Network = NetworkInternal })
	former := background(t, next, adopted(t, next))
	admitted, _, err := outbound.ParseRanges(next.Origins())
	require.NoError(t, err)
	there, err := netip.ParseAddrPort(strings.TrimPrefix(former.connector(t).Origin, "http://"))
	require.NoError(t, err)
	assert.True(t, admitted.Contain(there), "users don't reach %s any more", there)
	latter := background(t, next, executortest.Despatch("b", executable(theImage(), nil, "print:begun", "sleep:600")))
	printed(t, next, "b", "begun\n")
	its, err := theLab.NetworkInspect(t.Context(), next.network.id, client.NetworkInspectOptions{})
	require.NoError(t, err)
	assert.True(t, its.Network.Internal)
	assert.Len(t, its.Network.Containers, 1)
	latter.stop(t)

	let(t, next)
	former.wait.Wait()
	next.tidy(t.Context())
	found, err := theLab.NetworkList(t.Context(), client.NetworkListOptions{Filters: next.own()})
	require.NoError(t, err)
	assert.Len(t, found.Items, 1)
}
