package workflows

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Neither the client nor the node reads a workflow at a URL, so its engine has to notice.
func TestAWorkflowAtAURLFailsBeforeItsFirstStepIfAnImageIsMissing(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "bwrap")
	web := httptest.NewServer(http.FileServer(http.Dir("testdata/images")))
	defer web.Close()
	for engine, why := range map[string]string{
		"cwltool":     `requires the image "lofar/pipeline".*--engine cwltool-tes`,
		"cwltool-tes": `a step in the image "nowhere/imager" would be refused`,
	} {
		run := types(t, t.TempDir(), "starling cwl-runner --engine "+engine+" "+web.URL+"/pipeline.cwl", "STARLING_NODE="+started(t)[1].URL)
		assert.Equal(t, 33, ends(t, run), run.Said())
		assert.Regexp(t, "FAILED: .*"+why, run.Said())
		assert.NotContains(t, run.Said(), "[step calibrate]")
	}
}
