package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/api/despatch"
	"starling/node/data/tree"
)

const (
	// atOnce is how many files are sent at a time, so that many small ones
	// aren't one round trip after the other.
	atOnce = 8
	// preemptedTimeout is how long the files of a preempted attempt may take. An urgent job waits for its machine,
	// and the next attempt starts afresh.
	preemptedTimeout = 10 * time.Second
)

// courier is a backend that takes the files of another to the node, which can't
// read them where they lie: what programs print while they run, and everything
// before the completion that lists it.
type courier struct {
	Backend
	client *despatch.Client
	timing Timing
	log    *slog.Logger
	speaks *protocol
}

// Run implements Backend.
func (c *courier) Run(ctx context.Context, d *despatch.Despatch, report Reporter) (despatch.Completion, error) {
	if d.IsMember() || d.Shared {
		return c.Backend.Run(ctx, d, report)
	}
	e := &errand{courier: c, despatch: d, report: report, followed: map[string]bool{}}
	running, end := context.WithCancel(ctx)
	done, err := c.Backend.Run(ctx, d, func(u despatch.Update) { e.pass(running, u) })
	end()
	e.following.Wait()
	if err != nil {
		return done, err
	}
	return e.deliver(ctx, done)
}

// errand is what a courier does for one attempt.
type errand struct {
	*courier
	despatch *despatch.Despatch
	report   Reporter

	following sync.WaitGroup
	mu        sync.Mutex
	followed  map[string]bool // by role
}

// pass reports an update as the node is to see it. What the program prints is
// followed from when it is first seen.
func (e *errand) pass(running context.Context, u despatch.Update) {
	if u.File != nil && local(*u.File) {
		f := *u.File
		e.follow(running, f)
		f.Location = ""
		u.File = &f
	}
	e.report(u)
}

// follow sends a file that grows, until the program has ended.
func (e *errand) follow(running context.Context, f despatch.File) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if f.SHA256 != "" || f.Role == "" || f.Role == despatch.RoleOutput || e.followed[f.Role] {
		return
	}
	e.followed[f.Role] = true
	e.following.Go(func() {
		err := e.sendGrowing(running, f)
		if err != nil && running.Err() == nil {
			e.log.Warn("what a program prints can't be sent while it runs", "ref", e.despatch.HistoryRef, "file", f.Name, "error", err)
		}
	})
}

// deliver sends every file of a completion, and returns it as the node is to see it. An attempt
// fails of which a file can't be sent.
func (e *errand) deliver(ctx context.Context, done despatch.Completion) (despatch.Completion, error) {
	sending, cancel := sendingContext(ctx)
	defer cancel()
	if e.speaks.readsNoManifest() {
		dropManifest(&done)
	}
	unsent := e.sendAll(sending, &done)
	if errors.Is(context.Cause(sending), ErrDetached) {
		return done, ErrDetached
	}
	for _, why := range unsent[:min(len(unsent), maxUnsentLogged)] {
		e.report.Log(despatch.ActionSave, why)
	}
	if len(unsent) > 0 {
		failResults(&done, "the results are incomplete: %s", unsent[0])
	}
	return done, nil
}

const maxUnsentLogged = 100

// sendAll sends the files of a completion and takes their locations out of it. It returns why some
// were not sent.
func (e *errand) sendAll(ctx context.Context, done *despatch.Completion) (unsent []string) {
	var mu sync.Mutex
	var uploads errgroup.Group
	uploads.SetLimit(atOnce)
	send := func(name string, send func() error) {
		uploads.Go(func() error {
			if err := send(); err != nil {
				mu.Lock()
				defer mu.Unlock()
				unsent = append(unsent, fmt.Sprintf("%s could not be sent to the node: %v", name, err))
			}
			return nil
		})
	}
	for n, f := range done.Files {
		if !local(f) {
			continue
		}
		done.Files[n].Location = ""
		inManifest := done.Manifest != nil && cmp.Or(f.Role, despatch.RoleOutput) == despatch.RoleOutput
		if !inManifest && done.Files[n].Check() == nil { // else it won't be listed, whoever has it
			send(f.Name, func() error { return e.sendFile(ctx, f) })
		}
	}
	if m := done.Manifest; m != nil {
		from := &places{manifest: *m, roots: map[string]*tree.Root{}}
		defer from.close()
		var err error
		if done.Manifest, err = e.sendTree(ctx, *m, from, send); err != nil {
			done.Manifest = nil
			send("the manifest with the small files", func() error { return err })
		}
	}
	_ = uploads.Wait() // they return none
	return unsent
}

// sendingContext returns the context in which an attempt's files are sent, given that of its work. A stop doesn't end
// it: the node gives the attempt up if nothing arrives.
func sendingContext(work context.Context) (context.Context, context.CancelFunc) {
	sending, cancel := context.WithCancelCause(context.WithoutCancel(work))
	onStop := context.AfterFunc(work, func() {
		switch cause := context.Cause(work); {
		case Preempted(work):
			time.AfterFunc(preemptedTimeout, func() { cancel(cause) })
		case !errors.As(cause, new(*StopError)):
			cancel(cause)
		}
	})
	onEnd := context.AfterFunc(Life(work), func() {
		if !Preempted(work) {
			cancel(ErrDetached)
		}
	})
	return sending, func() { onStop(); onEnd(); cancel(nil) }
}

// local reports whether a file is one of this machine's.
func local(f despatch.File) bool { return strings.HasPrefix(f.Location, "file:") }

// pathOf is where a local file is.
func pathOf(f despatch.File) (string, error) {
	u, err := url.Parse(f.Location)
	if err != nil {
		return "", err
	}
	return u.Path, nil
}
