package engine

import (
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"starling/accounting"
	"starling/node/store"
)

// violations counts the bugs that the engine has caught in transactions.
type violations struct {
	transitions, staleCopies, commands prometheus.Counter
}

func newViolations(registry prometheus.Registerer) violations {
	changes := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "starling_invalid_changes_total", Help: "Changes of sessions that broke a rule of the node: transition (not in the life cycle), stale (based on an outdated copy).",
	}, []string{"kind"})
	commands := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "starling_dropped_commands_total", Help: "Commands for the history and the ledger that the node made and dropped, because they were invalid.",
	})
	if registry != nil {
		registry.MustRegister(changes, commands)
	}
	return violations{changes.WithLabelValues("transition"), changes.WithLabelValues("stale"), commands}
}

// violated reports a bug. Unless the engine is strict, the node goes on: after a crash, the same stored sessions would
// lead to the same bug again.
func (e *Engine) violated(count prometheus.Counter, err error) {
	if e.options.Strict {
		panic(err)
	}
	count.Inc()
	e.options.Log.Error("a transaction broke an invariant; please report this bug", "error", err, "stack", string(debug.Stack()))
}

// checkTransition reports a change that the life cycle doesn't allow. The change is still committed: its transaction
// has already freed slots or voided holds for it, so leaving it out would strand the job.
func (e *Engine) checkTransition(was, is *store.Session) {
	if err := errors.Join(store.CheckTransition(was, is), store.CheckGrowth(was, is)); err != nil {
		e.violated(e.violations.transitions, fmt.Errorf("job %s: %w", is.ID, err))
	}
}

// checkSessions reports the sessions that a transaction leaves with fields that contradict each other.
func (e *Engine) checkSessions(tx *Tx) {
	for _, s := range tx.sessions {
		if err := s.Check(); err != nil {
			e.violated(e.violations.transitions, fmt.Errorf("job %s: %w", s.ID, err))
		}
	}
}

// current returns the newest version of a session, which is s unless s is stale. It is nil if the session has ended in
// an earlier transaction, and s doesn't show that.
func (tx *Tx) current(s *store.Session) *store.Session {
	if i, changed := tx.at[s.ID]; changed {
		return tx.sessions[i]
	}
	if modified, out := tx.engine.pagedOut[s.ID]; out && modified == s.Modified { // each read makes another copy
		return s
	}
	if live := tx.Session(s.ID); live != nil || s.Live() {
		return live
	}
	return s
}

// refuseStale reports a stale copy, and returns whether an edit that was meant for it still suits the current version.
func (e *Engine) refuseStale(stale, current *store.Session) (suits bool) {
	e.violated(e.violations.staleCopies, fmt.Errorf("job %s: a change is based on a stale copy, in the stage %s", stale.ID, stale.Stage()))
	both := func(stages store.Stage) bool { return stale.In(stages) && current.In(stages) }
	return both(stale.Stage()) || both(store.Waiting) || both(store.Executing)
}

// dropInvalid leaves out commands that the record would refuse, since one of them would fail everybody's writes.
// Clients' input is checked before it gets here.
func (e *Engine) dropInvalid(tx *Tx) {
	tx.commands = slices.DeleteFunc(tx.commands, func(c accounting.Command) bool {
		err := accounting.Acceptable(c)
		if err != nil {
			e.violated(e.violations.commands, fmt.Errorf("the command %s is not recorded (jobs %s): %w", accounting.TypeOf(c), slices.Collect(maps.Keys(tx.at)), err))
		}
		return err != nil
	})
}
