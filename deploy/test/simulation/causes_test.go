package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
)

func (o *outsider) giveUp(outcome despatch.Outcome, code int) {
	done := despatch.Completion{Fence: o.attempt.Fence, Key: "end", Time: time.Now(), Outcome: outcome, Failure: &despatch.Failure{Code: code, Message: "no guide star"}}
	require.NoError(o.site.f.t, o.client.Complete(o.site.f.t.Context(), o.attempt.HistoryRef, done))
}

func (s *site) reportedFailures() map[accounting.Cause]int64 {
	s.f.settle()
	var report accounting.Report
	s.decode(&report, "report")
	return report.Sites[0].Service.Failures
}

func TestReportsCountTheFailuresOfOutsideExecutors(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.despatchToOutsider(alice, outsiderCores, "").giveUp(despatch.Abandoned, 660)
		for _, outcome := range []despatch.Outcome{despatch.Abandoned, despatch.Failed} {
			late := f.a.despatchToOutsider(alice, outsiderCores, "--for 10s")
			late.workAndReport(30 * time.Second)
			late.giveUp(outcome, 1)
		}
		cancelled := f.a.despatchToOutsider(alice, outsiderCores, "")
		f.a.do(alice, "cancel %s", cancelled.attempt.Session.UUID)
		cancelled.giveUp(despatch.Abandoned, 1)
		assert.Equal(t, map[accounting.Cause]int64{accounting.CauseOther: 1, accounting.CauseTime: 2}, f.a.reportedFailures())
		assert.ElementsMatch(t, []string{"ABANDONED", "ABANDONED", "FAILED", "ABANDONED"}, phasesOf(f.a.attempts()), "the history has the executor's words")
	})
}

func phasesOf(attempts []attempt) (phases []string) {
	for _, a := range attempts {
		phases = append(phases, a.Phase)
	}
	return phases
}

// Nodes of 0.6 classify an attempt by its code alone, and all copies of the record must be the same.
func TestPromise5FailuresAreCountedAsBeforeUntilAnUpgradeIsFinalised(t *testing.T) {
	simulateWithLog(t, 8, 2, func(t *testing.T, f *federation) {
		f.a.despatchToOutsider(alice, outsiderCores, "").giveUp(despatch.Abandoned, 660)
		assert.Empty(t, f.b.reportedFailures())
		f.a.do(operator, "nodes finalise")
		f.a.despatchToOutsider(alice, outsiderCores, "").giveUp(despatch.Abandoned, 660)
		assert.Equal(t, map[accounting.Cause]int64{accounting.CauseOther: 1}, f.b.reportedFailures())
	})
}

func TestAnExecutorStatesWhyItsProgramHasEnded(t *testing.T) {
	for cause, flag := range map[despatch.Cause]string{despatch.CauseMemory: "--memory", despatch.CauseTime: "--for"} {
		t.Run(string(cause), func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				o := f.a.despatchToOutsider(alice, outsiderCores, "")
				o.work(time.Second)
				o.states = func(c *despatch.Completion) {
					c.Outcome, c.Cause, c.Failure = despatch.Failed, cause, &despatch.Failure{Code: 1, Message: "abgebrochen"}
				}
				o.complete()
				f.settle()
				assert.Contains(t, oneLine(f.a.do(alice, "explain -o json %s", o.attempt.Session.UUID)), "with a larger "+flag)
				assert.Contains(t, f.a.do(operator, "history -o json"), fmt.Sprintf(`"cause": %q`, cause))
			})
		})
	}
}
