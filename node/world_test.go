package node

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"go.uber.org/goleak"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus"
	"starling/consensus/consensustest"
	"starling/consensus/outbox"
	"starling/consensus/statedb"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	alice    = identity.Caller{User: "alice", Roles: []identity.Role{identity.RoleUser}}
	bob      = identity.Caller{User: "bob", Roles: []identity.Role{identity.RoleUser}}
	operator = identity.Caller{User: "oscar", Roles: []identity.Role{identity.RoleUser, identity.RoleOperator}}
	auditor  = identity.Caller{User: "eve", Roles: []identity.Role{identity.RoleAuditor}}
	builtIn  = identity.Caller{User: "node", Roles: []identity.Role{identity.RoleBuiltIn}}
	robot    = identity.Caller{User: "robot", Roles: []identity.Role{identity.RoleExecutor}}
	thief    = identity.Caller{User: "thief", Roles: []identity.Role{identity.RoleExecutor}}
)

// world is a broker with its disk, which can crash and come back.
type world struct {
	*Broker
	reached  atomic.Pointer[Broker] // the same for other nodes, who may ask while it stops; nil: it is down
	t        testing.TB
	dir      string
	options  site.Options
	log      *consensus.Local
	diskFull *atomic.Bool
	executor identity.UUID
	keys     int
	alone    bool  // nobody leads the log
	stuck    error // why the log doesn't get on
	// isStopped leaves Broker as it is, since the handlers of other nodes may still read it.
	isStopped bool
	// startTakes is how long the first reading of the record takes, as it does with a long queue.
	startTakes time.Duration
	version    int // of the log's commands; 0: the newest
	// hasThreeMembers says that its log lists a, b and c.
	hasThreeMembers bool
	// checkpoints says that its executor saves and restores them.
	checkpoints bool
	// tx outlives its decision, so that tests can look at what is in memory.
	tx *engine.Tx
}

// newWorld returns a broker for 8 cores with one built-in executor that takes
// processes and containers, and data over http.
func newWorld(t testing.TB, edit ...func(*site.Options)) *world {
	w := &world{t: t, dir: consensustest.Dir(t), diskFull: &atomic.Bool{}}
	defaults := config.Default(true)
	costs, err := accounting.NewTariff(accounting.TariffConfig{
		Currency: "EUR", Rates: map[string]accounting.RateConfig{"core-seconds": {Price: "0.01", Energy: "0.001", Carbon: "0.0001"}},
	})
	require.NoError(t, err)
	w.options = site.Options{
		Name: "test", Capacity: scheduling.Resources{Cores: 8, Memory: 16, Storage: 100},
		Offers: defaults.Offers, Sessions: defaults.Sessions, Transfers: defaults.TransferSite(), Costs: costs, Areas: []string{w.dir},
		Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	for _, e := range edit {
		e(&w.options)
	}
	w.start()
	t.Cleanup(w.stop)
	w.register()
	return w
}

// start opens what is on the disk.
func (w *world) start() {
	var err error
	w.options.Store, err = store.Open(store.Options{
		Path: filepath.Join(w.dir, "sessions.db"),
		Commit: func(tx *bbolt.Tx) error {
			if w.diskFull.Load() {
				_ = tx.Rollback()
				return os.ErrClosed
			}
			return tx.Commit()
		},
	})
	require.NoError(w.t, err)
	_, measured := w.t.(*testing.B)
	w.options.Store.DB().NoSync = !measured // a crash here loses what is in memory, not what the system has yet to write
	outbox, err := outbox.NewOutbox(w.options.Store.DB(), outbox.OutboxOptions{})
	require.NoError(w.t, err)
	w.log, err = consensus.OpenLocal(consensus.Options{Node: string(w.options.Name), Dir: w.dir, Outbox: outbox, Log: w.options.Logger, NoSync: true})
	require.NoError(w.t, err)
	w.options.Outbox, w.options.Record = outbox, hooked{w.log}
	if w.alone {
		w.options.Record = cutOff{w.log}
	} else if w.stuck != nil {
		w.options.Record = stuck{w.log, w.stuck}
	} else {
		w.log.Start(context.Background())
	}
	if w.startTakes > 0 {
		w.options.Record = slowStart{w.log, sync.OnceFunc(func() { time.Sleep(w.startTakes) })}
	}
	if w.version > 0 {
		w.options.Record = unfinalised{w.options.Record, w.version}
	}
	if w.hasThreeMembers {
		w.options.Record = threeMembers{w.options.Record}
	}
	w.Broker, err = New(context.Background(), w.options)
	w.isStopped = false
	require.NoError(w.t, err)
	w.site.Engine.Decide(func(tx *engine.Tx) { w.tx = tx })
	w.reached.Store(w.Broker)
}

// hold keeps the broker from deciding anything until it is released.
func (w *world) hold() (release func()) {
	held, done, free := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(free)
		w.site.Engine.Decide(func(*engine.Tx) { close(held); <-done })
	}()
	<-held
	return func() { close(done); <-free }
}

func (w *world) stop() {
	if w.isStopped {
		return
	}
	w.reached.Store(nil)
	w.Broker.Close()
	require.NoError(w.t, w.log.Close())
	require.NoError(w.t, w.options.Store.Close())
	w.isStopped = true
}

// crash loses all that is in memory, as kill -9 does: the disk is as it was at
// this instant.
func (w *world) crash() { w.restore(w.backup()) }

// backup is a directory with the session store as it is now.
func (w *world) backup() (copied string) {
	copied = filepath.Join(consensustest.Dir(w.t), "copy")
	require.NoError(w.t, os.MkdirAll(copied, 0o700))
	// The store commits whole transactions, so that a copy taken within a read
	// transaction is what a crash leaves.
	require.NoError(w.t, w.options.Store.View(func(tx *store.Tx) error {
		return tx.CopyFile(filepath.Join(copied, "sessions.db"), 0o600)
	}))
	return copied
}

// restore goes on with another session store, and the record as it is.
func (w *world) restore(copied string) {
	w.stop()
	require.NoError(w.t, os.Rename(filepath.Join(w.dir, statedb.FileName), filepath.Join(copied, statedb.FileName)))
	w.dir = copied
	w.start()
}

var testKinds = []string{ivoa.KindProcess, ivoa.KindDockerContainer, ivoa.KindSimpleData}

// register registers the world's built-in executor.
func (w *world) register() {
	answer, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
		Name: "process", Kinds: testKinds, Schemes: []string{"http", "https"},
		Capacity: despatch.Capacity{Cores: w.options.Capacity.Cores, Memory: w.options.Capacity.Memory, Storage: w.options.Capacity.Storage},
		Protocol: despatch.Protocol, Checkpoints: w.checkpoints,
	})
	require.NoError(w.t, err)
	w.executor, err = identity.ParseUUID(answer.UUID)
	require.NoError(w.t, err)
}

// request asks for a process on some cores for a minute.
func request(cores int64, edit ...func(*ivoa.ExecutionRequest)) *ivoa.ExecutionRequest {
	compute := &ivoa.SimpleComputeResource{Cores: ivoa.Exactly(cores), Memory: ivoa.Exactly(1)}
	compute.Kind = ivoa.KindSimpleCompute
	process := &ivoa.Process{Command: []string{"true"}}
	process.Kind = ivoa.KindProcess
	req := &ivoa.ExecutionRequest{
		Components: ivoa.Components{Executable: process, Compute: compute},
		Schedule:   &ivoa.RequestSchedule{Requested: &ivoa.RequestedSchedule{Duration: "PT1M"}},
	}
	for _, e := range edit {
		e(req)
	}
	return req
}

func (w *world) ask(caller identity.Caller, req *ivoa.ExecutionRequest) *ivoa.OfferSet {
	w.t.Helper()
	set, err := w.Sessions.Ask(context.Background(), caller, req, nil, offers.Asking{})
	require.NoError(w.t, err)
	return set
}

// offer asks, expects a YES, and returns the best offer.
func (w *world) offer(caller identity.Caller, req *ivoa.ExecutionRequest) *ivoa.Session {
	w.t.Helper()
	set := w.ask(caller, req)
	require.Equal(w.t, ivoa.Yes, set.Result, "messages: %v", set.Meta.Messages)
	return set.Offers[0]
}

func (w *world) update(caller identity.Caller, s *ivoa.Session, phase ivoa.SessionPhase) (*ivoa.Session, error) {
	return w.Sessions.Update(context.Background(), caller, id(w.t, s), ivoa.SetPhase(phase), "")
}

// accepted asks and accepts the best.
func (w *world) accepted(caller identity.Caller, req *ivoa.ExecutionRequest) *ivoa.Session {
	w.t.Helper()
	s, err := w.update(caller, w.offer(caller, req), ivoa.SessionAccepted)
	require.NoError(w.t, err)
	require.Equal(w.t, ivoa.SessionAccepted, s.Phase)
	return s
}

func id(t testing.TB, s *ivoa.Session) identity.UUID {
	t.Helper()
	u, err := identity.ParseUUID(s.UUID())
	require.NoError(t, err)
	return u
}

// session is what a session's owner sees of it.
func (w *world) session(s *ivoa.Session) *ivoa.Session {
	w.t.Helper()
	stored, err := w.Sessions.Stored(operator, sessions.ToRead, id(w.t, s))
	require.NoError(w.t, err)
	owner := identity.Caller{User: string(stored.Owners.User.ID), Roles: alice.Roles}
	now, err := w.Sessions.Session(context.Background(), owner, id(w.t, s))
	require.NoError(w.t, err)
	return now
}

// take polls for a despatch, and expects one.
func (w *world) takeWork() *despatch.Despatch {
	w.t.Helper()
	d, reasons, err := w.Dispatch.Despatch(context.Background(), builtIn, w.executor, 30*time.Second)
	require.NoError(w.t, err)
	require.NotNil(w.t, d, "nothing to do: %v", reasons)
	return d
}

func ref(t testing.TB, d *despatch.Despatch) identity.UUID {
	t.Helper()
	u, err := identity.ParseUUID(d.HistoryRef)
	require.NoError(t, err)
	return u
}

// report sends one update of an action.
func (w *world) report(d *despatch.Despatch, kind, action string) (despatch.UpdatesAnswer, error) {
	return w.Dispatch.Report(context.Background(), builtIn, ref(w.t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{
		{Key: kind + " " + action, Type: kind, Action: action, Time: time.Now()},
	}}, 0)
}

func completion(d *despatch.Despatch, outcome despatch.Outcome) despatch.Completion {
	return despatch.Completion{
		Fence: d.Fence, Key: "done", Time: time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC), Outcome: outcome,
		Resources: []despatch.Resource{{Name: "core-seconds", Amount: "30", Unit: "s"}},
	}
}

func (w *world) complete(d *despatch.Despatch, c despatch.Completion) (record.CompletionAnswer, error) {
	return w.Dispatch.Complete(context.Background(), builtIn, ref(w.t, d), c)
}

// audit checks that the ledger balances.
func (w *world) audit() {
	w.t.Helper()
	require.NoError(w.t, w.Record.Look(context.Background(), nil, ledger.Audit))
}

// free is what the node's own pool has free now.
func (w *world) freeCores() int64 {
	defer w.hold()()
	return w.booking.Pools(w.tx)[identity.UUID{}].Timeline.Free(w.site.Now()).Cores
}

// inTime runs a test in a bubble in which time passes when all wait.
func inTime(t *testing.T, test func(t *testing.T)) { synctest.Test(t, test) }
