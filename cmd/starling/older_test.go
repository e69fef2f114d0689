package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/submit"
)

func TestPromise13AScriptThatAsksForRequeueRunsWhereThatIsUnknown(t *testing.T) {
	script := filepath.Join(t.TempDir(), "job.sh")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\n#SBATCH --requeue\ntrue\n"), 0o644))
	for name, finalised := range map[string]bool{"the node ignores it": true, "the upgrade isn't finalised": false} {
		t.Run(name, func(t *testing.T) {
			n := newFakeNode(t).offering()
			front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case !finalised && r.Header.Get(submit.RequeueHeader) != "":
					problem(w, http.StatusConflict, "--requeue is new in this version. An operator must run: starling nodes finalise")
				case strings.HasPrefix(r.URL.Path, "/uploads"): // it has the script already
					io.WriteString(w, `{"largestBytes": 1000000, "spaceBytes": 1000000}`)
				default:
					n.Config.Handler.ServeHTTP(w, r)
				}
			}))
			defer front.Close()
			for _, command := range [][]string{{"offers", script}, {"run", "--detach", script}} {
				got := starling(t, front.URL, command...)
				assert.Zero(t, got.status, got.err)
				assert.Contains(t, got.err, "won't be requeued")
			}
			assert.Equal(t, ivoa.SessionAccepted, n.sessions[firstID].Phase)
			assert.Equal(t, 1, starling(t, front.URL, "run", "--detach", "--requeue", script).status, "the flag is new")
		})
	}
}
