package workflows

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// inDriver runs Python beside the driver's modules, without a node, and returns its output.
func inDriver(t *testing.T, code string) string {
	const prelude = "import os, sys\nsys.modules['requests'] = sys\n"
	c := exec.Command("python3", "-c", prelude+code)
	c.Dir = t.TempDir()
	require.NoError(t, os.CopyFS(c.Dir, os.DirFS("../../../node/workflow/driver")))
	said, err := c.CombinedOutput()
	require.NoError(t, err, "%s", said)
	return string(said)
}

func TestPromise14ParametersJoinTheConfigurationFileThatCounts(t *testing.T) {
	assert.Equal(t, "--configfile p c\n--configfile=x --configfile p c --snakefile S all\n", inDriver(t, `
from run_snakemake import configured
open("p", "w").close()
print(*configured(["--configfile", "c"], "p"))
print(*configured(["--snakefile", "S", "--configfile=x", "--configfile=c", "all"], "p")[2:])`))
}

func TestADirectoryThatIsALinkAtItsSiteIsFetched(t *testing.T) {
	assert.Equal(t, "fetched\nNone True\n", inDriver(t, `
from placeholders import Placeholders
left, url = Placeholders(None, "index"), "starling://a/sessions/" + "0" * 36 + "/out/real/"
left.fetch = lambda paths: print("fetched")
files = [dict(path=f"/out/{name}/big", url=url + "big", size_bytes=1) for name in ("link", "real")]
left.add_outputs(files, ["/out"], lambda path: os.getcwd() + path)
print(left.url("out/link"), left.url("out/real") == url)`))
}

func TestPromise14ANotebookWhoseDownloadBreaksIsNotOpened(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "100")
		_, _ = w.Write([]byte("{"))
	}))
	defer server.Close()
	configure, err := os.ReadFile("../../../node/notebook/configure.py")
	require.NoError(t, err)
	function := regexp.MustCompile(`(?s)def notebook.*?\n\n\n`).FindString(string(configure)) // the rest needs Jupyter
	program := "import http.client, os, sys, urllib.request\n" + function + "notebook(sys.argv[1])"
	c := exec.Command("python3", "-c", program, server.URL+"/fit.ipynb?signature=secret")
	c.Dir = t.TempDir()
	said, _ := c.CombinedOutput()
	assert.Contains(t, string(said), "99 bytes are missing")
	assert.NotContains(t, string(said), "secret")
	assert.NoFileExists(t, c.Dir+"/fit.ipynb")
}
