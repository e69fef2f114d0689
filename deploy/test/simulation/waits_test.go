package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A waitCase makes a job of ten minutes wait, at a site with one core.
type waitCase struct {
	submit func(f *federation) (id string)
	// queue is its reason in `queue` and `jobs --all-users`, and explain is a part of what `explain` says.
	queue, explain string
	// extended is what `extend` by an hour answers.
	extended answer
}

func waitCases() map[string]waitCase {
	behindAnother := func(f *federation) string {
		f.a.submit(bob, "--for 10m -- sim first 9m")
		return f.a.submit(alice, "--for 10m -- sim mine 1s")
	}
	then := func(submit func(*federation) string, u user, line string) func(*federation) string {
		return func(f *federation) string {
			id := submit(f)
			f.a.do(u, "%s", strings.ReplaceAll(line, "JOB", id))
			return id
		}
	}
	reserved := func(f *federation) string { return f.a.submit(alice, "--start now+5m/PT12H --for 10m -- sim mine 1s") }
	noEnd, withEnd := prints(`can run for 1h10m$`), prints(`can run for 1h10m, until`)
	return map[string]waitCase{
		"held":     {then(behindAnother, alice, "hold JOB"), "held", "it is held", noEnd},
		"its turn": {behindAnother, "resources", "it is next in the queue", withEnd},
		"its turn, before maintenance": {then(behindAnother, operator, "drain --from now+30m"), "resources", "it is next in the queue",
			refuses(`the job would no longer fit before the maintenance .* can run for 1\dm in all, \dm more`)},
		"its turn behind queued jobs, before maintenance": {func(f *federation) string {
			behindAnother(f)
			defer f.a.do(operator, "drain --from now+85m")
			return f.a.submit(alice, "--for 10m -- sim last 1s")
		}, "jobs ahead", "1 job is ahead", refuses(`the job would no longer fit before the maintenance`)},
		"a drain with an end":               {then(behindAnother, operator, "drain --to now+1h"), "drained", "its executor is drained until", withEnd},
		"its turn, long before maintenance": {then(behindAnother, operator, "drain --from now+2h"), "resources", "it is next in the queue", withEnd},
		"its turn, after maintenance":       {then(behindAnother, operator, "drain --from now+15m --to now+1h"), "resources", "in the queue", withEnd},
		"its slot":                          {reserved, "as asked", "its start was booked for", withEnd},
		"a drain, in the queue":             {then(behindAnother, operator, "drain"), "drained", "its start is unknown", noEnd},
		"a drain, with a reservation":       {then(reserved, operator, "drain"), "drained", "its start is unknown", noEnd},
		"a pause": {func(f *federation) string {
			defer time.Sleep(45 * time.Second)
			return f.a.submit(alice, "--for 10m --retries 9 -- sim mine 1s fail")
		}, "earliest start", "it pauses before its next attempt", withEnd},
		"another job": {func(f *federation) string {
			return f.a.submit(alice, "--for 10m --after %s -- sim mine 1s", f.a.submit(alice, "--for 10m -- sim first 9m"))
		}, "dependency", "it starts when job", noEnd},
	}
}

func TestAllCommandsAgreeOnWhyAJobWaits(t *testing.T) {
	for name, c := range waitCases() {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.withOneCore()
				id := c.submit(f)
				f.settle()
				if c.queue != "dependency" { // such a job is in no queue yet
					assert.Contains(t, f.a.do(alice, "queue"), c.queue)
				}
				assert.Contains(t, f.a.do(operator, "jobs --all-users"), c.queue)
				assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), c.explain)
				assert.NotContains(t, oneLine(f.a.do(alice, "explain %s", id)), "earliest allowed start")
				extended := f.a.try(alice, "extend %s 1h", id)
				assert.Equal(t, c.extended.status, extended.status)
				assert.Regexp(t, c.extended.pattern, oneLine(extended.text()))
			})
		})
	}
}
