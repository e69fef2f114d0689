package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestChargesAndRulesAreReadWithTheChosenConsistency(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "strong", r.FormValue("consistency"), r.URL.Path)
		fmt.Fprint(w, "{}")
	}))
	defer node.Close()
	c, err := New(node.URL, 0)
	require.NoError(t, err)
	defer c.Close()
	c.Consistency = "strong"
	_, err = c.Charges(t.Context(), nil)
	require.NoError(t, err)
	_, err = c.Rules(t.Context())
	require.NoError(t, err)
}
