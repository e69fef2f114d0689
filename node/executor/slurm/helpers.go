//go:build linux

package slurm

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"starling/federation/text"
)

// helpers are the processes of package asuser. Each login that is in use has one, since each start costs the site a sudo.
type helpers struct {
	*Options

	mu       sync.Mutex
	current  map[string]*helper // by login
	refusals map[string]*loginRefusal
	isClosed bool
}

func newHelpers(o *Options) *helpers {
	return &helpers{Options: o, current: map[string]*helper{}, refusals: map[string]*loginRefusal{}}
}

// A helper is one process. It ends when its socket is closed: once it is retired, and its last exchange is over.
type helper struct {
	all       *helpers
	login     string
	socket    *net.UnixConn
	expiry    *time.Timer
	exchanges int
	ended     chan struct{}
}

// A loginRefusal says that sudo, or the helper itself, has refused a login at each try for some time.
type loginRefusal struct {
	login, said string
	since, last time.Time
}

func (r *loginRefusal) Error() string {
	return fmt.Sprintf("the login %s can't be used (%s); ask the site's operator to add it to the group of the sudo rule", r.login, r.said)
}

// sendTimeout ends the wait for a helper that reads no requests.
const sendTimeout = 10 * time.Second

// send passes a request and its connection to a login's helper. The caller releases that.
func (all *helpers) send(login string, message []byte, conn *os.File) (h *helper, err error) {
	for range 2 { // the process may have died since the last request
		h, err = all.acquire(login)
		if err != nil {
			return nil, err
		}
		_ = h.socket.SetWriteDeadline(time.Now().Add(sendTimeout)) // the write fails too
		_, _, err = h.socket.WriteMsgUnix(message, syscall.UnixRights(int(conn.Fd())), nil)
		if err == nil {
			return h, nil
		}
		err = h.explain(fmt.Errorf("the helper of the login %s takes no requests: %w", login, err))
		h.retire()
		h.release()
	}
	return nil, err
}

func (all *helpers) acquire(login string) (*helper, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.current[login] == nil {
		if r := all.refusals[login]; r != nil && time.Since(r.last) < all.AsUser.Pause {
			return nil, r
		}
		if err := all.start(login); err != nil {
			return nil, fmt.Errorf("start the helper of the login %s: %w", login, err)
		}
	}
	h := all.current[login]
	h.exchanges++
	if all.isClosed { // nobody would retire it
		delete(all.current, login)
	}
	return h, nil
}

func (all *helpers) start(login string) error {
	ours, theirs, err := socketPair(syscall.SOCK_SEQPACKET)
	if err != nil {
		return err
	}
	defer theirs.Close()
	process, complaints := all.AsUser.Launcher.Command(login), &bounded{most: maxHelperText}
	process.Stdin, process.Stderr, process.WaitDelay = theirs, complaints, time.Second
	if err := process.Start(); err != nil {
		return errors.Join(err, ours.Close())
	}
	h := &helper{all: all, login: login, socket: ours, ended: make(chan struct{})}
	h.expiry = time.AfterFunc(all.AsUser.Lifetime, h.retire)
	all.current[login] = h
	go func() { // nobody waits for this: the user can stop her process, and the executor can't kill it
		defer close(h.ended)
		_ = process.Wait()
		if process.ProcessState.ExitCode() == 1 {
			all.noteRefusal(login, text.Line(said(complaints.String(), ""), maxHelperText))
		}
		h.retire()
	}()
	return nil
}

func (h *helper) retire() {
	h.all.mu.Lock()
	defer h.all.mu.Unlock()
	h.expiry.Stop()
	if h.all.current[h.login] == h {
		delete(h.all.current, h.login)
	}
	h.closeIfIdle()
}

func (h *helper) release() {
	h.all.mu.Lock()
	defer h.all.mu.Unlock()
	h.exchanges--
	h.closeIfIdle()
}

func (h *helper) closeIfIdle() {
	if h.exchanges == 0 && h.all.current[h.login] != h {
		h.socket.Close()
	}
}

// close ends all helpers, and waits for those that their users haven't stopped.
func (all *helpers) close() {
	all.mu.Lock()
	all.isClosed = true
	current := maps.Clone(all.current)
	all.mu.Unlock()
	deadline := time.Now().Add(exitTimeout)
	for _, h := range current {
		h.retire()
	}
	for _, h := range current {
		select {
		case <-h.ended:
		case <-time.After(time.Until(deadline)):
		}
	}
}

// exitTimeout is how long a process may take to end after it has closed its socket.
const exitTimeout = 2 * time.Second

// explain returns the refusal for which a helper has gone, or else the error by which that was noticed.
func (h *helper) explain(err error) error {
	if errors.Is(err, net.ErrClosed) { // the executor itself has given up
		return err
	}
	select {
	case <-h.ended:
	case <-time.After(exitTimeout):
	}
	if r := h.all.refusalOf(h.login); r != nil {
		return r
	}
	return err
}

// refusalMemory is for how long a refusal counts without another.
const refusalMemory = 5 * time.Minute

func (all *helpers) noteRefusal(login, said string) {
	now := time.Now()
	r := &loginRefusal{login: login, said: said, since: now, last: now}
	if earlier := all.refusalOf(login); earlier != nil {
		r.since = earlier.since
	} else {
		all.Logger.Warn("a login is refused", "login", login, "error", said)
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	all.refusals[login] = r
}

func (h *helper) hasAnswered() {
	h.all.mu.Lock()
	defer h.all.mu.Unlock()
	if h.all.current[h.login] == h { // an older process says nothing of sudo's present rules
		delete(h.all.refusals, h.login)
	}
}

// recentRefusals has them by login.
func (all *helpers) recentRefusals() map[string]*loginRefusal {
	all.mu.Lock()
	defer all.mu.Unlock()
	maps.DeleteFunc(all.refusals, func(_ string, r *loginRefusal) bool { return time.Since(r.last) > refusalMemory })
	return maps.Clone(all.refusals)
}

// refusalOf returns nil unless a login's last helper was refused.
func (all *helpers) refusalOf(login string) *loginRefusal { return all.recentRefusals()[login] }
