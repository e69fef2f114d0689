package issuer

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestADeviceCodeWorksOnceAndForItsClientAlone(t *testing.T) {
	w := newWorld(t)
	codes := w.post("/devicecode", "scope", "offline_access")
	w.post("/device", "user_code", codes.User, "user", "alice", "answer", "yes")
	got := w.postAs("kth", secret, "/token", "grant_type", grantDevice, "device_code", codes.Device)
	assert.Equal(t, "expired_token", got.Error, "another client")
	got = w.post("/token", "grant_type", grantDevice, "device_code", codes.Device)
	assert.Equal(t, 200, got.status, got.body)
	got = w.post("/token", "grant_type", grantDevice, "device_code", codes.Device)
	assert.Equal(t, "expired_token", got.Error, "again")

	codes = w.post("/devicecode")
	w.clock.advance(deviceLife)
	assert.Equal(t, 400, w.post("/device", "user_code", codes.User, "user", "alice", "answer", "yes").status, "too late")
	assert.Equal(t, "expired_token", w.post("/token", "grant_type", grantDevice, "device_code", codes.Device).Error)
}

// Whoever shows a refresh token for the second time ends the login, of the thief
// and of the user.
func TestARefreshTokenThatIsUsedTwiceEndsItsFamily(t *testing.T) {
	w := newWorld(t)
	refresh := func(token string) answer {
		return w.post("/token", "grant_type", "refresh_token", "refresh_token", token)
	}
	first := w.login("alice", "", "scope", "offline_access").Refresh
	second := refresh(first).Refresh
	require.NotEmpty(t, second)
	assert.Equal(t, "invalid_grant", refresh(first).Error)
	assert.Equal(t, "invalid_grant", refresh(second).Error, "the one that was good until then")

	// A guess ends nothing, nor does another client.
	kept := w.login("alice", "", "scope", "offline_access").Refresh
	parts := strings.Split(kept, ".")
	for _, forged := range []string{
		parts[0] + ".7." + parts[2], parts[0] + ".0.AAAA", parts[0], "", "a.b.c", kept + "A", strings.Repeat("x", 100_000),
	} {
		assert.NotEqual(t, 200, refresh(forged).status)
	}
	got := w.postAs("kth", secret, "/token", "grant_type", "refresh_token", "refresh_token", kept)
	assert.Equal(t, "invalid_grant", got.Error)
	assert.Equal(t, "invalid_scope", w.post("/token", "grant_type", "refresh_token", "refresh_token", kept, "scope", "storage.read:/").Error)
	assert.Equal(t, 200, refresh(kept).status)
}

func TestAnExchangeNeverWidens(t *testing.T) {
	w := newWorld(t)
	shown := w.login("alice", "", "scope", "storage.read:/data openid", "audience", "a").Access
	exchange := func(client, secret string, pairs ...string) answer {
		return w.postAs(client, secret, "/token", append([]string{"grant_type", grantExchange, "subject_token_type", tokenAccess}, pairs...)...)
	}
	for _, scope := range []string{
		"storage.read:/", "storage.read:/database", "storage.read:/data/../home", "storage.read:/data/", "storage.read:",
		"storage.modify:/data", "compute.create", "offline_access", "storage.read:/data compute.create", "storage.read",
	} {
		assert.Equal(t, "invalid_scope", exchange("kth", secret, "subject_token", shown, "scope", scope).Error, scope)
	}
	assert.Equal(t, 200, exchange("kth", secret, "subject_token", shown, "scope", "storage.read:/data/x").status)

	assert.Equal(t, http.StatusUnauthorized, exchange("kth", "another "+secret, "subject_token", shown).status, "another's secret")
	assert.Equal(t, "unauthorized_client", w.post("/token", "grant_type", grantExchange, "subject_token", shown, "subject_token_type", tokenAccess).Error)
	assert.Equal(t, "invalid_request", exchange("kth", secret, "subject_token", shown, "requested_token_type", "urn:ietf:params:oauth:token-type:refresh_token").Error)

	stranger := newWorld(t)
	for name, token := range map[string]string{
		"of another issuer": stranger.login("alice", "").Access, "none": "", "nonsense": "a.b.c",
		"cut": shown[:len(shown)-4],
	} {
		assert.Equal(t, "invalid_request", exchange("kth", secret, "subject_token", token).Error, name)
	}
	w.clock.advance(time.Hour)
	assert.Equal(t, "invalid_request", exchange("kth", secret, "subject_token", shown).Error, "expired")
}

func TestAWrongSecretIsRefusedAsAnUnknownClientIs(t *testing.T) {
	w := newWorld(t)
	wrong := w.postAs("kth", "not the secret", "/token", "grant_type", "client_credentials")
	unknown := w.postAs("nobody", secret, "/token", "grant_type", "client_credentials")
	none := w.post("/token", "grant_type", "client_credentials", "client_id", "kth")
	for _, got := range []answer{wrong, unknown, none} {
		assert.Equal(t, http.StatusUnauthorized, got.status)
		assert.Equal(t, wrong.body, got.body)
		assert.Contains(t, got.header.Get("WWW-Authenticate"), "Basic")
	}
	for _, path := range []string{"/devicecode", "/revoke", "/introspect"} {
		assert.Equal(t, http.StatusUnauthorized, w.post(path, "client_id", "nobody").status, path)
	}
}

func TestWhatWaitsIsBounded(t *testing.T) {
	w := newWorld(t)
	for range maxDevices {
		_, err := w.serves.devices.begin(Grant{Client: PublicClient}, "")
		require.NoError(t, err)
	}
	assert.Equal(t, http.StatusTooManyRequests, w.post("/devicecode").status)
	w.clock.advance(deviceLife)
	assert.Equal(t, 200, w.post("/devicecode").status, "the others have expired")
	assert.Len(t, w.serves.devices.waiting, 1)
}

func TestFormsThatAreNotAsTheyShouldBe(t *testing.T) {
	w := newWorld(t)
	for want, f := range map[string]url.Values{
		"there is no grant \"\"":          form("client_id", PublicClient),
		"there is no grant \"password\"":  form("client_id", PublicClient, "grant_type", "password"),
		"has more than 65536 bytes":       form("client_id", PublicClient, "x", strings.Repeat("x", maxBody)),
		"\"nonsense\" is more than there": form("grant_type", grantClient, "scope", "nonsense"),
	} {
		r := w.request("/token", f)
		if !f.Has("client_id") {
			r.SetBasicAuth("kth", url.QueryEscape(secret))
		}
		got := w.do(r)
		assert.Equal(t, 400, got.status, want)
		assert.Contains(t, got.Description, want)
	}
}

// A page of another site, or of a name that was made to lead here, gets nothing.
func TestPagesOfOtherSitesGetNothing(t *testing.T) {
	w := newWorld(t)
	codes := w.post("/devicecode")
	r := w.request("/device", form("user_code", codes.User, "user", "eve", "answer", "yes"))
	r.Header.Set("Sec-Fetch-Site", "cross-site")
	assert.Equal(t, http.StatusForbidden, w.do(r).status)
	r = w.request("/device", form("user_code", codes.User, "user", "eve", "answer", "yes"))
	r.Header.Set("Origin", "https://evil.example.org")
	assert.Equal(t, http.StatusForbidden, w.do(r).status)
	r = w.request("/devicecode", form("client_id", PublicClient))
	r.Host = "evil.example.org"
	assert.Equal(t, http.StatusMisdirectedRequest, w.do(r).status)
	got := w.get("/jwks")
	assert.Empty(t, got.header.Get("Access-Control-Allow-Origin"))
}
