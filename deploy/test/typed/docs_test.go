package typed

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The documents are tried as a reader would: their requests are saved and run. Their commands
// are typed in deploy/test/reference. A server here stands in for example.org.

// documented is the site of the README.
func documented(t *testing.T) (s *site, settle func(text string) string) {
	s = &site{name: "jodrell", flags: []string{"--capacity", "cores=8,memory=16,storage=100,gpus=0", "--executors", "process,simulator"}}
	s.open(t)
	t.Cleanup(func() { assert.NoError(t, s.close()) })
	table, err := os.ReadFile("../../examples/hubble/hubble1929.csv")
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(table) }))
	t.Cleanup(server.Close)
	return s, strings.NewReplacer("https://example.org", server.URL, "http://127.0.0.1:7733", s.node.URL).Replace
}

func document(t *testing.T, path string) string {
	text, err := os.ReadFile(filepath.Join("../../..", path))
	require.NoError(t, err)
	return string(text)
}

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// Promise 11: what the page for astronomers shows can be copied and run. Requests for
// containers are offered a simulation where no containers run, and servers are only offered.
func TestEveryRequestOfTheDocsRuns(t *testing.T) {
	t.Parallel()
	s, settle := documented(t)
	requests := yamlBlock.FindAllStringSubmatch(document(t, "docs/use/requests.md"), -1)
	require.GreaterOrEqual(t, len(requests), 3)
	for _, r := range requests {
		dir, command := t.TempDir(), "starling run -f request.yaml"
		require.NoError(t, os.WriteFile(filepath.Join(dir, "request.yaml"), []byte(settle(r[1])), 0o600))
		if strings.Contains(r[1], "docker-container") || strings.Contains(r[1], "ports:") || strings.Contains(r[1], "jupyter-notebook") { // servers don't end
			command = "starling offers -f request.yaml"
		}
		status, out, err := s.types(t, dir, command)
		assert.Zero(t, status, "%s\n%s%s", r[1], out, err)
	}
}

// commands are those of a text, each with what it is shown to print. Lines that end with a
// backslash go on.
func commands(text string) (list [][2]string) {
	prompt := regexp.MustCompile(`(?m)^    \$ ((?:.*\\\n)*.*)\n((?:    [^$\n].*\n)*)`)
	for _, m := range prompt.FindAllStringSubmatch(text, -1) {
		list = append(list, [2]string{m[1], m[2]})
	}
	return list
}
