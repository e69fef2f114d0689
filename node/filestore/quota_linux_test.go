package filestore

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/node/config"
)

// withoutPrivileges returns a directory, and has modes bind the test's goroutine even if it runs as root.
func withoutPrivileges(t *testing.T) string {
	dir, err := os.MkdirTemp("", "homes") // t.TempDir is closed to others
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if os.Geteuid() != 0 {
		return dir
	}
	const nobody = 65534
	require.NoError(t, os.Chown(dir, nobody, nobody))
	runtime.LockOSThread() // the thread ends with the test
	require.NoError(t, unix.Setfsuid(nobody))
	t.Cleanup(func() { _ = unix.Setfsuid(0) })
	return dir
}

func TestAQuotaCountsWhatIsInLockedDirectories(t *testing.T) {
	homes := withoutPrivileges(t)
	for _, large := range []bool{false, true} {
		h := newHomes(homes, large)
		for dir, mode := range map[string]os.FileMode{"none": 0, "unlisted": 0o300, "unsearched": 0o600, "read-only": 0o500} {
			plant(t, filepath.Join(h.dir, "hers", dir, "in/file"), "12345")
			require.NoError(t, os.Chmod(filepath.Join(h.dir, "hers", dir), mode))
		}
		require.NoError(t, os.Chmod(filepath.Join(h.dir, "hers"), 0))
		used, err := h.weigh(ctx, "hers")
		require.NoError(t, err)
		assert.EqualValues(t, 20, used.bytes)
		kept, err := os.Stat(filepath.Join(h.dir, "hers/read-only"))
		require.NoError(t, err)
		assert.EqualValues(t, 0o500, kept.Mode().Perm())
		require.NoError(t, os.Chmod(filepath.Join(h.dir, "hers"), 0o700))
		_, err = h.remove(ctx, "hers")
		require.NoError(t, err)
	}
}

func TestAJobCannotLockAHome(t *testing.T) {
	homes := withoutPrivileges(t)
	for name, lock := range map[string]func(home string) error{
		"the home":    func(home string) error { return os.Chmod(home, 0) },
		"its scratch": func(home string) error { return os.Mkdir(filepath.Join(home, scratch), 0) },
		"a file in the place of its scratch": func(home string) error {
			return os.WriteFile(filepath.Join(home, scratch), nil, 0o600)
		},
	} {
		h := newHomes(filepath.Join(homes, name), true)
		plant(t, filepath.Join(h.dir, "hers/old"), "x")
		require.NoError(t, lock(filepath.Join(h.dir, "hers")))
		hers, err := h.tree(homeSpec{Name: "hers", Quota: config.GiB})
		require.NoError(t, err)
		_, err = hers.Write(ctx, "new", strings.NewReader("x"), 1)
		assert.NoError(t, err, name)
		assert.NoError(t, hers.Remove(ctx, "old"), name)
	}
}
