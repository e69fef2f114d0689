package dispatch

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"time"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
)

// A node can't call an executor. So a user who wants a shell waits here, the executor learns of her
// in the answer to its next report, and connects to the node.

// shellTimeout is how long an executor may take to connect. It is less than the time that another
// node waits for this one's answer.
const shellTimeout = 25 * time.Second

// PendingShell is a user who waits for an attempt's executor.
type PendingShell struct {
	attempt   *Attempt
	id        string
	announced bool // an answer has had it
	conn      chan net.Conn
	abandoned chan struct{}
}

// RequestShell has the attempt's executor told to connect. The caller must call Await.
func (a *Attempt) RequestShell() *PendingShell {
	p := &PendingShell{attempt: a, id: rand.Text(), conn: make(chan net.Conn), abandoned: make(chan struct{})}
	a.shells = append(a.shells, p)
	a.wake()
	return p
}

// Await returns the executor's connection, which the caller closes.
func (p *PendingShell) Await(ctx context.Context) (net.Conn, error) {
	a := p.attempt
	defer a.svc.Engine.Decide(func(*engine.Tx) { a.takeShell(p.id) })
	defer close(p.abandoned)
	timeout := time.NewTimer(shellTimeout)
	defer timeout.Stop()
	select {
	case conn := <-p.conn:
		return conn, nil
	case <-a.Stopped:
		return nil, problem.New(problem.CodeGone, "job %s has just ended", a.Session)
	case <-timeout.C:
		return nil, problem.New(problem.CodeConflict, "the machine that runs job %s hasn't answered within %v; try again later", a.Session, shellTimeout)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// deliver hands the executor's connection to the user, or closes it if she has gone.
func (p *PendingShell) deliver(conn net.Conn) {
	select {
	case p.conn <- conn:
	case <-p.abandoned:
		conn.Close()
	}
}

// JoinShell finds the user who waits for a shell, for the attempt's executor. The function that it
// returns takes over the executor's connection.
func (svc *Service) JoinShell(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, id string) (deliver func(net.Conn), err error) {
	var p *PendingShell
	svc.Engine.Decide(func(tx *engine.Tx) {
		var a *Attempt
		if a, err = svc.attemptFor(tx, caller, ref, fence); err == nil {
			p = a.takeShell(id)
		}
	})
	switch {
	case errors.Is(err, errEnded):
		return nil, svc.overdue(ctx, caller, ref, err)
	case err != nil:
		return nil, err
	case p == nil:
		return nil, problem.New(problem.CodeGone, "no client is waiting for shell %.40q", id)
	}
	return p.deliver, nil
}

// takeShell removes a pending shell; nil if there is none of that id.
func (a *Attempt) takeShell(id string) *PendingShell {
	at := slices.IndexFunc(a.shells, func(p *PendingShell) bool { return p.id == id })
	if at < 0 {
		return nil
	}
	p := a.shells[at]
	a.shells = slices.Delete(a.shells, at, at+1)
	return p
}

// hasNewShell reports whether a user waits of whom the executor hasn't been told.
func (a *Attempt) hasNewShell() bool {
	return slices.ContainsFunc(a.shells, func(p *PendingShell) bool { return !p.announced })
}

// announceShells lists all that are pending, since an earlier answer may have been lost.
func (a *Attempt) announceShells() (ids []string) {
	for _, p := range a.shells {
		p.announced = true
		ids = append(ids, p.id)
	}
	return ids
}
