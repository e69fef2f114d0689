package page

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestAJobIsSharedAndUnsharedOnThePage(t *testing.T) {
	tab := open(t, "about:blank")
	array, private := submit(t, "--proposal", "friends", "--array", "1-2", "--", "true"), submit(t, "--", "true")
	starling(t, "wait", array)
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+array), press("Share"), until(says("dialog", "All members of friends")))
	tab.See(t, inDialog("Share"), until(says(".facts", "Shared with")))
	assert.Contains(t, starling(t, "jobs", array+"_2", "-o", "json"), `"sharedWith": "friends"`)
	tab.See(t, press("Unshare"), until(says("#say", "The job is private")), until(`!`+says(".facts", "Shared with")))
	assert.NotContains(t, starling(t, "jobs", array+"_2", "-o", "json"), "sharedWith")
	tab.See(t, do(`location.hash = "#session/`+private+`"`), until(says(".id", private)), press("Share"), until(says("#say", "No proposal pays for this job")))
}
