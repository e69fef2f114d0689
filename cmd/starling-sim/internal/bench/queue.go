package bench

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/api/despatch"
	"starling/api/ivoa"
)

const (
	queueKind = "queue"
	// shortQueue is the length with which the long queue is compared.
	shortQueue = 1000
	queueUsers = 8
	// queueCores is the size of the site. Each session takes one core, and all are in use.
	queueCores = 64
	// fillClients are many, so that each commit takes many submissions. A job ends after each fillStep of them.
	fillClients = 200
	fillStep    = 1000
	// restartTimeout is generous, so that a slow restart is reported as a figure.
	restartTimeout = 10 * time.Minute

	cancellation = `{"kind":"` + ivoa.KindEnumValueUpdate + `","path":"/phase","value":"CANCELLED"}`
)

// queueSteps are one round, with a batch of each. A round leaves the queue as long as it was.
var queueSteps = []struct {
	name string
	do   func(*queue, context.Context) error
}{
	{"ask", (*queue).ask},
	{"submission", (*queue).submit},
	{"cancel", (*queue).cancel},
	{"submission", (*queue).submit},
	{"completion", (*queue).completeAndPoll},
}

// queue is a node whose only executor is full, so that further sessions are queued.
type queue struct {
	*node
	tokens  []string // of the users
	turn    atomic.Int64
	running []*despatch.Despatch // the oldest first
	started map[string]bool
	samples map[string]sample // by step
	peak    float64           // the most memory seen, in bytes

	mu        sync.Mutex
	submitted []submission // and not cancelled
}

type submission struct{ id, token string }

// queueReport compares a long queue with a short one.
type queueReport struct {
	lengths           [2]int
	samples           [2]map[string]sample
	memory, mapped    [2]float64 // bytes
	fill              time.Duration
	restart, recovery restart
	load              string // the machine's load average after the rounds
}

// restart is how long a node took to become ready.
type restart struct {
	took, core time.Duration
	memory     float64 // bytes, at most
}

// measureQueue measures a node with a short queue and one with a long queue, in turn.
func (o Options) measureQueue(ctx context.Context) (_ *queueReport, err error) {
	r := &queueReport{lengths: [2]int{shortQueue, o.Queued}}
	var queues [2]*queue
	o.Clients = fillClients
	for _, i := range []int{1, 0} {
		n, failed := startNode(ctx, o.Programs[0], o, "--executors", "", "--set", "offers.holdGroupsPerUser=64") // the default
		if failed != nil {
			return nil, failed
		}
		queues[i] = &queue{node: n, started: map[string]bool{}, samples: map[string]sample{}}
		defer func() { err = errors.Join(err, n.stop()) }()
		began := time.Now()
		if err := queues[i].fill(ctx, o.Progress, r.lengths[i]); err != nil {
			return nil, fmt.Errorf("queue %d sessions: %w", r.lengths[i], err)
		}
		r.fill = max(r.fill, time.Since(began))
	}
	o.Clients = 1
	for round := range o.Times / batch {
		for i := range queues {
			if err := queues[(i+round)%2].round(ctx, o); err != nil { // nobody is always the first
				return nil, err
			}
		}
	}
	r.load, _, _ = strings.Cut(read("/proc/loadavg"), " ")
	for i, q := range queues {
		r.samples[i], r.memory[i], r.mapped[i] = q.samples, q.peak, memory(q.Pid(), "RssFile")
	}
	long := queues[1]
	if err := long.Stop(patience); err != nil {
		return nil, err
	}
	if r.restart, err = long.restart(ctx); err != nil {
		return nil, fmt.Errorf("restart: %w", err)
	}
	if err := long.submit(ctx); err != nil { // so that the kill leaves a journal
		return nil, err
	}
	long.Kill()
	if r.recovery, err = long.restart(ctx); err != nil {
		return nil, fmt.Errorf("restart after a kill: %w", err)
	}
	return r, long.cancel(ctx)
}

// fill occupies all cores, and queues sessions behind them.
func (q *queue) fill(ctx context.Context, progress io.Writer, length int) error {
	for i := range queueUsers {
		token, err := tokenOf(q.Data, fmt.Sprintf("user%d", i))
		if err != nil {
			return err
		}
		q.tokens = append(q.tokens, token)
	}
	executor := worker
	executor.Capacity.Cores = queueCores
	registered, err := q.despatch.Register(ctx, executor)
	if err != nil {
		return err
	}
	q.executor = registered.UUID
	for range queueCores {
		if err := errors.Join(q.submit(ctx), q.startNext(ctx)); err != nil {
			return err
		}
	}
	for queued := 0; queued < length; {
		more := min(fillStep, length-queued)
		if err := q.submitMany(ctx, more); err != nil {
			return err
		}
		queued += more
		// Jobs keep ending, as at a real site. That also shows the node that its executor is alive.
		if err := errors.Join(q.submit(ctx), q.completeAndPoll(ctx)); err != nil {
			return err
		}
		if queued%100_000 == 0 {
			fmt.Fprintf(progress, "%d sessions are queued, in %s\n", queued, mebibytes(q.peak))
		}
	}
	return nil
}

func (q *queue) submitMany(ctx context.Context, sessions int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(fillClients)
	for i := range sessions {
		group.Go(func() error { return q.submit(ctx) })
		if i%batch == 0 {
			q.watchMemory()
		}
	}
	return group.Wait()
}

func (q *queue) watchMemory() {
	if now := memory(q.Pid(), "RssAnon"); now > q.peak { // not NaN, as it is once the process has ended
		q.peak = now
	}
}

// round does each step, and adds to its sample.
func (q *queue) round(ctx context.Context, o Options) error {
	for _, step := range queueSteps {
		before, err := processorTime(q.Pid())
		if err != nil {
			return err
		}
		s, err := o.put(ctx, func(ctx context.Context) error { return step.do(q, ctx) })
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		after, err := processorTime(q.Pid())
		if err != nil {
			return err
		}
		sum := q.samples[step.name]
		q.samples[step.name] = sample{each: append(sum.each, s.each...), core: sum.core + after - before}
		q.watchMemory()
	}
	return nil
}

// nextUser returns the users' tokens in turn.
func (q *queue) nextUser() string { return q.tokens[q.turn.Add(1)%queueUsers] }

func (q *queue) ask(ctx context.Context) error {
	answer, err := q.callAs(ctx, q.nextUser(), http.MethodPost, "/requests", request, http.StatusSeeOther)
	if err == nil && !strings.Contains(string(answer), string(ivoa.SessionOffered)) {
		err = fmt.Errorf("no offers were made: %.500s", answer)
	}
	return err
}

func (q *queue) submit(ctx context.Context) error {
	token := q.nextUser()
	answer, err := q.callAs(ctx, token, http.MethodPost, "/direct", request, http.StatusSeeOther)
	if err != nil {
		return err
	}
	var session struct{ Meta struct{ UUID string } }
	if err := json.Unmarshal(answer, &session, json.MatchCaseInsensitiveNames(true)); err != nil {
		return fmt.Errorf("read a session: %w", err)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.submitted = append(q.submitted, submission{session.Meta.UUID, token})
	return nil
}

// cancel cancels a queued session, drawn from anywhere in the queue.
func (q *queue) cancel(ctx context.Context) error {
	for {
		i, last := rand.IntN(len(q.submitted)), len(q.submitted)-1
		s := q.submitted[i]
		q.submitted[i], q.submitted = q.submitted[last], q.submitted[:last]
		if !q.started[s.id] {
			_, err := q.callAs(ctx, s.token, http.MethodPost, "/sessions/"+s.id, cancellation, http.StatusOK)
			return err
		}
	}
}

// completeAndPoll ends the oldest running session, and waits for the one that gets its core.
func (q *queue) completeAndPoll(ctx context.Context) error {
	if err := q.complete(ctx, q.running[0]); err != nil {
		return err
	}
	q.running = q.running[1:]
	return q.startNext(ctx)
}

func (q *queue) startNext(ctx context.Context) error {
	work, err := q.poll(ctx)
	if err != nil {
		return err
	}
	q.running, q.started[work.Session.UUID] = append(q.running, work), true
	return nil
}

// restart starts the node again with a cold page cache, and waits until it takes work.
func (q *queue) restart(ctx context.Context) (r restart, err error) {
	q.http.CloseIdleConnections()
	if err := errors.Join(evict(filepath.Join(q.Data, "sessions.db")), evict(filepath.Join(q.Data, "state.db"))); err != nil {
		return r, err
	}
	began := time.Now()
	if err := q.Start(); err != nil {
		return r, err
	}
	ctx, cancel := context.WithTimeout(ctx, restartTimeout)
	defer cancel()
	ready := make(chan error, 1)
	go func() { ready <- q.Ready(ctx) }()
	for q.peak = 0; len(ready) == 0; time.Sleep(10 * time.Millisecond) {
		q.watchMemory()
	}
	if err := <-ready; err != nil {
		return r, err
	}
	r.took, r.memory = time.Since(began), q.peak
	r.core, err = processorTime(q.Pid())
	return r, err
}

func (r *queueReport) write(out io.Writer) error {
	fmt.Fprintf(out, "%d users queue sessions for %d cores; the long queue took %.0f s to fill; then the load average was %s\n\n",
		queueUsers, queueCores, r.fill.Seconds(), r.load)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\tQUEUED\tP50\tP99\tCORE\tRATIOS: P50\tCORE")
	for _, name := range []string{"ask", "submission", "cancel", "completion"} {
		short := r.samples[0][name]
		for i, length := range r.lengths {
			s := r.samples[i][name]
			slices.Sort(s.each)
			fmt.Fprintf(table, "%s\t%d\t%s\t%s\t%s\t%.2f\t%.2f\n", name, length, millis(s.percentile(50)), millis(s.percentile(99)), millis(s.coreEach()),
				s.percentile(50).Seconds()/short.percentile(50).Seconds(), s.core.Seconds()/short.core.Seconds())
		}
	}
	fmt.Fprintln(table, "\n\tQUEUED\tPEAK MEMORY\tMAPPED FILES")
	for i, length := range r.lengths {
		fmt.Fprintf(table, "memory\t%d\t%s\t%s\n", length, mebibytes(r.memory[i]), mebibytes(r.mapped[i]))
	}
	fmt.Fprintln(table, "\n\tQUEUED\tPEAK MEMORY\tTIME\tCORE")
	row := func(name string, s restart) {
		fmt.Fprintf(table, "%s\t%d\t%s\t%.1f s\t%.1f s\n", name, r.lengths[1], mebibytes(s.memory), s.took.Seconds(), s.core.Seconds())
	}
	row("restart", r.restart)
	row("restart after a kill", r.recovery)
	return table.Flush()
}

func mebibytes(bytes float64) string { return fmt.Sprintf("%.0f MiB", bytes/(1<<20)) }
