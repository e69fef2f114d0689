package docker

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/container"
)

// loginFile is a file as docker login writes it.
func loginFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "config.json")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func encoded(login string) string { return base64.StdEncoding.EncodeToString([]byte(login)) }

func TestEachRegistryGetsItsOwnLoginAndNoOther(t *testing.T) {
	t.Parallel()
	l, err := readLogins(loginFile(t, "\ufeff"+fmt.Sprintf(`{"auths": {
		"https://index.docker.io/v1/": {"auth": %q}, "ghcr.io": {"auth": %q}, "https://images.example/v2/": {"username": "u", "password": "p"},
		"quay.io/ska": {"auth": %q}, "tokens.example": {"identitytoken": "t"}}, "HttpHeaders": {"User-Agent": "Docker-Client/28"}}`,
		encoded("hub:a:b"), encoded("git:c\x00"), encoded("robot:d"))))
	require.NoError(t, err)
	for image, want := range map[string]string{
		"debian": "hub:a:b", "ska/pulsars:1": "hub:a:b", "ghcr.io/a/b": "git:c", "images.example/a": "u:p", "quay.io/ska/a/b": "robot:d",
		"quay.io/skat/a": "", "quay.io/other/a": "", "ghcr.io.evil.example/a": "", "localhost/ghcr.io/a": "", "127.0.0.1:5000/a": "",
	} {
		name, err := reference.ParseNormalizedNamed(image)
		require.NoError(t, err)
		sent, err := l.of(name)
		require.NoError(t, err)
		if want == "" {
			assert.Empty(t, sent, image)
			continue
		}
		got, err := authconfig.Decode(sent)
		require.NoError(t, err)
		assert.Equal(t, want, got.Username+":"+got.Password, image)
	}
}

func TestLoginsThatCannotBeReadAreAnErrorAtTheStart(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"auths": []}`: "isn't in the format that `docker login` writes",
		`{"auths": {"ghcr.io": {}}, "credsStore": "desktop"}`: "has no password for ghcr.io",
	} {
		_, err := New(t.Context(), Options{Root: t.TempDir(), Credentials: loginFile(t, text)})
		assert.ErrorContains(t, err, want)
	}
	_, err := New(t.Context(), Options{Root: t.TempDir(), Credentials: "/nowhere/config.json"})
	assert.ErrorContains(t, err, "/nowhere/config.json")
}

func TestRegistryThatWantsALoginGetsIt(t *testing.T) {
	t.Parallel()
	ours, theirs := newRegistry(t), newRegistry(t)
	ours.login, theirs.login = "ursula:secret", "other:hidden"
	file := loginFile(t, "{}")
	b := newBackend(t, t.TempDir(), pulls, func(o *Options) { o.Credentials = file })
	location := ours.location(t)
	_, failure := find(t, b, container.Image{Locations: []string{location}})
	require.NotNil(t, failure)
	assert.False(t, failure.Failure.Retry, failure.Failure.Message)

	host := strings.TrimPrefix(ours.URL, "http://")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, `{"auths":{%q:{"auth":%q}}}`, host, encoded(ours.login)), 0o600))
	_, failure = find(t, b, container.Image{Locations: []string{theirs.location(t)}})
	require.NotNil(t, failure)
	assert.NotContains(t, failure.Failure.Message, "secret")
	assert.Empty(t, theirs.logins(), "it is no business of another registry")
	_, failure = find(t, b, container.Image{Locations: []string{location}})
	assert.Nil(t, failure, "the file is read again")
	assert.Contains(t, ours.logins(), "ursula:secret")
}

func TestImageThatFailsForAMomentIsTriedAgain(t *testing.T) {
	t.Parallel()
	r := newRegistry(t)
	b := newBackend(t, t.TempDir(), pulls)
	b.pauses = pauses{first: time.Millisecond, longest: 20 * time.Millisecond, all: patience}
	r.busy = 12
	var said []string
	attempt, err := b.Attempt(does(), func(u despatch.Update) { said = append(said, u.Message) })
	require.NoError(t, err)
	defer attempt.Dir.Remove()
	j := &job{Backend: b, Attempt: attempt, log: b.Logger}
	_, failure := j.obtain(t.Context(), theRun, container.Image{Locations: []string{r.location(t)}})
	assert.Nil(t, failure)
	assert.Contains(t, strings.Join(said, "\n"), "trying again in 1ms")

	b.pauses.all = 0
	r.Close()
	_, failure = j.obtain(t.Context(), theRun, container.Image{Locations: []string{r.location(t) + ":new"}})
	require.NotNil(t, failure)
	assert.Equal(t, executor.CodeStaging, failure.Failure.Code)
	assert.True(t, failure.Failure.Retry, "another machine may have it")
}
