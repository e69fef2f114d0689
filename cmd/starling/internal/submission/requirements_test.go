package submission

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func requirementsOf(t *testing.T, text string) (string, error) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "r.txt"), []byte(text), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "base.txt"), []byte("numpy\n-r r.txt"), 0o600))
	return readRequirements(filepath.Join(dir, "r.txt"), "")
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
		got, err := requirementsOf(t, text)
		assert.NoError(t, err, text)
		assert.Equal(t, want, got)
	}
}

func TestRequirementsThatNameFilesAreRefusedByLine(t *testing.T) {
	for line, want := range map[string]string{
		".": "is a path", "-e .": "is a path", "libs/mine": "is a path", "a-1-py3-none-any.whl": "is a path", "-f wheels": "is a path", "a @ ./a": "is a path",
		"a @ file:///croot/a_17/work": "pip list --format=freeze", "-c pins.txt": "put its lines", "-r missing.txt": "there is no file",
	} {
		_, err := requirementsOf(t, "wcs\n"+line)
		assert.ErrorContains(t, err, "r.txt:2: ", line)
		assert.ErrorContains(t, err, want, line)
	}
}

func FuzzRequirements(f *testing.F) {
	f.Add("a==1 \\\n --hash=x # why\n-r base.txt")
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := requirementsOf(t, text); err == nil {
			assert.NoError(t, ivoa.CheckRequirements(got), "a node takes what its client has taken")
		}
	})
}
