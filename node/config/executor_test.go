package config

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// With 0, the site's grace period counts. One that is set wins, even if it is the default.
func TestAnExecutorHasAGracePeriodOnlyIfItIsSet(t *testing.T) {
	for want, flags := range map[time.Duration][]Flag{0: nil, 30 * time.Second: {{Name: "--set", Key: "sessions.grace", Value: "30s"}}} {
		c, err := Load(Sources{Executor: true, Host: "lab", Flags: flags})
		require.NoError(t, err)
		require.Equal(t, want, c.Sessions.Grace)
	}
}
