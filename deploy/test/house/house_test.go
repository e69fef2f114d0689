// Package house holds no code, only the tests that keep the house in order:
// imports point one way, and the links of the manual lead somewhere.
package house

import (
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// root is the repository, as seen from here.
const root = "../../.."

// The leaves import nothing of ours; any room may use them.
var leaves = []string{
	"accounting/expression", "api/auth/exchange", "api/despatch", "api/feature", "api/shell", "api/ivoa", "api/ivoa/imagename",
	"federation/backoff", "federation/identity", "federation/outbound", "federation/secretfile", "federation/text", "federation/tracing",
	"node/data/atomicfile", "node/data/tree", "node/data/shared", "node/data/transfer", "node/data/checksum",
}

// rooms says what each room may import beside the leaves. A room is its folder
// and all below, unless a deeper folder has a line of its own; the first line
// that fits counts. "*" is everything.
var rooms = []struct {
	folder string
	may    []string
}{
	{"api/wire", []string{"accounting", "scheduling", "federation/digest"}},
	{"api/crate", []string{"api/submit", "scheduling"}},
	{"api/submit", []string{"scheduling"}},
	{"api/ivoa", nil},
	{"api/despatch", nil},
	{"api/feature", nil},
	{"api/shell", nil},
	{"api/auth/exchange", nil},
	{"federation/identity", nil},
	{"federation/backoff", nil},
	{"federation/outbound", nil},
	{"federation/secretfile", nil},
	{"api/cwl", nil},
	{"federation/text", nil},
	{"federation/tracing", nil},
	{"federation/delegation", nil},
	{"node/data/catalogue", []string{"node/data/catalogue", "federation/answers"}},
	{"node/data/software", []string{"node/data/software", "federation/answers", "api/wire"}},
	{"node/data", []string{"node/data"}},
	{"node/policy", []string{"scheduling"}},
	{"accounting/expression", nil},
	{"node/credentials", nil},
	{"node/worker", nil},
	{"scheduling", []string{"scheduling"}},
	{"accounting", []string{"accounting", "scheduling"}},
	{"consensus", []string{"consensus", "accounting", "api/wire"}},
	{"federation", []string{"federation", "api/submit", "scheduling"}},
	{"node/executor", []string{"node/executor"}},
	{"node", []string{"node", "api/wire", "api/cwl", "api/crate", "api/submit", "consensus", "accounting", "scheduling", "federation"}},
	{"api", []string{"api", "node", "node/policy", "consensus", "accounting", "scheduling", "federation"}},
	{"cmd", []string{"*"}},
	{"deploy", []string{"*"}},
}

func TestImportsPointOneWay(t *testing.T) {
	for folder, p := range packages(t) {
		room := roomOf(folder)
		require.NotNil(t, room, "%s is in no room of the house: see the table in docs/architecture.md", folder)
		for _, imported := range p.Imports {
			ours, ok := strings.CutPrefix(imported, "starling/")
			if !ok || ours == folder {
				continue
			}
			assert.True(t, mayImport(room, ours), "%s imports %s", folder, ours)
		}
	}
}

// Whoever reads the architecture's table from above meets nothing that he doesn't know yet.
func TestImportsPointDownTheTableOfTheArchitecture(t *testing.T) {
	rows := map[string]int{} // by folder
	for i, row := range regexp.MustCompile("(?m)^\\| (\\[`.*?) \\|").FindAllStringSubmatch(read(t, filepath.Join(root, "docs/architecture.md")), -1) {
		for _, link := range links.FindAllStringSubmatch(row[1], -1) {
			rows[strings.TrimPrefix(link[1], "../")] = i
		}
	}
	rowOf := func(folder string) int {
		for ; folder != "."; folder = filepath.Dir(folder) {
			if row, found := rows[folder]; found {
				return row
			}
		}
		return -1
	}
	for folder, p := range packages(t) {
		if within(folder, "deploy") {
			continue
		}
		for _, imported := range p.Imports {
			if ours, ok := strings.CutPrefix(imported, "starling/"); ok {
				assert.LessOrEqual(t, rowOf(folder), rowOf(ours), "%s imports %s", folder, ours)
			}
		}
	}
	assert.Greater(t, len(rows), 20)
}

// The pure core, with all below it, reads no clock, draws no random numbers, does no I/O and starts no
// goroutines: `make test-race` does without the race detector there.
var pure = []string{"scheduling", "accounting", "federation/digest", "federation/shortlist", "api/ivoa"}

func TestThePureCoreIsPure(t *testing.T) {
	undetected := regexp.MustCompile(`(?m)^PURE = (.*)$`).FindStringSubmatch(read(t, filepath.Join(root, "Makefile")))
	require.NotNil(t, undetected)
	for _, pattern := range strings.Fields(undetected[1]) {
		assert.Contains(t, pure, strings.TrimSuffix(strings.TrimPrefix(pattern, "./"), "/..."), "PURE in the Makefile")
	}
	forbidden := []string{"os", "net", "net/http", "math/rand", "math/rand/v2", "crypto/rand", "io/fs", "log/slog", "log", "context"}
	for folder, p := range packages(t) {
		if !slices.ContainsFunc(pure, func(room string) bool { return within(folder, room) }) {
			continue
		}
		for _, imported := range p.Imports {
			assert.NotContains(t, forbidden, imported, folder)
		}
		for _, name := range p.GoFiles {
			text, err := os.ReadFile(filepath.Join(root, folder, name))
			require.NoError(t, err)
			assert.NotContains(t, string(text), "time.Now(", "%s/%s", folder, name)
			assert.NotContains(t, string(text), "time.Since(", "%s/%s", folder, name)
			// sync.Once and its like only put off what is always the same.
			assert.NotRegexp(t, `(?m)^\s*go [a-z]|sync\.[^O]`, string(text), "%s/%s", folder, name)
		}
	}
}

func TestOnlyControllersAndTheNodeImportControllers(t *testing.T) {
	for folder, p := range packages(t) {
		if !strings.HasPrefix(folder, "node/") || within(folder, "node/controller") {
			continue
		}
		for _, imported := range p.Imports {
			assert.False(t, within(imported, "starling/node/controller"), "%s imports %s", folder, imported)
		}
	}
}

func TestTheClientDoesNotImportTheServer(t *testing.T) {
	all := packages(t)
	allowed := append([]string{"api/wire", "api/submit", "accounting", "scheduling", "scheduling/bandwidth", "scheduling/placement", "federation/digest"}, leaves...)
	reached := []string{"api/client"}
	for i := 0; i < len(reached); i++ {
		for _, imported := range all[reached[i]].Imports {
			ours, ok := strings.CutPrefix(imported, "starling/")
			if ok && !slices.Contains(reached, ours) &&
				assert.Contains(t, allowed, ours, "api/client depends on it through %s: move shared types to api/wire", reached[i]) {
				reached = append(reached, ours)
			}
		}
	}
	assert.Empty(t, all["api/client"].AllTags, "build tags in api/client")
	assert.Empty(t, all["api/wire"].AllTags, "build tags in api/wire")
}

func TestNoPackageHasAnInitFunction(t *testing.T) {
	for folder, p := range packages(t) {
		if folder == "node/executor/shim/view" { // it must run before the others are initialised
			continue
		}
		for _, name := range p.GoFiles {
			assert.NotContains(t, read(t, filepath.Join(root, folder, name)), "\nfunc init()", "%s/%s", folder, name)
		}
	}
}

// packages reads every package of the repository, by folder.
func packages(t *testing.T) map[string]*build.Package {
	t.Helper()
	found := map[string]*build.Package{}
	require.NoError(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if name := entry.Name(); path != root && (strings.HasPrefix(name, ".") || name == "testdata" || name == "bin") {
			return fs.SkipDir
		}
		p, err := build.ImportDir(path, 0)
		if _, none := err.(*build.NoGoError); none {
			return nil
		}
		folder, _ := filepath.Rel(root, path)
		found[filepath.ToSlash(folder)] = p
		return err
	}))
	require.NotEmpty(t, found)
	return found
}

type room = struct {
	folder string
	may    []string
}

func roomOf(folder string) *room {
	for i := range rooms {
		if within(folder, rooms[i].folder) {
			return &rooms[i]
		}
	}
	return nil
}

func mayImport(r *room, ours string) bool {
	if slices.Contains(leaves, ours) || slices.Contains(r.may, "*") {
		return true
	}
	return slices.ContainsFunc(r.may, func(folder string) bool { return within(ours, folder) }) && !deeper(r, ours)
}

// deeper reports whether a package belongs to a room below one that may be
// imported: package node's executors are nobody's business but cmd's.
func deeper(r *room, ours string) bool {
	return within(ours, "node/executor") && r.folder != "node/executor"
}

func within(folder, above string) bool {
	return folder == above || strings.HasPrefix(folder, above+"/")
}
