package check

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/faults/load"
)

// honestChain adds a completed chain to the honest evidence. Its attempts are the last five of the history.
func honestChain() *evidence {
	e := honest()
	a := e.sites[0]
	e.record.Chains = []load.Chain{{Jobs: []string{"fit", "sum", "plot"}}}
	a.sessions["fit"] = session{Phase: "COMPLETED", Array: &struct{}{}}
	for i, id := range []string{"fit1", "fit2", "fit3", "sum", "plot"} {
		s, opened := session{Phase: "COMPLETED"}, time.Unix(int64(i), 0)
		if index, isRun := strings.CutPrefix(id, "fit"); isRun {
			s.PartOf, s.Part = "fit", index
		}
		a.sessions[id] = s
		a.history = append(a.history, attempt{HistoryRef: id, Session: id, Node: "a", Phase: "COMPLETED", Opened: opened, Ended: opened.Add(time.Second)})
	}
	return e
}

func TestEveryBrokenChainIsFound(t *testing.T) {
	assert.Empty(t, honestChain().check().Broken)
	failSum := func(_ *evidence, a *testimony) { a.sessions["sum"] = session{Phase: "FAILED"} }
	for says, lie := range map[string]func(*evidence, *testimony){
		"run 2 of array fit has completed 2 times":   func(_ *evidence, a *testimony) { a.sessions["again"] = a.sessions["fit2"] },
		"array fit is COMPLETED with 2 of 3 runs":    func(_ *evidence, a *testimony) { delete(a.sessions, "fit2") },
		"job 1 of chain [fit sum plot] is COMPLETED": func(e *evidence, _ *testimony) { e.record.Chains[0].Doomed = true },
		"job 2 of chain [fit sum plot] is FAILED":    failSum,
		"plot has started, though sum has failed":    failSum,
		"none of 1 chains has completed":             failSum,
		"sum has started before fit had completed":   func(_ *evidence, a *testimony) { a.history[1].Ended = time.Unix(60, 0) },
	} {
		e := honestChain()
		lie(e, e.sites[0])
		assert.Contains(t, strings.Join(e.check().Broken, "\n"), says)
	}
}
