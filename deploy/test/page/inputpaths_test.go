package page

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestAFailureSaysWhereAPickedInputIs(t *testing.T) {
	open(t, "about:blank")
	starling(t, "cp", "-r", directory(t, map[string]string{"stars (1).csv": "s", "obs.ms/table": "t"})+"/.", "home@a:astray/")
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, press("Pick inputs…"), press("astray"), labelled("Pick stars (1).csv"), inDialog("Use these"), until(says(".files", "/input/stars")),
		fill("[name=command]", "cat 'stars (1).csv'"), press("Show me where and when"), press("Accept"),
		until(says(".head", "The job has stars (1).csv at /input/stars (1).csv")))
	typed := submit(t, "--data", "home@a:astray/obs.ms", "--", "cat", "obs.ms/table")
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+typed), until(says(".head", "The job has obs.ms at /input/obs.ms")))
	for _, output := range []string{"cat: /input/obs.ms/x: No such file", "cat: old-obs.ms: No such file", "read obs.ms"} {
		assert.Empty(t, evaluate(t, tab, `return (await import("/page/inputpaths.js")).adviceOnInputs("`+typed+`", "`+output+`")`), output)
	}
}
