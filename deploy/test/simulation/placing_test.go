package simulation

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/verdict"
)

// The table of promise 26: every way to start, against every kind of obstacle. One federation has one obstacle, at b, and
// a user for each way. All work is accepted first. Then the obstacle comes, and after that the start that is under test.

const (
	// untilDue is how long the first starts and the predecessors last.
	untilDue = "80s"
	// shortLapse is the least sessions.lapse. An obstacle that can pass outlasts it.
	shortLapse = 2 * time.Minute
)

// A startCell is one way to start, in a federation with one obstacle.
type startCell struct {
	*federation
	user
	flags string // that the obstacle needs of a job
	id    string // of the job that must complete; "": it was refused at the ask
	about string // the id of which `explain` must name the obstacle, if that is another
	// refusal is what a request was told that was refused at the ask.
	refusal string
}

// run submits a job of two cores at a, whose program has the user's name for its tag.
func (c *startCell) run(flags, program string) string {
	return c.a.submit(c.user, "--cores 2 --for 3m %s %s -- sim %s %s", c.flags, flags, c.User, program)
}

// after submits a job that is due when its predecessor at a has ended.
func (c *startCell) after(flags string) string {
	return c.run("--site b --after "+c.a.submit(c.user, "--site a -- sim before %s", untilDue)+" "+flags, "10s")
}

type way struct {
	name string
	// earlier is how many starts come before the obstacle, and all how many there are in the end.
	earlier, all int
	accept       func(*startCell)
	// ask is called while the obstacle lasts. May be nil.
	ask func(*startCell)
}

func waysToStart() []way {
	return []way{
		{name: "move", all: 1, accept: (*startCell).acceptAtA, ask: func(c *startCell) { c.a.do(operator, "drain --reason drained") }},
		{name: "first", all: 1, ask: (*startCell).askFirst},
		{name: "successor", all: 1, accept: func(c *startCell) { c.id = c.after("") }},
		{name: "gang", all: 1, accept: func(c *startCell) { c.id = c.after("--machines 2 --cores 1") }},
		{name: "released", all: 1, accept: (*startCell).acceptAndChange, ask: func(c *startCell) { c.a.try(c.user, "release %s", c.id) }},
		{name: "run", earlier: 1, all: 2, accept: func(c *startCell) { c.id = c.run("--site b --array 1-2%1", untilDue); c.about = c.id + "_2" }},
		{name: "retry", earlier: 1, all: 2, accept: func(c *startCell) { c.id = c.run("--site b --requeue", untilDue+" flaky") }},
		{name: "requeue", earlier: 1, all: 2, accept: func(c *startCell) { c.id = c.run("--site b --requeue", untilDue+" yields") }},
		{name: "retried", earlier: 1, all: 2, accept: func(c *startCell) { c.id = c.run("--site b --retries 1", untilDue+" fail-once") }},
		{name: "more", earlier: 1, all: 2, accept: func(c *startCell) { c.id = c.run("--site b --retry-with-more 1", untilDue+" needs=2") }},
		{name: "series", earlier: 1, all: 2, accept: (*startCell).acceptSeries},
		{name: "step", all: 1, accept: (*startCell).acceptWorkflow, ask: (*startCell).sendStep},
	}
}

// acceptAtA has a job wait at a that may move to b.
func (c *startCell) acceptAtA() {
	if strings.Contains(c.flags, "--workdir") { // such a job never moves
		c.flags = ""
	}
	c.b.do(operator, "drain")
	c.id = c.run("--site a,b --start now+"+untilDue+"/PT2H", "1s")
	c.b.do(operator, "resume")
	c.settle()
}

func (c *startCell) askFirst() {
	o := c.a.try(c.user, "run --detach --site b --cores 2 --for 3m %s -- sim %s 1s", c.flags, c.User)
	c.id = o.out
	if o.status != 0 {
		c.id, c.refusal = "", oneLine(o.err)
	}
}

// acceptAndChange leaves a job that is held, and is placed anew when it is released.
func (c *startCell) acceptAndChange() {
	c.id = c.after("")
	c.a.do(c.user, "hold %s", c.id)
	c.a.do(c.user, "change %s --memory 2", c.id)
}

func (c *startCell) acceptSeries() {
	var request map[string]any
	printed := c.a.do(c.user, "run --print-request -o json --cores 2 --for 3m %s -- sim %s %s", c.flags, c.User, untilDue)
	require.NoError(c.t, json.Unmarshal([]byte(printed), &request))
	request["schedule"].(map[string]any)["timing"] = map[string]any{"kind": "urn:starling:timing:minimum-interval-1.0", "interval": "PT1S", "maximum": 2}
	encoded, err := json.Marshal(request)
	require.NoError(c.t, err)
	c.id = c.a.do(c.user, "run --detach --site b -f %s", c.file("series.json", string(encoded)))
}

func (c *startCell) acceptWorkflow() {
	request := strings.Replace(workflowRequest("flow", []string{"sim", "engine", "100m"}), "PT10M", "PT2H", 1)
	c.a.do(c.user, "run --detach -f %s", c.file("flow.json", request))
	c.awaitStart("engine")
}

// sendStep does what the engine at a would.
func (c *startCell) sendStep() {
	inputs := ""
	if strings.Contains(c.flags, "--data") {
		inputs = `{"path": "/input/table", "url": "starling://c/home/table"}`
	}
	task := fmt.Sprintf(`{"inputs": [%s], "resources": {"cpu_cores": 2, "backend_parameters": {"site": "b", "duration": "PT3M"}},
		"executors": [{"image": "sim", "command": ["sim", %q, "1s"]}]}`, inputs, c.User)
	var step struct{ ID string }
	if err := c.a.call(context.Background(), c.awaitStart("engine").token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", task, &step); err != nil {
		c.refusal = err.Error()
	}
	c.id = step.ID
}

type obstacle struct {
	name  string
	cause verdict.Cause // "": the obstacle gives no verdict
	// says is a pattern for what `explain` or a refusal says. If it is "", accepted work goes on as if there were no obstacle.
	says  string
	flags string
	// prepare is called for each user before her work is accepted. May be nil.
	prepare func(*startCell)
	// raise returns the function that takes the obstacle away.
	raise func(f *federation, users []user) (remove func())
}

func obstacles() []obstacle {
	return []obstacle{
		{name: "quota of jobs", cause: verdict.Quota, says: `may have 1 sessions`, raise: fillQuota(config.Quota{Sessions: new(int64(1))})},
		{name: "quota of cores", cause: verdict.Quota, says: `may have 3 cores`, raise: fillQuota(config.Quota{Cores: new(int64(3))})},
		{name: "quota of core-hours", cause: verdict.Quota, says: `may book 2 core hours`, raise: fillQuota(config.Quota{CoreHours: new(2.0), Period: 24 * time.Hour})},
		{name: "rule on time", cause: verdict.Hours, says: `rule night|allowed hours`, raise: func(f *federation, _ []user) func() {
			f.b.addRule("night", `offer.timeOfDay < "01:00"`)
			return func() { time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour))) }
		}},
		{name: "rule that an operator takes back", cause: verdict.Unfit, says: `rule mistake`, raise: func(f *federation, _ []user) func() {
			f.b.addRule("mistake", "true")
			return func() { f.b.reconfigure(func(c *config.Config) { c.Policy.Rules = nil }) }
		}},
		{name: "hard limit", cause: verdict.Funds, says: `can't pay`, raise: func(f *federation, users []user) func() {
			allocate := func(coreHours string) {
				for _, u := range users {
					f.a.do(operator, "allocate user:%s %s core-hours --reason test", u.User, coreHours)
				}
				f.settle()
			}
			allocate("0.001")
			return func() { allocate("10") }
		}},
		{name: "allocation ended", cause: verdict.Funds, says: `starts outside that period`, raise: func(f *federation, users []user) func() {
			allocate := func(period string) {
				for _, u := range users {
					f.a.do(operator, "allocate user:%s 10 core-hours %s --reason test", u.User, period)
				}
				f.settle()
			}
			allocate("--period 2025B")
			return func() { allocate("--period 2026A") }
		}},
		{name: "full home", flags: "--workdir home@b:w", prepare: storeAt("b", "w/big"), raise: func(f *federation, _ []user) func() {
			f.b.reconfigure(func(c *config.Config) { c.Shared.Quota = 10 })
			return func() {}
		}},
		{name: "no room for results", says: `room for (its )?results`, raise: func(f *federation, _ []user) func() {
			f.b.reconfigure(func(*config.Config) { f.b.diskSize.Store(1) }) // a node measures its disks as it starts
			return func() { f.b.diskSize.Store(0) }
		}},
		{name: "drain", cause: verdict.Drain, says: `takes no (new )?work`, raise: func(f *federation, _ []user) func() {
			f.b.do(operator, "drain")
			return func() { f.b.do(operator, "resume") }
		}},
		{name: "site down", cause: verdict.SiteDown, says: `\bb\b.*(reach|answer|silent|gone|down)`, raise: func(f *federation, _ []user) func() {
			f.b.kill()
			return f.b.start
		}},
		{name: "input at a site that is down", cause: verdict.InputDown, says: `input`, flags: "--data home@c:table", prepare: storeAt("c", "table"),
			raise: func(f *federation, _ []user) func() {
				f.c.kill()
				return f.c.start
			}},
		{name: "no executor tonight", cause: verdict.Closed, says: `not open|is open|registers more hours|no executor|never free together`, raise: func(f *federation, _ []user) func() {
			f.b.registerHours(despatch.Window{Start: time.Now().Add(-time.Hour), End: time.Now().Add(time.Minute)})
			return func() { f.b.registerHours() }
		}},
	}
}

// reconfigure restarts a node with another configuration. Its programs go on.
func (s *site) reconfigure(edit func(*config.Config)) {
	s.kill()
	edit(&s.config)
	s.start()
	s.f.settle()
}

func (s *site) addRule(name, denies string) {
	s.reconfigure(func(c *config.Config) { c.Policy.Rules = []config.PolicyRule{{Name: name, When: denies, Then: "deny"}} })
}

// registerHours restarts the worker with many cores, and with working hours or none.
func (s *site) registerHours(windows ...despatch.Window) {
	s.registers = func(r *despatch.Registration) { r.Capacity.Cores, r.Capacity.Memory, r.Windows = 64, 256, windows }
	s.stopWorker()
	s.start()
}

// fillQuota has another job of each user take all of a quota.
func fillQuota(quota config.Quota) func(*federation, []user) func() {
	return func(f *federation, users []user) func() {
		fillers := map[string]user{}
		for _, u := range users {
			fillers[f.b.submit(u, "--site b --cores 2 --for 1h -- sim filler 1h")] = u
		}
		quota.For = "user"
		f.b.reconfigure(func(c *config.Config) { c.Policy.Quotas = []config.Quota{quota} })
		return func() {
			for id, u := range fillers {
				f.b.do(u, "cancel %s", id)
			}
		}
	}
}

func storeAt(site, path string) func(*startCell) {
	return func(c *startCell) {
		c.a.do(c.user, "cp %s home@%s:%s", c.file("stored", strings.Repeat("x", 100)), site, path)
	}
}

func TestPromise26EveryStartWaitsForEveryObstacle(t *testing.T) {
	for _, o := range obstacles() {
		t.Run(o.name, func(t *testing.T) {
			simulate(t, 3, func(_ *testing.T, f *federation) { f.meet(o) }, withShared, func(c *config.Config) {
				c.Sessions.Lapse, c.Capacity.Cores, c.Capacity.Memory = shortLapse, 32, 128
				if o.cause == verdict.Unfit {
					c.Sessions.Lapse = time.Hour
				}
				if c.Name == "a" {
					withEngine(c)
				}
				if c.Name == "b" { // only the worker has two
					c.Capacity.Cores = 1
				}
			})
		})
	}
}

// meet fills one column of the table.
func (f *federation) meet(o obstacle) {
	if o.cause == verdict.Hours { // rules let a job start at the next full hour, and nodes that are down cost no time
		for _, s := range f.sites {
			s.kill()
		}
		time.Sleep(50 * time.Minute)
		for _, s := range f.sites {
			s.start()
		}
	}
	f.b.registerHours()
	f.settle()
	ways, cells, users := waysToStart(), map[string]*startCell{}, []user(nil)
	for _, w := range ways {
		c := &startCell{federation: f, user: user{User: w.name}, flags: o.flags}
		cells[w.name], users = c, append(users, c.user)
		if o.prepare != nil {
			o.prepare(c)
		}
		if w.accept != nil {
			w.accept(c)
		}
		f.eventually("the first start of "+w.name, func() bool { return len(f.starts(w.name)) == w.earlier })
	}
	remove := o.raise(f, users)
	for _, w := range slices.Backward(ways) {
		if w.ask != nil {
			w.ask(cells[w.name])
		}
	}
	time.Sleep(3 * shortLapse)
	for _, w := range ways {
		cells[w.name].checkWaits(w, o)
	}
	remove()
	for _, w := range ways {
		if c := cells[w.name]; c.id != "" {
			within(waitTimeout, func() bool { return ended(f.a.phase(c.user, c.id)) })
			assert.Equal(f.t, "COMPLETED", f.a.phase(c.user, c.id), w.name)
			assert.Len(f.t, f.starts(w.name), w.all, w.name)
		}
	}
}

func (c *startCell) checkWaits(w way, o obstacle) {
	if o.cause == verdict.Unfit && w.name == "more" { // more than any site gives is the end of --retry-with-more
		assert.Regexp(c.t, "no site will accept it with more.*"+o.says, oneLine(c.a.try(c.user, "explain %s", c.id).out))
		c.id = ""
		return
	}
	if c.id == "" {
		assert.True(c.t, w.name == "first" || w.name == "step" && o.cause == verdict.Unfit, "%s is refused: %s", w.name, c.refusal)
		assert.Regexp(c.t, cmp.Or(o.says, "takes nothing new"), c.refusal, w.name)
		return
	}
	if o.says == "" {
		assert.Len(c.t, c.starts(w.name), w.all, w.name)
		return
	}
	assert.Len(c.t, c.starts(w.name), w.earlier, "%s has started", w.name)
	assert.False(c.t, ended(c.a.phase(c.user, c.id)), "%s has ended", w.name)
	var explained string
	for _, id := range slices.Compact([]string{c.id, cmp.Or(c.about, c.id)}) {
		said := c.a.try(c.user, "explain %s", id)
		explained += oneLine(said.out + " " + said.err)
	}
	if w.name == "move" && !strings.Contains(explained, "moved from a") {
		assert.Contains(c.t, explained, "a takes no new work")
		return
	}
	assert.Regexp(c.t, o.says, explained, w.name)
	if o.cause != "" && o.cause != verdict.SiteDown {
		names := regexp.MustCompile(string(o.cause) + "|no executor|resources") // it isn't queued while an attempt looks for its input
		assert.True(c.t, within(time.Minute, func() bool { return names.MatchString(c.a.quietly(c.user, "queue").out) }), "the queue of %s", w.name)
	}
}

func TestEveryCauseHasAColumnInTheTableOfStarts(t *testing.T) {
	causes := []verdict.Cause{
		verdict.Full,       // a job that meets it at the ask is refused; any other is queued
		verdict.Dependency, // only a job that inherits a directory meets it
		verdict.Pending,    // it lasts a moment
	}
	for _, o := range obstacles() {
		causes = append(causes, o.cause)
	}
	assert.Subset(t, causes, verdict.WaitingCauses())
}
