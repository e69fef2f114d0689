package consensus

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/boltfile"
	"starling/consensus/statedb"
)

// A Forwarder carries requests from node to node, over what its maker trusts to
// tell who the other side is.
type Forwarder interface {
	// Forward hands a request to a node's Raft.Answer and returns what that says.
	// An error means that nobody knows whether it got there.
	Forward(ctx context.Context, node string, request []byte) ([]byte, error)
}

// RaftOptions are what a node's part of the replicated log is made of.
type RaftOptions struct {
	Options

	// Stream is how the nodes' logs reach each other. The log closes it.
	Stream Stream
	// Forward takes this node's requests to others, its records to the leader.
	Forward Forwarder
	// Bootstrap begins a new federation with this node alone, and what its state
	// holds already. It is ignored where there is a log. A node that doesn't
	// bootstrap waits until the leader lets it in (Join), and then hands over what
	// it has recorded by itself.
	Bootstrap bool
	// Founding is asked before a new federation begins, and can refuse that. nil: nobody
	// objects.
	Founding func() error
	// Admit is asked at the leader before a node is let in, beside what the log
	// checks itself; its error is told to that node. nil turns nobody away.
	Admit func(Candidate) error
	// Applied is shown the state before the node takes part in the log, and then
	// whenever entries were applied to it or another was taken over, before anybody
	// hears of that. It must be quick, and is called by one at a time. nil: nobody
	// looks.
	Applied func(accounting.View)
	// Members are the nodes as this one knows them beside the log, by which it places
	// votes while it leads. nil: nothing is known; all are taken to be there, and
	// votes stay where they are.
	Members func() []Member
	// NameSenders has this node, while it leads, write into each entry which node has sent its commands. The state then
	// refuses a command about what is another node's.
	NameSenders bool
	// Policy is how votes are placed; what is zero is DefaultPolicy's.
	Policy VotePolicy
	// Timing is LAN() if zero.
	Timing Timing
	// Now tells nodes that are to let this one in what its clock says; time.Now if
	// nil.
	Now func() time.Time
}

// Raft is a node's part of the log that all nodes share. Its methods may be
// called by any goroutine.
type Raft struct {
	*core
	*admission
	*strongReads
	proposer  *proposer
	submitter *submitter
	voting    *voting

	drain struct {
		cancel context.CancelFunc
		done   chan struct{} // closed when it has ended; nil before Start
	}
	fresh  freshness
	isNew  bool                                  // the node had no record when the log was opened
	absent atomic.Pointer[[]accounting.NodeName] // as the state has them
}

// OpenRaft opens or makes this node's copy of the record and takes part in the
// log at once; its own outbox is drained after Start. The files must belong
// together, and be whole (ErrCorrupt, ErrStateLost).
func OpenRaft(options RaftOptions) (_ *Raft, err error) {
	options.Options = options.defaults()
	if options.Timing == (Timing{}) {
		options.Timing = LAN()
	}
	if options.Now == nil {
		options.Now = time.Now
	}
	shared := &core{
		progress: newProgress(options.Outbox), node: options.Node, log: options.Log, timing: options.Timing,
		forwarder: options.Forward, now: options.Now, members: options.Members, changed: make(chan struct{}, 1),
	}
	shared.namesSenders = options.NameSenders
	shared.version = shared.commandVersion
	r := &Raft{
		core:        shared,
		admission:   &admission{core: shared, admits: options.Admit, changing: make(chan struct{}, 1)},
		strongReads: newStrongReads(shared),
		proposer:    newProposer(shared, options.Linger),
	}
	r.submitter = &submitter{core: shared, proposer: r.proposer, linger: options.Linger}
	r.voting = &voting{core: shared, admission: r.admission, policy: options.Policy.Defaults(), leads: make(chan struct{}, 1)}
	r.closing, r.quit = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("open the log in %s: %w", options.Dir, err), r.abandon())
		}
	}()
	if err = statedb.VerifyState(filepath.Join(options.Dir, statedb.FileName), options.Log); err != nil {
		return nil, err
	}
	if !options.Bootstrap {
		if err = setAside(options.Options); err != nil {
			return nil, err
		}
	}
	if r.state, err = statedb.OpenVerified(options.state()); err != nil {
		return nil, err
	}
	r.fresh.at = r.state.Written
	if r.disk, err = openLogStore(options.Dir, options.NoSync); err != nil {
		return nil, err
	}
	if err = r.belong(options); err != nil {
		return nil, err
	}
	if r.metrics, err = newMetrics(options.Registerer, options.Outbox); err != nil {
		return nil, err
	}
	return r, r.join(options)
}

// abandon closes what an OpenRaft that went wrong had opened.
func (r *Raft) abandon() (err error) {
	r.quit()
	if r.metrics != nil {
		r.metrics.unregister()
	}
	if r.disk != nil {
		err = r.disk.Close()
	}
	if r.state != nil {
		err = errors.Join(err, r.state.Close())
	}
	return err
}

// join begins an epoch of the outbox and takes part in the log.
func (r *Raft) join(options RaftOptions) error {
	// A disk without room is told of here; raft, which has to store its term as it
	// starts, would wait for it with nobody to be asked why.
	err := options.Write(LogFile, func() error { return r.disk.Set(openedKey, []byte("1")) })
	if err != nil {
		return fmt.Errorf("write %s: %w", LogFile, err)
	}
	epochs, err := r.outbox.BeginEpoch()
	if err != nil {
		return err
	}
	r.epochs.Store(&epochs)
	if err := r.state.View(r.where); err != nil {
		return err
	}
	show := func() error {
		return r.state.View(func(tx *bbolt.Tx) error {
			return boltfile.GuardFaults(func() error {
				record := statedb.RecordIn(tx)
				r.absent.Store(new(ledger.Absent(record)))
				if options.Applied != nil {
					options.Applied(record)
				}
				return nil
			})
		})
	}
	if err := show(); err != nil {
		return err
	}
	snapshots, err := newSnapshots(r.closing, r.state)
	if err != nil {
		return err
	}
	logger := raftLogger(r.log)
	r.guarded = &LogStore{LogDisk: r.disk, Write: options.Write, Closing: r.closing, Settle: func(err error) { r.note(fromLog, err) }}
	cached, err := raft.NewLogCache(cachedEntries, r.guarded)
	if err != nil {
		return err
	}
	line := newStreamLayer(options.Stream, r.id, func() string { return r.state.Origin().Lineage() }, r.locate, r.log)
	r.transport = &patientTransport{Closing: r.closing, Pace: r.timing.Heartbeat / 4, NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: line, Logger: logger, MaxPool: 3, Timeout: r.timing.RPC, MaxRPCsInFlight: max(2, r.timing.InFlight),
	})}
	machine := &stateMachine{
		State: r.state, Snapshots: snapshots, Log: r.log, Measure: r.metrics.batch, Closing: r.closing, Now: time.Now,
		Settle: func(err error) { r.note(fromState, err) }, Own: r.ownApplied, Advance: r.advance,
		Awaited: r.awaited, Linger: options.Linger, Hurry: r.impatient, Later: Postponed{Added: make(chan struct{}, 1)},
		Applying: make(chan struct{}, 1), Restored: r.guarded.Probe,
		Show: func() {
			if err := show(); err != nil && r.closing.Err() == nil {
				r.log.Error("what was applied can't be read", "error", err)
			}
		},
	}
	err = boltfile.Guard(func() (err error) {
		r.raft, err = raft.NewRaft(r.config(logger), machine, cached, r.guarded, snapshots, r.transport)
		return err
	})
	if err != nil {
		return errors.Join(err, r.transport.Close())
	}
	r.transport.Raft.Store(r.raft)
	r.outbox.LimitVersion(r.commandVersion)
	r.calls.Go(machine.CatchUp)
	r.calls.Go(r.proposer.makeEntries)
	r.calls.Go(r.verify)
	r.calls.Go(r.ask)
	r.calls.Go(r.keepAge)
	r.watch()
	return nil
}

// cachedEntries are kept in memory for followers that are nearly up to date: at
// most 16 MiB.
const cachedEntries = 128

func (r *Raft) config(logger hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.Logger = logger
	c.LocalID = raft.ServerID(r.id)
	c.HeartbeatTimeout, c.ElectionTimeout = r.timing.Heartbeat, r.timing.Election
	c.LeaderLeaseTimeout, c.CommitTimeout = r.timing.Lease, r.timing.Commit
	c.MaxAppendEntries = 16 // of up to 128 KiB each
	c.TrailingLogs, c.SnapshotThreshold, c.SnapshotInterval = r.timing.Trailing, r.timing.Compact, r.timing.CompactEvery
	c.NoSnapshotRestoreOnStart = true // the state is where it was
	c.NoLegacyTelemetry = true
	c.ShutdownOnRemove = false // it might be added again; Close is up to the node
	return c
}
