package api

import (
	"context"
	"net"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/federation/identity"
	"starling/node/problem"
)

func (f *fake) OpenShell(context.Context, identity.Caller, identity.UUID) (net.Conn, <-chan struct{}, error) {
	return nil, nil, problem.New(problem.CodeConflict, "the job isn't running yet")
}

func (f *fake) JoinShell(context.Context, identity.Caller, identity.UUID, uint64, string) (func(net.Conn), error) {
	return nil, problem.New(problem.CodeGone, "nobody waits")
}

// Promise 8: a shell is for the job's owner, and for no web page, not even one that has her token.
func TestPromise8OnlyTheOwnerGetsAsFarAsTheExecutor(t *testing.T) {
	for how, through := range theScenes {
		t.Run(how, func(t *testing.T) {
			sc := prepareScene(t, through)
			for _, c := range []struct {
				who, job, origin string
				status           int
				says             string
			}{
				{"alice", sc.running, "", http.StatusConflict, "can't open a shell"}, // its executor has registered none
				{"alice", sc.ended, "", http.StatusGone, "has ended"},
				{"alice", sc.running, "https://other.example", http.StatusForbidden, "web pages"},
				{"alice", sc.running, testBase, http.StatusForbidden, "web pages"},
				{"mallory", sc.running, "", http.StatusNotFound, ""},
				{"eve", sc.running, "", http.StatusForbidden, "open a shell"},
				{"drone", sc.running, "", http.StatusForbidden, "executor's token"},
			} {
				header := map[string]string{"Connection": "Upgrade", "Upgrade": "websocket"}
				if c.origin != "" {
					header["Origin"] = c.origin
				}
				resp := sc.as(c.who, operation{method: http.MethodGet}, "/sessions/"+c.job+"/shell", header)
				assert.Equal(t, c.status, resp.StatusCode, "%+v", c)
				assert.Contains(t, plainText(t, resp), c.says, "%+v", c)
			}
		})
	}
}
