package api

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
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
