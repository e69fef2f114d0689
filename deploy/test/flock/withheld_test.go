package flock

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/client"
	"starling/node/config"
)

// clientAt is a user's client of a node. She also has logins at the others.
func (f certified) clientAt(u user, own *node, others ...*node) *client.Client {
	login := func(url string) func(context.Context) (string, error) {
		return func(context.Context) (string, error) { return f.issue(u, url) }
	}
	c, err := client.New(own.config.URL, patience)
	require.NoError(f.t, err)
	f.t.Cleanup(c.Close)
	c.Token = login(c.Base)
	c.LoginAt = func(url string) func(context.Context) (string, error) {
		for _, n := range others {
			if n.config.URL == url {
				return login(url)
			}
		}
		return nil
	}
	return c
}

func TestWithoutProofsAnOperatorUsesHerLoginAtTheDecidingSite(t *testing.T) {
	t.Parallel()
	f := newCertified(t, 2, func(c *config.Config) { c.Auth.Proofs = false })
	a, b, ada, ctx := f.nodes[0], f.nodes[1], inGroups("ada", "ska"), t.Context()
	sites := threeSites{f.flock}
	jobs := []string{string(sites.run(ada, a).Session), string(sites.run(ada, b).Session), string(sites.run(ada, a).Session)}
	sites.order(http.StatusCreated, operator, a, "/allocations", grant("proposal:P-7", "1", "EUR"))
	advice := "`starling login --node " + a.config.URL + "`"

	for _, u := range []user{inGroups("user too", "ska", "operators/a", "operators/b"), inGroups("no user", "operators/a", "operators/b")} {
		filter := client.SessionFilter{Phases: []string{"COMPLETED"}, Limit: 1}
		c := f.clientAt(u, b)
		_, err := c.Session(ctx, jobs[0])
		assert.ErrorContains(t, err, "your role operator doesn't count at a", u.name)
		assert.ErrorContains(t, err, advice, u.name)
		_, err = c.Allocate(ctx, grant("proposal:P-7", "1", "EUR"), "")
		assert.ErrorContains(t, err, advice, u.name)
		list, err := c.Sessions(ctx, filter, true)
		require.NoError(t, err)
		assert.Len(t, list.Sessions, 1, u.name)
		require.Len(t, list.Messages, 1, u.name)
		assert.Contains(t, list.Messages[0].Text, advice, u.name)

		c = f.clientAt(u, b, a)
		_, err = c.Session(ctx, jobs[0])
		assert.NoError(t, err, u.name)
		_, err = c.Allocate(ctx, grant("proposal:P-7", "1", "EUR"), "")
		assert.NoError(t, err, u.name)
		found, err := c.Find(ctx, jobs[2][:18])
		require.NoError(t, err)
		assert.Equal(t, jobs[2], found.ID, u.name)
		list, err = c.Sessions(ctx, filter, true)
		require.NoError(t, err)
		assert.Empty(t, list.Messages, u.name)
		var listed []string
		for _, s := range list.Sessions {
			listed = append(listed, s.UUID())
		}
		assert.Equal(t, []string{jobs[2], jobs[1], jobs[0]}, listed, u.name)
	}
}
