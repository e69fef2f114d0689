package kubernetestest

import (
	"context"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"testing"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"

	"k8s.io/client-go/rest"

	"starling/node/executor/kubernetes/kube"
)

// Namespace is the only one that there is, Claim the name of the first claim, and Address that of
// every pod: nothing listens there.
const (
	Namespace = "starling"
	Claim     = "sessions"
	Address   = "192.0.2.7"
)

// Cluster is the stand-in.
type Cluster struct {
	Traps
	store  *store
	engine *client.Client
	claims sync.Map // the directories that they are, by their names
	server *httptest.Server
	ctx    context.Context
	tasks  sync.WaitGroup
	logs   sync.Map // *journal by the pod's name

	networking sync.Mutex
	networks   []string // of the engine, one for each NetworkPolicy that was used
}

// New makes a cluster, which ends with the test. The directory is what the claim holds.
func New(t testing.TB, claim string) *Cluster {
	t.Helper()
	engine, err := client.New(client.FromEnv)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	c := &Cluster{store: newStore(), engine: engine, ctx: ctx}
	c.AddClaim(Claim, claim)
	c.server = httptest.NewServer(c)
	c.tasks.Go(c.control)
	c.tasks.Go(c.schedule)
	t.Cleanup(func() {
		cancel()
		c.tasks.Wait()
		c.removeNetworks()
		c.server.Close()
		engine.Close()
	})
	return c
}

// AddClaim adds a claim that holds a directory.
func (c *Cluster) AddClaim(name, dir string) { c.claims.Store(name, filepath.Clean(dir)) }

// Access is how clients reach the cluster.
func (c *Cluster) Access() kube.Access {
	return kube.Access{Config: rest.Config{Host: c.server.URL}, Namespace: Namespace}
}
