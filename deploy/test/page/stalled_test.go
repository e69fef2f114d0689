package page

import (
	"fmt"
	"net/http"
	"testing"

	"starling/deploy/test/browser"
)

func TestAStalledArraySaysWhy(t *testing.T) {
	const (
		id    = "019a0000-0001-8000-8000-000000000001"
		known = `"uuid": "` + id + `", "name": "scan", "created": "2026-03-02T12:00:00Z"`
		runs  = `"runs": 4, "completed": 1, "failed": 0, "running": 0`
	)
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/sessions/"+id+"/explanation":
			fmt.Fprint(w, `{"phase": "RUNNING", "answer": "The array is stalled, since its grant is stopped."}`)
		case r.URL.Path == "/sessions/"+id:
			fmt.Fprint(w, `{"meta": {`+known+`}, "phase": "RUNNING", "array": {`+runs+`, "stalled": "funds"}}`)
		case r.URL.Path == "/sessions" && !r.URL.Query().Has("partOf"):
			fmt.Fprint(w, `{"rows": [{`+known+`, "phase": "RUNNING", "array": {`+runs+`}}]}`)
		default:
			fmt.Fprint(w, `{"node": "a", "user": "sam", "roles": ["user"], "rows": [], "budgets": []}`)
		}
	}), "home")
	tab.See(t, until(says(".jobs p", "its grant is stopped")))
	tab.See(t, browser.Go(browser.Find[string](t, tab, `document.querySelector(".jobs a").href`)), until(says(".lead", "its grant is stopped")))
}
