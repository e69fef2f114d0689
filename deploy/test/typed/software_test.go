package typed

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

const secretToken = "s3cret-t0ken"

// serveFiles serves a new directory, and what lies below /private only to those who have the secretToken.
func serveFiles(t *testing.T) (dir, url string) {
	dir = t.TempDir()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		_, err := os.Stat(filepath.Join(dir, "down"))
		switch {
		case err == nil:
			w.WriteHeader(http.StatusServiceUnavailable)
		case strings.HasPrefix(r.URL.Path, "/private/") && password != secretToken:
			w.Header().Set("WWW-Authenticate", "Basic")
			w.WriteHeader(http.StatusUnauthorized)
		default:
			http.FileServer(http.Dir(dir)).ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return dir, server.URL
}

// ownProject has the files of the package calib, which needs fitter, and some others.
func ownProject(dir string, others map[string]string) map[string]string {
	files := maps.Clone(others)
	for name, text := range launch.Project("calib", "fitter") {
		files[filepath.Join(dir, name)] = text
	}
	return files
}

// printsGain also prints the inode of the environment, which tells builds apart.
const printsGain = ` -- python -I -c 'import calib, os, sys; print(calib.GAIN, os.stat(sys.prefix).st_ino)' </dev/null`

// builds replaces each inode that printsGain has printed by the number of its build.
const builds = ` | awk '{ if (!($2 in seen)) seen[$2] = ++n; print $1, seen[$2] }'`

// withRepository defines commit GAIN, for a repository at a path that is served.
func withRepository(path string) string {
	return `commit() (cd calib && echo "GAIN = '$1'" >calib.py && git add . && git -c user.name=a -c user.email=a@example.org commit -qm $1 && git update-server-info)
		git init -q -b main calib && mkdir -p "$(dirname ` + path + `)" && ln -s "$PWD/calib/.git" ` + path + "\n"
}

func TestInstallingLooksAtABranchAgain(t *testing.T) {
	dir, url := serveFiles(t)
	const job = `starling exec --requirements r.txt` + printsGain + "\n"
	typedAt(t, []*site{connected}, []line{{
		files: ownProject("calib", map[string]string{"r.txt": "calib @ git+" + url + "/calib.git@main\n"}),
		typed: withRepository(dir+"/calib.git") + `{ commit wrong; ` + job + job + `commit mended; ` + job +
			`touch ` + dir + `/down; starling run --requirements r.txt` + printsGain + `; }` + builds,
		out: exactly("wrong 1\nwrong 1\nmended 2\nmended 2\n"), err: once("can't be checked, so the job has the calib that was installed"),
	}})
}

func TestPromise20InstallingForACrateGetsItsCommit(t *testing.T) {
	dir, url := serveFiles(t)
	private := strings.Replace(url, "://", "://ann:${TOKEN}@", 1) + "/private/calib.git"
	typedAt(t, []*site{connected}, []line{{
		files: ownProject("calib", map[string]string{"r.txt": "calib @ git+" + private + "@main\n"}),
		typed: withRepository(dir+"/private/calib.git") + `commit first; first=$(git -C calib rev-parse HEAD)
			starling run --name c$$ --env TOKEN=` + secretToken + ` --requirements r.txt -- python -c 'import calib; print(calib.GAIN)' &&
			starling provenance c$$ >crate.json && commit second && starling rerun crate.json && grep -q "\"identifier\": \"$first\"" crate.json &&
			starling logs --stderr c$$ >>crate.json && grep -c "Successfully installed\|` + secretToken + `" crate.json`,
		out: with("first\nfirst\n", "\n1\n"), err: without(secretToken),
	}, {
		files: map[string]string{"r.txt": "calib @ git+" + private + "@main\n"},
		typed: `starling run --requirements r.txt --print-request -- true`, err: with("add --env TOKEN="),
	}, {
		files: map[string]string{"r.txt": "calib @ git+" + private + "@main\n"},
		typed: `starling run --env TOKEN=wrong --requirements r.txt -- true`, status: 1, err: with("can't be installed: Authentication failed"),
	}})
}

func TestInstallingNoticesAReplacedWheel(t *testing.T) {
	dir, url := serveFiles(t)
	require.NoError(t, launch.WriteWheel(dir, "lens", "1.0"))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "new"), 0o755))
	require.NoError(t, launch.WriteWheel(filepath.Join(dir, "new"), "lens", "1.0", "wcs"))
	const wheel = "/lens-1.0-py3-none-any.whl"
	const job = `starling exec --requirements r.txt -- python -c 'import os, sys, importlib.util as u; print(bool(u.find_spec("wcs")), os.stat(sys.prefix).st_ino)' </dev/null` + "\n"
	typedAt(t, []*site{connected}, []line{
		{typed: `{ ` + job + job + `cp ` + dir + `/new` + wheel + ` ` + dir + "\n" + job + `}` + builds,
			files: map[string]string{"r.txt": url + wheel}, out: exactly("False 1\nFalse 1\nTrue 2\n")},
	})
}

func TestInstallingTakesAlongWhatAFileNames(t *testing.T) {
	const job = `starling exec --requirements r.txt` + printsGain + "\n"
	typedAt(t, []*site{installing}, []line{
		{typed: `{ ` + job + `echo "GAIN = 'edited'" >calib.py; ` + job + `}` + builds,
			files: ownProject(".", map[string]string{"r.txt": "-e .\n", ".venv/pyvenv.cfg": ""}), out: exactly("first 1\nedited 1\n"), err: with("not sent: .venv")},
		{typed: `cp ` + wheels() + `/wcs-2.5* "my wheels" && starling run --requirements r.txt -- python -m pip freeze --exclude wcs && echo wcs==1 >pins.txt && starling run --requirements r.txt -- true`,
			files:  map[string]string{"r.txt": "-c pins.txt\nfitter\n./my wheels/wcs-2.5-py3-none-any.whl\n", "pins.txt": "fitter<2\nunused==1\n", "my wheels/README": ""},
			status: 1, out: exactly("fitter==1.0\n"), err: with("can't be installed")},
		{typed: `starling run --workdir . --requirements r.txt -- python -I -c 'import calib; open(calib.__file__ + ".log", "w")'`, status: 1,
			files: ownProject(".", map[string]string{"r.txt": "-e .\n", ".venv/pyvenv.cfg": ""}),
			err:   all(with("--workdir uploads .venv", "your own project are read-only"), without(":rw"))},
		{typed: `starling run --requirements pyproject.toml -- python -c 'import phot'`, status: 1, err: with("phot is your own", "[build-system]"),
			files: map[string]string{"pyproject.toml": "[project]\nname = 'app'\ndependencies = ['fitter']\n", "src/phot/__init__.py": ""}},
		{typed: `starling run --requirements pyproject.toml -- python -c 'import wcs; print(wcs.version)'`,
			files: map[string]string{"pyproject.toml": "[project]\nname = 'app'\ndependencies = ['fitter']\n"}, out: exactly("2.5\n")},
	})
}

func TestInstallingIsAnnouncedAndCanBeRepeated(t *testing.T) {
	const inode = ` --requirements r.txt -- python -c 'import os, sys; print("-", os.stat(sys.prefix).st_ino)'` + "\n"
	typedAt(t, []*site{installing}, []line{
		{typed: `{ starling run` + inode + `starling run` + inode + `starling run -q --name i$$ --reinstall --array 1-3` + inode + `starling logs i$$ | cut -d' ' -f2-
			starling run` + inode + `}` + builds, files: map[string]string{"r.txt": "wcs>1\n"},
			out: exactly("- 1\n- 1\n- 2\n- 2\n- 2\n- 2\n"), err: with("installing its packages", "Successfully installed wcs-2.5", "ago; --reinstall gets newer versions")},
		{typed: `starling run --detach --name s$$ --requirements r.txt -- true
			until starling logs s$$ 2>&1 | grep -q Processing; do sleep 0.2; done; starling explain -o json s$$; starling cancel s$$`,
			files: map[string]string{"r.txt": "./slow\n", "slow/setup.py": "import time; time.sleep(600)"}, out: with("packages are being installed")},
		{typed: `starling run --reinstall -- true`, status: 2, err: with("--reinstall needs --requirements")},
	})
}

func TestPromise11ASiteSaysWhichInstallerItLacks(t *testing.T) {
	typedAt(t, []*site{installing}, []line{
		{typed: `starling run --requirements environment.yml -- true`, files: map[string]string{"environment.yml": "dependencies: [python=3.12]\n"},
			status: 1, err: with("can't install conda environments: its jobs")},
		{typed: `starling run --requirements uv.lock -- true`, files: map[string]string{"uv.lock": "version = 1\n", "pyproject.toml": "[project]\nname = 'app'\n"},
			status: 1, err: with("can't install from uv.lock: its jobs")},
	})
}

func TestInstallingFromASignedURLShowsNoSecretAndLosesNoPin(t *testing.T) {
	dir, url := serveFiles(t)
	require.NoError(t, launch.WriteWheel(dir, "signed", "1"))
	typedAt(t, []*site{connected}, []line{{
		files: ownProject("calib", map[string]string{"r.txt": url + "/signed-1-py3-none-any.whl?signature=" + secretToken + "\ncalib @ git+" + url + "/calib.git@main\n"}),
		typed: withRepository(dir+"/calib.git") + `commit first; starling run --name u$$ --requirements r.txt -- python -c 'import calib, signed; print(calib.GAIN)' &&
			starling provenance u$$ >crate.json && commit second && starling rerun crate.json && grep -c 'calib.git@[0-9a-f]\{40\}' crate.json`,
		out: exactly("first\nfirst\n1\n"), err: all(with("Successfully installed"), without(secretToken)),
	}})
}

func TestANodeWithoutACatalogueOfSoftwareSaysWhatToType(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling software`, out: exactly(""), err: all(with("has no catalogue of software", "--image"), without("answered"))},
	})
}
