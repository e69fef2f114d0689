package node

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/store"
	"starling/scheduling"
)

// yard is a site with executors that come and go, and users who ask and leave offers open.
type yard struct {
	*world
	machines []*machine
	asked    []*ivoa.Session
	idle     map[identity.UUID]scheduling.Instant // sessions that could begin, and since when
	promised map[identity.UUID]scheduling.Instant // the start that was shown last
	fault    string
}

// machine is an executor that works as it should, until it is stopped.
type machine struct {
	name  string
	cores int64
	id    identity.UUID
	lost  context.CancelFunc
	gone  bool
}

// event is one thing that happens at a site.
type event struct {
	What    string
	Which   int
	Cores   int64
	Minutes int
	Wait    int // seconds until the next
}

var happening = rapid.Custom(func(t *rapid.T) event {
	return event{
		What:    rapid.SampledFrom([]string{"direct", "direct", "direct", "offer", "accept", "cancel", "join", "sign off", "lose", "resize"}).Draw(t, "what"),
		Which:   rapid.IntRange(0, 7).Draw(t, "which"),
		Cores:   rapid.Int64Range(1, 4).Draw(t, "cores"),
		Minutes: rapid.IntRange(1, 30).Draw(t, "minutes"),
		Wait:    rapid.SampledFrom([]int{0, 0, 1, 7, 60, 400}).Draw(t, "wait"),
	}
})

// Promise 10: whatever happens at a site, no session waits beside an executor that has room
// for it, and none begins later than was said without a reason that its user can read.
func TestPromise10NobodyWaitsForAnIdleMachine(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		events := rapid.SliceOfN(happening, 1, 40).Draw(rt, "events")
		if fault := faultOf(t, events); fault != "" {
			rt.Fatal(fault)
		}
	})
}

// Sessions that nobody could run begin at once where an executor comes, and say what they waited for.
func TestPromise10WhoWaitedForAnExecutorIsTold(t *testing.T) {
	for range 8 { // whether they are booked meanwhile depends on who is first at an instant
		assert.Empty(t, faultOf(t, []event{
			{What: "direct", Cores: 4, Minutes: 1, Wait: 7}, {What: "accept"}, {What: "direct", Cores: 3, Minutes: 3, Wait: 7},
			{What: "resize", Cores: 4, Wait: 7}, {What: "direct", Cores: 1, Minutes: 4}, {What: "cancel", Wait: 400}, {What: "lose", Wait: 1},
			{What: "direct", Cores: 2, Minutes: 22, Wait: 7}, {What: "direct", Cores: 3, Minutes: 5, Wait: 1},
			{What: "direct", Cores: 1, Minutes: 1, Wait: 60}, {What: "join", Cores: 3, Wait: 60},
		}))
	}
}

// faultOf is what is wrong at a site where one thing happens after the other.
func faultOf(t *testing.T, events []event) (fault string) {
	inTime(t, func(t *testing.T) {
		y := &yard{world: onlyLent(t), idle: map[identity.UUID]scheduling.Instant{}, promised: map[identity.UUID]scheduling.Instant{}}
		y.join(4)
		for _, e := range events {
			y.happens(e)
			y.pass(time.Duration(e.Wait) * time.Second)
		}
		fault = y.fault
		for _, m := range y.machines {
			m.lost()
		}
	})
	return fault
}

func (y *yard) happens(e event) {
	ctx := context.Background()
	wanted := request(e.Cores, func(r *ivoa.ExecutionRequest) {
		r.Schedule.Requested.Duration = ivoa.FormatDuration(time.Duration(e.Minutes) * time.Minute)
	})
	switch e.What {
	case "direct":
		if s, err := y.Direct(ctx, alice, wanted, nil, "", offers.Asking{}); err == nil {
			y.asked = append(y.asked, s)
		}
	case "offer":
		if set := y.ask(alice, wanted); set.Result == ivoa.Yes {
			y.asked = append(y.asked, set.Offers[0])
		}
	case "accept", "cancel":
		if len(y.asked) > 0 {
			phase := map[string]ivoa.SessionPhase{"accept": ivoa.SessionAccepted, "cancel": ivoa.SessionCancelled}[e.What]
			_, _ = y.update(alice, y.asked[e.Which%len(y.asked)], phase)
		}
	case "join":
		if len(y.machines) < 8 {
			y.join(e.Cores)
		}
	default:
		m := y.machines[e.Which%len(y.machines)]
		if m.gone {
			return
		}
		switch e.What {
		case "sign off":
			m.gone = true
			if err := y.Dispatch.SignOff(ctx, robot, m.id); err != nil {
				y.fault = err.Error()
			}
			m.lost()
		case "lose":
			m.gone = true
			m.lost()
		case "resize":
			m.cores = e.Cores
			y.lendAs(m)
		}
	}
	synctest.Wait()
}

func (y *yard) lendAs(m *machine) {
	m.id = y.lend(func(r *despatch.Registration) { r.Name, r.Capacity.Cores = m.name, m.cores })
}

// join lets a machine come that asks for work, does it, and renews its registration.
func (y *yard) join(cores int64) {
	ctx, lost := context.WithCancel(context.Background())
	m := &machine{name: fmt.Sprintf("lt-%d", len(y.machines)), cores: cores, lost: lost}
	y.machines = append(y.machines, m)
	y.lendAs(m)
	site, id := y.Broker, m.id // the node may be closed before this ends
	go func() {
		for ctx.Err() == nil {
			d, _, err := site.Dispatch.Despatch(ctx, robot, id, 20*time.Second)
			if err == nil && d != nil {
				go y.work(ctx, site, d)
			}
		}
	}()
}

// work does what was despatched in two thirds of its time.
func (y *yard) work(ctx context.Context, site *Broker, d *despatch.Despatch) {
	ends := time.After(time.Duration(d.WalltimeSeconds * 2 / 3 * float64(time.Second)))
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(10 * time.Second):
			answer, err := site.Dispatch.Report(ctx, robot, ref(y.t, d), despatch.Updates{Fence: d.Fence}, 0)
			if err != nil {
				return
			}
			if answer.Stop != nil {
				_, _ = site.Dispatch.Complete(ctx, robot, ref(y.t, d), completion(d, despatch.Failed))
				return
			}
		case <-ends:
			_, _ = site.Dispatch.Complete(ctx, robot, ref(y.t, d), completion(d, despatch.Completed))
			return
		}
	}
}

// pass lets time pass, and looks at the site every second.
func (y *yard) pass(span time.Duration) {
	for until := time.Now().Add(span + within); time.Now().Before(until) && y.fault == ""; time.Sleep(time.Second) {
		synctest.Wait()
		y.look()
	}
}

// look finds sessions that wait beside a machine with room for them, or for longer than was said.
func (y *yard) look() {
	defer y.hold()()
	now := y.site.Now()
	for id, s := range y.tx.Sessions() {
		if said, known := y.promised[id]; known && store.InProgress(s) {
			if s.Attempt.Started > said.Add(scheduling.SpanOf(within)) && len(s.Waited) == 0 && !told(s) {
				y.fault = fmt.Sprintf("job %s was to begin at %s, began at %s, and nobody says why", id, said.Time(), s.Attempt.Started.Time())
			}
			delete(y.promised, id)
		}
		if !s.In(store.Waiting) || s.NotBefore > now {
			delete(y.idle, id)
			continue
		}
		if said, known := y.promised[id]; known && s.Plan.Start > said.Add(scheduling.SpanOf(within)) && len(s.Waited) == 0 && !told(s) {
			y.fault = fmt.Sprintf("session %s moves from %s to %s, and nobody says why", id, said.Time(), s.Plan.Start.Time())
		}
		if delete(y.promised, id); !s.Plan.Unreserved {
			y.promised[id] = s.Plan.Start
		}
		m := y.couldRun(s, now)
		// Room may be kept for a job that is ahead in the queue.
		e, queued := y.booking.Scheduler(y.tx).Forecast(now).Of(store.EntryID(id))
		if m == nil || queued && e.Ahead > 0 && e.Start > now {
			delete(y.idle, id)
			continue
		}
		if y.idle[id] == 0 {
			y.idle[id] = now
		}
		if now.Sub(y.idle[id]) > scheduling.SpanOf(within) {
			y.fault = fmt.Sprintf("session %s (%d cores, %s, booked at %s for %s) has waited since %s beside %s, which has room", id, s.Plan.Cores,
				store.Duration(store.SpanOf(s)), y.booking.PoolName(y.tx, s.Plan.Pool), s.Plan.Start.Time(), y.idle[id].Time(), m.name)
		}
	}
}

func told(s *store.Session) bool {
	for _, m := range s.Messages {
		if strings.Contains(m.Text, "the start moves to") || strings.Contains(m.Text, "next try at") || strings.Contains(m.Text, "will wait for such an executor until") {
			return true
		}
	}
	return false
}

// couldRun finds a machine that has room for a session from now on.
func (y *yard) couldRun(s *store.Session, now scheduling.Instant) *machine {
	for _, m := range y.machines {
		e := y.booking.Executors(y.tx)[m.id]
		if m.gone || e.Unable(s) != "" || !s.Plan.Resources.Add(e.Pool.Running).Fits(e.Pool.Timeline.Capacity()) {
			continue
		}
		if _, fits := e.Pool.Timeline.EarliestFit(scheduling.Query{
			Need: s.Plan.Resources, Duration: store.SpanOf(s), NotBefore: now, NotAfter: now,
		}); fits {
			return m
		}
	}
	return nil
}
