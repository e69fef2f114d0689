package request

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNoUploadedDirectoryReplacesTheFilesOfARun(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", fstest.MapFS{
		"raw/a.ms/table": {Data: []byte("raw")}, "model/a.ms/table": {Data: []byte("fit")},
		"more/a.ms/table": {Data: []byte("raw")}, "more/a.ms/weights": {},
	}))
	build := func(each string, data ...string) error {
		_, err := Wish{Command: []string{"true"}, Each: []string{each}, Data: data, Send: pretendToSend}.Build(t.Context())
		return err
	}
	for _, data := range []string{"model/{name}", "model/a.ms", "model/a.ms:/input/"} {
		assert.ErrorContains(t, build("raw/*.ms", data), "raw/a.ms and model/a.ms would both be /input/a.ms", data)
	}
	for _, data := range []string{"raw/a.ms", "more/{name}", "model/{name}:/model"} {
		assert.NoError(t, build("raw/*.ms", data), data)
	}
	assert.NoError(t, build("*/a.ms"), "different runs")
}
