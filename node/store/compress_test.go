package store

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
)

func TestPromise13TheDictionaryOfStoredRecordsNeverChanges(t *testing.T) {
	assert.Equal(t, "208d33e40eff166dec633facea09426ce99d5cf554c8f69f1f0edc56d6cdca1d", fmt.Sprintf("%x", sha256.Sum256(dictionaryText)))
}

func TestEndedSessionsAreCompressedOnlyWhenAskedAndSurviveAShrinkingFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sessions.db")
	s, err := Open(Options{Path: path})
	require.NoError(t, err)
	plain, compressed := &Session{ID: identity.UUID{1}, Phase: ivoa.SessionCompleted}, &Session{ID: identity.UUID{2}, Phase: ivoa.SessionCompleted}
	for i, first := range []byte{'{', compressedMark} {
		session := []*Session{plain, compressed}[i]
		require.NoError(t, s.Submit(func(tx *Tx) error {
			err := tx.PutSession(session)
			assert.Equal(t, first, tx.Bucket(bucketSessions).Get(session.ID[:])[0])
			return err
		}, nil).Wait())
		s.Compress()
	}
	for _, bytes := range []int{20 << 20, 0} {
		require.NoError(t, s.Submit(func(tx *Tx) error { return tx.fill(bytes) }, nil).Wait())
	}
	require.NoError(t, s.Close())
	before, err := os.Stat(path)
	require.NoError(t, err)

	s, err = Open(Options{Path: path})
	require.NoError(t, err)
	defer s.Close()
	after, err := os.Stat(path)
	require.NoError(t, err)
	assert.Less(t, after.Size(), before.Size()/2)
	require.NoError(t, s.View(func(tx *Tx) error {
		for _, want := range []*Session{plain, compressed} {
			got, err := tx.Session(want.ID)
			require.NoError(t, err)
			assert.Equal(t, []any{want.ID, want.Phase}, []any{got.ID, got.Phase})
		}
		return nil
	}))
}
