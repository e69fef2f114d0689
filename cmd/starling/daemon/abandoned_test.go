package daemon

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestAClientThatGoesAwayIsNoWarning(t *testing.T) {
	gone, leave := context.WithCancel(t.Context())
	leave()
	logged := func(ctx context.Context, level string, err error) string {
		var out strings.Builder
		NewLogger(&out, config.Log{Level: level}).WarnContext(ctx, "no list", "error", fmt.Errorf("read: %w", err))
		return out.String()
	}
	assert.Contains(t, logged(gone, "info", context.Canceled), "level=INFO")
	assert.Empty(t, logged(gone, "warn", context.Canceled))
	assert.Contains(t, logged(gone, "info", io.ErrUnexpectedEOF), "level=WARN")
	assert.Contains(t, logged(t.Context(), "info", context.Canceled), "level=WARN", "the client still waits")
}
