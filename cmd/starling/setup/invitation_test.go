package setup

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestAnInvitationNeedsAnIssuer(t *testing.T) {
	_, err := inviteTo(config.Config{Federation: config.Federation{Gossip: "127.0.0.1:7734"}, Auth: config.Auth{OwnKey: true}})
	assert.ErrorContains(t, err, "auth.issuers")
}
