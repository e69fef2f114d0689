package stages

import (
	"bytes"
	"go/build"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

const root = "../../.."

func TestEveryTestBelongsToAHalfOrToTestLong(t *testing.T) {
	t.Parallel()
	commands := goTestsOf(t, "gate", "verify", "test-long")
	tests := allTests(t)
	for _, test := range tests {
		assert.True(t, slices.ContainsFunc(commands, func(c goTest) bool { return c.runs(t, test) }),
			"no stage of the Makefile runs %s in %s/%s", test.name, test.dir, test.file)
	}
	assert.Greater(t, len(tests), 3000)
}

func TestTheGateHasNoRandomFederationAndNoSample(t *testing.T) {
	t.Parallel()
	random := slices.DeleteFunc(allTests(t), func(test test) bool { return !strings.HasPrefix(test.name, "TestRandom") })
	require.NotEmpty(t, random)
	for _, command := range goTestsOf(t, "gate") {
		assert.NotContains(t, command, "-short")
		for _, test := range random {
			assert.False(t, command.runs(t, test), "the gate runs %s", test.name)
		}
	}
}

// A test is a function that `go test` can run.
type test struct{ dir, file, name string }

func allTests(t *testing.T) (tests []test) {
	function := regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\((?:\w+ \*testing\.[TF])?\)`)
	repository := os.DirFS(root)
	require.NoError(t, fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "bin", "dist", "testdata"}, entry.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(repository, name)
		for _, found := range function.FindAllSubmatch(source, -1) {
			tests = append(tests, test{path.Dir(name), entry.Name(), string(found[1])})
		}
		return err
	}))
	return tests
}

// A goTest is the arguments of one `go test`.
type goTest []string

// goTestsOf returns what the stages of some targets would run.
func goTestsOf(t *testing.T, targets ...string) (found []goTest) {
	var stages []string
	for _, command := range commandsOf(t, targets...) {
		if at := slices.Index(command, "deploy/test/stages/run.sh"); at >= 0 {
			arguments := command[at+1:]
			if arguments[0] == "--record" {
				arguments = arguments[2:]
			}
			stages = append(stages, arguments...)
		}
	}
	require.NotEmpty(t, stages)
	for _, command := range commandsOf(t, stages...) {
		if len(command) > 2 && command[0] == "go" && command[1] == "test" {
			found = append(found, command[2:])
		}
	}
	return found
}

// commandsOf returns the words of each simple command that make would run for some targets.
func commandsOf(t *testing.T, targets ...string) (commands [][]string) {
	dryRun := exec.CommandContext(t.Context(), "make", append([]string{"--dry-run", "--no-print-directory", "GO=go", "TESTFLAGS="}, targets...)...)
	dryRun.Dir, dryRun.Stderr = root, t.Output()
	printed, err := dryRun.Output()
	require.NoError(t, err)
	script, err := syntax.NewParser().Parse(bytes.NewReader(printed), "make")
	require.NoError(t, err)
	for _, statement := range script.Stmts {
		if call, isSimple := statement.Cmd.(*syntax.CallExpr); isSimple && len(call.Args) > 0 {
			words, err := expand.Fields(nil, call.Args...)
			require.NoError(t, err)
			commands = append(commands, words)
		}
	}
	return commands
}

func (c goTest) flag(name string) string {
	if at := slices.Index(c, name); at >= 0 {
		return c[at+1]
	}
	return ""
}

// runs reports whether the command runs a test with all its subtests and cases.
func (c goTest) runs(t *testing.T, test test) bool {
	run, skip := c.flag("-run"), c.flag("-skip")
	if !c.hasPackage(test.dir) || strings.Contains(run+skip, "/") || slices.Contains(c, "-short") {
		return false
	}
	if !regexp.MustCompile(run).MatchString(test.name) || skip != "" && regexp.MustCompile(skip).MatchString(test.name) {
		return false
	}
	linux := build.Default
	linux.GOOS, linux.BuildTags = "linux", strings.Split(c.flag("-tags"), ",")
	isBuilt, err := linux.MatchFile(filepath.Join(root, test.dir), test.file)
	require.NoError(t, err)
	return isBuilt
}

func (c goTest) hasPackage(dir string) bool {
	return slices.ContainsFunc(c, func(word string) bool {
		named := path.Clean(strings.TrimPrefix(word, "starling/"))
		above, isTree := strings.CutSuffix(named, "...")
		return named == dir || isTree && strings.HasPrefix(dir+"/", above)
	})
}
