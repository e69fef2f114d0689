package credentials

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/auth/exchange"
	"starling/federation/identity"
)

func TestAMissingRefreshTokenIsNotBlamedOnAPeerDuringAnOutage(t *testing.T) {
	caller := identity.Caller{Via: []identity.NodeName{"uksrc"}}
	var l Lifetime
	l.add(exchange.Token{NoRefresh: &exchange.Refusal{}}, Need{}, caller)
	assert.ErrorContains(t, l.Why, "uksrc passes no refresh token on")
	l.add(exchange.Token{NoRefresh: exchange.ErrUnavailable}, Need{}, caller)
	assert.ErrorIs(t, l.Why, exchange.ErrUnavailable)
}
