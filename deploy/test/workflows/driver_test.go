package workflows

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestADriverWaitsForABusyNodeLongerThanForAnAbsentOne(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python3")
	// Each look at the clock finds it a minute later, so twenty refusals outlast an outage.
	const script = `
import itertools, sys, types
import service
service.time = types.SimpleNamespace(monotonic=itertools.count(step=60).__next__, sleep=lambda seconds: None)
print(service.Service(sys.argv[1], "token").create({}))`
	for status, want := range map[int]string{http.StatusTooManyRequests: "accepted\n", http.StatusServiceUnavailable: "Refused"} {
		var requests atomic.Int32
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) <= 20 {
				w.WriteHeader(status)
			}
			w.Write([]byte(`{"id": "accepted"}`))
		}))
		driver := exec.CommandContext(t.Context(), "/usr/bin/python3", "-B", "-c", script, node.URL)
		driver.Dir = "../../../node/workflow/driver"
		output, _ := driver.CombinedOutput()
		node.Close()
		assert.Contains(t, string(output), want)
	}
}
