package examples

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// An executor in a page of Python, written from the protocol's documentation
// alone, does all that an executor does: that page is how long the protocol is.
func TestAnExecutorInAPageOfPython(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("there is no python3, in which the example is written; make verify installs it")
	}
	for claim, test := range map[string]func(*testing.T, *node){
		"TakesExposures":             takesExposures,
		"StopsWhenItIsTold":          stopsWhenItIsTold,
		"OutlivesItsNode":            outlivesItsNode,
		"BeginsAgainWhenItWasKilled": beginsAgainWhenItWasKilled,
		"GoesOnWithANewToken":        goesOnWithANewToken,
	} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			test(t, newNode(t))
		})
	}
}

func takesExposures(t *testing.T, n *node) {
	n.startTelescope()
	session := n.accept(threeExposures(t))
	h := n.ending(session)
	assert.Equal(t, "COMPLETED", h.Phase)
	assert.Equal(t, "telescope", h.ExecutorName)
	require.Len(t, h.Exposures, 3)
	assert.Equal(t, "E3", h.Exposures[2].ID)
	assert.Equal(t, "3.fits", h.Exposures[2].Files[0].Name)
	assert.Len(t, h.Exposures[2].Files[0].SHA256, 64)
	assert.Contains(t, h.used(), "telescope-time")
	var image struct{ Target string }
	n.get("/sessions/"+session+"/files/3.fits", &image)
	assert.NotEmpty(t, image.Target, "its files can be read")
	n.eventually("the next execution is booked", func() bool {
		var s struct {
			Phase   string
			Repeats struct{ Completed, Most int }
		}
		n.get("/sessions/"+session, &s)
		return s.Phase == "WAITING" && s.Repeats.Completed == 1 && s.Repeats.Most == 3
	})
}

func stopsWhenItIsTold(t *testing.T, n *node) {
	n.startTelescope()
	session := n.accept(longExposure)
	n.attempt(session, func(h history) bool { return h.Phase == "RUNNING" })
	n.update(session, "CANCELLED")
	h := n.ending(session)
	assert.Equal(t, "ABANDONED", h.Phase)
	assert.Equal(t, "CANCELLED", h.Failure.Message)
}

// Promise 3: one record of one execution, though reports are sent again and again
// while the node is down.
func outlivesItsNode(t *testing.T, n *node) {
	n.startTelescope()
	session := n.accept(threeExposures(t))
	n.attempt(session, func(h history) bool { return len(h.Exposures) > 0 })
	n.stop()
	n.start()
	h := n.ending(session)
	assert.Equal(t, "COMPLETED", h.Phase)
	assert.Len(t, h.Exposures, 3)
	assert.Equal(t, 1, h.Attempt)
}

// Work that an executor lost when it died is despatched again as soon as it is
// back: it registers and holds nothing.
func beginsAgainWhenItWasKilled(t *testing.T, n *node) {
	kill := n.startTelescope()
	session := n.accept(longExposure)
	n.attempt(session, func(h history) bool { return h.Phase == "RUNNING" })
	kill()
	n.startTelescope()
	n.attempt(session, func(h history) bool { return h.Attempt == 2 && h.Phase == "RUNNING" })
}

// A token that has expired costs no work: what was refused is sent again with the next.
func goesOnWithANewToken(t *testing.T, n *node) {
	n.startTelescope()
	token, err := os.ReadFile(n.token)
	require.NoError(t, err)
	session := n.accept(threeExposures(t))
	n.attempt(session, func(h history) bool { return h.Phase == "RUNNING" })
	require.NoError(t, os.WriteFile(n.token, []byte("expired"), 0o600))
	n.eventually("the node has refused a report", func() bool { return strings.Contains(n.said(), "Unauthorized") })
	require.NoError(t, os.WriteFile(n.token, token, 0o600))
	h := n.ending(session)
	assert.Equal(t, "COMPLETED", h.Phase)
	assert.Equal(t, 1, h.Attempt)
}

func threeExposures(t *testing.T) string {
	text, err := os.ReadFile("telescope.yaml")
	require.NoError(t, err)
	return string(text)
}

// longExposure is a request that nobody waits for.
const longExposure = `executable:
  kind: urn:starling:executable:sequence-1.0
  actions: [{target: M31, seconds: 3600}]
schedule: {requested: {duration: PT2H}}
`
