package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
)

// longCommandBroker has a job with as many arguments as a request may have.
type longCommandBroker struct{ Broker }

func (b longCommandBroker) Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	session, err := b.Broker.Session(ctx, caller, id)
	if err == nil {
		session.Executable = &ivoa.Process{Command: slices.Repeat([]string{"x"}, ivoa.MaxArguments)}
	}
	return session, err
}

func TestAJobAtTheLimitsOfARequestIsReadThroughAnotherNode(t *testing.T) {
	asked, _ := pair(t, func(o *Options) { o.Broker = longCommandBroker{o.Broker} })
	assert.Equal(t, http.StatusOK, asked.do(call{path: on(""), header: map[string]string{"Accept": "application/yaml"}}).StatusCode)
	assert.Equal(t, http.StatusOK, asked.get(on("/cost")).StatusCode)
}

// largeConflictBroker refuses every update of a job that has a long script.
type largeConflictBroker struct{ Broker }

func (largeConflictBroker) Update(context.Context, identity.Caller, identity.UUID, ivoa.Update, string) (*ivoa.Session, error) {
	session := new(ivoa.Session)
	session.Executable = &ivoa.Process{Command: []string{strings.Repeat("x", ivoa.MaxArgumentBytes)}}
	return nil, &problem.Problem{Code: problem.CodeConflict, Detail: "the job has ended", Session: session}
}

func TestAConflictOfALargeJobPassesAnotherNode(t *testing.T) {
	asked, _ := pair(t, func(o *Options) { o.Broker = largeConflictBroker{o.Broker} })
	resp := asked.do(call{method: http.MethodPost, path: on(""), body: `{"kind": "uri:enum-value-update", "path": "/phase", "value": "CANCELLED"}`})
	assert.Equal(t, http.StatusConflict, resp.StatusCode)
}
