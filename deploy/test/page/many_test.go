package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/page"
	"starling/deploy/test/browser"
)

// many is a node that knows a hundred sites, of which one changes when a beat comes, and a thousand
// sessions.
type many struct {
	page *page.Page
	beat chan int
}

const (
	manySites    = 100
	manySessions = 1000
)

func (m many) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if m.page.Serves(r) {
		m.page.ServeHTTP(w, r)
		return
	}
	switch r.URL.Path {
	case "/":
		fmt.Fprint(w, `{"service": "x", "node": "site 0", "user": "alice", "roles": ["user"], "links": {}}`)
	case "/sessions":
		rows := make([]any, manySessions)
		for i := range rows {
			rows[i] = map[string]any{"uuid": fmt.Sprint("s", i), "name": fmt.Sprint("light curve ", i), "phase": "RUNNING", "summary": fmt.Sprint("python3 fit.py ", i)}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"rows": rows})
	case "/history":
		// s999 reports on its program. The last reports of the others were on copying their inputs.
		minute := map[bool]int{true: 3, false: 1}[r.FormValue("session") == "s999"]
		fmt.Fprintf(w, `{"history": [{"progress": {"time": "2026-01-01T00:0%d:00Z", "fraction": 0.999}}]}`, minute)
	case "/federation/nodes":
		all := make([]any, manySites)
		for i := range all {
			all[i] = site(i, 0)
		}
		event(w, "nodes", map[string]any{"nodes": all})
		for {
			select {
			case n := <-m.beat:
				event(w, "node", site(n%manySites, n))
			case <-r.Context().Done():
				return
			}
		}
	default:
		fmt.Fprintf(w, `{"meta": {"uuid": %q}, "phase": "RUNNING", "started": "2026-01-01T00:02:00Z", "compute": {"cores": {"min": 2}}}`, path.Base(r.URL.Path))
	}
}

func event(w http.ResponseWriter, kind string, data any) {
	w.Header().Set("Content-Type", "text/event-stream")
	text, _ := json.Marshal(data)
	fmt.Fprintf(w, "event: %s\ndata: %s\n\n", kind, text)
	_ = http.NewResponseController(w).Flush()
}

func site(i, running int) any {
	profile := make([]any, 40)
	for at := range profile {
		profile[at] = map[string]any{"afterSeconds": 1800 * at, "free": map[string]int{"cores": (7*at + i) % 64, "memory": (5*at + i) % 256}}
	}
	return map[string]any{
		"name": fmt.Sprint("site ", i), "url": "", "alive": true, "ageSeconds": 0.5, "running": running, "queue": 1, "profile": profile,
		"capacity": map[string]int{"cores": 64, "memory": 256}, "free": map[string]int{"cores": i % 65, "memory": i},
	}
}

// A page of which a part got lost on the way, as on a phone in a train, is loaded again.
func TestAPageIsLoadedAgainOfWhichAPartGotLost(t *testing.T) {
	m, lost := many{page.New(nil), nil}, atomic.Int32{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/page/words.js" && lost.Add(1) < 4 {
			panic(http.ErrAbortHandler)
		}
		m.ServeHTTP(w, r)
	}))
	defer server.Close()
	tab := open(t, server.URL+"/#sites")
	defer tab.See(t, browser.Go("about:blank"))
	tab.See(t, until(says(".sites tr", "site 7")))
	assert.Greater(t, lost.Load(), int32(3))
}

func TestAViewThatLoadsLateDoesNotReplaceTheNextOne(t *testing.T) {
	m, release := many{page.New(nil), nil}, make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/page/costs.js" {
			select {
			case <-release:
			case <-r.Context().Done():
			}
		}
		m.ServeHTTP(w, r)
	}))
	defer server.Close()
	tab := open(t, server.URL+"/#sites")
	defer tab.See(t, browser.Go("about:blank"))
	tab.See(t, until(says("h1", "Sites")), do(`location.hash = "#costs"`), until(`document.title.startsWith("Costs")`),
		do(`location.hash = "#work"`), until(says("h1", "My jobs")))
	close(release)
	tab.See(t, do(`void import("/page/costs.js").then(() => setTimeout(() => window.loaded = true))`), until(`window.loaded`))
	assert.Equal(t, "My jobs", browser.Find[string](t, tab, `document.querySelector("h1").textContent`))
}

func TestOnlyJobsOnTheScreenAreReadWhole(t *testing.T) {
	server := httptest.NewServer(many{page.New(nil), nil})
	defer server.Close()
	tab := open(t, server.URL+"/#work")
	tab.See(t, until(says(".work tr:first-child", "99\u00a0%")), do(`scrollTo(0, document.body.scrollHeight)`), until(says(".work tr:last-child", "cores")))
	assert.Zero(t, fetched(t, tab, "/sessions/s955"), "it is in the middle of the table")
	assert.Equal(t, 1, browser.Find[int](t, tab, `document.querySelectorAll(".work .gauge").length`))
}

func TestJobsAreFoundBehindTheRunsOfALargeArray(t *testing.T) {
	tab := openFake(t, documents{
		"/":         `{"node": "a", "user": "alice"}`,
		"/sessions": `{"rows": [], "next": "/second"}`,
		"/second":   `{"rows": [], "next": "/third"}`,
		"/third":    `{"rows": [{"uuid": "s", "name": "survey", "phase": "RUNNING", "created": "2026-01-01T00:00:00Z"}]}`,
	}, "work")
	tab.See(t, texts(".work a", "survey"))
}

// most is how long a redraw may keep the page busy. It is the time of its thread, which other programs
// on the machine don't lengthen.
const most = 100 * time.Millisecond

func TestAThousandSessionsAndAHundredSitesDontStutter(t *testing.T) {
	m := many{page.New(nil), make(chan int)}
	server := httptest.NewServer(m)
	defer server.Close()
	tab := open(t, server.URL+"/#sites")
	defer tab.See(t, browser.Go("about:blank")) // or the server would wait for its stream
	tab.See(t, until(fmt.Sprintf(`document.querySelectorAll(".sites tbody tr").length == %d`, manySites)))
	busy := tab.Busy(t)
	const times = 20
	for n := 1; n <= times; n++ {
		m.beat <- n
		tab.See(t, until(says(".sites tr", fmt.Sprintf("%d running", n))))
	}
	took := (tab.Busy(t) - busy) / times
	t.Logf("%s for a site that has changed", took)
	assert.Less(t, took, most)
	// Site 0 has no core free, and site 64 all of them.
	const filled = `[0, 64].map(i => document.querySelectorAll(".sites tbody tr")[i].querySelector(".bar i").style.width)`
	assert.Equal(t, []string{"100%", "0%"}, browser.Find[[]string](t, tab, filled))

	tab.See(t, do(`location.hash = "#work"`), until(fmt.Sprintf(`document.querySelectorAll(".work tbody tr").length == 100 && %s`, says(".lead", "1,000 jobs"))))
	busy = tab.Busy(t)
	for n := range times {
		find := strings.Repeat("9", n%3)
		tab.See(t, fill("[type=search]", find), until(fmt.Sprintf(`document.querySelector(".work").clientHeight > 0 && [...document.querySelectorAll(".work tbody tr")].every(e => e.textContent.includes(%q))`, find)))
	}
	took = (tab.Busy(t) - busy) / times
	t.Logf("%s to find sessions", took)
	assert.Less(t, took, most)
}
