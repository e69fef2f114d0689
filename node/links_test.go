package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// connecting is a world with a session of alice's that has a connector.
func connecting(t *testing.T) (*world, identity.UUID, *despatch.Despatch) {
	w := newWorld(t)
	w.withOrigins("172.18.0.0/16")
	s, d := w.running()
	require.NoError(t, w.open(d, notebook))
	other := notebook
	other.Name = "other"
	require.NoError(t, w.open(d, other))
	return w, id(t, s), d
}

// grantFor follows a new link of alice's.
func (w *world) grantFor(s identity.UUID) string {
	w.t.Helper()
	secret, _, err := w.Sessions.Link(context.Background(), alice, s, "notebook")
	require.NoError(w.t, err)
	grant, err := w.Sessions.Enter(context.Background(), s, "notebook", secret)
	require.NoError(w.t, err)
	return grant
}

func TestOnlyTheOwnerConnects(t *testing.T) {
	w, s, _ := connecting(t)
	ctx := context.Background()
	target, err := w.Sessions.Connect(ctx, alice, s, "notebook")
	require.NoError(t, err)
	assert.Equal(t, "172.18.0.2:8888", target.To.String())
	assert.Equal(t, "http", target.Scheme)
	assert.Equal(t, "/", target.Path)
	for caller, code := range map[*identity.Caller]problem.Code{&bob: problem.CodeNotFound, &operator: problem.CodeForbidden, &auditor: problem.CodeForbidden, &robot: problem.CodeNotFound, {}: problem.CodeNotFound} {
		_, err := w.Sessions.Connect(ctx, *caller, s, "notebook")
		assert.Equal(t, code, codeOf(err), caller.User)
		_, _, err = w.Sessions.Link(ctx, *caller, s, "notebook")
		assert.Equal(t, code, codeOf(err), caller.User)
	}
	_, err = w.Sessions.Connect(ctx, alice, s, "nothing")
	assert.ErrorContains(t, err, "it has notebook, other")
}

// Who looks at a notebook doesn't see the session's messages.
func TestWhoIsConnectedHearsThatTheTimeIsNearlyUp(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.withOrigins("172.18.0.0/16")
		s := w.accepted(alice, request(1, lasting("PT20M")))
		d, began := w.takeWork(), time.Now()
		_, err := w.report(d, despatch.ActionStarted, "run")
		require.NoError(t, err)
		require.NoError(t, w.open(d, notebook))
		ends := func() time.Time {
			target, err := w.Sessions.Connect(context.Background(), alice, id(t, s), "notebook")
			require.NoError(t, err)
			return target.Ends
		}
		w.works(d, began, 17*time.Minute)
		assert.Zero(t, ends())
		w.works(d, began, 19*time.Minute)
		assert.WithinDuration(t, began.Add(20*time.Minute), ends(), time.Second)
	})
}

func TestALinkWorksOnceWithinAMinuteAndForItsConnector(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, _ := connecting(t)
		ctx := context.Background()
		secret, expires, err := w.Sessions.Link(ctx, alice, s, "notebook")
		require.NoError(t, err)
		assert.Len(t, secret, 43, "256 bits")
		assert.Equal(t, time.Minute, expires.Sub(w.site.Now().Time()))
		_, err = w.Sessions.Enter(ctx, s, "other", secret)
		assert.Equal(t, problem.CodeGone, codeOf(err))
		_, err = w.Sessions.Enter(ctx, identity.UUID{}, "notebook", secret)
		assert.Equal(t, problem.CodeGone, codeOf(err))
		_, err = w.Sessions.Enter(ctx, s, "notebook", secret)
		require.NoError(t, err)
		_, err = w.Sessions.Enter(ctx, s, "notebook", secret)
		assert.Equal(t, problem.CodeGone, codeOf(err), "a second time")
		secret, _, err = w.Sessions.Link(ctx, alice, s, "notebook")
		require.NoError(t, err)
		time.Sleep(time.Minute)
		_, err = w.Sessions.Enter(ctx, s, "notebook", secret)
		assert.Equal(t, problem.CodeGone, codeOf(err), "too late")
		defer w.hold()()
		assert.Zero(t, w.Sessions.Links(w.tx), "what has expired is forgotten")
	})
}

func TestLinksAndGrantsOfASessionAreBounded(t *testing.T) {
	w, s, _ := connecting(t)
	ctx := context.Background()
	first, _, err := w.Sessions.Link(ctx, alice, s, "notebook")
	require.NoError(t, err)
	for range sessions.MaxLinks {
		_, _, err = w.Sessions.Link(ctx, alice, s, "notebook")
		require.NoError(t, err)
	}
	_, err = w.Sessions.Enter(ctx, s, "notebook", first)
	assert.Equal(t, problem.CodeGone, codeOf(err), "the oldest falls out")
	oldest := w.grantFor(s)
	for range sessions.MaxGrants {
		w.grantFor(s)
	}
	_, err = w.Sessions.ConnectGranted(ctx, oldest, s, "notebook")
	assert.Equal(t, problem.CodeForbidden, codeOf(err))
}

func TestAGrantLastsAsLongAsItsSession(t *testing.T) {
	w, s, d := connecting(t)
	ctx := context.Background()
	grant := w.grantFor(s)
	w.crash()
	target, err := w.Sessions.ConnectGranted(ctx, grant, s, "notebook")
	require.NoError(t, err, "the node was restarted, the session goes on")
	assert.Equal(t, "alice", target.User)
	for _, wrong := range []struct {
		grant, name string
		session     identity.UUID
	}{{grant, "other", s}, {grant, "notebook", w.executor}, {"", "notebook", s}, {sessions.HashOf(grant), "notebook", s}} {
		_, err := w.Sessions.ConnectGranted(ctx, wrong.grant, wrong.session, wrong.name)
		assert.Equal(t, problem.CodeForbidden, codeOf(err), "%+v", wrong)
	}
	_, err = w.complete(d, completion(d, despatch.Completed))
	require.NoError(t, err)
	<-target.Done
	_, err = w.Sessions.ConnectGranted(ctx, grant, s, "notebook")
	assert.Equal(t, problem.CodeGone, codeOf(err))
	_, err = w.Sessions.Connect(ctx, alice, s, "notebook")
	assert.Equal(t, problem.CodeGone, codeOf(err))
}

func TestAConnectorClosesWithItsExecutorsOrigins(t *testing.T) {
	w, s, _ := connecting(t)
	w.withOrigins("10.0.0.0/8")
	_, err := w.Sessions.Connect(context.Background(), alice, s, "notebook")
	assert.Equal(t, problem.CodeForbidden, codeOf(err))
}
