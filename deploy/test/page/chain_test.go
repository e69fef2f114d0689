package page

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

// An array over the results of another has no count of runs while it waits. When it fails, its page leads to the cause.
func TestAFailedChainLeadsToTheFileThatFailed(t *testing.T) {
	gate := submit(t, "--", "sleep", "600")
	images := directory(t, map[string]string{"good.fits": "1", "torn.fits": "2"})
	extract := submit(t, "--name", "extract", "--after-any", gate, "--each", images, "--", "sh", "-c", `test $STARLING_ARRAY_INDEX = 1 || { echo no WCS >&2; exit 3; }`)
	merge := submit(t, "--name", "merge", "--each", "session:"+extract+"/*.cat", "--", "cat", "{file}")
	tab := open(t, sites.Nodes[0].URL+"/#session/"+merge)
	tab.See(t, until(says(".lead", "The runs will be known")))
	assert.Regexp(t, `merge .* 0/\?`, starling(t, "jobs"))

	starling(t, "cancel", gate)
	tab.See(t, until(says(".lead", "No run started")), clickLink(".facts a", "extract"),
		until(says(".failures td", "torn.fits")), until(says(".failures td", "no WCS")), until(`document.querySelector(".runs .failed").title.includes("torn.fits")`))
}

// documents is a node that has a fixed answer for each path.
type documents map[string]string

func (d documents) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if d[r.URL.Path] == "" {
		w.WriteHeader(http.StatusNotFound)
	}
	fmt.Fprint(w, d[r.URL.Path])
}

func TestTheStepsOfAWorkflowAreOnOneTimeline(t *testing.T) {
	step := func(name, phase string, created, started, ended int) string {
		const at = `"2026-01-01T00:%02d:00Z"`
		return fmt.Sprintf(`{"uuid": %[1]q, "name": %[1]q, "partOf": "w", "phase": %q, "created": `+at+`, "started": `+at+`, "ended": `+at+`}`, name, phase, created, started, ended)
	}
	tab := openFake(t, documents{
		"/":               `{"node": "a", "user": "alice"}`,
		"/sessions/w":     `{"meta": {"uuid": "w"}, "phase": "FAILED", "executable": {"kind": "urn:starling:executable:workflow-1.0"}}`,
		"/sessions":       `{"rows": [` + step("image", "FAILED", 2, 5, 10) + "," + step("flag", "COMPLETED", 0, 0, 2) + `]}`,
		"/sessions/image": `{"meta": {"uuid": "image", "messages": [{"level": "ERROR", "message": "out of memory"}]}, "partOf": "w", "phase": "FAILED"}`,
	}, "session/w")
	tab.See(t, texts(".steps a", "flag,image"), until(says(".failures td", "Out of memory")))
	assert.Equal(t, []string{"0%", "0%", "20%", "50%"}, browser.Find[[]string](t, tab, `[...document.querySelectorAll(".steps i")].map(i => i.style.left)`))
	tab.See(t, clickLink(".steps a", "image"), texts(".id code", "image"), clickLink("main a", "← Workflow"), texts(".id code", "w"))
}

func TestASickSiteIsNotShownAsFull(t *testing.T) {
	tab := openFake(t, documents{
		"/": `{"node": "a", "user": "alice"}`,
		"/federation/nodes": "event: nodes\ndata: " +
			`{"nodes": [{"name": "a", "alive": true, "sick": true, "trouble": "a full disk", "capacity": {"cores": 8}, "free": {}}]}` + "\n\n",
	}, "sites")
	tab.See(t, until(says(".lead", "1 sick")), until(says(".sites .bad", "sick")), until(says(".facts dd", "a full disk")))
	assert.NotContains(t, browser.Find[string](t, tab, `document.body.textContent`), "8 of 8")
}

func TestANotebookCanBeOpenedOnlyOnceItAnswers(t *testing.T) {
	var listens atomic.Bool
	node := documents{
		"/": `{"node": "a", "user": "alice"}`,
		"/sessions/n": `{"meta": {"uuid": "n"}, "phase": "RUNNING", "executable": {"kind": "jupyter-notebook"}, "connectors": [
			{"kind": "urn:starling:connector:endpoint-1.0", "status": "AVAILABLE", "location": "http://node/sessions/n/connect/8888/"}]}`,
		"/sessions/n/connect/8888/api": `{}`,
	}
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/connect/") && !listens.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		node.ServeHTTP(w, r)
	}), "session/n")
	tab.See(t, until(says(".lead", "")))
	assert.Equal(t, "Jupyter is starting…\nAdd one hour\nShare", browser.Find[string](t, tab, `document.querySelector(".actions").innerText`))
	listens.Store(true)
	tab.See(t, until(says(".actions button", "Open")))
}
