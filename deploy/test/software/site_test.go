package software

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
	"starling/node/executor/installer"
)

var python = upstream.ChosenPython()

// A site is this machine as an installer would see another: the options of bubblewrap that make it so.
type site []string

// withoutPip hides the wheels that come with Python, and adds some options.
func withoutPip(options ...string) site {
	s := site{"--tmpfs", "/usr/share"}
	bundled, _ := filepath.Glob(string(python) + "/lib/python3.*/ensurepip/_bundled")
	for _, dir := range bundled {
		s = append(s, "--tmpfs", dir)
	}
	return append(s, options...)
}

// A world has the files and the server that the cases name. Its dir is $DIR, and is served at $URL.
type world struct{ dir, url string }

// newWorld gives its indexes the pip and setuptools in a directory of wheels.
func newWorld(t *testing.T, wheels string) world {
	w := world{dir: t.TempDir()}
	server := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		if _, _, hasLogin := r.BasicAuth(); strings.HasPrefix(r.URL.Path, "/private/") && !hasLogin {
			answer.Header().Set("WWW-Authenticate", "Basic")
			answer.WriteHeader(http.StatusUnauthorized)
			return
		}
		http.FileServer(http.Dir(w.dir)).ServeHTTP(answer, r)
	}))
	t.Cleanup(server.Close)
	w.url = server.URL
	for index, version := range map[string]string{"site": "1.0", "main": "2.0", "old": "0.5", "next": "3.0rc1"} {
		project := filepath.Join(w.dir, index, "fieldlib")
		require.NoError(t, os.MkdirAll(project, 0o755))
		require.NoError(t, launch.WriteWheel(project, "fieldlib", version))
	}
	w.write(t, "calib", map[string]string{"setup.py": "from setuptools import setup; setup(name='calib', version='1', py_modules=['calib'])", "calib.py": ""})
	w.shell(t, `for tool in pip setuptools; do mkdir site/$tool && cp `+wheels+`/$tool-* site/$tool && cp -r site/$tool main; done
		cd calib && git init -q -b main && git add . && git -c user.name=a -c user.email=a@example.org commit -qm first &&
		git -c user.name=a -c user.email=a@example.org tag -a v1 -m v1 && git update-server-info`)
	return w
}

func (w world) write(t *testing.T, dir string, files map[string]string) {
	require.NoError(t, os.MkdirAll(filepath.Join(w.dir, dir), 0o755))
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(w.dir, dir, name), []byte(text), 0o644))
	}
}

func (w world) shell(t *testing.T, script string) string {
	command := exec.Command("sh", "-ec", script)
	command.Dir = w.dir
	out, err := command.CombinedOutput()
	require.NoError(t, err, string(out))
	return strings.TrimSpace(string(out))
}

// run runs a command with an order's script.
func (s site) run(t *testing.T, w world, order installer.Order, mounts []string, command func(script string) []string) (string, error) {
	script := filepath.Join(t.TempDir(), "script")
	require.NoError(t, order.Write(script))
	options := slices.Concat([]string{"--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc", "--tmpfs", "/tmp", "--tmpfs", "/mnt", "--ro-bind", w.dir, w.dir, "--ro-bind", script, script,
		"--clearenv", "--setenv", "PATH", python.Path()}, mounts, s, []string{"--"}, command(script))
	out, err := exec.Command("bwrap", options...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// A build is what the installer has left.
type build struct {
	site
	world
	environment, project string
	// failure is its exit status and its last line; "" if it has succeeded.
	failure, output string
}

// install carries out an order. The uploads are the world's directory, and its projects are installed if the order names any.
func (s site) install(t *testing.T, w world, order installer.Order) build {
	b := build{site: s, world: w, environment: t.TempDir(), project: t.TempDir()}
	mounts := []string{"--bind", b.environment, "/mnt/python", "--bind", b.project, "/mnt/project"}
	order.Requirements = strings.NewReplacer("$URL", w.url, "$DIR", w.dir).Replace(order.Requirements)
	order.Environment, order.Uploads, order.Index = "/mnt/python", w.dir, cmp.Or(order.Index, w.url+"/site")
	if strings.Contains(order.Requirements, "/projects/") {
		order.Project = "/mnt/project"
	}
	if order.Previous != "" {
		mounts, order.Previous = append(mounts, "--ro-bind", order.Previous, "/mnt/previous"), "/mnt/previous"
	}
	var err error
	if b.output, err = s.run(t, w, order, mounts, installer.Command); err != nil {
		b.failure = err.Error() + ": " + b.output[strings.LastIndex(b.output, "\n")+1:]
	}
	return b
}

func (b build) provenance() (p despatch.Provenance) {
	installer.Describe(&p, append(installer.ReadManifest(b.environment).Packages, installer.ReadManifest(b.project).Packages...))
	return p
}

// python runs the environment's Python as a job would.
func (b build) python(t *testing.T, arguments ...string) string {
	mounts := []string{"--ro-bind", b.environment, "/mnt/python", "--ro-bind", b.project, "/mnt/project"}
	out, err := b.run(t, b.world, installer.Order{}, mounts, func(string) []string { return append([]string{"/mnt/python/env/bin/python"}, arguments...) })
	require.NoError(t, err, out)
	return out
}
