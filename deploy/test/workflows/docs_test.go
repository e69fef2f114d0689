package workflows

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	savedFiles = regexp.MustCompile("(?s)`([^`\n]+)`:\n\n```[a-z]*\n(.*?)```")
	commands   = regexp.MustCompile(`(?m)^    \$ (.*)\n((?:    [^$\n].*\n)*)`)
)

const (
	usersPage   = "../../../docs/use/workflows.md"
	clientsPage = "../../../docs/ga4gh.md"
)

// saveExamples puts the files of both pages into a directory.
func saveExamples(t *testing.T, dir string) {
	t.Helper()
	save(t, dir, "hubble1929.csv", read(t, "../../examples/hubble/hubble1929.csv"))
	for _, file := range savedFiles.FindAllStringSubmatch(read(t, usersPage)+read(t, clientsPage), -1) {
		save(t, dir, file[1], file[2])
	}
}

// The page for astronomers is tried as they would: they save its files, type its commands one
// after the other, and see what it shows.
func TestThePageOnWorkflowsIsTrue(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool")
	at := started(t)[0]
	dir := t.TempDir()
	page := read(t, usersPage)
	for _, example := range []string{"hubble.cwl", "hubble.yaml"} { // which deploy/examples ships
		assert.Contains(t, page, read(t, "../../examples/hubble/workflow", example), example)
	}
	saveExamples(t, dir)
	typed := commands.FindAllStringSubmatch(page, -1)
	require.NotEmpty(t, typed)
	for _, command := range typed {
		p := types(t, dir, command[1], "STARLING_NODE="+at.URL)
		well(t, p)
		for shown := range strings.Lines(command[2]) {
			assert.Contains(t, p.Said(), strings.TrimPrefix(shown, "    "), command[1])
		}
	}
}

// A parameter that is missing, and a file, are named to the user.
func TestWhatAWorkflowLacksIsNamed(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool")
	at := started(t)[0]
	dir := workplace(t, at, "scatter")
	for parameters, says := range map[string]string{
		"other: 1": "tables is missing (File[])",
		"tables: [{class: File, path: none.csv}]": "none.csv, which doesn't exist",
	} {
		file := filepath.Join(t.TempDir(), "in.yaml")
		require.NoError(t, os.WriteFile(file, []byte(parameters), 0o600))
		p := types(t, dir, "starling run -f slopes.cwl --params "+file, "STARLING_NODE="+at.URL)
		assert.Equal(t, 1, ends(t, p))
		assert.Contains(t, p.Said(), says)
	}
}
