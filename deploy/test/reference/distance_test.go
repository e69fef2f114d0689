package reference

import (
	"flag"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/far"
)

var roundTrip = flag.Duration("round-trip", 0, "between the nodes; it needs root")

// putFarAway returns the edits to site.yaml by which other nodes reach a host from far, if they are to.
func (f *federation) putFarAway(t *testing.T, s *site, host string) (edits []string) {
	if *roundTrip == 0 {
		return nil
	}
	if f.mirror == nil {
		var err error
		f.mirror, err = far.NewMirror(far.Distance{RoundTrip: *roundTrip})
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, f.mirror.Close()) })
	}
	distant, err := f.mirror.Reflect(netip.MustParseAddr(host))
	require.NoError(t, err)
	for _, port := range []string{":7734", ":7735"} {
		require.Contains(t, read(t, s.etc, "site.yaml"), host+port)
		edits = append(edits, host+port, distant.String()+port)
	}
	return edits
}
