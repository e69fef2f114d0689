package journal

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// powerCut returns a database that has none of five transactions, and the file of its journal that has them all. Each
// sets "a" to its number. The records begin at starts, whose last element is their end.
func powerCut(t *testing.T) (path, journal string, text []byte, starts []int) {
	m := start(t, t.TempDir(), nil)
	m.journal.full = full
	starts = []int{headerSize}
	for _, value := range "12345" {
		m.write(func(b Bucket) {
			require.NoError(t, b.Put([]byte("a"), make([]byte, 300)))
			require.NoError(t, b.Put([]byte("a"), []byte{byte(value)}))
		})
		starts = append(starts, int(m.journal.files[0].end))
	}
	dir := t.TempDir()
	path, journal = filepath.Join(dir, "db"), filepath.Join(dir, filepath.Base(m.journal.files[0].Name()))
	require.NoError(t, os.WriteFile(path, m.versions[0], 0o600))
	m.copyJournal(dir)
	m.stop()
	text, err := os.ReadFile(journal)
	require.NoError(t, err)
	return path, journal, text, starts
}

func TestPromise2ADamagedJournalIsRefused(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(text []byte, starts []int){
		"a bit of the magic":          func(text []byte, _ []int) { text[0] ^= 1 },
		"a bit of the mark":           func(text []byte, _ []int) { text[9] ^= 1 },
		"a bit of the checkpoint":     func(text []byte, _ []int) { text[50] ^= 1 },
		"a zeroed header":             func(text []byte, _ []int) { clear(text[:headerSize]) },
		"a zeroed first sector":       func(text []byte, _ []int) { clear(text[:512]) },
		"a zeroed second sector":      func(text []byte, _ []int) { clear(text[512:1024]) },
		"a bit of a record's length":  func(text []byte, starts []int) { text[starts[1]] ^= 1 },
		"a bit of a record's number":  func(text []byte, starts []int) { text[starts[0]+11] ^= 1 },
		"a bit of a record's changes": func(text []byte, starts []int) { text[starts[4]-1] ^= 1 },
	} {
		t.Run(name, func(t *testing.T) {
			path, journal, text, starts := powerCut(t)
			harm(text, starts)
			require.NoError(t, os.WriteFile(journal, text, 0o600))
			require.ErrorIs(t, Settle(path), ErrBroken)
			_, err := Open(path)
			require.ErrorIs(t, err, ErrBroken)
			assert.ErrorContains(t, err, journal)

			require.NoError(t, os.Remove(path))
			for range 2 { // the journal is given up with its database, for good
				start(t, filepath.Dir(path), nil).stop()
			}
		})
	}
}

func TestATornLastRecordIsLeftOut(t *testing.T) {
	t.Parallel()
	for name, tear := range map[string]func(text []byte, from, to int) []byte{
		"without its beginning": func(text []byte, from, _ int) []byte { clear(text[from : from+100]); return text },
		"without its end":       func(text []byte, _, to int) []byte { clear(text[to-100:]); return text },
		"in a file that ends":   func(text []byte, _, to int) []byte { return text[:to-1] },
	} {
		t.Run(name, func(t *testing.T) {
			path, journal, text, starts := powerCut(t)
			require.NoError(t, os.WriteFile(journal, tear(text, starts[4], starts[5]), 0o600))
			m := start(t, filepath.Dir(path), map[string]string{"a": "4"})
			m.check()
			m.stop()
		})
	}
}

func TestAJournalThatWasGivenUpIsNoDamage(t *testing.T) {
	t.Parallel()
	t.Run("beside an older copy of the database", func(t *testing.T) {
		path, _, _, _ := powerCut(t)
		older, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NoError(t, Settle(path))
		require.NoError(t, os.WriteFile(path, older, 0o600))
		start(t, filepath.Dir(path), nil).stop()
	})
	t.Run("by an older release, which has replaced the database", func(t *testing.T) {
		path, journal, text, _ := powerCut(t)
		require.NoError(t, os.Truncate(Paths(path)[0], 0))
		clear(text[:headerSize])
		require.NoError(t, os.WriteFile(journal, text, 0o600))
		start(t, filepath.Dir(path), nil).stop()
	})
	t.Run("by a release that only zeroed the header", func(t *testing.T) {
		path, journal, text, _ := powerCut(t)
		require.NoError(t, Settle(path))
		clear(text[:headerSize])
		require.NoError(t, os.WriteFile(journal, text, 0o600))
		m := start(t, filepath.Dir(path), map[string]string{"a": "5"})
		m.check()
		m.stop()
	})
}
