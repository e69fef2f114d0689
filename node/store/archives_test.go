package store

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/api/crate"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

func TestAListOfFilesGoesWithItsUserOrItsLastJob(t *testing.T) {
	db, err := bbolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, nil)
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Update(func(raw *bbolt.Tx) error {
		require.NoError(t, createBuckets(raw))
		tx, sum, now := Of(raw), strings.Repeat("a", 64), scheduling.Instant(0).Add(10*scheduling.Day)
		for user, used := range map[string]scheduling.Instant{"old": 1, "source": 1, "lagging": now.Add(-scheduling.Day / 2), "erased": now, "erased not": now} {
			require.NoError(t, tx.PutArchive(ArchiveKey{user, "a", sum}, new(crate.Archive), used))
		}
		job := &crate.Job{User: "source", Site: "a", Inputs: []crate.Input{{File: crate.File{Identifier: ivoa.ParseLocation("starling://b/uploads/" + sum + "/")}}}}
		require.NoError(t, tx.PutProvenance("colleague", identity.UUID{1}, Provenance{Job: job}))

		require.NoError(t, tx.DeleteProvenance(append(tx.UnusedArchives(now), tx.ProvenanceOf("erased")...)))
		for user, kept := range map[string]bool{"old": false, "source": true, "lagging": true, "erased": false, "erased not": true} {
			list, err := tx.Archive(ArchiveKey{user, "a", sum})
			require.NoError(t, err)
			assert.Equal(t, kept, list != nil, user)
			assert.Equal(t, kept, tx.ArchiveUsed(ArchiveKey{user, "a", sum}) != 0, "%s: the time of its use", user)
		}
		return nil
	}))
}
