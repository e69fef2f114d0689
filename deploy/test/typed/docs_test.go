package typed

import (
	"cmp"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The documents are tried as a reader would: their requests are saved and run, and their
// commands are typed, one after the other. A server here stands in for example.org.

// documented is the site of the README.
func documented(t *testing.T) (s *site, settle func(text string) string) {
	s = &site{name: "jodrell", flags: []string{"--capacity", "cores=8,memory=16,storage=100,gpus=0", "--executors", "process,simulator"}}
	s.open(t)
	t.Cleanup(func() { assert.NoError(t, s.close()) })
	table, err := os.ReadFile("../../examples/hubble/hubble1929.csv")
	require.NoError(t, err)
	var stored sync.Map // by path
	var refused atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			content, _ := stored.LoadOrStore(r.URL.Path, table)
			_, _ = w.Write(content.([]byte))
			return
		}
		content, _ := io.ReadAll(r.Body)
		if r.URL.Path == "/refused-once" && !refused.Swap(true) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		stored.Store(r.URL.Path, content)
	}))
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

// elsewhere are the beginnings of commands that need what this site lacks: an issuer of tokens, a
// catalogue of software, GPUs or instruments, a workflow, or a minute. Only their options are checked.
var elsewhere = []string{
	"make ", "bin/starling serve", "starling login", "export STARLING_NODE", "starling run --image ska:", "starling run --gpus",
	"starling run --attribute", "starling run -f workflow.cwl", "id=$(starling run --detach -- sleep 60)",
}

// prerequisites are what a reader has done before the commands that begin so.
var prerequisites = map[string]string{
	"starling hold fit":                    "starling run --detach --name fit --array 1-2 -- sleep 600",
	"starling run --name plot --after fit": "starling run --name fit -- true",
	"starling files merge":                 "starling run --name merge -- python3 merge.py",
	"starling send fit":                    "! starling run --name fit --output fit.csv=https://example.org/refused-once -- python3 fit.py",
	"starling statement --owner":           "starling run --proposal P-7 -- true",
	"starling dispute counts":              "starling run --name counts --cores 8 -- sleep 1 && starling history --consistency strong",
}

// runsHere also leaves out notebooks, which last until their users end them: see test/notebook.
func runsHere(command [2]string) bool {
	return !strings.Contains(command[0], "--notebook") &&
		!slices.ContainsFunc(elsewhere, func(begins string) bool { return strings.HasPrefix(command[0], begins) })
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

// examples are those of a command's help.
func examples(t *testing.T, s *site, command string) (list [][2]string) {
	_, help, _ := s.types(t, t.TempDir(), "starling "+command+" --help")
	_, text, _ := strings.Cut(help, "Examples:\n")
	text, _, _ = strings.Cut(text, "\n\n")
	require.NotEmpty(t, text, command)
	text = strings.ReplaceAll(text, "\\\n", "")
	for typed := range strings.Lines(text) {
		list = append(list, [2]string{strings.TrimSpace(typed), ""})
	}
	return list
}

var (
	session = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}`)
	named   = regexp.MustCompile(`\b[0-9a-f]{8}-[0-9a-f]{4}[0-9a-f-]*|\bUUID\b|\bREF\b`)
)

// remembering has a line find the variables that earlier ones have set, as in one shell.
func remembering(typed string) string {
	return "[ ! -f .set ] || . ./.set\n" + typed + "\nstatus=$?; set | grep '^[a-z]=' >.set; exit $status"
}

func TestEveryCommandOfTheDocsRuns(t *testing.T) {
	t.Parallel()
	sources := map[string]func(*testing.T, *site) [][2]string{
		"the help": func(t *testing.T, s *site) (list [][2]string) {
			for _, command := range []string{"run", "offers", "files", "explain", "sessions", "history"} {
				list = append(list, examples(t, s, command)...)
			}
			return list
		},
	}
	pages, err := fs.Glob(os.DirFS("../../.."), "docs/use/*.md")
	require.NoError(t, err)
	for _, page := range append(pages, "README.md") {
		if page == "docs/use/shell.md" { // TestTheExamplesOfShellsRun has a terminal for it
			continue
		}
		if list := commands(document(t, page)); len(list) > 0 {
			sources[page] = func(*testing.T, *site) [][2]string { return list }
		}
	}
	require.Greater(t, len(sources), 8)
	for name, listed := range sources {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, settle := documented(t)
			dir := t.TempDir()
			request := yamlBlock.FindStringSubmatch(document(t, "docs/use/requests.md"))[1]
			require.NoError(t, os.WriteFile(filepath.Join(dir, "request.yaml"), []byte(request), 0o600))
			for _, script := range []string{"job.sh", "calibrate.sh", "fit.sh", "plot.sh", "extract.sh", "merge.py", "fit.py", "one.py", "two.py"} { // the reader's own
				content := "print(5, file=open('fit.csv', 'w'))\n"
				if strings.HasSuffix(script, ".sh") {
					content = "#!/bin/sh\necho 5\n"
				}
				require.NoError(t, os.WriteFile(filepath.Join(dir, script), []byte(content), 0o700))
			}
			require.NoError(t, os.Mkdir(filepath.Join(dir, "images"), 0o700))
			for _, image := range []string{"field01.fits", "field02.fits", "field01.weight", "field02.weight"} {
				require.NoError(t, os.WriteFile(filepath.Join(dir, "images", image), []byte(image), 0o600))
			}
			require.NoError(t, os.WriteFile(filepath.Join(dir, "sources.csv"), []byte("name,flux\nM31,3.4\nM33,5.7\nM51,1.2\n"), 0o600))
			_, _, printed := s.types(t, dir, `starling run --name counts -- sh -c 'echo 5 > counts.txt'`)
			last := session.FindString(printed)
			require.NotEmpty(t, last, printed)
			for _, c := range listed(t, s) {
				if !runsHere(c) {
					if options, _, _ := strings.Cut(c[0], " -- "); strings.HasPrefix(options, "starling ") {
						status, _, err := s.types(t, dir, options+" --help")
						assert.Zero(t, status, "$ %s\n%s", options, err)
					}
					continue
				}
				for begins, line := range prerequisites {
					if strings.HasPrefix(c[0], begins) {
						status, _, err := s.types(t, dir, settle(line))
						require.Zero(t, status, "$ %s\n%s", line, err)
					}
				}
				want := 0
				if strings.Contains(c[1], "    NO: ") {
					want = 1
				}
				typed := named.ReplaceAllString(settle(c[0]), last)
				status, out, err := s.types(t, dir, remembering(typed))
				assert.Equal(t, want, status, "$ %s\n%s%s", typed, out, err)
				if found := session.FindAllString(out+err, -1); strings.HasPrefix(typed, "starling offers") && len(found) > 0 {
					last = cmp.Or(found[0], last)
				}
			}
		})
	}
}
