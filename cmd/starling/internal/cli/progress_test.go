package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAWaitIsNotWrittenIntoTheLineOfProgress(t *testing.T) {
	var said strings.Builder
	a := SystemApp()
	a.Err, a.ErrWidth, a.Node = &said, 80, "http://node.invalid"
	a.Getenv = func(string) string { return "" }
	a.ConfigDir = func() (string, error) { return t.TempDir(), nil }
	c, err := a.Connect()
	require.NoError(t, err)
	a.NewProgress().Show("copying")
	c.OnWait("the disk is full")
	assert.Contains(t, said.String(), "\r       \rstarling: the disk is full; waiting\n")
}
