package daemon

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/node/config"
)

func TestALocationIsLoggedWithoutItsSecrets(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		var log strings.Builder
		NewLogger(&log, config.Log{Level: "info", Format: format}).Info("fetched", "from", ivoa.ParseLocation("https://h/a?signature=SECRET"))
		assert.Contains(t, log.String(), "https://h/a")
		assert.NotContains(t, log.String(), "SECRET")
	}
}
