package srcnet

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue/internal/service"
)

// Whatever the service answers, files have names that can be paths, and jobs don't end twice.
func FuzzAnswers(f *testing.F) {
	f.Add(`[{"identifier":"RAL","associated_storage_area_id":"0f6c","is_dataset":true,"replicas":["davs://x.example.org:1094/ska/testing/ab/cd/obs1.fits","root://x//y","https://h/.."]}]`, `{"state":"READY"}`)
	f.Add(`[{"is_dataset":false,"replicas":["davs://x/a"]},{"replicas":null}]`, `{"status":"MOVING","info":"7/3"}`)
	f.Add(`[]`, `{"status":"FAILED","error_message":"\u001b[31m","info":{"a":1}}`)
	c := New(Options{})
	asked := service.DID{Scope: "testing", Name: "obs1"}
	f.Fuzz(func(t *testing.T, located, going string) {
		var places []place
		if json.Unmarshal([]byte(located), &places) == nil {
			files, err := c.sort(asked, places)
			for _, f := range files {
				require.NoError(t, err)
				assert.True(t, f.Usable(), "%q", f.DID)
			}
			assert.Equal(t, err == nil, len(files) > 0)
		}
		var s state
		if json.Unmarshal([]byte(going), &s) == nil {
			p := s.progress()
			assert.False(t, p.Done && p.Failed)
			assert.True(t, p.Part >= 0 && p.Part <= 1, "%v", p.Part)
		}
		reason([]byte(going))
		if j, err := parseJob(going); err == nil {
			again, err := parseJob(j.String())
			require.NoError(t, err)
			assert.Equal(t, j, again)
		}
	})
}
