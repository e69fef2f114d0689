package executortest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

// Directories are those that the stager of a backend with Suite.InPlace must have.
func Directories() transfer.Directories {
	return transfer.Directories{Elements: []string{os.TempDir()}}
}

// inPlace are the claims about inputs that are mounted where they lie.
func inPlace() map[string]func(*testing.T, *world) {
	return map[string]func(*testing.T, *world){
		"InputsAreReadInPlace":                      testInPlace,
		"InputInPlaceCannotBeWritten":               testInPlaceIsReadOnly,
		"Promise8NeighbourOfAnInputInPlaceIsHidden": testInPlaceNeighbour,
	}
}

func testInPlace(t *testing.T, w *world) {
	done, _ := w.readInPlace(t, "read:/input/cube", "read:/input/obs.ms/table")
	assert.Equal(t, "on disk, a table", printed(t, done))
}

func testInPlaceIsReadOnly(t *testing.T, w *world) {
	done, dir := w.readInPlace(t, "write:/input/cube:changed")
	assert.Equal(t, despatch.Failed, done.Outcome)
	text, err := os.ReadFile(filepath.Join(dir, "cube"))
	require.NoError(t, err)
	assert.Equal(t, "on disk, ", string(text))
}

func testInPlaceNeighbour(t *testing.T, w *world) {
	done, _ := w.readInPlace(t, "read:/input/theirs")
	assert.Equal(t, despatch.Failed, done.Outcome)
}

// readInPlace performs a program that has a file and a directory of this machine in /input.
func (w *world) readInPlace(t *testing.T, steps ...string) (despatch.Completion, string) {
	dir := t.TempDir()
	d := Despatch("a", w.Does(nil, steps...))
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/input", Mode: despatch.ReadOnly}}
	d.Sequence = append(StageInPlace(t, dir), d.Sequence...)
	w.start(t)
	w.Enqueue(d)
	return w.completed(t, "a"), dir
}

// StageInPlace fills a directory below Directories, and returns the actions that mount its file "cube" and its
// directory "obs.ms" in /input. Their server gives other bytes, so that a copy would be noticed.
func StageInPlace(t *testing.T, dir string) []despatch.Action {
	require.NoError(t, os.Mkdir(filepath.Join(dir, "obs.ms"), 0o755))
	for name, text := range map[string]string{"cube": "on disk, ", "obs.ms/table": "a table", "theirs": "secret"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("copied")) }))
	t.Cleanup(server.Close)
	below, err := filepath.Rel(os.TempDir(), dir)
	require.NoError(t, err)
	at := func(name string) *despatch.InPlace {
		return &despatch.InPlace{Root: os.TempDir(), Path: filepath.Join(below, name)}
	}
	return []despatch.Action{
		{ID: "stage-1", Kind: despatch.ActionStageData, Stage: &despatch.Stage{Location: server.URL + "/cube", Path: "/input", InPlace: at("cube")}},
		{ID: "stage-2", Kind: despatch.ActionStageData, Stage: &despatch.Stage{Location: server.URL + "/obs.tar", Path: "/input/obs.ms", Unpack: true, InPlace: at("obs.ms")}},
	}
}
