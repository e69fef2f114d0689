package page

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestApostrophesInDoubleQuotesHideNoVariable(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	for line, want := range map[string]string{`echo "'$HOME'"`: "-- sh -c ", `echo '"$HOME"'`: "-- echo "} {
		tab.See(t, until(`document.querySelector("form textarea")`), fill("textarea", line))
		assert.Contains(t, browser.Find[string](t, tab, `document.querySelector(".same pre").textContent`), want)
	}
}

func TestAVariableBeforeACommandNeedsAShell(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	for line, want := range map[string]string{"OMP_NUM_THREADS=4 wsclean": "-- sh -c ", "DP3 msin=a.ms": "-- DP3 "} {
		tab.See(t, until(`document.querySelector("form textarea")`), fill("textarea", line))
		assert.Contains(t, browser.Find[string](t, tab, `document.querySelector(".same pre").textContent`), want)
	}
}
