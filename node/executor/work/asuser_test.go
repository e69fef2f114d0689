package work

import (
	"fmt"
	"log/slog"
	"os"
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
