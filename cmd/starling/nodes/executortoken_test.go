package nodes

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/cmd/starling/internal/cli"
)

// Who copies a key over itself has half of it in the file for a moment.
func TestAKeyThatIsBeingWrittenEndsNoExecutor(t *testing.T) {
	key, err := auth.NewExecutorKey()
	require.NoError(t, err)
	whole, err := key.PEM()
	require.NoError(t, err)
	file := string(whole)
	token := renewing(&cli.App{Now: time.Now}, func(context.Context) (string, error) { return file, nil }, "https://broker.example.org")
	for _, tt := range []struct {
		file string
		good bool
	}{{string(whole), true}, {string(whole[:40]), false}, {string(whole), true}} {
		file = tt.file
		_, err := token(t.Context())
		assert.Equal(t, tt.good, err == nil, "%v", err)
	}
}
