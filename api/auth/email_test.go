package auth

import (
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

func TestAnAddressIsVerifiedOnlyIfItsTokenSaysSo(t *testing.T) {
	for payload, want := range map[string]identity.Email{
		`{"email": "a@b", "email_verified": true}`:    {Address: "a@b", Verified: "true"},
		`{"email": "a@b", "email_verified": "true"}`:  {Address: "a@b", Verified: "true"},
		`{"email": "a@b", "email_verified": false}`:   {Address: "a@b", Verified: "false"},
		`{"email": "a@b", "email_verified": "false"}`: {Address: "a@b", Verified: "false"},
		`{"email": "a@b", "email_verified": [true]}`:  {Address: "a@b", Verified: "false"},
		`{"email": "a@b"}`:                            {Address: "a@b"},
		`{"email": ["a@b"], "email_verified": true}`:  {},
		`{"email": "a@b\nc", "email_verified": true}`: {},
		`{"email_verified": true}`:                    {},
	} {
		var c claims
		require.NoError(t, json.Unmarshal([]byte(payload), &c))
		assert.Equal(t, want, c.email(), payload)
	}
}
