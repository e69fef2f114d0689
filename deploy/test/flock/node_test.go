package flock

import (
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/cmd/starling/daemon"
	"starling/federation/sockets"
	"starling/federation/sockets/memnet"
	"starling/node/cluster"
	"starling/node/config"
)

// node is a whole node, and where it is while it is down.
type node struct {
	t       testing.TB
	name    string
	addr    netip.Addr
	host    sockets.Host // of the present life
	flock   *flock
	config  config.Config
	dir     string // above the data directories of its lives
	lives   int
	running *daemon.Node
	corpses sync.WaitGroup

	mu     sync.Mutex
	issuer *auth.Issuer
	tokens map[string]string // by user
}

func newNode(f *flock, i int, dir, join string) *node {
	name := string(rune('a' + i))
	c := config.Default(true)
	c.Name, c.Executors = name, []string{"simulator"}
	c.Capacity = config.Capacity{Cores: 8, Memory: 16, Storage: 100}
	f.freeAddresses(f.t, addrOf(i), &c.HTTP, &c.Federation.Gossip, &c.Federation.Raft)
	c.URL = "http://" + c.HTTP
	// As many nodes as one process has are slow, and not dead: all are to answer.
	c.Federation.Heartbeat, c.Placement.Deadline = 2*time.Second, patience
	c.Federation.Bootstrap = join == ""
	if join != "" {
		c.Federation.Join = []string{join}
	}
	n := &node{t: f.t, name: name, addr: addrOf(i), flock: f, config: c, dir: dir, tokens: map[string]string{}}
	n.config.Data = n.data()
	return n
}

// data is the data directory of the present life.
func (n *node) data() string { return filepath.Join(n.dir, n.name, strconv.Itoa(n.lives)) }

// start starts the node, and returns once it takes work.
func (n *node) start() error {
	n.host = n.flock.host(n.addr)
	network := cluster.Network{Host: n.host, Answer: n.flock.intercept(n.name)}
	log := slog.New(slog.NewTextHandler(n.flock.log, &slog.HandlerOptions{Level: slog.LevelWarn})).With("node", n.name)
	running, err := daemon.Open(context.Background(), daemon.Options{Config: n.config, Version: "test", Log: log, Network: network, Drain: time.Minute})
	if err != nil {
		return err
	}
	n.running = running
	n.mu.Lock()
	defer n.mu.Unlock()
	n.issuer, err = auth.LoadIssuer(n.config.Data)
	return err
}

// up starts the node.
func (n *node) up() {
	n.t.Helper()
	require.NoError(n.t, n.start())
}

// down stops the node as an operator would.
func (n *node) down() {
	n.t.Helper()
	if n.running != nil {
		assert.NoError(n.t, n.running.Close(), n.name)
		n.running = nil
	}
}

// kill ends the node as kill -9 would: from one instant on nothing comes from it and
// nothing reaches it, and all that is left of it is its files. They are another life's
// from then on; the corpse is buried while others go on.
func (n *node) kill() {
	n.t.Helper()
	if n.running == nil {
		return
	}
	corpse := n.running
	n.running = nil
	n.host.(*memnet.Host).Kill()
	old := n.data()
	n.lives++
	remains(n.t, old, n.data())
	n.config.Data = n.data()
	n.corpses.Go(func() { _ = corpse.Close() }) // whatever it says
}

// end ends the node for good.
func (n *node) end() {
	n.down()
	n.corpses.Wait()
}

// alive reports whether the node is up.
func (n *node) alive() bool { return n.running != nil }
