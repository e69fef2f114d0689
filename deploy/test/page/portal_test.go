package page

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

func startPortal(t *testing.T) string {
	portal := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<!doctype html><title>Portal</title>") }))
	t.Cleanup(portal.Close)
	return portal.URL
}

// evaluate runs the body of an async function in a page, and returns its result or its error.
func evaluate(t *testing.T, tab browser.Tab, body string) string {
	t.Helper()
	tab.See(t, do(`delete window.outcome; void (async () => {`+body+`})().then(String, String).then(text => { window.outcome = text })`), until(`"outcome" in window`))
	return browser.Find[string](t, tab, `outcome`)
}

func TestOnlyAListedPortalCallsTheAPI(t *testing.T) {
	listed, stranger := startPortal(t), startPortal(t)
	o := startObservatory(t, "--set", "cors.origins="+strings.ToUpper(listed)+"/")
	setUp := fmt.Sprintf(`const node = %q, token = %q, headers = { Authorization: "Bearer " + token };`, o.Nodes[0].URL, o.token("ana"))
	const writeAndRead = `await fetch(node + "/home/note?node=b", { method: "PUT", headers, body: location.origin });
		const read = await fetch(node + "/home/note?node=b", { headers });
		return [await read.text(), read.headers.get("Content-Disposition")];`
	tab := open(t, listed)
	assert.Regexp(t, "^"+regexp.QuoteMeta(listed)+",.*note", evaluate(t, tab, setUp+writeAndRead), "through the proxy to another node")
	assert.Equal(t, "401", evaluate(t, tab, setUp+`return (await fetch(node + "/sessions")).status`))
	assert.Contains(t, evaluate(t, tab, setUp+`return fetch(node + "/sessions", { headers, credentials: "include" })`), "Failed to fetch")

	job := evaluate(t, tab, setUp+regexp.MustCompile("(?s)```js\n(.*?)```").FindStringSubmatch(manualPage(t))[1]+"return job.meta.uuid")
	assert.Equal(t, "hello", o.shell("ana", "starling wait "+job+" >&2; starling logs "+job))
	assert.Contains(t, evaluate(t, tab, setUp+`return fetch(node + "/sessions/`+job+`/connect/notebook/", { headers })`), "Failed to fetch")

	assert.Contains(t, evaluate(t, open(t, stranger), setUp+writeAndRead), "Failed to fetch")
	assert.Equal(t, listed, o.shell("ana", "starling cp home@b:note -"))
}

func manualPage(t *testing.T) string {
	text, err := os.ReadFile("../../../docs/use/http.md")
	require.NoError(t, err)
	return string(text)
}

func TestPromise27TheManualGoesFromUploadToDownloadWithCurl(t *testing.T) {
	o := startObservatory(t)
	script := "printf 'M31,3.4\\nM51,1.2\\nM33,5.7\\n' >sources.csv\n"
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(manualPage(t), -1) {
		script += block[1]
	}
	assert.Contains(t, o.shell("ana", script), "COMPLETED")
	assert.Equal(t, "M31,3.4\nM33,5.7\nM51,1.2", o.shell("ana", "cat sorted.csv"))
}
