package load

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
)

const (
	executors = 2 // at each site
	cores     = 24
)

// executor works for one site. It asks, and reports, at any.
type executor struct {
	load *Load
	name string
	home int // its site
	uuid string

	mu      sync.Mutex
	holding map[string]bool // the attempts that haven't ended, as far as it was told
}

// startExecutors registers executors at every site and has them ask for work.
func (l *Load) startExecutors(ctx context.Context) error {
	for home, site := range l.Sites {
		for number := range executors {
			e := &executor{load: l, name: fmt.Sprintf("load-%d", number+1), home: home, holding: map[string]bool{}}
			if err := e.register(ctx); err != nil {
				return fmt.Errorf("register an executor at %s: %w", site.Name, err)
			}
			l.workers.Go(func() { e.work(l.draw(2, home*executors+number)) })
		}
	}
	return nil
}

// at asks one site, for at most so much longer than usual.
func (e *executor) at(ctx context.Context, site int, longer time.Duration, do func(context.Context, *despatch.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience+longer)
	defer cancel()
	token, err := e.load.token(site, Executor)
	if err != nil {
		return err
	}
	return do(ctx, &despatch.Client{Base: e.load.Sites[site].URL, Token: token, HTTP: e.load.Sites[site].Client})
}

// register tells the executor's site who it is, and which attempts it has, until the site
// has heard that: work that got lost on its way here is sent again.
func (e *executor) register(ctx context.Context) error {
	e.mu.Lock()
	holding := slices.AppendSeq([]string{}, maps.Keys(e.holding))
	e.mu.Unlock()
	r := despatch.Registration{
		Name: e.name, Kinds: []string{kindSequence}, Holding: holding,
		Capacity: despatch.Capacity{Cores: cores, Memory: 4 * cores, Storage: 100},
	}
	for {
		err := e.at(ctx, e.home, 0, func(ctx context.Context, c *despatch.Client) error {
			registered, err := c.Register(ctx, r)
			if err == nil {
				e.uuid = registered.UUID
				e.load.journal.note(func(r *Record) { r.Executors[e.uuid] = cores })
			}
			return err
		})
		if err == nil || refused(err) || !backoff.Sleep(ctx, 200*time.Millisecond) {
			return err
		}
	}
}

// refused reports whether a site has understood, and says no.
func refused(err error) bool {
	var problem *despatch.Problem
	return errors.As(err, &problem) && problem.Refused()
}

// work asks for work, mostly at its own site, and begins whatever it gets.
func (e *executor) work(draw *rand.Rand) {
	const wait = 5 * time.Second
	for e.load.working.Err() == nil {
		site := e.home
		if draw.IntN(4) == 0 {
			site = draw.IntN(len(e.load.Sites))
		}
		asked := e.load.Now()
		err := e.at(e.load.working, site, wait, func(ctx context.Context, c *despatch.Client) error {
			work, _, err := c.Despatch(ctx, e.uuid, wait)
			if work != nil {
				a, draw := e.begin(work, asked), rand.New(rand.NewPCG(draw.Uint64(), 0))
				e.load.workers.Go(func() { a.perform(draw) })
			}
			return err
		})
		if err != nil && backoff.Sleep(e.load.working, 100*time.Millisecond) {
			_ = e.register(e.load.working)
		}
	}
}

// attempt is a despatch that is worked on.
type attempt struct {
	*executor
	*despatch.Despatch
	told       *Attempt // in the record
	reports    int
	stop, lost bool
}

func (e *executor) begin(d *despatch.Despatch, asked time.Duration) *attempt {
	e.mu.Lock()
	e.holding[d.HistoryRef] = true
	e.mu.Unlock()
	told := &Attempt{
		Ref: d.HistoryRef, Session: d.Session.UUID, Executor: e.uuid, Cores: d.Resources.Cores, Asked: asked, Begun: e.load.Now(),
	}
	if !e.load.Forget {
		e.load.journal.note(func(r *Record) { r.Attempts = append(r.Attempts, told) })
	}
	return &attempt{executor: e, Despatch: d, told: told}
}

// perform does the work, and reports how it ended.
func (a *attempt) perform(draw *rand.Rand) {
	defer func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.holding, a.HistoryRef)
	}()
	began := time.Now()
	done := despatch.Completion{Fence: a.Fence, Key: "end", Outcome: despatch.Completed}
	undisturbed := false
	for _, action := range a.Sequence {
		var w work
		if err := json.Unmarshal(action.Value, &w); err != nil {
			continue
		}
		undisturbed = w.Undisturbed
		a.report(0, despatch.Update{Type: "action-started", Action: action.ID})
		for w.Endless && !a.stop && !a.lost && a.load.working.Err() == nil {
			a.report(3*time.Second, despatch.Update{Type: "heartbeat"})
		}
		backoff.Sleep(a.load.working, time.Duration(w.Seconds*float64(time.Second)))
		if w.Bytes > 0 && !a.stop && !a.lost {
			done.Files = a.send(w.Bytes)
		}
	}
	a.told.Ended, done.Time = a.load.Now(), time.Now()
	took := time.Since(began)
	done.Resources = []despatch.Resource{
		{Name: "total-time", Amount: seconds(took), Unit: "s"},
		{Name: "core-seconds", Amount: seconds(took * time.Duration(a.told.Cores)), Unit: "s"},
	}
	switch what := draw.IntN(40); {
	case a.stop:
		done.Outcome, done.Failure = despatch.Abandoned, &despatch.Failure{Code: 1, Message: "told to stop"}
	case undisturbed:
	case what == 0:
		done.Outcome, done.Failure = despatch.Failed, &despatch.Failure{Code: 2, Message: "clouds"}
	case what < 3:
		done.Outcome, done.Failure = despatch.Abandoned, &despatch.Failure{Code: 3, Message: "wind", Retry: true}
	}
	a.complete(draw, done)
}

func seconds(d time.Duration) despatch.Decimal {
	return despatch.Decimal(fmt.Sprintf("%.6f", d.Seconds()))
}

// complete ends the attempt. Now and then it says the same again, which must change
// nothing, or something else, which must be refused.
func (a *attempt) complete(draw *rand.Rand, done despatch.Completion) {
	complete := func(kind Kind, done despatch.Completion) bool {
		return a.tell(kind, 0, func(ctx context.Context, c *despatch.Client) error { return c.Complete(ctx, a.HistoryRef, done) })
	}
	a.told.Outcome = string(done.Outcome)
	if a.lost || !complete(Complete, done) {
		return
	}
	a.told.Completed = a.load.Now()
	switch draw.IntN(10) {
	case 0:
		complete(CompleteAgain, done)
	case 1:
		done.Key, done.Resources = "another end", []despatch.Resource{{Name: "core-seconds", Amount: "1000000", Unit: "s"}}
		complete(CompleteOtherwise, done)
	}
}

// report sends an update, and hears whether to stop.
func (a *attempt) report(wait time.Duration, update despatch.Update) {
	a.reports++
	update.Key, update.Time = fmt.Sprintf("update-%d", a.reports), time.Now()
	a.tell(Report, wait, func(ctx context.Context, c *despatch.Client) error {
		answer, err := c.Update(ctx, a.HistoryRef, despatch.Updates{Fence: a.Fence, Updates: []despatch.Update{update}}, wait)
		if err == nil && answer.Stop != nil {
			a.stop, a.told.Stopped = true, a.load.Now()
		}
		return err
	})
}

// send sends a file, in pieces; the site says where to go on.
func (a *attempt) send(size int) []despatch.File {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(a.HistoryRef))).Read(content) // it never fails
	sum := sha256.Sum256(content)
	file := despatch.File{Name: "1.fits", Bytes: int64(size), SHA256: hex.EncodeToString(sum[:])}
	piece := despatch.Piece{Name: file.Name, Role: "output", Bytes: file.Bytes, SHA256: file.SHA256}
	for piece.Offset < file.Bytes {
		if !a.tell(Send, 0, func(ctx context.Context, c *despatch.Client) error {
			end := min(piece.Offset+100_000, file.Bytes)
			received, err := c.Send(ctx, a.HistoryRef, a.Fence, piece, bytes.NewReader(content[piece.Offset:end]), end-piece.Offset)
			if err == nil {
				piece.Offset = received.Bytes
			}
			return err
		}) {
			return nil
		}
	}
	a.told.File = &File{file.Name, file.SHA256}
	return []despatch.File{file}
}

// tell tells one site after the other, its own first, until one answers or the load ends,
// and writes down what came of it.
func (a *attempt) tell(kind Kind, wait time.Duration, do func(context.Context, *despatch.Client) error) (heard bool) {
	l := a.load
	o := &Op{Kind: kind, Who: Executor.Name, Object: a.HistoryRef, Call: l.Now(), Outcome: Unknown}
	defer l.journal.add(o)
	defer func() { o.Return = l.Now() }()
	for turn := 0; ; turn++ {
		site := (a.home + turn) % len(l.Sites)
		o.Site = l.Sites[site].Name
		err := a.at(l.working, site, wait, do)
		var problem *despatch.Problem
		switch {
		case err == nil:
			o.Outcome, o.Error = Acknowledged, ""
			return true
		case refused(err):
			errors.As(err, &problem)
			o.Outcome, o.Status, o.Error, o.Answer = Refused, problem.Status, "", []byte(problem.Detail)
			if problem.Status == 409 && kind != CompleteOtherwise {
				a.lost, a.told.Lost = true, l.Now()
			}
			return false
		}
		if o.Error = reason(err); !backoff.Sleep(l.working, 100*time.Millisecond) {
			return false
		}
	}
}
