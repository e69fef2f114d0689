package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestPromise8AManagerReadsNothingThatAnOwnerHasWritten(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const written = "--name secret --env SECRET=secret"
		running := f.a.submit(alice, "--site b %s -- sim secret 1h", written)
		array := f.a.submit(alice, "--site c --array 1-2 --start now+1h %s -- sim secret 1s", written)
		own := f.a.submit(user{User: "alice"}, "--site b -- sim personal 1h")
		f.a.do(alice, "offers --site c %s -- sim secret 1s", written)
		f.a.await(alice, running, "RUNNING")
		f.a.do(alice, "hold %s --reason secret", array)
		f.a.do(alice, "release %s", array)

		assert.Len(t, f.a.documents(pia, "proposal=P-1"), 2, "neither offers nor personal jobs")
		assert.Len(t, f.a.documents(pia, "proposal=P-1&partOf="+array), 2)
		for _, query := range []string{"name=secret", "namePrefix=s", "kind=process"} {
			assert.Empty(t, f.a.documents(pia, "proposal=P-1&"+query), query)
		}
		assertPrivate := func() {
			for _, query := range []string{"", "&brief=true", "&rows=true", "&parts=true"} {
				var page any
				assert.NoError(t, f.a.get(pia, "/sessions?proposal=P-1"+query, &page))
				assert.NotContains(t, strings.ToLower(fmt.Sprint(page)), "secret", query)
			}
			for _, line := range []string{
				"jobs JOB -o json", "logs JOB", "files JOB", "explain JOB", "provenance JOB", "history JOB", "rerun --detach JOB", "extend JOB 1m", "change JOB --cores 2",
				"share JOB", "front JOB", "run --detach --data session:JOB -- true", "hold JOB -o json", "statement --proposal P-1 --jobs -o json",
			} {
				o := f.a.try(pia, "%s", strings.ReplaceAll(line, "JOB", running))
				assert.NotContains(t, strings.ToLower(o.text()), "secret", line)
				assert.Equal(t, strings.HasPrefix(line, "statement"), o.status == 0, line)
			}
		}
		assertPrivate()
		assert.Contains(t, f.a.try(pia, "logs %s", running).err, "is private")
		assert.NotZero(t, f.a.try(pia, "cancel %s", own).status)
		assert.NotZero(t, f.a.try(bob, "cancel %s", running).status)
		assert.NotContains(t, f.a.do(pia, "hold %s -o json", array), "secret")

		f.b.kill()
		time.Sleep(20 * time.Second)
		assertPrivate()
		assert.NotContains(t, f.a.do(pia, "cancel %s --reason lost -o json", running), "secret")
		assert.Contains(t, f.a.try(alice, "explain %s", running).text(), "cancelled by pia: lost")

		f.b.start()
		f.eventually("the array to be shared", func() bool { return f.a.try(alice, "share %s", array).status == 0 })
		assert.Contains(t, f.a.do(pia, "jobs %s", array), "secret")
	}, withManagers)
}

func TestOnlyManagersAndOperatorsReleaseWhatAManagerHasHeld(t *testing.T) {
	for name, flags := range map[string]string{"a job": "--site c", "an array": "--array 1-3", "a job that waits for another": "--after first"} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.submit(bob, "--name first -- sim first 5m")
				if !strings.Contains(flags, "--after") {
					flags += " --start now+5m/PT2H"
				}
				id := f.a.submit(bob, "%s -- sim fit 1s", flags)
				f.b.do(pia, "hold %s --reason wait", id)
				assert.Contains(t, f.a.try(bob, "jobs %s", id).text(), "pia, a manager of P-1, has held the job: wait")
				assert.NotContains(t, f.a.do(bob, "explain %s", id), "starling release")
				assert.Contains(t, f.a.do(pia, "jobs --proposal P-1"), "ON HOLD")
				f.a.refusesWith(bob, "only a manager or an operator can release it", "release %s", id)
				f.b.do(pia, "release %s", id)

				f.a.do(operator, "hold %s", id)
				f.b.do(pia, "hold %s", id)
				f.b.refusesWith(pia, "an operator has held the job", "release %s", id)
				f.a.do(operator, "release %s", id)

				f.b.do(pia, "hold %s", id)
				time.Sleep(10 * time.Minute)
				assert.Empty(t, f.starts("fit"))
				f.b.do(pia, "release %s", id)
				f.a.await(bob, id, "COMPLETED")
			}, withManagers)
		})
	}
}

func TestPromise17ASitesManagerHasNoSayAtAnother(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		here, there := f.a.submit(bob, "--site c -- sim here 1h"), f.a.submit(bob, "--site a -- sim there 1h")
		f.c.refusesWith(pia, "a doesn't know you as one", "limit bob 5")
		f.c.refusesWith(pia, "only accountants and operators", "allocate proposal:P-1 5 core-hours --reason mine")
		assert.NotZero(t, f.c.try(pia, "cancel %s", there).status)
		assert.Len(t, f.c.documents(pia, "proposal=P-1"), 1)
		f.c.do(pia, "cancel %s", here)
	}, func(c *config.Config) {
		if c.Name == "c" {
			withManagers(c)
		}
	})
}

func TestCancellingTheLastRunBeforeItsTurnEndsTheArray(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(bob, "--array 1-2 --after %s -- sim fit 1s", f.a.submit(bob, "-- sim first 1h"))
		f.a.do(bob, "cancel %s_1", array)
		f.a.do(operator, "cancel %s_2 --reason why", array)
		assert.Regexp(t, "2 cancelled.*has cancelled run 2 of the job: why", oneLine(f.a.try(bob, "jobs %s", array).text()))
	})
}

func TestAReasonReachesTheOwnerOfARunThatWasNotSubmitted(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(bob, "--array 1-500%%1 -- sim fit 1h")
		for command, told := range map[string]string{"hold %s_400": "has held run 400 of the job: why", "cancel %s_401": "has cancelled run 401 of the job: why"} {
			o := f.a.try(operator, command+" --reason why", array)
			assert.Zero(t, o.status, o.err)
			assert.NotContains(t, o.err, "older release")
			assert.Contains(t, oneLine(f.a.try(bob, "jobs %s", array).text()), told)
		}
		assert.Contains(t, oneLine(f.a.try(pia, "jobs %s", array).err), "--part-of "+array)
		assert.Contains(t, f.a.try(pia, "cancel --proposal P-1 --all").err, "add --user")
	}, withManagers)
}
