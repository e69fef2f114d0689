package api

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
)

func (f *fake) Queue(_ context.Context, caller identity.Caller, filter sessions.QueueFilter) (*ivoa.SiteList[ivoa.SiteQueue], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queueFilter = filter
	job := ivoa.WaitingJob{
		UUID: sessionID.String(), Name: "fit", Summary: "true", User: "alice", Priority: "low", Cores: 1, Memory: 2, GPUs: 1, Position: 3, Start: ivoa.At(noonUTC), Reason: "jobs ahead",
	}
	return &ivoa.SiteList[ivoa.SiteQueue]{
		Sites:    []ivoa.SiteQueue{{Site: "kth", Queued: 3, Jobs: []ivoa.WaitingJob{job}}},
		Messages: []ivoa.Message{ivoa.NewMessage(noonUTC, ivoa.LevelWarn, "urn:x", "{site} is away", "site", "b")},
	}, f.enter(caller)
}

func (f *fake) Shares(_ context.Context, caller identity.Caller, filter sessions.QueueFilter) (*ivoa.SiteList[ivoa.SiteShares], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queueFilter = filter
	account := ivoa.AccountShare{Path: []string{"user:alice"}, Weight: 1, Share: 0.5, Rank: 1, Siblings: 2}
	return &ivoa.SiteList[ivoa.SiteShares]{Sites: []ivoa.SiteShares{{Site: "kth", HalfLife: "P7D", Accounts: []ivoa.AccountShare{account}}}}, f.enter(caller)
}

func TestQueueAndSharesTakeSitesAUserAndALimit(t *testing.T) {
	for _, path := range []string{"/queue", "/shares"} {
		w := newWorld(t)
		assert.Equal(t, http.StatusOK, w.get(path+"?site=a,b&site=c&user=bob&limit=7").StatusCode)
		assert.Equal(t, sessions.QueueFilter{Sites: []identity.NodeName{"a", "b", "c"}, User: "bob", Limit: 7}, w.broker.queueFilter)
		for query, field := range map[string]string{"site=": "site", "limit=0": "limit", "owner=bob": "owner"} {
			assert.Equal(t, field, wantProblem(t, w.get(path+"?"+query), http.StatusBadRequest)["field"], query)
		}
		wantProblem(t, w.do(call{path: path, stranger: true}), http.StatusUnauthorized)
	}
}
