package reference

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// row is a feature, as a script of an astronomer. It can use the functions of the prelude.
type row struct {
	name   string
	only   string // the back ends that have it; "": all
	script string
	// federated rows depend on how nodes speak for users, and run in both modes.
	federated bool
	// exchangeOnly rows need that federation: its jobs stay at their site, and its sessions.lapse is short.
	exchangeOnly bool
	// alone rows fill or drain a site, so they run one by one after the others.
	alone bool
}

// maxComputing is how many rows run at once beside those that wait for $LONG. These keep two cores busy: with more, the
// table ends no sooner, and a job of a second takes minutes.
const maxComputing = 7

func TestPromise12And21TheManualIsTrueAtEverySite(t *testing.T) {
	byHand := imageByHand(t)
	t.Parallel()
	slots := make(chan struct{}, maxComputing)
	for _, delegation := range []string{"auto", "exchange"} {
		t.Run(delegation, func(t *testing.T) {
			t.Parallel()
			start(t, delegation, oneMachine(), nil).tryRows(t, delegation, byHand, slots)
		})
	}
}

func (f *federation) tryRows(t *testing.T, delegation, byHand string, slots chan struct{}) {
	f.logInStaff(t)
	scriptAt, all := scripts(t), newTables()
	for _, r := range slices.Concat(rows, sharedRows, engineRows) {
		if delegation != "auto" && !r.federated || delegation == "auto" && r.exchangeOnly {
			continue
		}
		able := slices.DeleteFunc(slices.Clone(f.sites), func(s *site) bool { return r.only != "" && !strings.Contains(r.only, s.backend) })
		for _, s := range able {
			all.add(r, s, func(t *testing.T) { f.astronomer(t, s).do(t, scriptAt(r, s)) })
		}
	}
	if delegation == "auto" {
		f.addPages(t, all.computing)
	}
	var running sync.WaitGroup
	// The tutorial is the longest chain of jobs, and each would get a thirtieth of a core. So the others start when it only waits.
	imaging, imaged := context.WithCancel(t.Context())
	running.Go(func() {
		defer imaged()
		t.Run("imaging.md", func(t *testing.T) { f.tryImaging(t, byHand, imaged) })
	})
	<-imaging.Done()
	all.run(t, slots, &running)
	if delegation == "exchange" {
		t.Run("health", func(t *testing.T) {
			s := f.sites[0]
			f.logIn(t, "tester", s).do(t, "said=$(starling health --config "+s.etc+"/site.yaml --exchange 2>&1); says 'jpsrc.* can be refreshed' echo $said")
		})
	}
	t.Run("proxy", func(t *testing.T) {
		assert.Contains(t, f.asRoot(t, "health", "--proxy", "--config", f.sites[1].etc+"/site.yaml"), "passes on uploads")
		assert.Contains(t, f.asRoot(t, "health", "--proxy", "--config", f.sites[0].etc+"/site.yaml"), "sees no proxy")
	})
	t.Run("a node that leaves", f.leave)
}

// scripts starts the servers that rows use, and returns what a user types for a row at a site.
func scripts(t *testing.T) func(row, *site) string {
	closed := serve(t, "127.0.0.3", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "1 2 3\n") })
	slow := serve(t, "127.0.0.1", func(w http.ResponseWriter, _ *http.Request) {
		for range 30 {
			_, _ = io.WriteString(w, "1 2 3\n")
			w.(http.Flusher).Flush()
			time.Sleep(time.Second)
		}
	})
	return func(r row, s *site) string {
		return fmt.Sprintf("CLOSED=%s SLOW=%s EXECUTOR_CONFIG=%s/executor.yaml SHARED=%s\n%s", closed, slow, s.etc, s.shared, r.script)
	}
}

// tables has the tests of rows by what they need.
type tables struct{ waiting, computing, alone table }

func newTables() tables { return tables{table{}, table{}, table{}} }

func (all tables) add(r row, s *site, test func(*testing.T)) {
	group := all.computing
	if r.alone {
		group = all.alone
	} else if strings.Contains(r.script, "$LONG") {
		group = all.waiting
	}
	group[r.name+"/"+s.backend] = test
}

// run also waits for other tests before those that run alone.
func (all tables) run(t *testing.T, slots chan struct{}, running *sync.WaitGroup) {
	running.Go(func() { all.waiting.run(t, make(chan struct{}, len(all.waiting))) })
	all.computing.run(t, slots)
	running.Wait()
	for _, name := range slices.Sorted(maps.Keys(all.alone)) {
		t.Run(name, all.alone[name])
	}
}

// leave ends the node that has the only copy of an upload, before the job that needs it starts.
func (f *federation) leave(t *testing.T) {
	running, leaving := f.sites[1], f.sites[2]
	u := f.astronomer(t, running)
	f.killed.Store(leaving.node.Pid(), true)
	u.do(t, `echo 1 2 3 >table; submit --start now+20s/PT1H --data table -- cat /input/table >id; as $ASKED leave --force`)
	eventually(t, leaving.name+" to end", func() bool { return !leaving.node.Alive() })
	f.logIn(t, filepath.Base(u.home), running, "proposals/P-7").do(t, `starling wait $(cat id); prints $(cat id) '^1 2 3 $'`)
}

// table has tests by their names.
type table map[string]func(*testing.T)

// run runs as many tests at once as there are slots. t.Parallel has one limit for all tests, also those that only wait.
func (tests table) run(t *testing.T, slots chan struct{}) {
	var running sync.WaitGroup
	for name, test := range tests {
		slots <- struct{}{}
		running.Go(func() { t.Run(name, test); <-slots })
	}
	running.Wait()
}

// logInStaff logs in a colleague and each site's operator, and waits until all sites can run jobs.
func (f *federation) logInStaff(t *testing.T) {
	var logins sync.WaitGroup
	logins.Go(func() { f.logIn(t, "colleague", f.sites[0], "proposals/P-7") })
	for _, s := range f.sites {
		logins.Go(func() {
			f.logIn(t, s.name, s, "operators/"+s.name).do(t, `for SITE in uksrc spsrc; do await starling offers -- true; done
				SITE=jpsrc await starling offers --image `+f.image+` -- true`)
		})
	}
	if logins.Wait(); t.Failed() {
		t.FailNow()
	}
}
