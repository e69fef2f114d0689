package page

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestCostsKeepCurrenciesApart(t *testing.T) {
	answers := map[string]string{
		"/":        `{"node": "a", "user": "alice"}`,
		"/budgets": `{"budgets": []}`,
		"/charges": `{"charges": [
			{"month": "2026-12", "node": "a", "attempts": 1, "charges": [{"name": "monetary", "amount": "2", "unit": "EUR"}]},
			{"month": "2026-12", "node": "b", "attempts": 2, "charges": [
				{"name": "monetary", "amount": "3", "unit": "EUR"}, {"name": "monetary", "amount": "12345", "unit": "JPY"}]}]}`,
		"/statements": `{
			"totals": [{"resource": "monetary", "unit": "EUR", "held": "1"}, {"resource": "monetary", "unit": "JPY", "held": "70"}],
			"sessions": [
				{"session": "1", "parent": "scan", "lines": [{"resource": "monetary", "unit": "EUR", "charged": "2", "held": "1"}]},
				{"session": "2", "parent": "scan", "lines": [{"resource": "monetary", "unit": "JPY", "charged": "12345", "held": "70"}]},
				{"session": "3", "lines": [{"resource": "monetary", "unit": "EUR", "charged": "3"}]}]}`,
	}
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, answers[r.URL.Path]) }), "costs")
	tab.See(t, until(says("td a", "scan")))
	shown := func(selector string) []string {
		return browser.Find[[]string](t, tab, fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.textContent.trim())`, selector))
	}
	assert.Equal(t, []string{"Charged: 5 EUR + 12,345 JPY in the last twelve months, and 1 EUR + 70 JPY are held for unfinished jobs."}, shown(".lead"))
	const all = "5 EUR + 12,345 JPY 3 attempts"
	assert.Equal(t, []string{all, "3 EUR + 12,345 JPY 2 attempts", "2 EUR 1 attempt", all}, shown(".bars dd"))
	assert.Equal(t, []string{"3 EUR", "", "2 EUR + 12,345 JPY", "1 EUR + 70 JPY"}, shown("td.number"))
}

func TestAManagerSeesTheUseOfEachMember(t *testing.T) {
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		whose := `"node": "a"`
		if r.URL.Query().Get("by") == "user" {
			whose = `"user": "7f3a", "userName": "Ben <b>Okri</b>"`
		}
		fmt.Fprintf(w, `{"node": "a", "user": "pia", "manages": ["P-7"], "rows": [], "budgets": [], "charges": [
			{"month": "2026-12", %s, "attempts": 1, "charges": [{"name": "monetary", "amount": "2", "unit": "EUR"}]}]}`, whose)
	}), "costs")
	tab.See(t, until(says(".lead", "2 EUR")), until(says(".bars dt", "Ben <b>Okri</b>")))
}

func TestSlowCostsOfAnEarlierChoiceAreNotShown(t *testing.T) {
	asked, late := make(chan struct{}, 2), make(chan struct{})
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		amount := map[string]int{"user:alice": 1, "proposal:slow": 2, "proposal:fast": 3}[r.URL.Query().Get("owner")]
		if amount == 2 && r.URL.Path == "/charges" {
			asked <- struct{}{}
			select {
			case <-late:
			case <-r.Context().Done():
			}
		}
		fmt.Fprintf(w, `{"node": "a", "user": "alice", "proposals": ["slow", "fast"], "rows": [], "budgets": [], "charges": [
			{"month": "2026-12", "node": "a", "attempts": 1, "charges": [{"name": "monetary", "amount": "%d", "unit": "EUR"}]}]}`, amount)
	}), "costs")
	const countUnanswered = `{
		const ask = fetch;
		window.unanswered = 0;
		window.fetch = async (...request) => {
			unanswered++;
			try {
				const answer = await ask(...request), content = await answer.json();
				return Object.assign(answer, { json: async () => content });
			} finally {
				setTimeout(() => unanswered--); // once the page has used the answer
			}
		};
	}`
	tab.See(t, until(says(".lead", "1 EUR")), do(countUnanswered), choose("slow"))
	<-asked
	tab.See(t, choose("fast"), until(says(".lead", "3 EUR")))
	close(late)
	tab.See(t, until("unanswered == 0"))
	assert.Contains(t, browser.Find[string](t, tab, `document.querySelector(".lead").textContent`), "3 EUR")
}
