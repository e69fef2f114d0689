//go:build real

package typed

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/upstream"
)

func TestRealAstropyIsInstalledFromPyPI(t *testing.T) {
	uv := upstream.Directory(t, "uv")
	var sites []*site
	for name, path := range map[string]string{"pip": "/usr/bin:/bin", "uv": "/usr/bin:/bin:" + filepath.Join(uv, "bin")} {
		config := filepath.Join(t.TempDir(), "site.yaml")
		assert.NoError(t, os.WriteFile(config, []byte("executor: {process: {bubblewrap: always, visible: ["+uv+"], environment: {PATH: '"+path+"'}}}"), 0o600))
		s := &site{name: name, flags: []string{"--config", config}}
		t.Cleanup(func() { assert.NoError(t, s.close()) })
		sites = append(sites, s)
	}
	files := map[string]string{
		"requirements.txt": "astropy\n", "wrong.txt": "astropy==0.0.999\n", "away.txt": "--index-url http://127.0.0.1:9/simple\nastropy\n",
		"fit.py": "from astropy import units; print(round((1 * units.pc).to('lyr').value, 2))",
	}
	typedAt(t, sites, []line{
		{typed: `starling run --name a$$ --requirements requirements.txt -- python3 fit.py && starling provenance a$$`, files: files, out: with("3.26\n", `"name": "numpy"`)},
		{typed: `starling run --requirements wrong.txt -- true 2>&1 | grep 'attempt 1 FAILED'`, files: files, out: with("can't be installed", "astropy==0.0.999")},
		{typed: `starling run --no-restart --requirements away.txt -- true`, files: files, status: 1, err: with("doesn't answer (code 603)")},
	})
}
