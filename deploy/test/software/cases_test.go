package software

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/executor/installer"
)

const refused = "exit status 65: the requirements can't be installed: "

// installsTheSame is the table that every site must pass.
func installsTheSame(t *testing.T, s site, w world) {
	w.write(t, "files/legacy-1", map[string]string{"setup.py": "from setuptools import setup; setup(name='legacy', version='1')"})
	w.write(t, "files/fitter-1", map[string]string{
		"pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'build'\nbackend-path = ['.']\n",
		"build.py":       "def get_requires_for_build_wheel(*_, **__):\n    import fieldlib\n",
	})
	w.write(t, "files/fatal-1", map[string]string{
		"setup.py":  "import sys, setuptools\nsetuptools.setup(name='fatal', version='1', data_files=[('lib/python%d.%d/site-packages' % sys.version_info[:2], ['fatal.pth'])])",
		"fatal.pth": "import os; os._exit(3)\n",
	})
	w.write(t, "projects/own", launch.Project("own", "fieldlib"))
	w.write(t, "projects/older", map[string]string{"setup.py": "from setuptools import setup; setup(name='older', version='1', py_modules=['older'])", "older.py": ""})
	w.shell(t, `cd files; for source in *; do tar -czf $source.tar.gz $source; done`)
	for requirements, want := range map[string]string{
		"--index-url $URL/main\n--extra-index-url $URL/old\nfieldlib\n$DIR/files/legacy-1.tar.gz": "fieldlib==2.0 legacy==1",
		"--pre\n--extra-index-url $URL/next\nfieldlib\n-e git+$URL/calib/.git@v1#egg=calib":       "calib==1 fieldlib==3.0rc1",
		"-e $DIR/projects/own\n-e $DIR/projects/older":                                            "fieldlib==1.0 older==1 own==1",
		"fieldlib\n$DIR/files/fitter-1.tar.gz":                                                    refused + "fitter imports fieldlib while it is built, and doesn't declare that; build its wheel yourself, and name the wheel",
		"$DIR/files/fatal-1.tar.gz":                                                               refused + "one of the packages keeps Python from starting",
	} {
		b := s.install(t, w, installer.Order{Requirements: requirements})
		if b.failure != "" {
			assert.Equal(t, want, b.failure, b.output)
			continue
		}
		p := b.provenance()
		assert.Equal(t, want, strings.Join(p.Packages, " "), b.output)
		listed := b.python(t, "/mnt/python/env/bin/pip", "list", "--format=freeze", "--disable-pip-version-check", "--exclude", "pip", "--exclude", "setuptools")
		assert.Equal(t, p.Packages, strings.Fields(listed), "the provenance has what pip lists in the job")
		b.python(t, "-c", "import sys\nif sys.version_info < (3, 12): import pkg_resources") // as in venv's environments
		b.python(t, "-c", "import "+strings.NewReplacer("legacy", "os", " ", ",").Replace(namesOf(p.Packages)))
		if strings.Contains(requirements, "git+") {
			assert.Equal(t, w.shell(t, "git -C calib rev-parse HEAD"), p.Origins["calib==1"].Commit)
		}
	}
}

func namesOf(packages []string) string {
	var names []string
	for _, text := range packages {
		name, _, _ := strings.Cut(text, "==")
		names = append(names, name)
	}
	return strings.Join(names, " ")
}

// noticesChanges has a site check a tag, a wheel, a list at a URL, and a project's dependencies.
func noticesChanges(t *testing.T, s site, w world) {
	w.write(t, "projects/own", launch.Project("own"))
	w.write(t, ".", map[string]string{"données.txt": ""})
	require.NoError(t, launch.WriteWheel(w.dir, "lens", "1"))
	order := installer.Order{Requirements: "calib @ git+$URL/calib/.git@v1\n$URL/lens-1-py3-none-any.whl\n-r $URL/données.txt\n$DIR/projects/own", Check: true}
	for _, step := range []struct {
		change   string
		isReused bool
	}{
		{"true", false},
		{"echo 'GAIN = 2' >projects/own/own.py", true},
		{"cd calib; git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m next; git tag -f v1; git update-server-info", false},
		{"echo fieldlib >projects/own/needs.txt", false},
		{"echo 'fieldlib<2' >données.txt", false},
	} {
		w.shell(t, step.change)
		b := s.install(t, w, order)
		require.Empty(t, b.failure, b.output)
		m := installer.ReadManifest(b.environment)
		require.Equal(t, step.isReused, m.Reused, "%s\n%s", step.change, b.output)
		assert.Empty(t, m.Warnings)
		if m.Reused {
			b.environment = order.Previous
			assert.Equal(t, "2", b.python(t, "-c", "import own; print(own.GAIN)"))
		}
		order.Previous = b.environment
		assert.Equal(t, strings.Fields(w.shell(t, "sha256sum lens-*"))[0], b.provenance().Origins["lens==1"].SHA256)
	}
}

func TestPromise12ASiteWithUVInstallsWithPip(t *testing.T) {
	t.Parallel()
	bin := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(bin, "uv"), []byte("#!/bin/sh\necho error: uv reads a file in another way; exit 1\n"), 0o755))
	installsTheSame(t, site{"--ro-bind", bin, bin, "--setenv", "PATH", bin + ":" + python.Path()}, newWorld(t, python.Wheels()))
}

func TestASiteWithRedHatsLayoutNoticesWhatHasChanged(t *testing.T) {
	t.Parallel()
	noticesChanges(t, withoutPip("--ro-bind", python.Wheels(), "/usr/share/python3-wheels"), newWorld(t, python.Wheels()))
}

func TestASiteWithoutPipTakesItFromItsWheelsOrSaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t, python.Wheels())
	s := withoutPip("--setenv", "PATH", w.dir+":"+python.Path())
	check := func() (string, error) {
		return s.run(t, w, installer.Order{Index: w.dir, Check: true}, nil, installer.CheckCommand)
	}
	said, err := check()
	require.Error(t, err)
	assert.Contains(t, said, "python3-venv")

	w.shell(t, `printf '#!/bin/sh\necho error: no pip there; exit 1' >uv; chmod +x uv`)
	said, err = check()
	require.NoError(t, err, said)
	assert.Contains(t, said, `"fault": "its Python has no pip, and uv can't get one`)

	w.shell(t, "cp site/pip/* site/fieldlib/* .")
	said, err = check()
	require.NoError(t, err, said)
	assert.Contains(t, said, `"platform": "`+installer.Platform()+`", "fault": ""`)
	b := s.install(t, w, installer.Order{Index: w.dir, Requirements: "--index-url $URL/old\nfieldlib"})
	assert.Equal(t, []string{"fieldlib==0.5"}, b.provenance().Packages, "the file's index wins over the site's directory")
	// An older pip doesn't report what it has installed, as docs/reference/images.md says.
	reports := b.python(t, "-c", "import pip; print([int(n) for n in pip.__version__.split('.')[:2]] >= [22, 2])")
	assert.Len(t, b.provenance().Origins["fieldlib==0.5"].SHA256, map[string]int{"True": 64, "False": 0}[reports])
}

func TestAProjectIsInstalledAsIfItWereInTheEnvironment(t *testing.T) {
	t.Parallel()
	w := newWorld(t, python.Wheels())
	private := "git+" + strings.Replace(w.url, "://", "://ann:secret@", 1) + "/private/.git@main"
	setup := func(name, more string) map[string]string {
		return map[string]string{"setup.py": "from setuptools import setup; setup(name='" + name + "', py_modules=[], " + more + ")", "cal.dat": "42"}
	}
	w.shell(t, "ln -s calib private")
	w.write(t, "projects/lib", setup("lib", "version='1', data_files=[('share/lib', ['cal.dat'])]"))
	w.write(t, "projects/app", setup("app", "version='1', install_requires=['lib<2', 'calib @ "+private+"']"))
	order := installer.Order{Requirements: "$DIR/projects/lib\n$DIR/projects/app", Check: true}
	first := site{}.install(t, w, order)
	require.Empty(t, first.failure, first.output)
	assert.Equal(t, "42", first.python(t, "-c", "import sys; print(open(sys.prefix + '/share/lib/cal.dat').read())"))

	order.Previous, order.HasProject = first.environment, true
	again := site{}.install(t, w, order)
	assert.Empty(t, again.output, "nothing is built")
	assert.Equal(t, installer.Manifest{Reused: true, Warnings: []string{}}, installer.ReadManifest(again.environment), "the private repository was checked")

	order.HasProject = false
	w.write(t, "projects/lib", setup("lib", "version='2', data_files=[('share/lib', ['cal.dat'])]"))
	assert.Contains(t, site{}.install(t, w, order).failure, refused, "as at a site that has no environment yet")
}

func TestASilentServerTakesNoMoreThanThePatienceOfACheck(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	w, url := newWorld(t, python.Wheels()), "http://"+silent.Addr().String()
	w.write(t, "previous", map[string]string{"manifest.json": `{"projects": {}, "moving": [{"name": "a", "url": "git+` + url + `/a", "commit": "0"}, {"name": "b", "url": "` + url + `/b"}]}`})
	began := time.Now()
	b := site{}.install(t, w, installer.Order{Previous: filepath.Join(w.dir, "previous"), Check: true, PatienceSeconds: 1})
	assert.Len(t, installer.ReadManifest(b.environment).Warnings, 2, b.output)
	assert.Less(t, time.Since(began), 20*time.Second)
}
