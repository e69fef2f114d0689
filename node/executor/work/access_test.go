package work

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/tree"
)

func TestFilesThatWereOpenedToAnotherUserGetTheirModesBack(t *testing.T) {
	a := &Attempt{Despatch: &despatch.Despatch{}, Dir: Dir(t.TempDir()), Access: AsOtherUser, Mounts: Mounts{{Path: "in"}, {Path: "out", Writable: true}}}
	require.NoError(t, makeMounts(a.Dir.Work(), a.Mounts))
	t.Cleanup(func() { assert.NoError(t, a.Dir.Remove()) })
	for _, name := range []string{"in/key", "out/key", "out/set"} {
		require.NoError(t, os.WriteFile(filepath.Join(a.Dir.Work(), name), nil, 0o600))
	}

	require.NoError(t, a.grantAccess())

	for name, want := range map[string]fs.FileMode{"in/key": 0o444, "out/key": 0o666, "out": 0o777} {
		info, err := os.Stat(filepath.Join(a.Dir.Work(), name))
		require.NoError(t, err)
		assert.Equal(t, want, info.Mode().Perm(), name)
	}
	results := []tree.Entry{{Path: "out/key", Kind: tree.File, Mode: 0o666}, {Path: "out/new", Kind: tree.File, Mode: 0o666}, {Path: "out/set", Kind: tree.File, Mode: 0o640}}
	require.NoError(t, a.restoreModes(modesFile, results))
	assert.Equal(t, []fs.FileMode{0o600, 0o666, 0o640}, []fs.FileMode{results[0].Mode, results[1].Mode, results[2].Mode})
}
