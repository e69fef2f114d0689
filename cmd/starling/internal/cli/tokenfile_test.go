package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARenewedTokenFileIsReadAgain(t *testing.T) {
	a := &App{tokenFile: filepath.Join(t.TempDir(), "token")}
	require.NoError(t, os.WriteFile(a.tokenFile, []byte("first\n"), 0o600))
	token, err := a.FindToken(defaultNode)
	require.NoError(t, err)
	is := func(want, when string) {
		got, err := token(t.Context())
		require.NoError(t, err, when)
		assert.Equal(t, want, got, when)
	}
	require.NoError(t, os.WriteFile(a.tokenFile, nil, 0o600))
	is("first", "while the file is being written")
	require.NoError(t, os.WriteFile(a.tokenFile, []byte("second\n"), 0o600))
	is("second", "after the renewal")
	require.NoError(t, os.Remove(a.tokenFile))
	is("second", "while the file is being replaced")
}
