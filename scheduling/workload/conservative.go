package workload

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"starling/scheduling"
)

// conservative replays a log with the broker's scheduler. It turns events into calls of [scheduling.Schedule], and
// plans into events.
type conservative struct{ *replay }

func (c conservative) submitted(i int) error {
	t := &c.tasks[i]
	c.site.Put(&scheduling.Job{
		ID: entry(i), Need: scheduling.Resources{Cores: t.cores}, Duration: t.estimate, Class: strconv.FormatInt(t.cores, 10),
		Pool: poolID(0), Start: c.now, NotBefore: c.now,
	}, c.now)
	_, err := c.schedule(scheduling.State{Unplaced: []scheduling.Placement{{Job: entry(i), From: c.now}}})
	return err
}

// due lets the executor of a task poll at the task's booked start.
func (c conservative) due(i int) error {
	c.site.MarkDue(entry(i), c.now)
	e := executor(c.tasks[i].executor)
	_, err := c.schedule(scheduling.State{Polls: []scheduling.Poll{{Pool: c.site.Pool(poolID(int(e))), Executor: e}}})
	return err
}

// ended backfills the task's pool, and compresses the pools that lose a job to it. A single machine is only
// compressed, which is the algorithm that the published values are for.
func (c conservative) ended(i int) error {
	pool := c.site.Pool(poolID(int(c.tasks[i].executor)))
	plan, err := c.schedule(scheduling.State{Freed: []*scheduling.Pool{pool}, CompressOnly: len(c.lines) == 1})
	if err != nil || len(plan.Freed) == 0 {
		return err
	}
	_, err = c.schedule(scheduling.State{Freed: plan.Freed, CompressOnly: true})
	return err
}

// schedule runs one cycle and carries out its plan.
func (c conservative) schedule(state scheduling.State) (scheduling.Plan, error) {
	state.Site = c.site
	plan := scheduling.Schedule(state, c.now)
	c.site.Apply(plan)
	for _, d := range plan.Decisions {
		i := taskOf(d.Job)
		switch d.Action {
		case scheduling.Book:
			job := *c.site.Job(d.Job)
			job.Pool, job.Start = d.Pool, d.At
			c.site.Put(&job, c.now)
			c.tasks[i].start, c.tasks[i].executor = d.At, executorOf(d.Pool)
			c.agenda.put(event{d.At, starts, int32(i)})
		case scheduling.Start:
			c.site.Forget(d.Job, c.now)
			if err := c.begin(i); err != nil {
				return plan, err
			}
		default:
			return plan, fmt.Errorf("job %d never fits", c.tasks[i].job.Number)
		}
	}
	return plan, plan.Err
}

// executor is a simulated executor, by its number. It is always available and runs whatever fits into its pool.
type executor int32

func (e executor) Key() scheduling.ExecutorID               { return scheduling.ExecutorID(poolID(int(e) + 1)) }
func (executor) CanRun(*scheduling.Job) bool                { return true }
func (executor) Available(scheduling.Instant) bool          { return true }
func (executor) Silence(scheduling.Instant) scheduling.Span { return 0 }
func (executor) Queues() bool                               { return false }

func poolID(executor int) (id scheduling.PoolID) {
	binary.BigEndian.PutUint64(id[8:], uint64(executor))
	return id
}

// executorOf returns the executor that poolID named.
func executorOf(id scheduling.PoolID) int32 { return int32(binary.BigEndian.Uint64(id[8:])) }
