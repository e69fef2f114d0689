package page

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestThePagePassesOnTheWarningsOfABudget(t *testing.T) {
	s := startLoneSite(t)
	s.exits(0, "allocate", "proposal:late", "50", "--reason", "TAC", "--last-day", time.Now().UTC().AddDate(0, 0, 3).Format(time.DateOnly))
	tab, warns := s.tab, until(says("#budget", "The allocation of late in EUR ends on"))
	token := s.exits(0, "token", "--user", "mia", "--proposal", "late", "--data", s.Data)
	tab.See(t, browser.Go(s.URL+"/#run"), until(says("h1", "Run a job")))
	evaluate(t, tab, `(await import("/page/api.js")).use("`+token+`")`)
	ask(t, tab, "late", "true")
	tab.See(t, warns)
	submitForm(t, tab, "Accept")
	tab.See(t, press("Close"), until(`document.querySelector("#budget").hidden`), press("Run again"), press("repeat it as it is"), inDialog("Run"),
		until(`!document.querySelector("#budget").hidden`), warns)

	evaluate(t, tab, `(await import("/page/budgetwarnings.js")).showBudgetWarnings({headers: new Headers({"Starling-Budget-Warnings": `+
		`encodeURIComponent(JSON.stringify({more: true, warnings: [
			"P-7 has used 900 of 1,000 EUR (90 %), until 31 Jul", "the allocation of Müller in EUR ends on 9 Jan"]}))})}); return ""`)
	assert.Equal(t, []string{"P-7 has used 900 of 1,000 EUR (90 %), until 31 Jul.", "The allocation of Müller in EUR ends on 9 Jan.",
		"More allocations are nearly used up, or end soon."}, browser.Find[[]string](t, tab, `[...document.querySelectorAll("#budget .warns")].map(e => e.innerText)`))
}
