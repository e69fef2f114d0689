package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/api/despatch"
	"starling/api/ivoa"
)

const (
	scaleKind     = "scale"
	executorCores = 128
	coresPerUser  = 51.2
	jobsPerUser   = 100
	// cyclePause follows each request. A node handles the events of 5 ms in one cycle, which would hide a cycle's cost.
	cyclePause = 10 * time.Millisecond
	drains     = 50
)

// busySite is a node with many executors, which poll and renew as real ones do, and more jobs than they can run.
type busySite struct {
	*node
	tokens []string // of the users

	mu      sync.Mutex
	random  *rand.Rand
	users   *rand.Zipf
	running []*despatch.Despatch
	started int
}

// scaleRow is the node's processor time for each request at a site of one size.
type scaleRow struct {
	cores, users                  int
	submission, completion, drain time.Duration
	starts                        float64 // jobs for each that has ended
}

func (o Options) measureScale(ctx context.Context) (rows []scaleRow, err error) {
	for _, cores := range o.Cores {
		fmt.Fprintf(o.Progress, "measuring %s at %d cores\n", scaleKind, cores)
		row, err := o.measureBusySite(ctx, cores)
		if err != nil {
			return nil, fmt.Errorf("%d cores: %w", cores, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (o Options) measureBusySite(ctx context.Context, cores int) (row scaleRow, err error) {
	row = scaleRow{cores: cores, users: int(math.Round(float64(cores) / coresPerUser))}
	o.Clients = fillClients + cores/executorCores
	n, err := startNode(ctx, o.Programs[0], o, "--executors", "")
	if err != nil {
		return row, err
	}
	defer func() { err = errors.Join(err, n.stop()) }()
	s := &busySite{node: n, tokens: make([]string, row.users), random: rand.New(rand.NewPCG(1, 0))}
	s.users = rand.NewZipf(s.random, 1.1, 1, uint64(row.users-1))
	for i := range s.tokens {
		if s.tokens[i], err = tokenOf(n.Data, fmt.Sprint("user", i)); err != nil {
			return row, err
		}
	}
	var executors sync.WaitGroup
	defer executors.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for i := range cores / executorCores {
		r := worker
		r.Name, r.Capacity = fmt.Sprint("machine-", i), despatch.Capacity{Cores: executorCores, Memory: 4 * executorCores, Storage: 1e4}
		registered, err := n.despatch.Register(ctx, r)
		if err != nil {
			return row, err
		}
		executors.Go(func() { stop(s.execute(ctx, registered.UUID, r)) })
	}
	if err = s.fill(ctx, row.users*jobsPerUser); err == nil {
		err = s.measure(ctx, &row, o.Times/batch)
	}
	return row, errors.Join(err, context.Cause(ctx))
}

// execute takes an executor's jobs and renews its registration, until a request fails.
func (s *busySite) execute(ctx context.Context, id string, r despatch.Registration) error {
	for renew := time.Now().Add(rand.N(renewal)); ; renew = time.Now().Add(renewal) {
		for time.Now().Before(renew) {
			work, _, err := s.despatch.Despatch(ctx, id, time.Until(renew)+time.Second)
			if err != nil {
				return err
			}
			if work != nil {
				s.mu.Lock()
				s.running, s.started = append(s.running, work), s.started+1
				s.mu.Unlock()
			}
		}
		if _, err := s.despatch.Register(ctx, r); err != nil {
			return err
		}
	}
}

func (s *busySite) fill(ctx context.Context, jobs int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(fillClients)
	for range jobs {
		group.Go(func() error { return s.submit(ctx) })
	}
	return group.Wait()
}

// measure alternates batches of submissions and completions, so that the queue keeps its length.
func (s *busySite) measure(ctx context.Context, row *scaleRow, rounds int) (err error) {
	before := s.starts()
	for range rounds {
		submission, err := s.cost(ctx, batch, s.submit)
		if err != nil {
			return fmt.Errorf("submission: %w", err)
		}
		completion, err := s.cost(ctx, batch, s.completeAny)
		if err != nil {
			return fmt.Errorf("completion: %w", err)
		}
		row.submission += submission / time.Duration(rounds)
		row.completion += completion / time.Duration(rounds)
	}
	row.starts = float64(s.starts()-before) / float64(rounds*batch)
	row.drain, err = s.cost(ctx, drains, s.drainAndResume)
	return err
}

func (s *busySite) starts() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.started
}

// cost returns the node's processor time for each of some requests, with all that it does meanwhile.
func (s *busySite) cost(ctx context.Context, times int, do func(context.Context) error) (time.Duration, error) {
	before, err := processorTime(s.Pid())
	for i := 0; i < times && err == nil; i++ {
		err = do(ctx)
		time.Sleep(cyclePause)
	}
	if err != nil {
		return 0, err
	}
	after, err := processorTime(s.Pid())
	return (after - before) / time.Duration(times), err
}

// submit submits a job of ten minutes to a day. Half of them have one core, the others 2, 4, … or 128.
func (s *busySite) submit(ctx context.Context) error {
	s.mu.Lock()
	token, cores, minutes := s.tokens[s.users.Uint64()], 1<<max(0, s.random.IntN(14)-6), 10+s.random.IntN(24*60-9)
	s.mu.Unlock()
	body := fmt.Sprintf(`{"executable":{"kind":%q,"image":{"locations":["docker.io/library/alpine"]}},`+
		`"compute":{"kind":%q,"cores":{"min":%[3]d,"max":%[3]d},"memory":{"min":%[3]d,"max":%[3]d}},"schedule":{"requested":{"duration":"PT%dM"}}}`,
		ivoa.KindDockerContainer, ivoa.KindSimpleCompute, cores, minutes)
	_, err := s.callAs(ctx, token, http.MethodPost, "/direct", body, http.StatusSeeOther)
	return err
}

// completeAny ends a random running job.
func (s *busySite) completeAny(ctx context.Context) error {
	for until := time.Now().Add(patience); time.Now().Before(until); time.Sleep(cyclePause) {
		work := s.takeRunning()
		if work == nil {
			continue
		}
		err := s.complete(ctx, work)
		// Filling a large site takes longer than its shortest jobs may run, and the node has ended those.
		if refused, is := errors.AsType[*despatch.Problem](err); !is || refused.Status != http.StatusConflict {
			return err
		}
	}
	return errors.New("no job runs")
}

func (s *busySite) takeRunning() (work *despatch.Despatch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.running) > 0 {
		i := s.random.IntN(len(s.running))
		work = s.running[i]
		s.running = slices.Delete(s.running, i, i+1)
	}
	return work
}

func (s *busySite) drainAndResume(ctx context.Context) error {
	if _, err := s.callAs(ctx, "", http.MethodPost, "/maintenance", `{"executor":"machine-0"}`, http.StatusOK); err != nil {
		return fmt.Errorf("drain: %w", err)
	}
	time.Sleep(cyclePause)
	_, err := s.callAs(ctx, "", http.MethodDelete, "/maintenance?executor=machine-0", "", http.StatusNoContent)
	return err
}

func writeScale(out io.Writer, rows []scaleRow) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "CORES\tUSERS\tJOBS\tSUBMISSION\tRATIO\tCOMPLETION\tRATIO\tSTARTS\tDRAIN AND RESUME")
	for _, r := range rows {
		fmt.Fprintf(table, "%d\t%d\t%d\t%s\t%.1f\t%s\t%.1f\t%.2f\t%s\n", r.cores, r.users, r.users*jobsPerUser,
			millis(r.submission), r.submission.Seconds()/rows[0].submission.Seconds(),
			millis(r.completion), r.completion.Seconds()/rows[0].completion.Seconds(), r.starts, millis(r.drain))
	}
	return table.Flush()
}
