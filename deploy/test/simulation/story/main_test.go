package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/simulation/evidence"
)

func TestEveryArgumentGetsAStoryOrAClearMessage(t *testing.T) {
	const id = "01950000-0000-8000-8000-000000000001"
	dir := t.TempDir()
	r := evidence.NewRecorder(dir)
	r.Name(id, "alice7")
	r.Note(evidence.History, "it starts: "+id)
	r.Note(evidence.History, "something else")
	require.NoError(t, r.Close())

	for _, c := range []struct {
		args           []string
		status         int
		stdout, stderr string
	}{
		{[]string{dir, "alice7"}, 0, `^The story of alice7 .*\n.*\n.* it starts: <alice7>\n$`, `^$`},
		{[]string{dir}, 0, `it starts: <alice7>\n.* something else\n$`, `^$`},
		{nil, 2, `^$`, `^usage: `},
		{[]string{"--help"}, 2, `^$`, `^usage: `},
		{[]string{dir, "alice7", "bob1"}, 2, `^$`, `^usage: `},
		{[]string{dir, "bob1"}, 1, `^$`, `^story: no job has the id or name "bob1"`},
		{[]string{dir, "alice7_3"}, 1, `^$`, `^story: no job has the id or name "alice7_3"`},
		{[]string{dir, ""}, 1, `^$`, `^story: no job has the id or name ""`},
		{[]string{t.TempDir(), "alice7"}, 1, `^$`, `has no logs of a simulation: want the directory that a failed test has named`},
		{[]string{filepath.Join(dir, "absent"), "alice7"}, 1, `^$`, `absent: no such file or directory`},
	} {
		var stdout, stderr strings.Builder
		assert.Equal(t, c.status, run(c.args, &stdout, &stderr), c.args)
		assert.Regexp(t, c.stdout, stdout.String(), c.args)
		assert.Regexp(t, c.stderr, stderr.String(), c.args)
	}
}
