package executor_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// proxy answers some requests in the node's place, until a time.
type proxy struct {
	node    http.Handler
	status  int
	refuses func(*http.Request) bool
	until   time.Time
}

func (p proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if time.Now().Before(p.until) && p.refuses(r) {
		http.Error(w, "<html>the proxy</html>", p.status)
		return
	}
	p.node.ServeHTTP(w, r)
}

func TestAProxysNotFoundStopsNoJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := executortest.NewNode()
		isReport := func(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/history/") }
		courier(t, proxy{node, http.StatusNotFound, isReport, time.Now().Add(5 * time.Second)},
			backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
				if !backoff.Sleep(ctx, 10*time.Second) {
					return executor.Stopped(context.Cause(ctx)), nil
				}
				return despatch.Completion{Outcome: despatch.Completed}, nil
			}))
		node.Enqueue(executortest.Despatch("a", nil))
		assert.Equal(t, despatch.Completed, completed(t, node).Completion.Outcome)
	})
}

func isLarge(r *http.Request) bool { return r.ContentLength > 1<<20 }

func TestPromise26AResultThatAProxyRefusesIsSentWhenItIsMended(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, result := executortest.NewNode(), strings.Repeat("x", 2<<20)
		courier(t, proxy{node, http.StatusRequestEntityTooLarge, isLarge, time.Now().Add(time.Second)},
			backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
				return despatch.Completion{Outcome: despatch.Completed, Files: []despatch.File{written(t, "cube", despatch.RoleOutput, result)}}, nil
			}))
		node.Enqueue(executortest.Despatch("a", nil))
		a := completed(t, node)
		assert.Equal(t, despatch.Completed, a.Completion.Outcome)
		assert.Equal(t, len(result), len(a.Files["output:cube"]))
		assert.Contains(t, fmt.Sprint(a.Updates), "the results wait at the executor: the proxy in front of the node answered 413")
	})
}

func TestACancelledJobDoesNotWaitForAProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := executortest.NewNode()
		a := stopped(t, node, proxy{node, http.StatusRequestEntityTooLarge, isLarge, time.Now().Add(time.Hour)}, despatch.StopCancelled, strings.Repeat("x", 2<<20))
		assert.Regexp(t, "saved could not be sent.*the proxy", a.Completion.Failure.Message)
	})
}
