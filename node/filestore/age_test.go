package filestore

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/federation/identity"
)

// The time goes on, and not the files'.
func TestFilesGoThatNobodyUses(t *testing.T) {
	const day = 24 * time.Hour
	svc := newService(t)
	svc.node.UserFileLimits.HomeRetention, svc.node.RunRetention = 90*day, 7*day
	s := home(t, svc, alice)
	running, ended := "01938f5e-0000-8000-8000-0123456789ab", "01938f5e-0000-8000-8001-0123456789ab"
	for _, name := range []string{"a/b/c", "a/\xff", "d", ".runs/" + running + "/x", ".runs/" + ended + "/x"} {
		put(t, s, name, "x")
	}
	outside := filepath.Join(t.TempDir(), "outside")
	require.NoError(t, os.WriteFile(outside, nil, 0o600))
	require.NoError(t, os.Symlink(filepath.Dir(outside), filepath.Join(s.(*Tree).Dir, "link")))
	after := func(days time.Duration) []string {
		require.NoError(t, svc.Sweep(ctx, time.Now().Add(days*day), func(run identity.UUID) bool { return run.String() == running }))
		top, err := s.List(ctx, "", "", 100)
		require.NoError(t, err)
		runs, err := s.List(ctx, ".runs/", "", 100)
		require.NoError(t, err)
		return append(namesOf(top), namesOf(runs)...)
	}
	assert.Equal(t, []string{".runs", "a", "d", "link", running, ended}, after(6))
	assert.Equal(t, []string{".runs", "a", "d", "link", running}, after(8))

	// What is read is used, also where the disk doesn't note it.
	file := filepath.Join(s.(*Tree).Dir, "d")
	require.NoError(t, os.Chtimes(file, time.Now().Add(-time.Hour), time.Time{}))
	get(t, s, "d")
	var stat unix.Stat_t
	require.NoError(t, unix.Stat(file, &stat))
	assert.WithinDuration(t, time.Now(), time.Unix(stat.Atim.Unix()), time.Minute)
	future := time.Now().Add(50 * day)
	require.NoError(t, os.Chtimes(file, future, time.Time{}))

	assert.Equal(t, []string{".runs", "a", "d", "link", running}, after(89))
	assert.Equal(t, []string{".runs", "d", running}, after(91))
	assert.Equal(t, []string{".runs", running}, after(141))
	assert.FileExists(t, outside)
}
