package simulation

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/api/auth"
	"starling/api/despatch"
	"starling/cmd/starling/daemon"
	"starling/consensus"
	"starling/consensus/entries"
	"starling/consensus/statedb"
	"starling/federation/identity"
	"starling/federation/sockets/memnet"
	"starling/node/cluster"
	"starling/node/config"
	"starling/node/data/transfer"
	"starling/node/executor"
)

// A site has two executors of machineCores each: the node's own, and one on another machine.
const (
	builtIn      = "process"
	worker       = "worker"
	machineCores = 2
)

// site is a node with its executors. Only the test's own goroutine starts and stops it.
type site struct {
	f            *federation
	name         string
	addr         netip.Addr
	config       config.Config
	node, worker *process // nil while it is down
	stopping     sync.WaitGroup
	issuer       atomic.Pointer[auth.Issuer]
	lastStart    atomic.Pointer[time.Time]
	// registers changes what the worker registers when it next starts. May be nil.
	registers    func(*despatch.Registration)
	wrapsBackend func(*machine) executor.Backend // of its worker; may be nil
	alsoLogs     slog.Handler                    // gets the lines of its next node; may be nil
	forwarder    consensus.Forwarder             // calls the logs of other nodes in its name
	faults

	installations atomic.Int64 // of requirements
}

// process is one run of a node or of an executor.
type process struct {
	name   string
	host   *memnet.Host
	killed atomic.Bool
	exited atomic.Bool            // by a panic in a transaction
	back   atomic.Pointer[func()] // see bug.onExit
	stop   func()
}

func newSite(f *federation, i int, edits []func(*config.Config)) *site {
	address := func(i int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, byte(i + 1), 1}) }
	s := &site{f: f, name: string(rune('a' + i)), addr: address(i), config: config.Default(true)}
	c, host := &s.config, s.addr.String()
	c.Name, c.Data = s.name, filepath.Join(f.dir, s.name, "data")
	c.HTTP, c.Federation.Gossip, c.Federation.Raft = host+":7733", host+":7734", host+":7735"
	c.URL = "http://" + c.HTTP
	c.Capacity = config.Capacity{Cores: machineCores, Memory: 16, Storage: 100}
	c.Sessions.Takeover = takeover
	c.Federation.Bootstrap = i == 0
	if i > 0 {
		c.Federation.Join = []string{f.sites[0].config.Federation.Gossip}
	}
	for _, edit := range edits {
		edit(c)
	}
	s.name = c.Name
	return s
}

// start starts what is down of the site. A node without a log needs a majority of the others.
func (s *site) start() {
	s.lastStart.Store(new(time.Now()))
	s.f.t.Helper()
	s.awaitStopped()
	if s.node == nil {
		s.startNode()
	}
	if s.worker == nil {
		s.startWorker()
	}
}

// quietTiming spares the log's idle messages, which take a third of the processor time on a LAN. A federation that sets
// its heartbeat, or is far apart, keeps the timing of its configuration.
func quietTiming(f config.Federation) consensus.Timing {
	if f.Network != "lan" || f.Heartbeat != 0 {
		return consensus.Timing{}
	}
	const slower = 4 // a witness's probe of two heartbeats still ends before its caller gives up
	quiet := consensus.LAN()
	for _, timer := range []*time.Duration{&quiet.Heartbeat, &quiet.Election, &quiet.Lease, &quiet.Commit} {
		*timer *= slower
	}
	return quiet
}

// withLANTiming is for tests that depend on how soon a leader is replaced, or a follower hears of a commit.
func withLANTiming(c *config.Config) { c.Federation.Heartbeat = consensus.LAN().Heartbeat }

func (s *site) logger(p *process) *slog.Logger {
	if s.alsoLogs == nil {
		return s.f.logger(p)
	}
	return slog.New(slog.NewMultiHandler(s.f.logger(p).Handler(), s.alsoLogs))
}

func (s *site) openNode(settings config.Config, p *process, backend **machine) (*daemon.Node, error) {
	return daemon.Open(context.Background(), daemon.Options{
		Config: settings, Version: "test", Log: s.logger(p), Now: s.now, Disk: failAfterExit(s.disk(), &p.exited), Faults: panics{s, p},
		IssuerClient: &http.Client{Transport: pausable{s, p, &http.Transport{DialContext: p.host.DialContext}}, Timeout: 10 * time.Second},
		Network: cluster.Network{Host: p.host, Timing: quietTiming(settings.Federation), Forward: func(next consensus.Forwarder) consensus.Forwarder {
			s.forwarder = next
			return lateOutbox{s, next}
		}},
		NewBackend: func(_ string, c config.Config, client *despatch.Client, _ *slog.Logger) (*daemon.Backend, error) {
			client.HTTP.Transport = pausable{s, p, client.HTTP.Transport}
			*backend = newMachine(s, p, builtIn, filepath.Join(c.Data, "work"), client)
			registration := (*backend).registration(s.addr)
			registration.Kinds = append(registration.Kinds, despatch.KindKeptStorage)
			return &daemon.Backend{Works: *backend, Registration: registration}, nil
		},
	})
}

func (s *site) startNode() {
	s.f.t.Helper()
	s.f.note("%s starts", s.name)
	p := &process{name: s.name, host: s.f.network.Host(s.addr)}
	var backend *machine
	node, err := s.openNode(s.config, p, &backend)
	if err != nil && p.exited.Load() {
		p.stop, s.node = func() {}, p
		return
	}
	require.NoError(s.f.t, err, "start %s", s.name)
	p.stop = func() {
		_ = node.Close() // it has been killed, and may complain of that
		backend.close()
	}
	s.node = p
	issuer, err := auth.LoadIssuer(s.config.Data)
	require.NoError(s.f.t, err)
	s.issuer.Store(issuer)

	s.config.Federation.Bootstrap, s.config.Federation.Join = false, nil
	for _, other := range s.f.others(s) {
		s.config.Federation.Join = append(s.config.Federation.Join, other.config.Federation.Gossip)
	}
}

// foundWithLog begins a federation as an older release would have.
func (s *site) foundWithLog(version int) {
	s.startNode()
	s.kill()
	s.awaitStopped()
	db, err := bbolt.Open(filepath.Join(s.config.Data, statedb.FileName), 0o600, nil)
	require.NoError(s.f.t, err)
	defer db.Close()
	require.NoError(s.f.t, db.Update(func(tx *bbolt.Tx) error {
		return tx.Bucket(statedb.MetaBucket).Put(statedb.VersionKey, entries.Sequence(version).Bytes())
	}))
}

func (s *site) workerDir() string { return filepath.Join(filepath.Dir(s.config.Data), worker) }

func (s *site) startWorker() {
	p := &process{name: s.name + "/" + worker, host: s.f.network.Host(s.addr.Next())}
	client := &despatch.Client{
		Base: s.config.URL, Token: s.token(user{User: worker, Roles: []identity.Role{identity.RoleExecutor}}),
		HTTP: &http.Client{Transport: transfer.Over(&http.Transport{
			DialContext: p.host.DialContext, MaxIdleConnsPerHost: 16,
			ResponseHeaderTimeout: 2 * time.Minute, // as a proxy in front of the node may have
		})},
	}
	backend := newMachine(s, p, worker, filepath.Join(s.workerDir(), "work"), client)
	registration := backend.registration(s.addr.Next())
	if s.registers != nil {
		s.registers(&registration)
	}
	var wrapped executor.Backend = backend
	if s.wrapsBackend != nil {
		wrapped = s.wrapsBackend(backend)
	}
	e, err := executor.New(executor.Options{
		Client: client, Registration: registration, Backend: wrapped,
		Spool: filepath.Join(s.workerDir(), "spool"), SendFiles: true, ReadMarker: s.readMarker, Logger: s.f.logger(p),
	})
	require.NoError(s.f.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := e.Run(ctx); err != nil && !p.killed.Load() {
			s.f.t.Errorf("executor %s has ended: %v", p.name, err)
		}
	})
	p.stop = func() {
		cancel()
		running.Wait()
		backend.close()
	}
	s.worker = p
}

// reregister restarts the worker with another registration, and waits for the node to have that.
func (s *site) reregister(edit func(*despatch.Registration)) {
	s.registers = edit
	s.stopWorker()
	s.start()
	s.f.settle()
}

func (s *site) stopWorker() { s.abandon(s.worker); s.worker = nil }

func (s *site) abandonNode() { s.abandon(s.node); s.node = nil }

// abandon disconnects a process at once. Goroutines can't be killed, so it then shuts down unseen.
func (s *site) abandon(p *process) {
	if p != nil {
		p.killed.Store(true)
		p.host.Kill()
		s.stopping.Go(p.stop)
	}
}

// remains is where the data directory is kept as it was when the node was killed.
func (s *site) remains() string { return s.config.Data + ".killed" }

// awaitStopped waits for abandoned processes, and undoes what a killed node has written since.
func (s *site) awaitStopped() {
	s.stopping.Wait()
	if _, err := os.Stat(s.remains()); err == nil {
		require.NoError(s.f.t, os.RemoveAll(s.config.Data))
		require.NoError(s.f.t, os.Rename(s.remains(), s.config.Data))
	}
}
