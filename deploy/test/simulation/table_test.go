package simulation

import (
	"cmp"
	"maps"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// past is what has happened to a job.
type past struct {
	options string      // of starling run. FILLER is a job that ends when this one is to start
	pending bool        // it has no session while it waits
	waiting func(*cell) // happens while it waits at a
	ended   func(*cell) // happens when it has ended
}

var pasts = map[string]past{
	"waits":             {},
	"waits for another": {options: "--after-any FILLER"},
	"is a run":          {options: "--array 1-2"},
	"is a pending run":  {options: "--array 1-2 --after-any FILLER --share", pending: true},
	"has moved": {waiting: func(c *cell) {
		c.a.do(operator, "drain")
		c.awaitAt(c.b)
	}},
	"was taken over": {waiting: func(c *cell) {
		c.a.powerOff()
		c.awaitAt(c.b)
	}},
	"was restored": {waiting: func(c *cell) {
		c.a.do(alice, "hold %s %s", c.id, c.spare)
		c.vacate(c.a)
		backup := c.a.backup()
		c.a.loseDisk()
		c.a.restore(backup)
		c.settle()
		c.fillers[c.a] = c.a.occupy(time.Hour)
		c.a.do(alice, "release %s %s", c.id, c.spare)
	}},
	"ended at a lost site":    {ended: func(c *cell) { c.lose(c.a) }},
	"ended at a removed site": {ended: func(c *cell) { c.remove(c.a) }},
}

func TestPromise18EveryCommandDoesTheSameForAnyJobAtAnyNode(t *testing.T) {
	// starling shell listens for signals, and the runtime's first listener must not be in virtual time.
	_, stop := signal.NotifyContext(t.Context(), syscall.SIGWINCH)
	stop()
	for name, past := range pasts {
		for where, atOwn := range map[string]bool{"at its node": true, "at another": false} {
			t.Run(name+"/"+where, func(t *testing.T) {
				simulate(t, 3, func(_ *testing.T, f *federation) { (&cell{federation: f, past: past, atOwn: atOwn}).play() })
			})
		}
	}
}

// cell takes one job through its phases, and types all commands in each. The job may run at a or b. Those that follow
// it run at c.
type cell struct {
	*federation
	past
	atOwn           bool
	id, name, spare string
	fillers         map[*site][]string
	submitted       []string // by the commands
}

func (c *cell) play() {
	c.submit()
	if c.waiting != nil {
		c.waiting(c)
	}
	c.typeAll("WAITING")
	c.vacate(c.siteOf(c.id))
	c.typeAll("RUNNING")
	c.awaitSubmitted()
	if c.ended != nil {
		c.vacate(c.b)
		c.ended(c)
	}
	require.Len(c.t, c.starts("fit"), 1)
	c.typeAll("COMPLETED")
	c.awaitSubmitted()

	fit := c.starts("fit")
	require.Greater(c.t, len(fit), 1, "the rerun has started")
	assert.Equal(c.t, map[string]string{"table": "1 2 3"}, fit[1].inputs)
	assert.Equal(c.t, fit[0].index, fit[1].index)
	for _, s := range c.starts("follower") {
		assert.False(c.t, s.began.Before(fit[0].ended), "%s started too early", s)
	}
	for _, s := range c.starts("reader") {
		assert.Equal(c.t, []string{fit[0].result()}, slices.Collect(maps.Values(s.inputs)))
	}
}

// submit has the job and its spare wait at a.
func (c *cell) submit() {
	c.fillers = map[*site][]string{c.a: c.a.occupy(time.Hour), c.b: c.b.occupy(time.Hour)}
	c.b.do(operator, "drain")
	options := c.options
	if strings.Contains(options, "FILLER") {
		first := c.c.submit(alice, "--site c -- sim first 1h")
		c.fillers[c.a], options = append(c.fillers[c.a], first), strings.ReplaceAll(options, "FILLER", first)
	}
	submit := func(name string) string {
		return c.a.submit(alice, "--name %s --site a,b --data %s --workdir %s %s -- sim %[1]s 8s",
			name, c.file("table", "1 2 3"), filepath.Dir(c.file("project/script", "sim")), options)
	}
	if c.name, c.id = "fit", submit("fit"); c.pending {
		c.name, c.id, c.spare = "fit_1", c.id+"_1", c.id+"_2"
	} else if strings.Contains(options, "--array") {
		c.name, c.id, c.spare = "fit_1", c.a.runOf(c.id, 1), c.a.runOf(c.id, 2)
	} else {
		c.spare = submit("spare")
	}
	c.b.do(operator, "resume")
	c.settle()
	c.awaitAt(c.a)
}

func (c *cell) awaitAt(s *site) {
	c.eventually("the jobs to be at "+s.name, func() bool { return c.siteOf(c.id) == s && c.siteOf(c.spare) == s })
	c.settle()
}

func (c *cell) vacate(s *site) {
	for _, id := range c.fillers[s] {
		c.siteOf(id).do(operator, "cancel %s", id)
	}
}

func (c *cell) awaitSubmitted() {
	for _, id := range c.submitted {
		c.c.await(alice, id, "COMPLETED")
	}
	c.submitted = nil
}

// typeAll waits for a phase, and types its commands. Where the job's own node is lost, b stands in for it.
func (c *cell) typeAll(phase string) {
	c.c.await(alice, c.id, phase)
	own, asked := c.siteOf(c.id), c.c
	if c.atOwn {
		if asked = own; own.node == nil {
			asked = c.b
		}
	}
	for _, command := range jobCommands {
		if command.phase != phase {
			continue
		}
		c.typeOne(command, c.id, own, asked)
		if !command.once && !command.byOperator { // names are their owner's
			c.typeOne(command, c.name, own, asked)
		}
	}
}

func (c *cell) typeOne(command jobCommand, job string, own, asked *site) {
	u, want, result := alice, command.want, ""
	if command.byOperator {
		u = operator
	}
	if own.node == nil && (!command.copied || asked != c.c) {
		want = cmp.Or(command.lost, want)
	}
	if c.pending {
		want = cmp.Or(command.pending, want)
	}
	id := c.id
	if starts := c.starts("fit"); len(starts) > 0 {
		if c.pending {
			id = starts[0].id
		}
		result = strings.ReplaceAll(starts[0].result(), "[", `\[`)
	}
	o := asked.try(u, "%s", strings.NewReplacer("JOB", job, "SPARE", c.spare, "DIR", c.path("copy-"+job)).Replace(command.line))
	pattern := strings.NewReplacer("ID", id, "SITE", `\b`+own.name+`\b`, "RESULT", result).Replace(want.pattern)
	if said := o.text(); o.status != want.status || !matches(pattern, said) {
		c.t.Errorf("`%s` of %s job %s: want exit %d and /%s/, got exit %d: %s", command.line, command.phase, job, want.status, pattern, o.status, said)
	}
	if o.took > promptly && command.line != "wait JOB" {
		c.t.Errorf("`%s` of %s job %s took %s", command.line, command.phase, job, o.took)
	}
	if o.status == 0 && strings.Contains(command.line, "--detach") {
		c.submitted = append(c.submitted, o.out)
	}
}
