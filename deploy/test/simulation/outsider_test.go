package simulation

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// outsiderCores is more than a site's own machines have, so that a job's size sends it to the outsider.
const outsiderCores = 8

// An outsider is an executor of another make, such as a telescope, during one attempt. It leaves the core-seconds to the node.
type outsider struct {
	site     *site
	client   *despatch.Client
	attempt  *despatch.Despatch
	updates  int
	clockLag time.Duration
	tick     time.Duration              // its times are multiples of that
	saving   time.Duration              // between the program's end and the completion
	states   func(*despatch.Completion) // changes its completion; may be nil
	// What has really happened.
	submitted, began, ended time.Time
}

// despatchToOutsider submits a job, and returns the executor that has got it.
func (s *site) despatchToOutsider(u user, cores int, flags string) *outsider {
	t := s.f.t
	o := &outsider{site: s, client: &despatch.Client{
		Base: s.config.URL, Token: s.token(user{User: "robot", Roles: []identity.Role{identity.RoleExecutor}}),
		HTTP: &http.Client{Transport: &http.Transport{DialContext: s.f.laptop.DialContext, DisableKeepAlives: true}},
	}}
	registered, err := o.client.Register(t.Context(), despatch.Registration{
		Name: "outsider", Kinds: []string{ivoa.KindProcess}, Capacity: despatch.Capacity{Cores: outsiderCores, Memory: 64, Storage: 100},
	})
	require.NoError(t, err)
	s.do(u, "run --detach --site %s --cores %d --for 10m %s -- observe", s.name, cores, flags)
	o.submitted = time.Now()
	o.attempt, _, err = o.client.Despatch(t.Context(), registered.UUID, 30*time.Second)
	require.NoError(t, err)
	require.NotNil(t, o.attempt)
	return o
}

func (o *outsider) clock(at time.Time) time.Time { return at.Add(-o.clockLag).Truncate(o.tick) }

func (o *outsider) report(kind, action string, at time.Time) {
	o.updates++
	update := despatch.Update{Key: fmt.Sprint(o.updates), Type: kind, Action: action, Time: o.clock(at), Message: "as planned"}
	_, err := o.client.Update(o.site.f.t.Context(), o.attempt.HistoryRef, despatch.Updates{Fence: o.attempt.Fence, Updates: []despatch.Update{update}}, 0)
	require.NoError(o.site.f.t, err)
}

// pass sends only heartbeats for some time.
func (o *outsider) pass(d time.Duration) {
	for until := time.Now().Add(d); time.Now().Before(until); {
		time.Sleep(min(10*time.Second, time.Until(until)))
		o.report(despatch.Heartbeat, "", time.Now())
	}
}

// work runs the program, and reports neither its start nor its end.
func (o *outsider) work(d time.Duration) {
	o.began = time.Now()
	o.pass(d)
	o.ended = time.Now()
}

// workSilently sends no heartbeats either, so it must end within a lease.
func (o *outsider) workSilently(d time.Duration) {
	o.began = time.Now()
	time.Sleep(d)
	o.ended = time.Now()
}

func (o *outsider) workAndReport(d time.Duration) {
	o.report(despatch.ActionStarted, "run", time.Now())
	o.work(d)
}

func (o *outsider) complete(used ...despatch.Resource) {
	done := despatch.Completion{Fence: o.attempt.Fence, Key: "end", Time: o.clock(o.ended.Add(o.saving)), Outcome: despatch.Completed, Resources: used}
	if o.states != nil {
		o.states(&done)
	}
	require.NoError(o.site.f.t, o.client.Complete(o.site.f.t.Context(), o.attempt.HistoryRef, done))
}

// reportingHabits are the ways in which an outsider may run a program for some time, and tell its node.
func reportingHabits() map[string]func(*outsider, time.Duration) {
	const delay = 80 * time.Second // longer than a lease
	return map[string]func(*outsider, time.Duration){
		"promptly": (*outsider).workAndReport,
		"nothing":  (*outsider).work,
		"after a batch queue": func(o *outsider, d time.Duration) {
			o.report(despatch.Progressed, "run", time.Now())
			o.pass(delay)
			o.workAndReport(d)
		},
		"after preparations": func(o *outsider, d time.Duration) {
			o.report(despatch.LogLine, "", time.Now())
			o.pass(delay)
			o.workAndReport(d)
		},
		"late": func(o *outsider, d time.Duration) {
			o.pass(d)
			o.work(d)
			o.pass(delay)
			o.report(despatch.ActionStarted, "run", o.began)
		},
		"only the end": func(o *outsider, d time.Duration) {
			o.work(d)
			o.report(despatch.ActionCompleted, "run", o.ended)
		},
		"backwards": func(o *outsider, d time.Duration) {
			o.pass(d)
			o.work(d)
			o.pass(delay)
			o.saving = delay
			o.report(despatch.ActionCompleted, "save", time.Now())
			o.report(despatch.ActionStarted, "save", o.ended)
			o.report(despatch.ActionCompleted, "run", o.ended)
			o.report(despatch.ActionStarted, "run", o.began)
		},
		"a second run before the save of the first": func(o *outsider, d time.Duration) {
			o.workAndReport(d)
			o.pass(time.Second)
			o.report(despatch.ActionStarted, "run", time.Now())
			o.report(despatch.ActionStarted, "save", o.ended)
			o.pass(d)
			o.ended = time.Now()
		},
		"a line after the end": func(o *outsider, d time.Duration) {
			o.workAndReport(d)
			o.pass(delay)
			o.report(despatch.LogLine, "", time.Now())
		},
		"nothing, by a slow clock": func(o *outsider, d time.Duration) {
			o.clockLag = delay
			o.work(delay + d)
		},
		"only its completion, by a slightly slow clock": func(o *outsider, d time.Duration) {
			o.clockLag = d * 3 / 4
			o.workSilently(d)
		},
		"only the save, by a slightly slow clock": func(o *outsider, d time.Duration) {
			o.clockLag = d * 3 / 4
			o.workSilently(d)
			o.report(despatch.ActionStarted, "save", o.ended)
			o.saving = delay
			o.pass(delay)
		},
		"in whole minutes": func(o *outsider, d time.Duration) {
			o.tick = time.Minute
			o.workAndReport(time.Minute + d)
		},
		"the time of its start as that of its end": func(o *outsider, d time.Duration) {
			o.workAndReport(d)
			o.saving = -d
		},
		"only its completion, after a slow upload": func(o *outsider, d time.Duration) {
			o.workSilently(d)
			_, err := o.client.Send(o.site.f.t.Context(), o.attempt.HistoryRef, o.attempt.Fence, despatch.Piece{Name: "image", Role: despatch.RoleOutput, Bytes: 1}, strings.NewReader("x"), 1)
			require.NoError(o.site.f.t, err)
			time.Sleep(15 * time.Second)
		},
		"only its completion, after its node's outage": func(o *outsider, d time.Duration) {
			o.workSilently(d)
			o.site.kill()
			time.Sleep(15 * time.Second)
			o.site.start()
		},
		"by a slow clock, across a restart": func(o *outsider, d time.Duration) {
			o.clockLag = delay
			o.workAndReport(delay + d)
			o.site.kill()
			o.site.start()
			o.ended = time.Now()
		},
		"after its node's outage": func(o *outsider, d time.Duration) {
			o.workAndReport(d)
			o.site.kill()
			time.Sleep(15 * time.Second)
			o.site.start()
		},
	}
}
