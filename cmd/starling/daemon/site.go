// Package daemon makes a whole node of a configuration: it opens the stores, takes the
// node's place in its federation, and starts the broker, the built-in executors and
// the server, in the order in which they need each other. `starling serve` runs one;
// tests run many in one process.
package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"starling/api"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/sockets"
	"starling/federation/tracing"
	"starling/node"
	"starling/node/cluster"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/data/blob"
	"starling/node/data/catalogue"
	layout "starling/node/data/shared"
	"starling/node/localusers"
	"starling/node/site"
	"starling/node/store"
	"starling/node/strikes"
)

// What a node keeps in its data directory, beside consensus.StateFile and the
// development issuer's key.
const (
	sessionsFile  = "sessions.db"
	workDir       = "work"       // where the process executor works
	containersDir = "containers" // where the Docker executor does
	filesDir      = "files"      // what executors of other machines send
	userFilesDir  = "user-files" // what users send
	homeDir       = "home"       // their homes
	cacheDir      = "cache"      // data that sessions have read

	// SpoolDir is where executors keep reports that wait for an answer.
	SpoolDir = "spool"
)

// SessionsPath is the file of the session store, with the outbox in it, in a data
// directory.
func SessionsPath(data string) string { return filepath.Join(data, sessionsFile) }

// Drain is how long requests under way may take when the node stops.
const Drain = 10 * time.Second

// Options are what a node is made of.
type Options struct {
	Config  config.Config
	Version string // of the program, for others to see
	Log     *slog.Logger
	// LogLevel is that of Log, for a reload to set; nil: it can't be changed.
	LogLevel *slog.LevelVar
	// Now is the wall clock of the broker, the record, the federation, and of whatever
	// has an end: tokens, certificates. It must have a monotonic reading, as time.Now
	// has, by which this node measures. Built-in executors have the machine's clock, as
	// any executor has its own. nil: time.Now. Tests set it wrong.
	Now func() time.Time
	// Reload reads the configuration again, for what can change while the node runs; nil: it stays
	// as it is.
	Reload func() (config.Config, error)
	// Network, if there is one, stands between this node and the others. Tests break it.
	Network cluster.Network
	Disk    Disk
	// IssuerClient, if there is one, reaches all issuers. Tests have theirs on a network in memory.
	IssuerClient *http.Client
	// NewBackend makes the back ends of the built-in executors; nil: the function of that name.
	NewBackend func(name string, c config.Config, client *despatch.Client, log *slog.Logger) (*Backend, error)
	// Drain is for clients' requests in the place of the constant, for tests on busy machines.
	Drain time.Duration
	// Faults, if there are any, panic in the work for jobs.
	Faults site.Faults

	hadPrefix bool // the store has users of the own key under local:SITE:NAME
}

// A Node is a whole node at work.
type Node struct {
	Options
	shared   *record
	listener *api.Listener
	stops    stack
}

// Run runs a node until ctx ends, or until it can't go on.
func Run(ctx context.Context, o Options) error {
	limitMemory(memlimit.FromCgroup, o.Log) // before the stores are read
	n, err := Open(ctx, o)
	if err != nil {
		return err
	}
	if os.Getenv("GOGC") == "" {
		pacing, stop := context.WithCancel(ctx)
		var pacer sync.WaitGroup
		pacer.Go(func() { paceGC(pacing) })
		defer pacer.Wait()
		defer stop()
	}
	return errors.Join(n.Wait(ctx), n.Close())
}

// Open starts a node. Everything is started in the order in which it is needed, and
// stopped in the reverse order, by Close. The context bounds the start only.
func Open(ctx context.Context, o Options) (_ *Node, err error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.NewBackend == nil {
		o.NewBackend = NewBackend
	}
	o.Network.Host = sockets.OrSystem(o.Network.Host)
	n := &Node{Options: o}
	c, log, stops := o.Config, o.Log, &n.stops
	signals := hangups(o, stops)
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))

	measureData(c.Data, o.Version, metrics)

	// What is wrong with files is said before anything is begun. Then the port is
	// bound, before anything else: who can't have it must not have joined
	// a federation first. Whoever calls early waits.
	public, err := loadPublic(o)
	if err != nil {
		return nil, err
	}
	spans, err := OpenSpans(c.Tracing, Spans{Service: "starling", Instance: c.Name, Version: o.Version, Proxy: c.Outbound.Route(), Log: log, Metrics: metrics, Now: o.Now})
	if err != nil {
		return nil, err
	}
	stops.push(func() error { spans.Close(); return nil })
	socket, err := Bind(ctx, o.Network.Host, c.HTTP)
	if err != nil {
		return nil, unavailable(err, c)
	}
	stops.push(func() error { return closed(socket) })
	sessions, err := openStore(o, metrics, stops)
	if err != nil {
		return nil, err
	}
	n.shared, err = openRecord(ctx, o, sessions, metrics, stops)
	if err != nil {
		return nil, unavailable(err, c)
	}
	if err := sessions.View(func(disk *store.Tx) error {
		names, err := disk.LocalNames()
		o.hadPrefix = names != nil
		return err
	}); err != nil {
		return nil, err
	}
	known, err := openTrust(o, metrics, stops)
	if err != nil {
		return nil, err
	}
	tokens, err := openCredentials(o, known)
	if err != nil {
		return nil, err
	}
	catalogues, err := openCatalogues(o, stops)
	if err != nil {
		return nil, err
	}
	broker, err := startBroker(o, sessions, n.shared, known, tokens, catalogues, spans.Tracer(), metrics, stops)
	if err != nil {
		return nil, err
	}
	known.engine, known.meet = broker.EngineOf, broker.Names.Meet
	again := make(chan os.Signal)
	keys, err := keepKeys(o, public, n.shared, metrics, again, stops)
	if err != nil {
		return nil, err
	}
	reload := &reloading{Options: o, broker: broker, known: known, keys: keys, now: c}
	lostOrders := n.shared.lostOrders(o)
	warnings := func() []string {
		return slices.Concat(keys.reloader.Troubles(), known.troubles(), reload.troubles(), broker.Names.Warnings(), lostOrders())
	}
	server, err := newServer(o, broker, n.shared, warnings, known, spans.Tracer(), metrics)
	if err != nil {
		return nil, err
	}
	reload.server = server
	// The executors come first, so that nobody is told that there are none. They
	// need no port; but they go early too, while it still answers.
	var executors stack
	err = onceSharedIsUsable(ctx, o, broker.Monitor(), &executors, func(ctx context.Context, stops *stack) error {
		return startExecutors(ctx, o, server, spans.Tracer(), stops)
	})
	if err != nil {
		return nil, errors.Join(err, executors.unwind())
	}
	n.shared.answerOthers(broker, server, stops)
	n.listener = api.Serve(socket, server, keys.tls())
	stops.push(func() error {
		patience, cancel := context.WithTimeout(context.Background(), cmp.Or(o.Drain, Drain))
		defer cancel()
		return n.listener.Shutdown(patience)
	})
	stops.push(executors.unwind)
	reload.serve(signals, again, stops)
	serveSnapshots(o, sessions, n.shared, stops)
	stops.push(n.shared.handOver)
	log.Info("the node is ready", "name", c.Name, "url", c.URL, "data", c.Data, "executors", c.Executors, "dev", c.Dev, "federation", n.shared.federation())
	return n, nil
}

// Addr is the address at which the node answers its clients.
func (n *Node) Addr() net.Addr { return n.listener.Addr() }

// Wait returns when ctx ends or the node has left its federation, or with the error
// for which it can't go on.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		n.Log.Info("the node is stopping")
		return nil
	case <-n.shared.left():
		return nil
	case <-n.shared.log.Failed():
		return fmt.Errorf("the record of history and accounts: %w", wayOut(n.Config, n.shared.log.Err()))
	case err := <-n.listener.Done():
		return fmt.Errorf("serve %s: %w", n.Config.HTTP, err)
	}
}

// Close stops the node and waits for it. A second Close does nothing.
func (n *Node) Close() error { return n.stops.unwind() }

// openStore opens the session store, which locks the data directory.
func openStore(o Options, metrics prometheus.Registerer, stops *stack) (*store.Store, error) {
	if err := os.MkdirAll(o.Config.Data, 0o700); err != nil {
		return nil, fmt.Errorf("make the data directory: %w", err)
	}
	commits := prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "starling_store_commit_seconds", Help: "How long commits of the session store take, fsync included.",
		Buckets: prometheus.ExponentialBuckets(0.0002, 2, 14),
	})
	writes := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "starling_store_writes_total", Help: "Writes committed to the session store; many share a commit.",
	})
	failures := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "starling_store_failures_total", Help: "Commits of the session store that failed.",
	})
	metrics.MustRegister(commits, writes, failures)
	s, err := store.Open(store.Options{
		Path: SessionsPath(o.Config.Data), Now: o.Now, Commit: o.Disk.Commit,
		Committed: func(n int, took time.Duration, err error) {
			if err != nil {
				failures.Inc()
				return
			}
			commits.Observe(took.Seconds())
			writes.Add(float64(n))
		},
	})
	if err != nil {
		return nil, err
	}
	stops.push(s.Close)
	return s, nil
}

// startBroker starts the broker.
func startBroker(o Options, sessions *store.Store, shared *record, known *trust, tokens *credentials.Keeper, catalogues *catalogue.Finder, tracer *tracing.Tracer, metrics prometheus.Registerer, stops *stack) (*node.Broker, error) {
	c := o.Config
	terms, err := termsOf(c)
	if err != nil {
		return nil, err
	}
	data, err := filepath.Abs(c.Data)
	if err != nil {
		return nil, err
	}
	areas := []string{filepath.Join(data, workDir), filepath.Join(data, containersDir)}
	batchAreas := map[string]string{}
	for name, system := range batchSystems() {
		dir, err := system.jobsDir(name, c)
		if err != nil {
			return nil, err
		}
		areas, batchAreas[name] = append(areas, dir), dir
	}
	common, err := openShared(c, o.Disk)
	if err != nil {
		return nil, err
	}
	home, formerHome := filepath.Join(data, homeDir), ""
	if common.Directory != "" {
		home, formerHome = filepath.Join(common.Directory, layout.Homes), home
	}
	if common.Directory != "" && common.owner == nil {
		areas = append([]string{filepath.Join(common.Directory, layout.Jobs)}, areas...)
	}
	sent, err := blob.Open(blob.Options{
		Dir: filepath.Join(c.Data, filesDir), Space: int64(c.Uploads.Space), Reserve: config.DiskReserve(c.Data),
		Free: o.Disk.freeIn(c.Data),
	})
	if err != nil {
		return nil, err
	}
	measureUploads(sent, metrics)
	own, err := openUserFiles(c, o.Disk, metrics)
	if err != nil {
		return nil, err
	}
	kept, err := openCache(c, metrics, stops)
	if err != nil {
		return nil, err
	}
	workflows, err := openWorkflows(c)
	if err != nil {
		return nil, err
	}
	notebooks, err := openNotebooks(c)
	if err != nil {
		return nil, err
	}
	brokers, err := newBrokers(o)
	if err != nil {
		return nil, err
	}
	relay, err := openRelay(o)
	if err != nil {
		return nil, err
	}
	grantKey, err := credentials.Derive(c.Data, "store grants")
	if err != nil {
		return nil, err
	}
	peerKeeper, err := openPeerKeeper(o, shared.cluster, known)
	if err != nil {
		return nil, err
	}
	if own == nil {
		home = ""
	}
	struck, err := strikes.Open(filepath.Join(data, strikes.FileName), o.Version)
	if err != nil {
		o.Log.Warn("earlier panics are forgotten", "error", err)
	}
	broker, err := node.New(context.Background(), site.Options{
		Name: identity.NodeName(c.Name), URL: c.URL,
		Capacity: terms.Capacity,
		BuiltIn:  append([]string{}, c.Executors...),
		Offers:   c.Offers, Sessions: c.Sessions, Site: c.Site, StorageElements: c.StorageElements, Transfers: c.TransferSite(), Costs: terms.Costs, Policy: terms.Policy, Areas: areas, Shared: common.Shared, Owner: common.owner, Monitor: common.monitor, Connect: c.Connect,
		Network: networkOf(o, shared, known), Brokers: brokers, Delegated: delegatedBy(c, known), PeerKeeper: peerKeeper, OwnKey: known.now.Load().ownKey, Placement: c.Placement, Scheduling: c.Scheduling,
		Uploads: sent, UploadRetention: c.Uploads.Retention, Credentials: tokens, Cache: kept, Catalogues: catalogues, Workflows: workflows, Notebooks: notebooks, UserFiles: own, UserFileLimits: c.UserFiles,
		Results: c.Results, Rucio: rucioTargets(o), Outbound: c.Outbound.Apply(outbound.Options{AllowPrivate: c.Dev, Now: o.Now}),
		Home: home, FormerHome: formerHome, HomeQuotas: c.Shared, Stores: guardInPlace(c.Stores, data), GrantKey: grantKey, Software: openSoftware(o, tokens, stops), RunRetention: c.Executor.Process.OutputRetention,
		Data: data, BatchAreas: batchAreas, BatchMonitors: batchMonitors(c, batchAreas), FreeSpace: o.Disk.freeForJobs,
		Archive: archiveOf(c, data, shared), Relay: relay, Mail: c.Mail, Strikes: struck, LocalUsers: localusers.New(c.LocalUsers, o.Log), Faults: o.Faults,
		Store: sessions, Outbox: shared.outbox, Record: shared.log, Logger: o.Log, Tracer: tracer, Metrics: metrics, Now: site.SteadyClock(o.Now),
	})
	if err != nil {
		return nil, err
	}
	stops.push(func() error { broker.Close(); return nil })
	return broker, nil
}

// newServer makes the HTTP server of a broker.
func newServer(o Options, broker *node.Broker, shared *record, warnings func() []string, known *trust, tracer *tracing.Tracer, metrics *prometheus.Registry) (*api.Server, error) {
	c := o.Config
	proxies, err := networks(c.Proxies)
	if err != nil {
		return nil, err
	}
	limits := ivoa.DefaultLimits()
	limits.Bytes, limits.Entries, limits.Depth = int(c.Limits.Body), c.Limits.List, c.Limits.Depth
	options := api.Options{
		Broker: api.BrokerOf(broker), Authenticator: known, Issuers: known.now.Load().issuers, Engines: broker.Dispatch.Engines, Stores: broker.Stores,
		BaseURL: c.URL, Node: identity.NodeName(c.Name), Version: o.Version, Dev: c.Dev, TrustedProxies: proxies,
		PagesURL: c.Connect.URL, TrustPages: c.Connect.TrustPages, Portals: c.CORS.AsSent(),
		Limits: api.Limits{
			Body: limits, Page: c.Limits.Page, Rates: c.Limits.Rates,
			Sockets: c.Limits.Sockets, SocketsPerAddress: c.Limits.SocketsPerAddress,
		},
		Logger: o.Log, Tracer: tracer, Registerer: metrics, Gatherer: metrics, Now: o.Now,
		Warnings: warnings, Runs: broker.Sessions,
	}
	if shared.cluster != nil {
		options.Federation, options.Mapping, options.Locate = shared.cluster, known, broker.Locate
		known.members, options.Alternates = shared.cluster.Members, known.alternates
		options.RequestKeeper = broker.RequestKeeper
		options.Peers, options.Authorizer = otherNodes(c, shared.cluster, known)
	}
	return api.New(options)
}

// networks reads addresses and networks; an address is a network of one.
func networks(texts []string) ([]netip.Prefix, error) {
	var list []netip.Prefix
	for _, text := range texts {
		if !strings.Contains(text, "/") {
			address, err := netip.ParseAddr(text)
			if err != nil {
				return nil, fmt.Errorf("proxies: %w", err)
			}
			list = append(list, netip.PrefixFrom(address, address.BitLen()))
			continue
		}
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, fmt.Errorf("proxies: %w", err)
		}
		list = append(list, network)
	}
	return list, nil
}
