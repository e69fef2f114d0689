package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBudgetsBeginWithTheAnswerAndCutNoOwner(t *testing.T) {
	n := newLedgerNode(t, map[string]string{"GET /budgets?limited=true": `{"answer": "Enough is left.", "budgets": [
		{"owner": "proposal:the-deep-field-survey-of-the-southern-sky", "period": "2026B", "resource": "monetary", "unit": "EUR", "limit": "hard",
		 "allocated": "50", "charged": "0.007312", "held": "2.510001", "entrusted": "6.295", "left": "41.187687"}]}`})
	assert.Equal(t, strings.Join([]string{
		"Enough is left.", "",
		"the-deep-field-survey-of-the-southern-sky",
		"PERIOD  GRANTED  UNIT     USED  %  HELD  LEFT",
		"2026B        50  EUR   0.00731  0  2.51  47.5", "",
	}, "\n"), starling(t, n.URL, "budgets").out)
	assert.Equal(t, "OWNER PERIOD BUDGET LIMIT ALLOCATED CHARGED HELD NODES LEFT "+
		"proposal:the-deep-field-survey-of-the-southern-sky 2026B monetary (EUR) hard 50 0.007312 2.510001 6.295 41.187687",
		strings.Join(strings.Fields(inPipe(t, n.URL, "budgets")), " "), "scripts get the released columns, with all digits")
}

func TestAProposalsBudgetsShowEachMemberAndWhereToGoOn(t *testing.T) {
	const in = `"period": "2026B", "resource": "core-seconds", "unit": "s", "entrusted": "0"`
	const grant = `{"owner": "proposal:P-7", ` + in + `, "limit": "hard", "allocated": "36000", "charged": "10800", "held": "3600", "left": "21600"}`
	const limited = `{"owner": "member:P-7/7f3a", "ownerName": "Ben Ng", ` + in + `, "limit": "hard", "allocated": "18000", "charged": "3600", "held": "3600", "left": "10800"},
		{"owner": "member:P-7/tom", "unseen": true, ` + in + `, "limit": "hard", "allocated": "3600", "charged": "0", "held": "0", "left": "3600"}`
	n := newLedgerNode(t, map[string]string{
		"GET /budgets?limited=true&owner=proposal%3AP-7": `{"answer": "Enough is left.", "budgets": [` + grant + `], "members": [` + limited + `]}`,
		"GET /budgets?limit=1000&owner=proposal%3AP-7": `{"budgets": [` + grant + `], "members": [` + limited + `,
			{"owner": "member:P-7/c41d", "ownerName": "Ann Lee", ` + in + `, "allocated": "0", "charged": "7200", "held": "0"},
			{"owner": "member:P-7/c41d", "period": "2026B", "resource": "energy", "unit": "kWh", "allocated": "0", "charged": "1", "held": "0", "entrusted": "0"}]}`,
	})
	got := starling(t, n.URL, "budgets", "--proposal", "P-7")
	assert.Equal(t, `Enough is left.

OWNER  PERIOD  GRANTED  UNIT        USED   %  HELD  LEFT
P-7    2026B        10  core-hours     3  30     1     6

MEMBER          PERIOD  UNIT        USED  HELD  LIMIT
Ann Lee (c41d)  2026B   core-hours     2     0   none
Ben Ng (7f3a)   2026B   core-hours     1     1      5
tom             2026B   core-hours     0     0      1
   waits for a first job under this id

By site:   starling budgets --proposal P-7 --by site
By month:  starling charges --proposal P-7 --by user
Jobs:      starling jobs --proposal P-7
`, got.out, got.err)
	assert.NotContains(t, inPipe(t, n.URL, "budgets", "--proposal", "P-7"), "c41d", "scripts get the released rows")
}

func TestANameIsFoundAmongTheMembersThatAnOlderNodeLists(t *testing.T) {
	var ordered string
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case r.URL.Query().Has("member"):
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"status": 400, "field": "member", "detail": "no such parameter"}`)
		case r.Method == http.MethodPost:
			ordered = string(body)
			fmt.Fprint(w, `{"budget": `+strings.Replace(budgetJSON, "proposal:P-7", "member:P-7/x", 1)+`}`)
		default:
			fmt.Fprint(w, `{"budgets": [`+budgetJSON+`], "members": [
				{"owner": "member:P-7/ben", "allocated": "1", "charged": "0", "held": "0"},
				{"owner": "member:P-7/7f3a", "ownerName": "Ben Ng", "charged": "1", "held": "0"}]}`)
		}
	}))
	defer older.Close()
	for typed, id := range map[string]string{"ben": "7f3a", "tom": "tom"} {
		got := starling(t, older.URL, "limit", typed, "1", "--proposal", "P-7", "--period", "2026B")
		assert.Contains(t, ordered, `"member:P-7/`+id+`"`, got.err)
		assert.Equal(t, typed == id, strings.Contains(got.out, "waits for a first job"), got.out)
	}
}

func TestAProposalWithoutAGrantShowsItsUse(t *testing.T) {
	const used = `"period": "2026B", "resource": "core-seconds", "unit": "s", "charged": "7200", "held": "0"}`
	n := newLedgerNode(t, map[string]string{
		"GET /budgets?limited=true&owner=proposal%3AP-7": `{"answer": "No allocation was found.", "budgets": []}`,
		"GET /budgets?limit=1000&owner=proposal%3AP-7":   `{"budgets": [{"owner": "proposal:P-7", ` + used + `], "members": [{"owner": "member:P-7/ann", ` + used + `]}`,
	})
	got := starling(t, n.URL, "budgets", "--proposal", "P-7")
	assert.Regexp(t, `P-7 2026B core-hours 2 0 MEMBER .* ann 2026B core-hours 2 0 none By month`, strings.Join(strings.Fields(got.out), " "))
}

func TestBudgetsFitATerminalWhateverTheOwnersLength(t *testing.T) {
	for length := range 30 {
		n := newLedgerNode(t, map[string]string{"GET /budgets?limited=true": `{"budgets": [{"owner": "proposal:P` + strings.Repeat("7", length) + `", "period": "2026B",
			"end": "2027-02-01T00:00:00Z", "resource": "core-seconds", "unit": "s", "limit": "hard", "allocated": "7200000", "charged": "3600", "held": "0", "left": "7196400"}]}`})
		for line := range strings.Lines(starling(t, n.URL, "budgets").out) {
			assert.LessOrEqual(t, len(line), 80+len("\n"), line)
		}
	}
}
