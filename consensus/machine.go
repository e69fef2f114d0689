package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
	"starling/federation/backoff"
)

// stateMachine is raft's state machine: what is committed goes to the state, many
// entries in one transaction, which also remembers the last of them.
type stateMachine struct {
	State     *statedb.File
	Snapshots *snapshots
	Log       *slog.Logger
	Measure   func(statedb.Outcome, time.Duration)
	Closing   context.Context
	Now       func() time.Time

	Settle  func(error)                      // how it goes
	Own     func(*bbolt.Tx) entries.Sequence // how far the node's own outbox is applied
	Advance func(entries.Sequence, uint64)   // after each transaction: that, and the index
	Show    func()                           // before advance: who looks at the state sees it

	Awaited func() bool     // somebody here waits for entries, or for what they answer
	Linger  time.Duration   // how long others may wait to be applied
	Hurry   <-chan struct{} // holds one token when somebody began to wait
	Later   Postponed

	Applying chan struct{} // holds one token while entries are applied
	broken   error         // guarded by it
	Restored func()        // after a state was taken over
}

var _ raft.BatchingFSM = (*stateMachine)(nil)

// applyResult is what became of one group of an entry: how far its store is now,
// and the error of a gap.
type applyResult struct {
	Sequence entries.Sequence
	Err      error
}

// Apply is described at raft.FSM.
func (m *stateMachine) Apply(log *raft.Log) any { return m.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch takes committed entries, and applies them at once if somebody here
// waits. The answer to an entry is []applied or an error then, and nil otherwise.
func (m *stateMachine) ApplyBatch(logs []*raft.Log) []any {
	if m.Linger > 0 && !m.Awaited() && m.Later.Add(logs) {
		return make([]any, len(logs))
	}
	m.Applying <- struct{}{}
	defer func() { <-m.Applying }()
	earlier := m.Later.Take()
	return m.applyAll(append(earlier, logs...))[len(earlier):]
}

// applyAll applies entries: all of them, durably. What can pass is tried again
// until it has or the node closes, for no entry may be left out; what cannot stops
// the node's log. The caller holds m.applying.
func (m *stateMachine) applyAll(logs []*raft.Log) []any {
	began := m.Now()
	var answers []any
	var done statedb.Outcome
	err := m.insist(func() (err error) {
		answers, done, err = m.apply(logs)
		return err
	})
	if err != nil {
		answers = make([]any, len(logs))
		for i := range answers {
			answers[i] = err
		}
		return answers
	}
	if done.Records > 0 {
		m.Measure(done, m.Now().Sub(began))
	}
	for _, r := range done.Rejected {
		m.Log.Error("record refused", "store", r.Store, "sequence", r.Sequence, "reason", r.Reason)
	}
	return answers
}

// insist does something until it succeeds, cannot succeed or the node closes.
func (m *stateMachine) insist(do func() error) error {
	if m.broken != nil {
		return m.broken
	}
	retry := backoff.Backoff{Min: firstRetry, Max: maxRetry}
	for {
		err := boltfile.Guard(do)
		if m.Closing.Err() == nil {
			m.Settle(err)
		}
		switch {
		case err == nil:
			return nil
		case entries.Fatal(err):
			m.broken = err
			return err
		}
		retry.Wait(m.Closing)
		if m.Closing.Err() != nil {
			m.broken = entries.ErrClosed // what follows must not be applied either
			return m.broken
		}
	}
}

func (m *stateMachine) apply(logs []*raft.Log) (answers []any, done statedb.Outcome, err error) {
	answers = make([]any, len(logs))
	last := logs[len(logs)-1]
	reached, own := uint64(0), entries.Sequence(0)
	err = m.State.Update(func(c *statedb.Change) error {
		c.ListsCommands = m.Log.Enabled(m.Closing, slog.LevelDebug)
		at := statedb.RaftPosition(c.Tx)
		for i, log := range logs {
			if log.Index <= at.Index {
				continue // raft tells again what it told before a restart
			}
			if answers[i], err = ApplyLog(c, log, &done); err != nil {
				return fmt.Errorf("apply entry %d: %w", log.Index, err)
			}
			logSkippedGroups(m.Log, log.Index, answers[i])
		}
		own, reached = m.Own(c.Tx), max(at.Index, last.Index)
		if last.Index <= at.Index {
			return nil
		}
		return statedb.PutRaftPosition(c, statedb.Position{Index: last.Index, Term: last.Term})
	})
	if err != nil {
		return nil, done, err
	}
	logCommands(m.Log, "", done.Commands) // before the lines of those who react to them
	m.Show()
	m.Advance(own, reached)
	return answers, done, nil
}

func ApplyLog(c *statedb.Change, log *raft.Log, done *statedb.Outcome) (any, error) {
	switch log.Type {
	case raft.LogConfiguration:
		return nil, statedb.PutConfiguration(c, log.Index, log.Data)
	case raft.LogCommand:
	default:
		return nil, nil
	}
	groups, err := entries.DecodeEntry(log.Data)
	if err != nil {
		return nil, err
	}
	answer := make([]applyResult, len(groups))
	for i, g := range groups {
		one, err := statedb.ApplyBatch(c, g.Store, g.Records(), originOf(c.Tx, g))
		var gap *entries.GapError
		switch {
		case errors.As(err, &gap): // of this group, whose sender will send what is missing
			answer[i] = applyResult{gap.Expected - 1, err}
			continue
		case errors.Is(err, entries.ErrRefused):
			answer[i] = applyResult{Err: err}
			continue
		case err != nil:
			return nil, err
		}
		answer[i] = applyResult{Sequence: one.Applied}
		done.Records += one.Records
		done.Rejected = append(done.Rejected, one.Rejected...)
		done.Commands = append(done.Commands, one.Commands...)
	}
	return answer, nil
}

// Snapshot is described at raft.FSM. There is nothing to capture: all that was
// applied is on disk, and stays there. What was postponed is applied first, or the
// log would be trimmed of it.
func (m *stateMachine) Snapshot() (raft.FSMSnapshot, error) {
	m.Applying <- struct{}{}
	defer func() { <-m.Applying }()
	if err := m.applyPostponed(); err != nil {
		return nil, err
	}
	return captured{}, nil
}

type captured struct{}

func (captured) Persist(raft.SnapshotSink) error { return nil }
func (captured) Release()                        {}

// Restore is described at raft.FSM. It puts the file that the snapshot store has
// received in the place of the state.
func (m *stateMachine) Restore(snapshot io.ReadCloser) error {
	m.Applying <- struct{}{}
	defer func() { <-m.Applying }()
	if err := m.applyPostponed(); err != nil {
		return errors.Join(err, snapshot.Close())
	}
	received, err := m.Snapshots.Take()
	if err != nil {
		return errors.Join(err, snapshot.Close())
	}
	meta := received.meta
	err = m.State.Replace(received.Path, statedb.Marker{
		Index: meta.Index, Term: meta.Term, Configuration: meta.Configuration, ConfigurationIndex: meta.ConfigurationIndex,
	})
	if err != nil {
		if entries.Fatal(err) {
			m.broken = err
			m.Settle(err)
		}
		return errors.Join(err, snapshot.Close())
	}
	m.Log.Info("the leader sent its state", "index", meta.Index, "bytes", meta.Size)
	m.Restored()
	m.Show()
	err = m.State.View(func(tx *bbolt.Tx) error {
		m.Advance(m.Own(tx), statedb.RaftPosition(tx).Index)
		return nil
	})
	return errors.Join(err, snapshot.Close())
}
