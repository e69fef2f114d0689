package simulation

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (s *site) grantOfP1() map[string]string {
	rows := s.csv(secretary, "budgets --proposal P-1 --resource core-hours")
	require.Len(s.f.t, rows, 1)
	return rows[0]
}

func TestPromise4AStoppedGrantRefusesNewJobsAndPaysForThoseThatHoldMoney(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		table := f.file("grants.csv", "proposal,core-hours,GPU-hours\nP-1,10,1")
		f.a.do(secretary, "allocate %s --reason TAC", table)
		running := f.b.submit(alice, "--site b --for 30m -- sim fit 20m")
		array := f.c.submit(bob, "--array 1-3%%1 --for 10m -- sim scan 5m")
		f.awaitStart("scan")
		f.settle()

		stopped := f.b.try(secretary, "allocate proposal:P-1 --stop --reason misuse")
		require.Zero(t, stopped.status, stopped.err)
		assert.Regexp(t, `unfinished jobs still hold 0.667 core-hours.*starling cancel --proposal P-1 --user USER`, oneLine(stopped.err))
		for _, s := range f.sites {
			s.refusesWith(alice, "its grant for 2026A is stopped", "run --detach -- true")
		}
		f.c.awaitExplanation(bob, array, "is stopped")
		assert.Contains(t, f.a.do(pia, "budgets -o json"), "It is stopped, so jobs are refused")
		f.b.await(alice, running, "COMPLETED")
		assert.Len(t, f.starts("scan"), 1)

		f.a.do(secretary, "allocate %s --reason more", f.file("more.csv", "proposal,core-hours\nP-1,12"))
		f.settle()
		grant := f.c.grantOfP1()
		assert.Equal(t, []string{"12", "stopped", "0"}, []string{grant["granted"], grant["state"], grant["held"]})
		assert.Regexp(t, `^0\.41`, grant["used"])

		f.c.do(secretary, "allocate proposal:P-1 --resume --reason cleared")
		f.c.await(bob, array, "COMPLETED")
		assert.Equal(t, "open", f.a.grantOfP1()["state"])
	}, withManagers)
}

func TestAStopBindsBelowItsOwnerAndEndsWithItsGrant(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.refusesWith(secretary, "starling allocate programme:surveys 0", "allocate programme:surveys --stop --reason test")
		f.a.do(secretary, "enrol proposal:P-1 --in programme:surveys")
		f.a.do(secretary, "allocate programme:surveys 10 GPU-hours --soft --last-day 2026-03-02 --reason TAC")
		f.a.do(secretary, "allocate programme:surveys --stop --reason test")
		f.a.refusesWith(alice, "programme:surveys can't pay: its grant for 2026A is stopped", "run --detach -- true")
		f.a.submit(alice, "--start 2026-03-04 -- sim fit 1s")
		f.a.submit(carol, "-- sim fit 1s")
		assert.Equal(t, "soft", f.a.csv(secretary, "budgets")[0]["limit"])
	})
}

func TestATotalOfZeroWithdrawsAGrantThatIsUsed(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		table := func(hours string) string { return f.file("grants.csv", "proposal,core-hours\nP-2,1\nP-1,"+hours) }
		f.a.do(secretary, "allocate %s --reason TAC", table("10"))
		job := f.b.submit(alice, "--site b --for 1h -- sim fit 6m")
		f.awaitStart("fit")
		f.settle()
		f.b.refusesWith(secretary, "a total of 0 in a table withdraws it", "allocate %s --reason TAC", table("0.5"))
		assert.Contains(t, f.b.do(secretary, "allocate %s --reason TAC", table("0")), "withdrawn")
		assert.Contains(t, f.c.try(secretary, "allocate %s --reason TAC", table("0")).err, "nothing to change")
		f.b.await(alice, job, "COMPLETED")
		time.Sleep(25 * time.Minute) // sites return what they have set aside

		refused := f.b.try(alice, "run --detach --for 1m -- true")
		assert.Contains(t, oneLine(refused.err), "its grant for 2026A is withdrawn")
		assert.NotContains(t, refused.err, "%")
		grant := f.a.grantOfP1()
		assert.Equal(t, []string{"withdrawn", "0", "0.1", "0", ""}, []string{grant["state"], grant["granted"], grant["used"], grant["left"], grant["percent"]})
		stated := f.a.csv(secretary, "statement --proposal P-1")[0]
		assert.Equal(t, []string{"0", "0", "withdrawn"}, []string{stated["allocated"], stated["left"], stated["state"]})
		for _, command := range []string{"budgets", "statement"} {
			assert.Regexp(t, `hard +0 +0.1 +0 +0\n`, f.a.do(secretary, "%s --proposal P-1", command))
		}
		assert.Equal(t, "proposal:P-2", f.a.csv(secretary, "budgets --sort use")[0]["owner"])
		assert.Regexp(t, `"P-2 has used 0 of 1 core-hours .* P-1 has used 0.1 core-hours of a grant that is withdrawn`, f.a.do(secretary, "budgets -o json"))
		assert.Contains(t, f.a.try(secretary, "allocate %s --reason TAC", f.file("export.csv", f.a.do(secretary, "budgets -o csv"))).err, "nothing to change")
		f.a.refusesWith(secretary, "no grant that is in force or to come", "allocate proposal:P-1 --resume --reason test")

		f.a.refusesWith(secretary, "no such allocation", "limit bob 50%% --proposal P-1")
		f.a.do(secretary, "allocate proposal:P-1 0 core-hours --soft --reason test")
		f.a.refusesWith(alice, "is withdrawn", "run --detach --for 1m -- true")
		assert.Contains(t, f.a.try(secretary, "allocate %s --reason TAC", table("2")).err, "opens a withdrawn grant again")
		f.b.await(alice, f.b.submit(alice, "--for 1m -- sim fit 1s"), "COMPLETED")
		assert.Contains(t, oneLine(f.a.try(secretary, "allocate %s --reason TAC", table("0")).err), "a soft limit of 0 doesn't withdraw the grant")
	})
}

func TestALimitOfZeroStopsAMemberWhoHasRun(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate %s --reason TAC", f.file("grants.csv", "proposal,core-hours,GPU-hours\nP-1,10,0"))
		first := f.b.try(bob, "run --detach --for 1h -- sim fit 6m")
		assert.NotContains(t, first.err, "warning", "a grant of 0 isn't used up")
		f.b.await(bob, first.out, "COMPLETED")
		for _, resume := range []string{"5 core-hours", "none"} {
			assert.Contains(t, f.c.do(pia, "limit bob 0"), "bob in P-1 may use no more core-hours")
			f.b.refusesWith(bob, "bob in P-1 can't pay", "run --detach --for 1s -- true")
			f.b.await(alice, f.b.submit(alice, "-- sim fit 1s"), "COMPLETED")
			f.c.do(pia, "limit bob %s", resume)
			f.b.await(bob, f.b.submit(bob, "-- sim fit 1s"), "COMPLETED")
		}
	}, withManagers)
}

func TestPromise17AManagerCannotStopResumeOrChangeAGrant(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		for _, s := range f.sites {
			for _, order := range []string{"--stop", "--resume", "5 core-hours"} {
				s.refusesWith(pia, "only accountants and operators", "allocate proposal:P-1 %s --reason mine", order)
			}
		}
		_, err := f.a.api(f.a.token(pia)).Expect(t.Context(), http.StatusBadRequest, http.MethodPost, "/allocations", []byte(
			`{"owner":"member:P-1/bob","period":"2026A","limit":"hard","total":true,"state":"stopped","amount":{"name":"core-hours","amount":"1"},"reason":"x"}`))
		require.NoError(t, err)
	}, withManagers)
}

func TestExtendingASoftGrantKeepsItSoft(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --soft --reason TAC")
		f.a.do(secretary, "allocate proposal:P-1 0 core-hours --last-day 2026-09-30 --reason TAC")
		assert.Equal(t, "soft", f.a.grantOfP1()["limit"])
		f.a.do(secretary, "allocate proposal:P-1 0 core-hours --reason TAC")
		assert.Equal(t, "hard", f.a.grantOfP1()["limit"], "without a date, that is how a limit is made hard")
	})
}

func TestPromise13StopsWaitForTheUpgrade(t *testing.T) {
	simulateWithLog(t, releasedLog, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		f.b.do(pia, "limit alice 0")
		f.b.await(bob, f.b.submit(bob, "-- sim fit 1m"), "COMPLETED")
		f.settle()
		f.b.refusesWith(secretary, "new in this version", "allocate proposal:P-1 --stop --reason test")
		f.b.refusesWith(secretary, "new in this version", "allocate %s --reason test", f.file("zero.csv", "proposal,core-hours\nP-1,0"))
		f.b.refusesWith(pia, "new in this version", "limit bob 0")
		f.a.do(operator, "nodes finalise")
		f.settle()
		f.b.do(pia, "limit bob 0")
		f.b.do(secretary, "allocate proposal:P-1 --stop --reason test")
	}, withManagers)
}

func TestARefusalForMoneyIsSaidOnceInRoundFiguresAndDays(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --last-day 2026-03-02 --reason TAC")
		f.a.do(pia, "limit bob 1")
		f.b.await(bob, f.b.submit(bob, "--for 1m -- sim fit 25s"), "COMPLETED")
		time.Sleep(25 * time.Minute) // sites return what they have set aside
		assert.Equal(t, "NO: nothing can be offered, because ✗ bob in P-1 can't pay 2 core-hours: the limit is 1 core-hours, of which 0.00694 are used "+
			"and 0 reserved for jobs. A manager of the proposal can raise it", oneLine(f.b.try(bob, "offers --for 2h").err))
		assert.Contains(t, oneLine(f.b.try(alice, "offers --start 2026-03-04").err), "is valid from 1 February 2026 to 2 March 2026, but")
	}, withManagers)
}

func TestTheAmountZeroExtendsAGrantAndSaysWhatItLeaves(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate %s --reason TAC", f.file("grants.csv", "proposal,core-hours,GPU-hours\nP-1,10,1"))
		said := oneLine(f.a.try(secretary, "allocate proposal:P-1 0 --last-day 2026-09-30 --reason late").err)
		assert.Contains(t, said, "its GPU-hours keep their dates. To change those too: starling allocate proposal:P-1 0 GPU-hours --last-day 2026-09-30")
		var lastDays []string
		for _, row := range f.a.csv(secretary, "budgets") {
			lastDays = append(lastDays, row["resource"]+" "+row["lastDay"])
		}
		assert.Equal(t, []string{"core-hours 2026-09-30", "GPU-hours 2026-07-31"}, lastDays)
		assert.Contains(t, oneLine(f.a.try(secretary, "allocate proposal:P-1 0 core-hours --reason withdrawn").err), "adding 0 doesn't withdraw a grant")
	})
}

func TestALimitThatIsTooLowNamesTheLowest(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		f.a.submit(bob, "--start now+1h --for 2h -- true")
		f.settle()
		f.a.refusesWith(pia, "the limit can't be below the 2 core-hours that are used, or reserved for jobs", "limit bob 1")
	}, withManagers)
}

func TestAStopThatFindsNoGrantSaysWhatThereIs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		f.a.refusesWith(secretary, "it has one for 2026A", "allocate proposal:P-1 --stop --period 2028A --reason test")
		f.a.await(alice, f.a.submit(alice, "--for 2m -- sim fit 1m"), "COMPLETED")
		f.a.do(secretary, "allocate %s --reason TAC", f.file("grants.csv", "proposal,core-hours\nP-1,0"))
		f.a.refusesWith(secretary, "its grant for 2026A is withdrawn", "allocate proposal:P-1 --stop --reason test")
	})
}

func TestAStatementIsHeadedWithTheMonthsOfItsGrant(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate %s --reason TAC", f.file("grants.csv", "proposal,core-hours,start,end\nP-1,5,2026-01-01,2026-06-30"))
		assert.Contains(t, f.a.do(secretary, "statement --proposal P-1"), "for 2026A, January 2026 to June 2026")
	})
}
