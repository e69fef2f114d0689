package page

import (
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

const (
	inCoreSeconds = `"period": "2026B", "resource": "core-seconds", "unit": "s", "held": "0", "entrusted": "0",
		"start": "2026-08-01T00:00:00Z", "end": "2126-02-01T00:00:00Z", "limit": "hard"`
	teamsGrant = `{"owner": "proposal:P-7", "allocated": "36000", "charged": "10800", "left": "25200", ` + inCoreSeconds + `}`
)

// teamsNode answers for Pia, who manages P-7. It asks other first, which reports whether it has answered.
func teamsNode(other func(http.ResponseWriter, *http.Request) bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !other(w, r) {
			fmt.Fprint(w, `{"node": "a", "user": "pia", "manages": ["P-7"], "rows": [], "budgets": [`+teamsGrant+`], "charges": []}`)
		}
	})
}

// savedBytes presses a button, and returns the file that it saves, with its byte order mark.
func savedBytes(t *testing.T, tab browser.Tab, button string) string {
	tab.See(t, do(toBlob), press(button), until(says("#say", "Downloaded")),
		do(`void saved().then(blob => blob.arrayBuffer()).then(all => { window.file = new TextDecoder("utf-8", { ignoreBOM: true }).decode(all) })`),
		until(`window.file`))
	return browser.Find[string](t, tab, `file`)
}

func TestThePageLimitsAMemberByName(t *testing.T) {
	orders := make(chan string, 2)
	tab := openFake(t, teamsNode(func(w http.ResponseWriter, r *http.Request) bool {
		switch typed := r.URL.Query().Get("member"); {
		case typed == "ng":
			fmt.Fprint(w, `{"budgets": [], "member": {"id": "7f3a", "name": "Ben Ng"}}`)
		case typed != "":
			fmt.Fprintf(w, `{"budgets": [], "member": {"id": %q, "unseen": true}}`, typed)
		case r.Method == http.MethodPost:
			order, _ := io.ReadAll(r.Body)
			orders <- string(order)
			fmt.Fprint(w, `{}`)
		case r.URL.Path == "/budgets" && len(orders) == 2:
			fmt.Fprint(w, `{"members": [{"owner": "member:P-7/tom", "unseen": true, "allocated": "3600", "charged": "0", "left": "3600", `+inCoreSeconds+`}]}`)
		default:
			return false
		}
		return true
	}), "costs")
	limit := func(member string) browser.Action {
		return browser.Both(press("Limit another member"), browser.Both(until(`document.querySelector("dialog[open] input")`),
			browser.Both(fill("dialog [inputmode=decimal]", "1"), answer(member, "Set limit"))))
	}
	tab.See(t, limit("ng"), until(says("#say", "The limit of Ben Ng is 1 core-hours")),
		limit("tom"), until(says("#say", "The limit of tom waits for a first job")), until(says("td", "waits for a first job under this ID")))
	assert.Contains(t, <-orders, `"member:P-7/7f3a"`)
	assert.Contains(t, <-orders, `"member:P-7/tom"`)
}

func TestThePageShowsWhatIsArchivedOrUnknownAndDownloadsAllOfATeamsJobs(t *testing.T) {
	tab := openFake(t, teamsNode(func(w http.ResponseWriter, r *http.Request) bool {
		switch query := r.URL.Query(); {
		case r.URL.Path == "/charges" && query.Get("period") == "2026B" && !query.Has("since"):
			fmt.Fprint(w, `{"charges": [], "archived": [{"period": "2026B", "charges": [{"name": "core-seconds", "amount": "10800", "unit": "s"}]}]}`)
		case r.URL.Path == "/sessions":
			fmt.Fprint(w, `{"rows": [], "messages": [{"message": "b is unreachable"}]}`)
		case r.URL.Path != "/statements" || r.Header.Get("Accept") != "text/csv":
			return false
		case query.Has("cursor"):
			fmt.Fprint(w, "session,Müller\r\n")
		default:
			w.Header().Set("Link", `</statements?cursor=2>; rel="next"`)
			fmt.Fprintf(w, "%s,%s\r\n", query.Get("owner"), query.Get("period"))
		}
		return true
	}), "costs")
	tab.See(t, texts(".bars dt", "Archived,Archived,Archived"), until(says(".bars dd", "3 core-hours")), until(says(".card", "None at the sites that have answered")))
	assert.Equal(t, "\ufeffproposal:P-7,2026B\r\nsession,Müller\r\n", savedBytes(t, tab, "Download all jobs as CSV"))
}

func TestTheCommitteesTableHasLabelsAndStates(t *testing.T) {
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"node": "a", "user": "sam", "roles": ["accountant"], "charges": [], "closed": ["2025B"], "budgets": [
			{"owner": "proposal:P-1", "state": "withdrawn", "allocated": "3600", "charged": "3600", "left": "0", `+inCoreSeconds+`},
			{"owner": "proposal:P-2", "ownerName": "Deep <b>field</b>", "investigator": "Ann Lee", "state": "stopped",
			 "allocated": "36000", "charged": "3600", "left": "32400", `+inCoreSeconds+`}]}`)
	}), "costs")
	tab.See(t, texts(".allocations td a", "P-2,P-1"), until(says(".allocations td", "Deep <b>field</b>")), until(says(".allocations td", "Investigator: Ann Lee")),
		until(says(".gauge", "stopped")), until(`[...document.querySelectorAll(".gauge")].at(-1).innerText == "withdrawn"`),
		until(says(".warns", "lack the archived jobs of 2025B")))
}
