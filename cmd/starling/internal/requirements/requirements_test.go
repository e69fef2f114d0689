package requirements

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

// read reads a file of a project that also has some others.
func read(t *testing.T, name, text string) (Software, error) {
	dir := filepath.Join(t.TempDir(), "my project")
	files := map[string]string{
		"base.txt": "numpy\n-r r.txt", "pins.txt": "numpy<3 # why\n", "pyproject.toml": "", "lib/setup.py": "", "other/lib/setup.py": "",
		"wheels/a-1-py3-none-any.whl": "", "other/a-1-py3-none-any.whl": "",
	}
	files[name] = text
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	t.Chdir(dir)
	return Read(name)
}

func TestRequirementsAreTakenAsPeopleSaveThem(t *testing.T) {
	for text, want := range map[string]string{
		"\xff\xfea\x00=\x00=\x001\x00\r\x00\n\x00":            "a==1\n", // pip freeze > FILE in PowerShell
		"\ufeff# all\r\n\r\n  a >= 1\t# why\r\nb":             "a >= 1\nb\n",
		"a==1 \\\n    --hash=sha256:00\n    # via b\nb==2 \\": "a==1 --hash=sha256:00\nb==2\n",
		"-r base.txt\n--requirement=base.txt\nscipy":          "numpy\nscipy\n",
		"a @ git+https://example.org/a.git@v1#egg=a":          "a @ git+https://example.org/a.git@v1#egg=a\n",
		"--extra-index-url https://example.org/simple":        "--extra-index-url https://example.org/simple\n",
		"a[all]; sys_platform != 'win32'":                     "a[all]; sys_platform != 'win32'\n",
	} {
		got, err := read(t, "r.txt", text)
		assert.NoError(t, err, text)
		assert.Equal(t, Software{Requirements: want}, got, "sites of earlier releases can install it")
	}
}

func TestANodeTakesRequirementsWithTheirComments(t *testing.T) {
	assert.NoError(t, ivoa.CheckRequirements("astropy  # ask @ann, or see file:notes\n", false))
	assert.ErrorContains(t, ivoa.CheckRequirements("-e /starling-requirements/projects/a\n", false), "names a file")
}

func TestPathsBecomeThoseOfUploads(t *testing.T) {
	for line, want := range map[string]string{
		"-e .":                              "-e /starling-requirements/projects/my_project",
		".[test]; os_name != 'nt'":          "/starling-requirements/projects/my_project[test]; os_name != 'nt'",
		"lib/\n--editable=./lib\nother/lib": "/starling-requirements/projects/lib\n--editable=/starling-requirements/projects/lib\n/starling-requirements/projects/_lib",
		"a @ file:lib":                      "a @ file:///starling-requirements/projects/lib",
		"-e file:lib#egg=a":                 "-e file:///starling-requirements/projects/lib#egg=a",
		".\n./lib":                          "/starling-requirements/projects/my_project\n/starling-requirements/projects/lib",
		"-f wheels":                         "-f /starling-requirements/files/wheels",
		"wheels/a-1-py3-none-any.whl --hash=sha256:00": "/starling-requirements/files/a-1-py3-none-any.whl --hash=sha256:00",
	} {
		got, err := read(t, "r.txt", line)
		require.NoError(t, err, line)
		assert.Equal(t, want+"\n", got.Requirements)
		assert.NotEmpty(t, got.Uploads, line)
	}
}

func TestEachFormatIsRead(t *testing.T) {
	for _, c := range []struct {
		name, text, requirements string
		installation             *ivoa.Installation
		uploads                  int
	}{
		{"r.txt", "-c pins.txt\nscipy", "scipy\n", &ivoa.Installation{Installer: "pip", Constraints: "numpy<3\n"}, 0},
		{"pyproject.toml", "[project]\r\ndependencies = ['a>1', 'b']", "a>1\nb\n", nil, 0},
		{"pyproject.toml", "[build-system]\nrequires = []", "/starling-requirements/projects/my_project\n", &ivoa.Installation{Installer: "pip"}, 1},
		{"uv.lock", "[[package]]\nsource = {editable = 'lib'}\n[[package]]\nsource = {virtual = '.'}\n[[package]]\nsource = {registry = 'https://example.org'}",
			"", &ivoa.Installation{Installer: "uv", Paths: map[string]string{"lib": "/starling-requirements/projects/lib"}}, 3},
		{"env.YAML", "\ufeffname: x\nchannels: [https://conda.anaconda.org/conda-forge/, nodefaults]\ndependencies:\n- python=3.10\n- bioconda::a\n- pip:\n  - -r file:pins.txt\n  - b",
			"numpy<3\nb\n", &ivoa.Installation{Installer: "conda", Channels: []string{"conda-forge", "bioconda"}, Packages: []string{"python=3.10", "bioconda::a"}}, 0},
	} {
		got, err := read(t, c.name, c.text)
		require.NoError(t, err, c.text)
		assert.Equal(t, c.requirements, got.Requirements)
		assert.Equal(t, c.installation, got.Installation)
		assert.Len(t, got.Uploads, c.uploads, c.text)
	}
}

func TestWhatNoSiteWouldInstallIsRefusedWithItsCause(t *testing.T) {
	for _, c := range [][3]string{
		{"r.txt", "wcs\nlibs/mine", "r.txt:2: there is no file or directory libs/mine"},
		{"r.txt", "./wheels", "neither pyproject.toml nor setup.py"},
		{"r.txt", "a @ file:///croot/a_17/work", "pip list --format=freeze"},
		{"r.txt", "git+file:///home/ann/a", "a repository on this machine"},
		{"r.txt", "-r missing.txt", "there is no file"},
		{"r.txt", "wheels/a-1-py3-none-any.whl\nother/a-1-py3-none-any.whl", "the same package"},
		{"main.py", "import os", "no format"},
		{"poetry.lock", "", "no format"},
		{"pyproject.toml", "[tool.ruff]", "neither [project]"},
		{"pyproject.toml", "[project]\n[tool.uv.sources]\na = {path = 'lib'}", "give uv.lock"},
		{"pyproject.toml", "[project]\n[[tool.uv.index]]\nurl = 'https://example.org'", "tool.uv.index"},
		{"uv.lock", "[[package]]\nsource = {registry = '../wheels'}", "directly in the project"},
		{"pyproject.toml", "[project", "pyproject.toml: line 1"},
		{"environment.yml", "name: x", "no dependencies"},
		{"environment.yml", "dependencies: [--offline]", "not a conda package"},
		{"environment.yml", "dependencies: ['https://example.org/a.conda']", "not a conda package"},
		{"environment.yml", "channels: ['https://ann:secret@example.org']\ndependencies: [a]", `"https://example.org" is not a conda channel`},
		{"environment.yml", "dependencies:\n- a\n- npm: [b]", "environment.yml:3"},
		{"environment.yml", "dependencies: [a]\nvariables: {A: b}", "--env"},
	} {
		_, err := read(t, c[0], c[1])
		assert.ErrorContains(t, err, c[2], c[1])
	}
}

func FuzzRequirements(f *testing.F) {
	f.Add("r.txt", "a==1 \\\n --hash=x # why\n-r base.txt\n-e .[a]")
	f.Add("e.yml", "dependencies: [a, {pip: [./lib]}]")
	f.Fuzz(func(t *testing.T, name, text string) {
		if name != "e.yml" {
			name = "r.txt"
		}
		if got, err := read(t, name, text); err == nil {
			assert.NoError(t, ivoa.CheckRequirements(got.Requirements, got.Installation != nil), "a node takes what its client has taken")
		}
	})
}
