package work

import (
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

func usersCopy(t *testing.T) *Attempt {
	a := &Attempt{Area: &Area{Options: Options{Logger: slog.Default()}}, Dir: Dir(t.TempDir()), State: &State{}, Despatch: &despatch.Despatch{}}
	require.NoError(t, os.Mkdir(a.Dir.Work(), 0o700))
	return a
}

func TestPromise8NoLinkDecidesWhereAJobsMountsLie(t *testing.T) {
	store, private := t.TempDir(), t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(store, "set"), 0o755))
	input := func(at string) Placed { return Placed{Local: transfer.Local{Root: store, Path: "set"}, At: at} }
	for name, test := range map[string]struct {
		volumes Mounts
		inputs  []Placed
		isGood  bool
	}{
		"side by side":                     {Mounts{{Path: "in"}, {Path: "a"}}, []Placed{input("in/a"), input("in/b"), input("a")}, true},
		"below a link of an earlier step":  {nil, []Placed{input("link/made")}, false},
		"an input in an input":             {nil, []Placed{input("in/a"), input("in")}, false},
		"a volume in an input":             {Mounts{{Path: "in/out"}}, []Placed{input("in")}, false},
		"an input in a store's directory":  {Mounts{{Path: "w", Live: &despatch.Live{Root: store}}}, []Placed{input("w/a")}, false},
		"an input in place of all volumes": {Mounts{{Path: "out"}}, []Placed{input(".")}, false},
	} {
		a := usersCopy(t)
		require.NoError(t, os.Symlink(private, filepath.Join(a.Dir.Work(), "link")))
		a.Mounts, a.State.Placed = test.volumes, test.inputs
		err := a.EnterCopy(Caches{})
		assert.Equal(t, test.isGood, err == nil, "%s: %v", name, err)
		assert.NoDirExists(t, filepath.Join(private, "made"), name)
	}
}

func TestACopyAddsFewWarningsHoweverOftenItIsRead(t *testing.T) {
	a := usersCopy(t)
	for n := range 100 {
		a.AddWarningsOf(fmt.Appendf(nil, `["%d"]`, n))
	}
	assert.Len(t, a.warnings(), 10)
}

func TestPromise14WhatTheNextStepsCopyLosesIsNamed(t *testing.T) {
	a := usersCopy(t)
	a.Despatch.Sequence = []despatch.Action{{ID: "first", Run: &despatch.Run{}}, {ID: "last", Run: &despatch.Run{}}}
	require.NoError(t, exec.Command("sh", "-ec", `cd "$0"; touch plain one; ln one two; mkfifo pipe`, a.Dir.Work()).Run())
	a.State.Action = "last"
	require.NoError(t, a.LeaveCopy(true))
	assert.Empty(t, a.warnings())
	a.State.Action = "first"
	require.NoError(t, a.LeaveCopy(true))
	require.Len(t, a.warnings(), 1)
	assert.Regexp(t, "one.*pipe.*two", a.warnings()[0])
	assert.NotContains(t, a.warnings()[0], "plain")
}

func TestAProjectThatWasPurgedIsReplaced(t *testing.T) {
	a, caches := usersCopy(t), Caches{Directory: t.TempDir(), Space: 1 << 30, RetentionSeconds: 3600}
	previous := filepath.Join(caches.Directory, EnvironmentsDir, "key-1-submission")
	a.State = &State{Action: installID, Packages: "new", Previous: previous, Projects: "source", Project: projectFor(previous, "source")}
	const script = `mkdir -p "$0" "$1/lib" python project; echo '{"reused": true}' >python/manifest.json; echo {} >project/manifest.json`
	build := exec.Command("sh", "-ec", script, previous, a.State.Project)
	build.Dir = string(a.Dir)
	require.NoError(t, build.Run())
	require.NoError(t, a.EnterCopy(caches))
	require.NoError(t, a.LeaveCopy(true))
	assert.FileExists(t, filepath.Join(a.State.Project, "manifest.json"))
}
