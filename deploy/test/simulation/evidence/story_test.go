package evidence

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func uuid(n int) string  { return fmt.Sprintf("01950000-0000-8000-8000-%012x", n) }
func trace(n int) string { return fmt.Sprintf("%032x", n) }

// record returns the evidence of a run in virtual time, with the nodes a and b.
func record(t *testing.T, run func(r *Recorder, a, b *slog.Logger)) *Evidence {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		r := NewRecorder(dir)
		alive := func() bool { return true }
		run(r, r.Logger("a", alive), r.Logger("b", alive))
		require.NoError(t, r.Close())
	})
	e, err := Read(dir)
	require.NoError(t, err)
	return e
}

func accept(log *slog.Logger, job int, more ...any) {
	log.Debug("job changed", append([]any{"session", uuid(job), "phase", "ACCEPTED"}, more...)...)
}

func tell(t *testing.T, e *Evidence, job string, maxLines int) string {
	t.Helper()
	story, err := e.Story(job, maxLines)
	require.NoError(t, err)
	return story
}

func TestAStoryHasAllNodesInTheOrderOfTheirLines(t *testing.T) {
	e := record(t, func(r *Recorder, a, b *slog.Logger) {
		r.Name(uuid(1), "alice7")
		r.Name("/laptop/", "")
		b.Info("first", "session", uuid(1))
		accept(a, 1)
		accept(a, 2)
		time.Sleep(1500 * time.Millisecond)
		r.Note(History, "FAULT b is killed")
		r.Note(History, "olga@a# starling drain\nIt is drained.")
		r.Note(History, "alice@a$ starling cancel "+uuid(1)+"\nIt is /laptop/cancelled.")
		r.Note(History, "VIOLATION lost: alice7': of the rerun")
		r.Note(History, "VIOLATION lost: alice70: of another")
		time.Sleep(24 * time.Hour)
		r.Note(History, "VIOLATION lost: alice7: why")
	})
	want := "The story of alice7 (" + uuid(1) + `)
2000-01-01
00:00:00.000 b INFO first session=<alice7>
00:00:00.000 a job changed session=<alice7> phase=ACCEPTED
00:00:01.500 FAULT b is killed
00:00:01.500 olga@a# starling drain
00:00:01.500 alice@a$ starling cancel <alice7>
             It is cancelled.
2000-01-02
00:00:01.500 VIOLATION lost: alice7: why
`
	assert.Equal(t, want, tell(t, e, "alice7", 0))
	assert.Equal(t, want, tell(t, e, uuid(1), 0))
}

func TestLinesBelongToAJobByItsOtherIDs(t *testing.T) {
	e := record(t, func(_ *Recorder, a, b *slog.Logger) {
		for n, whose := range map[int]string{100: "mine", 200: "other"} {
			b.Debug(whose+" by trace", "trace", trace(n))
			b.Debug("job changed", "session", uuid(n+9), "phase", "OFFERED", "trace", trace(n))
			accept(a, n, "fields", "OfferSet="+uuid(n+1)+" Plan.Pool="+uuid(7), "trace", trace(n))
			accept(a, n, "fields", "Attempt.Ref="+uuid(n+2)+"->"+uuid(n+3))
			a.Debug("log command", "hold", uuid(n+4), "session", uuid(n))
			b.Debug(whose+" by offer set", "offerSets", []string{uuid(n + 1)})
			b.Debug(whose+" by attempt", "ref", uuid(n+3))
			b.Debug(whose+" by hold", "hold", uuid(n+4))
			b.Debug("other by executor", "uuid", uuid(7))
			accept(b, n+8, "fields", "other Predecessors+=[{ID="+uuid(n)+"}]")
		}
	})
	story := tell(t, e, uuid(100), 0)
	for _, by := range []string{"trace", "offer set", "attempt", "hold"} {
		assert.Contains(t, story, "mine by "+by)
	}
	assert.Contains(t, story, uuid(109), "the offer of another site")
	assert.NotContains(t, story, "other")
}

func TestAnArraysStoryHasItsRunsAndARunsOnlyItself(t *testing.T) {
	e := record(t, func(r *Recorder, a, b *slog.Logger) {
		r.Name(uuid(1), "bob2")
		accept(a, 1, "trace", trace(1))
		for run := range 2 {
			accept(b, 10+run, "parent", uuid(1), "fields", fmt.Sprintf("Part.Name=%d Attempt.Ref=%s", run, uuid(20+run)), "trace", trace(1))
			b.Debug(fmt.Sprint("report of run ", run), "ref", uuid(20+run))
			accept(a, 1, "fields", "Array.Running-=[{ID="+uuid(10+run)+"}]")
		}
	})
	assert.Regexp(t, `(?s)session=<bob2_0>.*report of run 0.*report of run 1`, tell(t, e, "bob2", 0))
	for _, run := range []string{"bob2_1", uuid(1) + "_1", uuid(11)} {
		assert.Contains(t, tell(t, e, run, 0), "report of run 1")
		assert.Contains(t, tell(t, e, run, 0), "Array.Running-=[{ID=<bob2_1>}]")
		assert.NotContains(t, tell(t, e, run, 0), "bob2_0")
	}
}

func TestARefusedSubmissionHasTheLinesOfItsRequests(t *testing.T) {
	e := record(t, func(r *Recorder, a, b *slog.Logger) {
		a.Info("request", "user", "bob", "trace", trace(1))
		b.Debug("earlier", "trace", trace(1))
		time.Sleep(time.Minute)
		b.Debug("no offer", "trace", trace(2))
		a.Info("request", "user", "bob", "trace", trace(2))
		time.Sleep(time.Second)
		r.Note(History, "bob@a$ starling run -- sim bob3  (exit 1 after 1s)\nNo.")
		r.Name("", "bob3")
	})
	assert.Contains(t, tell(t, e, "bob3", 0), "no offer")
	assert.NotContains(t, tell(t, e, "bob3", 0), "earlier")
}

func TestRepeatedLinesAreCounted(t *testing.T) {
	e := record(t, func(_ *Recorder, a, b *slog.Logger) {
		accept(a, 1)
		for i := range 3 {
			a.Debug("request", "request", i, "status", 200, "ms", i, "session", uuid(1))
			time.Sleep(time.Second)
		}
		a.Debug("log command", "index", 4, "result", "applied", "session", uuid(1))
		accept(a, 1)
		time.Sleep(time.Second)
		b.Debug("log command", "index", 4, "result", "applied", "session", uuid(1))
		b.Debug("log command", "index", 4, "result", "refused", "session", uuid(1))
		a.Debug("request", "request", 9, "status", 200, "ms", 9, "session", uuid(1))
	})
	story := tell(t, e, uuid(1), 0)
	assert.Contains(t, story, "[2 more until 00:00:02.000]")
	assert.Equal(t, 2, strings.Count(story, " a request "), "once more after a change")
	assert.Regexp(t, `a log command index=4 result=applied .* \[b \+1s\]\n`, story)
	assert.Contains(t, story, "b log command index=4 result=refused")
}

func TestALongStoryLosesItsRoutineFirstAndSaysSo(t *testing.T) {
	e := record(t, func(_ *Recorder, a, _ *slog.Logger) {
		for i := range 30 {
			accept(a, 1, "n", i)
			a.Debug("request", "status", 200, "session", uuid(1))
		}
	})
	assert.NotContains(t, tell(t, e, uuid(1), 60), "cut")
	story := tell(t, e, uuid(1), 40)
	assert.Equal(t, 30, strings.Count(story, "job changed"))
	assert.Contains(t, story, "cut: 30 of 60 entries")
	story = tell(t, e, uuid(1), 10)
	assert.Regexp(t, `(?s)n=0\n.*\n\[…\]\n.*n=29\n.*cut: 50 of 60 entries`, story)
}

func TestAJobIsFoundByTheNameThatItsUserGave(t *testing.T) {
	e := record(t, func(_ *Recorder, a, _ *slog.Logger) {
		for job, name := range []string{"fit", "twin", "twin"} {
			a.Info("job accepted", "session", uuid(job), "name", name)
		}
	})
	assert.Contains(t, tell(t, e, "fit", 0), uuid(0))
	_, err := e.Story("twin", 0)
	assert.EqualError(t, err, "2 jobs are called twin: "+uuid(1)+" "+uuid(2))
}

func TestAKilledProcessLogsNothing(t *testing.T) {
	e := record(t, func(r *Recorder, _, _ *slog.Logger) {
		alive := true
		log := r.Logger("c/worker", func() bool { return alive }).With("executor", "x")
		log.Warn("real")
		log.Debug("detail")
		alive = false
		log.Error("unreal")
		assert.Equal(t, "c/worker: level=WARN msg=real executor=x\n", r.String())
	})
	assert.Equal(t, "2000-01-01\n00:00:00.000 c-worker WARN real executor=x\n00:00:00.000 c-worker detail executor=x\n", e.All())
}

func TestAReportTellsOfTheJobsThatTheFailureNames(t *testing.T) {
	e := record(t, func(r *Recorder, a, _ *slog.Logger) {
		for job := range 6 {
			r.Name(uuid(job), fmt.Sprint("bob", job))
			accept(a, job)
		}
		accept(a, 9, "parent", uuid(1), "fields", "Part.Name=4")
		r.Note(History, "VIOLATION started twice: bob1: bob1[4]#7 at a/worker")
	})
	report := e.Report("job " + uuid(2) + " is FAILED")
	assert.Regexp(t, `(?s)^[\d:.]+ VIOLATION started twice.*story of bob1_4 .*story of bob1 .*story of bob2 `, report)
	assert.NotContains(t, report, "bob3")
	assert.Contains(t, e.Report("bob2 bob3 bob4"), "No room for the stories of bob3 bob4.")
}

func TestAReportHasTheFirstWarningOfEachKind(t *testing.T) {
	e := record(t, func(_ *Recorder, a, b *slog.Logger) {
		a.Warn("disk full", "n", 1)
		b.Warn("disk full", "n", 2)
		b.Error("a bug")
		b.Info("routine")
	})
	assert.Regexp(t, `a WARN disk full n=1 \[1 more of this kind\]\n\S+ b ERROR a bug\n`, e.Report(""))
	assert.NotContains(t, e.Report(""), "routine")
}

func TestAReportOfAFailureThatNamesNoJobHasTheEndOfTheHistory(t *testing.T) {
	e := record(t, func(r *Recorder, a, _ *slog.Logger) {
		for job := range 2 {
			accept(a, job)
			r.Note(History, "alice@a$ starling wait "+uuid(job))
		}
	})
	assert.Regexp(t, `(?s)names no job.*wait `+uuid(0)+`.*story of `+uuid(1), e.Report("expected 1, got 2"))
}

func TestALineThatACrashCutShortIsRead(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "history.log"), []byte("2000-01-01T00:00:00.000Z 1 whole\n2000-01"), 0o600))
	e, err := Read(dir)
	require.NoError(t, err)
	assert.Contains(t, e.All(), "whole")
}
