package srcnet

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func jwt(claims string) string {
	return "e30." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
}

func TestATokenIsReusedOnlyWhereItsScopeReaches(t *testing.T) {
	const location = "https://storm.example:1094/ska/testing/ab/cd/a.fits"
	now := time.Unix(1000, 0)
	for scope, below := range map[string]string{
		"openid storage.read:/testing":         "https://storm.example:1094/ska/testing",
		"storage.read:/":                       "https://storm.example:1094",
		"storage.read:/testing/ab/cd/a.fits":   "",
		"storage.read:/test":                   "",
		"storage.modify:/testing storage.read": "",
	} {
		token := describe(jwt(`{"exp":5000,"scope":"`+scope+`"}`), location, now)
		assert.Equal(t, below, token.Below, scope)
		assert.Equal(t, time.Unix(5000, 0), token.Expires)
	}
	assert.Equal(t, now.Add(assumedLifetime), describe("opaque", location, now).Expires)
}

func FuzzDescribe(f *testing.F) {
	f.Add(`{"exp":5000,"scope":"storage.read:/a"}`, "/a/b")
	f.Fuzz(func(t *testing.T, claims, path string) {
		if below := describe(jwt(claims), "https://storm.example/"+path, time.Unix(0, 0)).Below; below != "" {
			assert.True(t, strings.HasPrefix(below+"/", "https://storm.example/"), below)
		}
	})
}
