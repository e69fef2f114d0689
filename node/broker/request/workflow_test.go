package request

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/workflow"
)

// A file that was sent with a workflow is called in its session as it was here.
func TestAttachmentsKeepTheirNames(t *testing.T) {
	sent := "starling://kth/uploads/" + strings.Repeat("a", 64) + "/x"
	for _, location := range []string{sent, sent + "#size=7", "https://example.org/x", "https://example.org/x#size=7"} {
		for _, name := range []string{"sort.cwl", ".settings", "m 31.csv", "a#b", "50%"} {
			renamed := called(ivoa.ParseLocation(location), name)
			require.NoError(t, renamed.OptionsErr())
			own := nameOfItsOwn(renamed)
			if own == "" { // executors call it as its location ends
				f, uploaded := renamed.Upload()
				require.True(t, uploaded)
				own = f.Name
			}
			assert.Equal(t, name, own, location)
			assert.Equal(t, strings.Contains(location, "size=7"), renamed.Bytes() == 7)
		}
	}
}

func TestAWorkflowIsRefusedIfNoSiteRunsItsContainers(t *testing.T) {
	known := Known{Engines: workflow.Known(), MayRunImage: func(image string) bool { return image == "linc" }}
	for image, why := range map[string]string{"linc": "", "casa": `DockerRequirement for "casa", which no site runs`, "": "has no dockerPull"} {
		w := &ivoa.Workflow{Type: "CWL", URL: ivoa.ParseLocation("https://example.org/a.cwl"), Containers: ivoa.ContainersRequired, Images: []string{image}}
		w.Kind = ivoa.KindWorkflow
		parsed, err := Parse(&ivoa.ExecutionRequest{Components: ivoa.Components{Executable: w}}, nil, time.Unix(1e9, 0), config.Default(true).Offers, known)
		require.NoError(t, err)
		if why == "" {
			assert.Empty(t, parsed.Objections)
			continue
		}
		require.Len(t, parsed.Objections, 1)
		assert.Contains(t, parsed.Objections[0].Text, why)
	}
}

func TestAnAttachmentKeepsANameWithAnAmpersand(t *testing.T) {
	renamed := called(ivoa.ParseLocation("https://h/a#size=3"), "R&D.cwl")
	assert.Equal(t, []any{"https://h/a", int64(3), "R&D.cwl"}, []any{renamed.String(), renamed.Bytes(), renamed.Name()})
}
