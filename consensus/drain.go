package consensus

import (
	"context"
	"fmt"
	"time"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
	"starling/federation/backoff"
)

// drain is the log's one goroutine: batch after batch, until the context ends
// or the store breaks. What waits while one batch is written makes the next.
func (l *Local) drain(ctx context.Context) {
	defer close(l.done)
	defer l.end()
	retry := backoff.Backoff{Min: firstRetry, Max: maxRetry}
	for ctx.Err() == nil {
		more, err := l.step()
		if l.settle(err) {
			l.log.Info("log is written again")
		}
		switch {
		case entries.Fatal(err):
			l.log.Error("log stopped: its store is broken", "error", err)
			l.fail(err)
			return
		case err != nil:
			l.log.Warn("log could not be written; trying again", "error", err, "wait", retry.Peek())
			retry.Wait(ctx)
		case more:
			retry.Reset()
		default:
			retry.Reset()
			awaitWork(ctx, l.outbox.Wake, l.hurry, l.linger)
		}
	}
}

// step applies one batch. It reports whether more waits already.
func (l *Local) step() (more bool, err error) {
	l.mu.Lock()
	applied := l.applied
	l.mu.Unlock()
	batch, more, err := l.outbox.After(applied, batchRecords, batchBytes)
	if err != nil {
		return false, fmt.Errorf("read the outbox: %w", err)
	}
	if len(batch) == 0 {
		return false, nil
	}
	began := time.Now()
	var done statedb.Outcome
	err = boltfile.Guard(func() (err error) {
		done, err = l.apply(l.store, batch)
		return err
	})
	if err != nil {
		return false, fmt.Errorf("write the state: %w", err)
	}
	l.metrics.batch(done, time.Since(began))
	logCommands(l.log, l.node, done.Commands)
	for _, r := range done.Rejected {
		l.log.Error("record refused", "store", r.Store, "sequence", r.Sequence, "reason", r.Reason)
	}
	l.advance(done.Applied, done.Index)
	return more, nil
}
