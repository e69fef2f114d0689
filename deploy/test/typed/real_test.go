//go:build real

package typed

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/upstream"
)

// siteWith returns a site whose jobs also find the programs in some directories.
func siteWith(t *testing.T, name string, dirs ...string) *site {
	config, path, visible := filepath.Join(t.TempDir(), "site.yaml"), "/usr/bin:/bin", ""
	for _, dir := range dirs {
		path, visible = path+":"+filepath.Join(dir, "bin"), visible+dir+", "
	}
	assert.NoError(t, os.WriteFile(config, []byte("executor: {process: {bubblewrap: always, visible: ["+visible+"], environment: {PATH: '"+path+"'}}}"), 0o600))
	s := &site{name: name, flags: []string{"--config", config}}
	t.Cleanup(func() { assert.NoError(t, s.close()) })
	return s
}

func TestRealAstropyIsInstalledFromPyPI(t *testing.T) {
	files := map[string]string{
		"requirements.txt": "astropy\n", "wrong.txt": "astropy==0.0.999\n", "away.txt": "--index-url http://127.0.0.1:9/simple\nastropy\n",
		"fit.py": "from astropy import units; print(round((1 * units.pc).to('lyr').value, 2))",
	}
	typedAt(t, []*site{siteWith(t, "pip")}, []line{
		{typed: `starling run --name a$$ --requirements requirements.txt -- python3 fit.py && starling provenance a$$`, files: files, out: with("3.26\n", `"name": "numpy"`)},
		{typed: `starling run --requirements wrong.txt -- true 2>&1 | grep 'attempt 1 FAILED'`, files: files, out: with("can't be installed", "astropy==0.0.999")},
		{typed: `starling run --no-restart --requirements away.txt -- true`, files: files, status: 1, err: with("doesn't answer (code 603)")},
	})
}

func TestRealProjectsAreInstalledByPipAndUV(t *testing.T) {
	uv := upstream.Directory(t, "uv")
	files := map[string]string{
		"pyproject.toml": "[project]\nname = 'fit'\nversion = '1'\nrequires-python = '>=3.9'\ndependencies = ['six']\nscripts = {fit = 'fit:main'}\n" +
			"[build-system]\nrequires = ['setuptools']\nbuild-backend = 'setuptools.build_meta'\n",
		"src/fit/__init__.py": "import six\ndef main(): print('first', six.__version__)",
	}
	const twice = ` -- fit && sed -i s/first/edited/ src/fit/__init__.py && starling rerun p$$`
	typedAt(t, []*site{siteWith(t, "uv", uv)}, []line{
		{typed: `starling run --name p$$ --requirements pyproject.toml` + twice, files: files, out: with("first 1.", "edited 1."), err: once("Collecting six")},
		{typed: uv + `/bin/uv lock -q --python /usr/bin/python3 --upgrade-package six==1.15.0 && starling run --name p$$ --requirements uv.lock` + twice + ` &&
			starling run --workdir . --requirements uv.lock -- uv run fit && ! starling run --requirements uv.lock -- python -c 'import idna'`,
			files: files, out: exactly("first 1.15.0\nedited 1.15.0\nedited 1.15.0\n"), err: all(once("+ six==1.15.0"), with("`uv add`"))},
	})
}

func TestRealUVInstallsOnlyTheLocalPackagesThatItWouldByHand(t *testing.T) {
	uv := upstream.Directory(t, "uv")
	files := map[string]string{"pyproject.toml": `[project]
name = "app"
version = "1"
requires-python = ">=3.9"
dependencies = ["core", "wcs", "fitter; sys_platform == 'darwin'"]
optional-dependencies = {more = ["plug"]}
[tool.uv]
find-links = ["found"]
workspace = {members = ["core", "plug"]}
sources = {core = {workspace = true}, plug = {workspace = true}, fitter = {path = "w/fitter-1.0-py3-none-any.whl"}}
`}
	for _, name := range []string{"core", "plug"} {
		files[name+"/pyproject.toml"] = "[project]\nname = '" + name + "'\nversion = '1'\n[build-system]\nrequires = ['setuptools']\nbuild-backend = 'setuptools.build_meta'\n"
		files[name+"/"+name+".py"] = ""
	}
	const list = `python -I -c 'import importlib.metadata as m; print(*sorted({d.name for d in m.distributions()}))'`
	typedAt(t, []*site{siteWith(t, "uv", uv)}, []line{{
		typed: `mkdir w found && cp ` + wheels() + `/fitter* w && cp ` + wheels() + `/wcs* found && ` + uv + `/bin/uv run -q --python /usr/bin/python3 ` + list +
			` && starling run --requirements uv.lock -- ` + list,
		files: files, out: exactly("core wcs\ncore wcs\n"),
	}})
}

func TestRealCondaBringsCompiledTools(t *testing.T) {
	micromamba, err := exec.LookPath("micromamba")
	require.NoError(t, err)
	files := map[string]string{
		"environment.yml": "name: sky\nchannels: [conda-forge]\ndependencies:\n  - python=3.12\n  - astromatic-source-extractor\n  - proj\n  - pip\n  - pip: [six==1.16.0]\n",
		"defaults.yml":    "channels: [conda-forge, defaults]\ndependencies: [python]\n", "wrong.yml": "dependencies: [no-such-package]\n",
		"tools.sh": `sex --version; echo 10 50 | proj +proj=utm +zone=32; test -d "$PROJ_DATA" && python -c 'import six, sys; print(six.__version__, sys.version_info[:2])'`,
	}
	typedAt(t, []*site{siteWith(t, "conda", filepath.Dir(filepath.Dir(micromamba)))}, []line{
		{typed: `micromamba create -q -y -p $PWD/env -f environment.yml >&2 && micromamba run -p $PWD/env sh tools.sh >by-hand && rm -r env &&
			starling run --name c$$ --requirements environment.yml -- sh tools.sh | tee in-job && cmp by-hand in-job && starling provenance c$$ >crate.json && starling rerun crate.json >&2`,
			files: files, out: with("1.16.0 (3, 12)"), err: with("identical")},
		{typed: `starling run --requirements defaults.yml -- true`, files: files, status: 1, err: with("can't install from the conda channel defaults: it allows only conda-forge")},
		{typed: `starling run --requirements wrong.yml -- true 2>&1 | grep 'attempt 1 FAILED'`, files: files, out: with("can't be installed", "no-such-package")},
	})
}
