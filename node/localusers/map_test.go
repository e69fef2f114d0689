package localusers

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

func ofFile(t *testing.T, text string) *Map {
	path := filepath.Join(t.TempDir(), "users.map")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return New(config.LocalUsers{Map: path}, slog.New(slog.DiscardHandler))
}

func ofScript(script string) *Map {
	return New(config.LocalUsers{Command: []string{"/bin/sh", "-c", script}}, slog.New(slog.DiscardHandler))
}

func TestAMapIsReadAsPeopleSaveIt(t *testing.T) {
	const clean = "user 5f0c ada\nproposal P 7 astro\n"
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(clean)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, text := range []string{
		clean, "\ufeff" + clean, string(wide), strings.ReplaceAll(clean, "\n", "\r\n"), strings.ReplaceAll(clean, "\n", "\r"), clean + clean,
		"# J\xfcrgen\n\n  USER\t5f0c \t ada  # Ada Lovelace\nProposal P 7\u00a0astro",
	} {
		found, err := ofFile(t, text).Find(t.Context(), "5f0c", "P 7")
		require.NoError(t, err, "%q", text)
		assert.Equal(t, despatch.Queue{Login: "ada", Account: "astro"}, found, "%q", text)
	}
}

func TestPromise8OnlyTheExactIDHasALogin(t *testing.T) {
	m := ofFile(t, "user Ada ada\nuser * anybody\nproposal ben astro\n")
	for _, user := range []string{"ada", "Ada ", "Ad", "ben", "local:site:Ada", ""} {
		_, err := m.Find(t.Context(), user, "ben")
		assert.ErrorAs(t, err, new(*UnmappedError), user)
	}
	m.Fallback = "guest"
	found, err := m.Find(t.Context(), "ben", "")
	require.NoError(t, err)
	assert.Equal(t, despatch.Queue{Login: "guest"}, found)
}

func TestPromise28AMapThatCannotBeReadIsNotTakenForEmpty(t *testing.T) {
	missing, open := ofFile(t, "#"), ofFile(t, "user a ada")
	require.NoError(t, os.Remove(missing.LocalUsers.Map))
	require.NoError(t, os.Chmod(open.LocalUsers.Map, 0o666))
	for warning, m := range map[string]*Map{
		"no such file": missing, "chmod o-w": open, "is empty": ofFile(t, ""),
		":2: write user ID LOGIN":  ofFile(t, "user a ada\nb ben\n"),
		":2: line 1 gives that":    ofFile(t, "user a ada\nuser a ben\n"),
		"not the name of a login":  ofFile(t, "user a -uroot\n"),
		"not the name of an accou": ofFile(t, "proposal p a;b\n"),
		"has failed":               ofScript("echo user a ada; echo secret >&2; exit 1"),
		"last call":                ofScript("echo ada"),
	} {
		m.Fallback = "guest"
		_, err := m.Find(t.Context(), "a", "")
		assert.Equal(t, ErrUnavailable, err, warning)
		assert.Contains(t, strings.Join(m.Warnings(), ""), warning)
		assert.NotContains(t, strings.Join(m.Warnings(), ""), "secret")
	}
}

func TestACommandGetsIDsAsText(t *testing.T) {
	calls := filepath.Join(t.TempDir(), "calls")
	m := ofScript(`echo >>` + calls + `; [ "$STARLING_USER" = nobody ] || printf 'user %s ada\nproposal %s astro\n' "$STARLING_USER" "${STARLING_PROPOSAL:-none}"`)
	for range 3 {
		found, err := m.Find(t.Context(), "$(id) -x", "P-7")
		require.NoError(t, err)
		assert.Equal(t, despatch.Queue{Login: "ada", Account: "astro"}, found)
	}
	counted, err := os.ReadFile(calls)
	require.NoError(t, err)
	assert.Len(t, counted, 1, "an answer is kept for a moment")
	_, err = m.Find(t.Context(), "nobody", "")
	assert.ErrorAs(t, err, new(*UnmappedError))
	assert.Empty(t, m.Warnings())
}

func FuzzMap(f *testing.F) {
	f.Add([]byte("user a b ada # c\r\nproposal P-7 astro\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		all, _ := parse("map", text)
		for k, e := range all {
			assert.NotEmpty(t, k.id)
			assert.True(t, k.kind != userKind || despatch.IsLogin(e.name))
		}
	})
}
