package python

import (
	"context"
	"fmt"
	"hash/adler32"
	"io"
	"io/fs"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
	"starling/node/data/catalogue/ruciotest"
)

const (
	root    = "../../.."
	timeout = 8 * time.Minute
)

// python is the user's, and the sites run it too.
var python = upstream.ChosenPython()

// The package is installed from copies, since building writes into the source, and all runs outside the checkout.
func TestThePythonPackage(t *testing.T) {
	home := t.TempDir()
	source := filepath.Join(home, "repository/api/python")
	require.NoError(t, os.CopyFS(source, os.DirFS(filepath.Join(root, "api/python"))))
	u := user{env: startSites(t, home)}

	pip := []string{python.Program(), "-m", "pip", "--disable-pip-version-check", "--no-cache-dir"}
	offline := []string{"--no-index", "--no-deps", "--no-build-isolation"}
	u.run(t, filepath.Join(home, "repository"), "sh", "-ec", "git init -q; git add .; git -c user.name=t -c user.email=t@example.org commit -qm t")
	u.run(t, home, append(append(pip, "wheel", source), offline...)...)
	wheels, err := filepath.Glob(filepath.Join(home, "*.whl"))
	require.NoError(t, err)
	require.Len(t, wheels, 1)
	fresh := filepath.Join(home, "venv/bin/python")
	u.run(t, home, python.Program(), "-m", "venv", "--without-pip", "venv")
	u.run(t, home, append(pip, "--python", fresh, "install", "--no-index", wheels[0])...)

	t.Run("the sites have the user's Python", func(t *testing.T) {
		const version = "import sys; print(sys.version)"
		ask := fmt.Sprintf("import starling; print(starling.Client().run(['python3', '-c', %q]).wait(check=True).logs(), end='')", version)
		assert.Equal(t, u.run(t, home, fresh, "-c", version), u.run(t, t.TempDir(), fresh, "-c", ask))
	})

	t.Run("the examples of the manual", func(t *testing.T) {
		page, err := os.ReadFile(filepath.Join(root, "docs/use/python.md"))
		require.NoError(t, err)
		var script string
		for _, block := range regexp.MustCompile("(?s)```python\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
			script += block[1]
		}
		dir := t.TempDir()
		fit := "open('plots/fit.txt', 'w').write(open('/input/cube.fits').read()); print('fitted')"
		require.NoError(t, os.WriteFile(filepath.Join(dir, "fit.py"), []byte(fit), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "examples.py"), []byte(script), 0o600))
		printed := u.run(t, dir, fresh, "examples.py")
		shown := regexp.MustCompile(`(?m)^# (.*\n)`).FindAllStringSubmatch(script, -1)
		require.NotEmpty(t, shown)
		for _, line := range shown {
			assert.Contains(t, printed, line[1])
		}
		result, err := os.ReadFile(filepath.Join(dir, "results/work/plots/fit.txt"))
		require.NoError(t, err)
		assert.Equal(t, cube, string(result))
	})

	t.Run("from a git URL, with cloudpickle", func(t *testing.T) {
		dir := t.TempDir()
		u.run(t, dir, append(append(pip, "install", "--target", ".", "git+file://"+home+"/repository#subdirectory=api/python"), offline...)...)
		u.run(t, dir, "env", "PYTHONPATH="+dir, python.Program(), filepath.Join(source, "tests/with_cloudpickle.py"))
	})

	modules, err := filepath.Glob(filepath.Join(source, "tests/test_*.py"))
	require.NoError(t, err)
	require.NotEmpty(t, modules)
	for _, module := range modules {
		name := strings.TrimSuffix(filepath.Base(module), ".py")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			assert.Regexp(t, `Ran [1-9]\d* tests? in .*\n\nOK\n$`, u.run(t, filepath.Dir(module), fresh, "-m", "unittest", name))
		})
	}
}

// user has the variables that lead to the sites.
type user struct{ env []string }

func (u user) run(t *testing.T, dir string, command ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, append([]string{"PATH=" + python.Path(), "LANG=C.UTF-8"}, u.env...)
	printed, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s:\n%s", command, printed)
	return string(printed)
}

const configuration = `
capacity: {cores: 32, memory: 64, storage: 100, gpus: 0}
placement: {deadline: 1m}
transfers: {catalogues: 30s}
catalogues: [{name: ska, kind: rucio, url: %q}]
auth:
  issuers: [{url: %q, allowPrivate: true, login: {clientID: starling}}]
  roles: [{role: user, user: "*"}]
`

// startSites starts an issuer, a Rucio and three nodes, and returns the variables of the tests.
func startSites(t *testing.T, home string) []string {
	// `go test` repeats an old result unless something that the test has read has changed.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join(root, source), func(string, fs.DirEntry, error) error { return nil })
	}
	program := filepath.Join(home, "starling")
	require.NoError(t, launch.Build(t.Context(), program))
	start := func(p *launch.Process) {
		require.NoError(t, p.Start())
		t.Cleanup(func() { assert.NoError(t, p.Stop(timeout)) })
	}

	issuer := &launch.Process{Program: program, Log: filepath.Join(home, "issuer.log"), Arguments: []string{"issuer", "--listen", "127.0.0.1:0", "--data", filepath.Join(home, "issuer")}}
	start(issuer)
	address := regexp.MustCompile(`it is (http://\S+), with`)
	require.Eventually(t, func() bool { return address.MatchString(issuer.Said()) }, timeout, 20*time.Millisecond)
	issuerURL := address.FindStringSubmatch(issuer.Said())[1]

	config := filepath.Join(home, "node.yaml")
	require.NoError(t, os.WriteFile(config, fmt.Appendf([]byte(python.Configuration()), configuration, startRucio(t), issuerURL), 0o600))
	f, err := launch.NewFederation(program, home, 3, "--config", config, "--executors", "process")
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for _, n := range f.Nodes {
		start(&n.Process)
		require.NoError(t, n.Ready(ctx))
	}
	require.NoError(t, f.Acquainted(ctx))
	return []string{"HOME=" + home, "STARLING_NODE=" + f.Nodes[0].URL, "TEST_OTHER_NODE=" + f.Nodes[1].URL, "TEST_ISSUER=" + issuerURL, "TEST_PROGRAM=" + program}
}

const cube = "SIMPLE = T"

// startRucio serves the data of the manual's first example.
func startRucio(t *testing.T) (url string) {
	lake := ruciotest.New()
	server := httptest.NewServer(lake)
	t.Cleanup(server.Close)
	lake.Add(ruciotest.Element{Name: "CAM", URL: ruciotest.URL(server.URL, "CAM")})
	lake.Put(ruciotest.File{
		ID: ruciotest.ID{Scope: "ska", Name: "obs1/cube.fits"}, Bytes: int64(len(cube)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(cube))),
		Open: func() io.ReadSeeker { return strings.NewReader(cube) }, Copies: map[string]string{"CAM": ""},
	})
	return server.URL
}
