package notify

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/store"
)

func TestAMailAboutAHomeNamesNoJob(t *testing.T) {
	m := mailOf(&store.Notification{Event: store.HomeExpiring, Site: "uksrc", Reason: "first\nsecond"}, "https://uksrc")
	assert.Equal(t, "[Starling] Unused files expire at uksrc", m.Subject)
	assert.Contains(t, m.Body, "Warning: first.\n\nWarning: second.\n")
	assert.NotContains(t, m.Body, "starling jobs")
}
