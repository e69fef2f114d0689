package page

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestResultsAreDeletedOnThePageUnlessAJobNeedsThem(t *testing.T) {
	tab := open(t, "about:blank")
	status := func(job string) string {
		return evaluate(t, tab, `return (await fetch("/sessions/`+job+`/files/r.txt", {cache: "no-store"})).status`)
	}
	job, array := submit(t, "--", "sh", "-c", "echo r > r.txt"), submit(t, "--array", "1-3", "--", "sh", "-c", "echo r > r.txt")
	starling(t, "wait", job, array)
	reader := submit(t, "--start", "tomorrow 22:00", "--data", "session:"+job, "--", "true")
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+job), press("Delete results"), inDialog("Keep them"), until(`!document.querySelector("dialog")`),
		press("Delete results"), inDialog("Delete"), until(says("#say", reader)))
	assert.NotContains(t, browser.Find[string](t, tab, `document.querySelector("#say").innerText`), "--even-if-needed")
	assert.Equal(t, "200", status(job))

	starling(t, "cancel", reader)
	tab.See(t, press("Delete results"), inDialog("Delete"), until(says("#say", "Deleted the results")), until(says("button", "Provenance")+` && !`+says("button", "Delete results")),
		until(says(".tree", "deleted")))
	assert.Equal(t, "410", status(job))

	tab.See(t, do(`location.hash = "#session/`+array+`"`), until(says("h2", "Runs")), do(`document.querySelector("#say").textContent = ""`),
		press("Delete results"), until(says("dialog", "all its runs")), inDialog("Delete"), until(says("#say", "Deleted the results")))
	for _, run := range []string{"_1", "_2", "_3"} {
		assert.Equal(t, "410", status(array+run))
	}
}
