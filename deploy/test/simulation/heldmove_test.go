package simulation

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPromise18AQueuedJobIsTakenOverWithItsHold(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Hour)
		f.b.do(operator, "drain")
		id := f.a.submit(alice, "--site a,b -- sim fit 1s")
		f.a.do(alice, "hold %s", id)
		f.b.do(operator, "resume")
		f.lose(f.a)
		f.eventually("the takeover", func() bool { return f.siteOf(id) == f.b })
		f.b.awaitQueue()
		require.Empty(t, f.starts("fit"))
		f.c.do(alice, "release %s", id)
		f.c.await(alice, id, "COMPLETED")
	})
}

func TestPromise9AHoldSaysThatARunIsStuckBetweenSites(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		f.b.occupy(time.Hour)
		array := f.a.submit(alice, "--site b,c --array 1 -- sim scan 1s")
		f.settle()
		run, leaves := f.b.documents(alice, "partOf="+array)[0].Meta.UUID, regexp.MustCompile(`leaving|moving`)
		f.delay(f.c, 700*time.Millisecond)
		f.delay(f.b, 175*time.Millisecond)
		f.c.do(operator, "resume")
		f.eventually("the run to leave", func() bool { return leaves.MatchString(f.b.quietly(alice, "explain "+run).out) })
		f.c.fillDisk(true)
		time.Sleep(10 * time.Second)
		for range 10 { // the last try and the timeout come at the same instant
			require.Contains(t, f.a.try(alice, "hold %s", array).err, "it is moving from b to c")
		}
	})
}

// The site looks up the job's inputs far away before it takes the job. Some of these cancels come meanwhile.
func TestPromise7AJobCanBeCancelledAtTheSiteThatIsTakingIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.delay(f.b, 175*time.Millisecond)
		for wait := time.Duration(0); wait < 4*time.Second; wait += 200 * time.Millisecond {
			tag := "flag" + wait.String()
			id := f.a.submit(alice, "--site b --data session:%s -- sim solve 1h", f.a.submit(alice, "--site a -- sim %s 10s", tag))
			time.Sleep(time.Until(f.awaitStart(tag).began.Add(10*time.Second + wait)))
			f.b.do(alice, "cancel %s", id)
			f.a.await(alice, id, "CANCELLED")
		}
	})
}

// beginMove returns a job that has left b for c, and whose move the record doesn't have yet.
func (f *federation) beginMove(inputAt *site) string {
	inputAt.do(carol, "cp %s home:", f.file("vis", "1 2 3"))
	f.c.do(operator, "drain")
	id := f.b.submit(carol, "--site b,c --start now+2m --data home@%s:vis -- sim fit 1s", inputAt.name)
	f.c.do(operator, "resume")
	f.settle()
	f.b.holdOutbox(true)
	f.b.do(operator, "drain")
	time.Sleep(5 * time.Second)
	return id
}

func TestPromise25AJobNeedsItsDataWhileItMoves(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.beginMove(f.b)
		f.b.refusesWith(carol, id, "rm home:vis")
	})
}

func TestPromise26AJobFailsIfItsInputIsDeletedWhileItMoves(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.beginMove(f.b)
		f.b.do(carol, "rm home:vis --even-if-needed")
		f.b.holdOutbox(false)
		f.c.await(carol, id, "FAILED")
		f.c.awaitExplanation(carol, id, `there is no "vis"`)
	})
}

func TestPromise26AJobBetweenTwoSitesIsTriedEveryMinute(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.beginMove(f.b)
		f.c.do(operator, "drain")
		f.b.holdOutbox(false)
		time.Sleep(140 * time.Second)
		f.c.do(operator, "resume")
		require.True(t, within(time.Minute, func() bool { return len(f.starts("fit")) > 0 }))
	})
}

func TestPromise26AMovingJobFailsForItsDeletedInputWhileNoOtherSiteCanBeAsked(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.beginMove(f.a)
		f.c.do(operator, "drain")
		f.b.holdOutbox(false)
		f.lose(f.b)
		f.a.do(carol, "rm home:vis --even-if-needed")
		f.c.do(operator, "resume")
		f.c.await(carol, id, "FAILED")
		f.c.awaitExplanation(carol, id, `there is no "vis"`)
	})
}

func TestPromise26AJobWhoseInputIsDeletedFailsWhenItsLostSiteIsRemoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(carol, "cp %s home:", f.file("vis", "1 2 3"))
		f.c.do(operator, "drain")
		id := f.b.submit(carol, "--site b,c --start now+2m --data home@a:vis -- sim fit 1s")
		f.c.do(operator, "resume")
		f.lose(f.b)
		f.a.do(carol, "rm home:vis --even-if-needed")
		f.c.awaitExplanation(carol, id, `there is no "vis"`)
		require.Equal(t, "WAITING", f.c.phase(carol, id), "its site may return with a result")
		f.eventually("b to be removed", func() bool { return f.a.try(operator, "nodes remove b").status == 0 })
		f.c.await(carol, id, "FAILED")
	})
}
