package exchange

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

func TestARunBesideATokenIsReadWholeOrRefused(t *testing.T) {
	mint, header := identity.NewMint("a", 0), http.Header{}
	for _, want := range []identity.Run{{Session: mint.New(1), Attempt: mint.New(2)}, {}} {
		setRun(header, want)
		got, err := RunOf(header)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	id := mint.New(3).String()
	for _, values := range [][]string{{""}, {id}, {id + " x"}, {identity.UUID{}.String() + " " + id}, {id + " " + id, id + " " + id}} {
		_, err := RunOf(http.Header{runHeader: values})
		assert.Error(t, err, "%q", values)
	}
}
