package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPortalsAreComparedAsBrowsersWriteThem(t *testing.T) {
	for typed, want := range map[string][]string{
		"":                                 nil,
		"'HTTPS://Portal.Example.org/'":    {"https://portal.example.org"},
		"'https://portal.example.org:443'": {"https://portal.example.org"},
		"'http://localhost:8080', 'http://localhost:80', 'https://[::1]:80'": {"http://localhost:8080", "http://localhost", "https://[::1]:80"},
	} {
		c, err := load(t, "cors: {origins: ["+typed+"]}\n", nil)
		require.NoError(t, err, typed)
		assert.Equal(t, want, c.CORS.AsSent())
	}
}

func TestAPortalIsOneOrigin(t *testing.T) {
	for _, typed := range []string{"*", "null", "portal.example.org", "https://*.example.org", "https://example.org/portal", "https://me@example.org", "file://host"} {
		_, err := load(t, "cors: {origins: ['"+typed+"']}\n", nil)
		assert.ErrorContains(t, err, "is not an origin", typed)
	}
}
