package simulation

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/despatch"
	"starling/node/config"
)

const yearly = "--period 2026 --start 2026-01-01 --end 2027-01-01 --reason test"

func observers() []user { return []user{alice, {User: "dora", Proposal: "P-2"}} }

// openBooks gives two proposals and two programmes their limits. These are too high to refuse anything.
func openBooks(f *federation) *accountant {
	a := &accountant{federation: f, allocated: map[account]float64{}, names: map[string]string{}, parents: map[string]string{}}
	a.setRate(f.a, 2)
	for _, u := range observers() {
		owner := "proposal:" + u.Proposal
		f.a.do(operator, "enrol %s --name First --in programme:g", owner)
		f.a.do(operator, "allocate %s 1000 core-hours --reason test", owner)
		f.a.do(operator, "allocate %s 100 h --resource dark-time --soft --reason test", owner)
		a.allocate(f.a, owner, 1e6)
		if f.isFinalised() {
			f.a.do(operator, "limit %s 900 core-hours --proposal %s", u.User, u.Proposal)
			a.allocated[account{"member:" + u.Proposal + "/" + u.User, coreSeconds}] = 900 * 3600
		}
		a.names[owner], a.parents[owner] = "First", "programme:g"
		a.allocated[account{owner, coreSeconds}], a.allocated[account{owner, darkTime}] = 1000*3600, 100*3600
	}
	a.allocate(f.a, "programme:g", 1e6)
	a.allocate(f.a, "programme:h", 1e6)
	return a
}

func (a *accountant) allocate(at *site, owner string, euros int) {
	at.do(operator, "allocate %s --reason test -- %d EUR", owner, euros)
	a.allocated[account{owner, money}] += float64(euros)
}

func (a *accountant) setRate(at *site, dollars float64) {
	at.do(operator, "rates set EUR %g USD", dollars)
	a.dollarsPerEuro = dollars
}

// observe has an outsider run a job, and completes its voucher.
func (a *accountant) observe(v *voucher, habit string, darkSeconds int) *voucher {
	a.note("the outsider reports %s", habit)
	flags := ""
	if v.isLow {
		flags = "--priority low"
	}
	o := a.site(v.site).despatchToOutsider(v.user, v.cores, flags)
	reportingHabits()[habit](o, v.ran)
	if darkSeconds > 0 {
		o.complete(despatch.Resource{Name: darkTime, Amount: despatch.Decimal(fmt.Sprint(darkSeconds)), Unit: "s"})
	} else {
		o.complete()
	}
	v.ref, v.ran, v.wait = o.attempt.HistoryRef, o.ended.Sub(o.began), o.began.Sub(o.submitted)
	a.enter(v).used[darkTime] = float64(darkSeconds)
	return v
}

// A fate is what becomes of a job on a site's own machines.
type fate struct {
	flags, words string
	meanwhile    func(at *site, u user, id string) // once it runs
}

func fates() map[string]fate {
	return map[string]fate{
		"completes":         {},
		"fails":             {words: "fail"},
		"is tried again":    {words: "flaky"},
		"is requeued":       {flags: "--requeue", words: "yields"},
		"is retried":        {flags: "--retries 2", words: "fail-twice"},
		"gets more memory":  {flags: "--retry-with-more 1", words: "needs=2"},
		"runs out of time":  {flags: "--for 10s"},
		"is extended":       {flags: "--for 10s", meanwhile: func(at *site, u user, id string) { at.do(u, "extend %s 1m", id) }},
		"is an array":       {flags: "--array 1-2"},
		"is cancelled":      {meanwhile: func(at *site, u user, id string) { at.do(u, "cancel %s", id) }},
		"outlives its node": {meanwhile: func(at *site, _ user, _ string) { at.kill(); time.Sleep(30 * time.Second); at.start() }},
		"is stopped to drain": {meanwhile: func(at *site, _ user, _ string) {
			at.do(operator, "drain --stop")
			time.Sleep(time.Minute)
			at.do(operator, "resume")
		}},
	}
}

// compute runs a job on a site's own machines, and enters each start of its program.
func (a *accountant) compute(at *site, u user, cores int, name string) {
	a.note("the job %s", name)
	fate, tag := fates()[name], fmt.Sprint("fit", len(a.vouchers))
	id := at.submit(u, "--site %s --cores %d --for 5m %s -- sim %s 20s %s", at.name, cores, fate.flags, tag, fate.words)
	submitted := time.Now()
	a.awaitStart(tag)
	time.Sleep(5 * time.Second)
	if fate.meanwhile != nil {
		fate.meanwhile(at, u, id)
	}
	a.eventually("the job to end", func() bool { return ended(at.phase(u, id)) })
	a.settle()
	for _, s := range a.starts(tag) {
		a.enter(&voucher{
			ref: s.attempt, site: s.site, user: u, cores: s.cores, ran: s.ended.Sub(s.began), wait: s.began.Sub(submitted),
			isRetry: s.attemptNumber > 1, isWaived: s.end == preempted,
		})
	}
}

// enter completes a voucher with the terms of the day.
func (a *accountant) enter(v *voucher) *voucher {
	v.programme, v.perEuro = a.parents[v.payer()], 1
	if v.isWaived {
		v.ran = 0
	}
	v.used = map[string]float64{coreSeconds: float64(v.cores) * v.ran.Seconds()}
	if v.site == "c" {
		v.perEuro = a.dollarsPerEuro
	}
	a.vouchers = append(a.vouchers, v)
	return v
}

func (a *accountant) correct(at *site, v *voucher, resource string, seconds float64) {
	at.do(operator, "correct %s %s=%.3fs --reason test", v.ref, resource, seconds)
	v.used[resource] = seconds
}

func (a *accountant) giveBack(at *site, command string, v *voucher) {
	at.refusesWith(operator, "can't be given back", "%s %s %.0f EUR --reason test", command, v.ref, v.charged(money)+2)
	if v.charged(money) > 2 {
		at.do(operator, "%s %s 1 EUR --reason test", command, v.ref)
		v.eurosTaken++
	}
}

// orders has every order of docs/accounting.md about money. An order that leaves her books as they are must change nothing.
func (a *accountant) orders(d dice, at *site, v *voucher) map[string]func() {
	owner := v.payer()
	return map[string]func(){
		"raise":            func() { a.allocate(at, pick(d, owner, "programme:g"), 100) },
		"lower":            func() { a.allocate(at, pick(d, owner, "programme:g"), -100) },
		"allocate nothing": func() { a.allocate(at, owner, 0) },
		"stop and resume": func() {
			at.do(operator, "allocate %s --stop --reason test", owner)
			at.do(operator, "allocate %s --resume --reason test", owner)
		},
		"label": func() { at.do(operator, "enrol %s --investigator Ann", owner) },
		"rename": func() {
			a.names[owner] += "x"
			at.do(operator, "enrol %s --name %s", owner, a.names[owner])
		},
		"move": func() {
			a.parents[owner] = pick(d, "programme:g", "programme:h")
			at.do(operator, "enrol %s --in %s", owner, a.parents[owner])
		},
		"take out": func() {
			a.parents[owner] = ""
			at.do(operator, "enrol %s", owner)
		},
		"keep the name":   func() { at.do(operator, "enrol %s --name %s", owner, a.names[owner]) },
		"set the rate":    func() { a.setRate(at, pick(d, 0.5, 2, 4)) },
		"remove the rate": func() { at.do(operator, "rates remove EUR USD"); a.setRate(at, a.dollarsPerEuro) },
		"name grantors":   func() { at.do(operator, "grantors set a %s", at.name) },
		"correct cores":   func() { a.correct(at, v, coreSeconds, pick(d, 1.0, 3600)) },
		"correct usage":   func() { a.correct(at, v, darkTime, v.used[darkTime]+300) },
		"correct nothing": func() { a.correct(at, v, darkTime, v.used[darkTime]) },
		"refund":          func() { a.giveBack(at, "refund", v) },
		"discount":        func() { a.giveBack(at, "discount", v) },
		"dispute": func() {
			if v.isWaived && v.used[coreSeconds]+v.used[darkTime] == 0 {
				at.refusesWith(v.user, "nothing is charged", "dispute %s --reason clouds", v.ref)
				return
			}
			at.do(v.user, "dispute %s --reason clouds", v.ref)
			at.do(operator, "dispute %s --answer clear", v.ref)
		},
	}
}

func orderNames() []string {
	return slices.Sorted(maps.Keys(new(accountant).orders(dice{}, nil, new(voucher))))
}

func plainVoucher() *voucher {
	return &voucher{site: "a", user: alice, cores: 4, ran: 20 * time.Second}
}

func TestPromise4AnAttemptHasOneAccountHoweverItIsReported(t *testing.T) {
	for habit := range reportingHabits() {
		t.Run(habit, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				a := openBooks(f)
				v := a.observe(plainVoucher(), habit, 0)
				a.audit(f.a)
				a.correct(f.a, v, darkTime, 0)
				a.audit(f.a)
			}, accountantsTariff)
		})
	}
}

func TestPromise4AnAttemptHasOneAccountHoweverItEnds(t *testing.T) {
	for name := range fates() {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				a := openBooks(f)
				a.compute(f.a, alice, 2, name)
				a.audit(f.a)
				for _, v := range a.vouchers {
					a.correct(f.a, v, darkTime, 0)
				}
				a.audit(f.a)
			}, accountantsTariff)
		})
	}
}

func TestPromise7ACancelEndsTheChargeOfAStartThatIsReportedAfterIt(t *testing.T) {
	for name, clockLag := range map[string]time.Duration{"right clock": 0, "fast clock": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				a, v := openBooks(f), plainVoucher()
				o := f.a.despatchToOutsider(v.user, v.cores, "")
				v.ref, o.clockLag = o.attempt.HistoryRef, clockLag
				o.work(v.ran)
				f.a.do(v.user, "cancel %s", o.attempt.Session.UUID)
				o.pass(time.Second)
				o.report(despatch.ActionStarted, "run", o.began)
				o.ended = time.Now()
				o.complete()
				a.enter(v)
				a.audit(f.a)
			}, accountantsTariff)
		})
	}
}

func TestPromise4ASoftLimitCountsWhereItsProposalHasTwoPeriods(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol proposal:P-1 --in programme:g")
		f.a.do(operator, "allocate proposal:P-1 1000 core-hours --reason test")
		f.a.do(operator, "allocate proposal:P-1 1 core-hours "+yearly)
		f.a.do(operator, "allocate programme:g 1000 core-hours --soft "+yearly)
		f.a.do(alice, "run --for 5m -- sim fit 10s")
		f.settle()
		assert.NotEqual(t, "0", list[struct{ Charged string }](f.a, operator, "/budgets?owner=programme:g&period=2026&resource=core-seconds", "budgets")[0].Charged)
		assert.Contains(t, f.a.try(alice, "run --for 2h -- sim fit 10s").err, "doesn't count against programme:g")
	})
}

func TestPromise4ALimitOnUnestimatedUsageCountsWhereItsProposalHasTwoPeriods(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol proposal:P-1 --in programme:g")
		f.a.do(operator, "allocate proposal:P-1 1000 core-hours --reason test")
		f.a.do(operator, "allocate proposal:P-1 1000 core-hours "+yearly)
		f.a.do(operator, "allocate programme:g 10 h --resource dark-time "+yearly)
		(&accountant{federation: f}).observe(plainVoucher(), "promptly", 7200)
		f.settle()
		assert.Equal(t, "2", list[budget](f.a, operator, "/budgets?owner=programme:g&period=2026&resource=dark-time", "budgets")[0].Charged)
	}, accountantsTariff)
}

func TestPromise4ALimitOnGPUsLeavesThePeriodOfOtherJobsAlone(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 1000 core-hours --reason test")
		f.a.do(operator, "allocate proposal:P-1 1000 core-hours "+yearly)
		f.a.do(operator, "allocate proposal:P-1 10 GPU-hours "+yearly)
		f.a.do(alice, "run -- sim fit 10s")
		f.settle()
		assert.NotEqual(t, "0", list[budget](f.a, operator, "/budgets?owner=proposal:P-1&period=2026A&resource=core-seconds", "budgets")[0].Charged)
	})
}

func TestPromise4AMissedLimitCountsBesideALaterOneInAnotherUnit(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.isolate(f.b)
		f.a.do(operator, "allocate proposal:P-1 600 min --resource dark-time --period 2026A --start 2026-02-01 --end 2026-07-20 --reason test")
		f.a.do(operator, "allocate proposal:P-1 10 h --resource dark-time --period 2026A --start 2026-07-20 --end 2026-08-01 --reason test")
		(&accountant{federation: f}).observe(&voucher{site: "b", user: alice, cores: 4, ran: time.Second}, "promptly", 7200)
		f.mendLinks()
		assert.True(t, within(time.Minute, func() bool {
			return slices.ContainsFunc(list[budget](f.a, operator, "/budgets?resource=dark-time", "budgets"), func(b budget) bool { return b.Charged == "120" })
		}))
	}, accountantsTariff)
}

func TestPromise4AnOrderChangesOnlyWhatItNames(t *testing.T) {
	for _, order := range orderNames() {
		t.Run(order, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				a := openBooks(f)
				a.orders(newDice(1), f.a, a.observe(plainVoucher(), "promptly", 0))[order]()
				a.observe(plainVoucher(), "promptly", 0)
				a.audit(f.a)
			}, accountantsTariff)
		})
	}
}

func TestRandomBooks(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				a, d, habits := openBooks(f), newDice(seed), slices.Sorted(maps.Keys(reportingHabits()))
				for range 3 { // before there are outsiders, which would get these jobs too
					a.compute(pick(d, f.sites...), pick(d, observers()...), pick(d, 1, 2), pick(d, slices.Sorted(maps.Keys(fates()))...))
				}
				for range 5 {
					a.observe(&voucher{
						site: pick(d, f.sites...).name, user: pick(d, observers()...), cores: pick(d, 3, 4, outsiderCores),
						isLow: d.chance(0.3), ran: d.between(time.Second, 20*time.Second),
					}, pick(d, habits...), pick(d, 0, 7200))
					for range 4 {
						a.audit(pick(d, f.sites...))
						a.orders(d, pick(d, f.sites...), pick(d, a.vouchers...))[pick(d, orderNames()...)]()
					}
					a.audit(pick(d, f.sites...))
				}
			}, accountantsTariff)
		})
	}
}

func TestPromise4ACorrectionNeedsNoJob(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		a := openBooks(f)
		v := a.observe(plainVoucher(), "promptly", 0)
		f.a.awaitExpiry()
		a.correct(f.a, v, coreSeconds, 10)
		a.audit(f.a)
	}, accountantsTariff, expiringJobs)
}

func expiringJobs(c *config.Config) { c.Retention.Sessions = time.Minute }

func (s *site) awaitExpiry() {
	assert.True(s.f.t, within(3*time.Hour, func() bool { return len(s.documents(alice, "")) == 0 }), "the job expires")
}

func TestPromise4ACorrectionKeepsTheFiguresOfAnOlderAttempt(t *testing.T) {
	simulateWithLog(t, accounting.BasisSince-1, 1, func(t *testing.T, f *federation) {
		a := openBooks(f)
		v := a.observe(plainVoucher(), "after a batch queue", 7200)
		f.a.do(operator, "nodes finalise")
		a.correct(f.a, v, darkTime, 7200)
		a.auditStatements(f.a)
		f.a.awaitExpiry()
		a.correct(f.a, v, darkTime, 3600)
		a.auditStatements(f.a)
	}, accountantsTariff, expiringJobs)
}

func TestPromise4TheStartOfAnOlderJobUndoesNoEnrolment(t *testing.T) {
	test := func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol proposal:P-1 --name Old --in programme:g")
		f.a.occupy(time.Minute)
		id := f.a.submit(alice, "-- sim fit 1s")
		f.a.do(operator, "enrol proposal:P-1 --name New --in programme:h")
		f.a.await(alice, id, "COMPLETED")
		f.a.do(alice, "run -- sim next 1s")
		assert.Contains(t, f.a.do(operator, "statement --owner proposal:P-1"), "New")
		assert.Contains(t, f.a.do(operator, "statement --owner programme:h -o json"), "charged")
	}
	t.Run("in a federation", func(t *testing.T) { simulate(t, 1, test) })
	t.Run("without one", func(t *testing.T) { simulate(t, 1, test, withoutFederation) })
}

func withoutFederation(c *config.Config) { c.Federation = config.Default(true).Federation }

func TestPromise4ALimitThatCouldNotCountIsRefused(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		const onePeriod = "a job counts in only one period"
		f.a.do(operator, "enrol proposal:P-1 --in programme:g")
		f.a.do(operator, "allocate programme:g 10000 EUR "+yearly)
		f.a.refusesWith(operator, onePeriod, "allocate proposal:P-1 1000 EUR --reason test")
		f.a.do(operator, "allocate proposal:P-1 1000 EUR "+yearly)
		f.a.do(alice, "run -- sim fit 1s")

		f.a.do(operator, "allocate proposal:P-2 1000 EUR --reason test")
		f.a.refusesWith(operator, onePeriod, "allocate proposal:P-2 1000 core-hours --soft "+yearly)
		f.a.refusesWith(operator, onePeriod, "enrol proposal:P-2 --in programme:g")
		f.a.do(operator, "enrol proposal:P-2 --in programme:h")
		f.a.refusesWith(operator, onePeriod, "allocate programme:h 10000 EUR "+yearly)
		f.a.do(operator, "allocate programme:h 10000 EUR --period 2027A --reason test")
		f.a.do(operator, "allocate proposal:P-2 1000 EUR "+yearly) // it pays when the semester's is used up
	})
}

func TestPromise4APeriodIsInCommonOnlyBetweenItsDates(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol proposal:P-1 --in programme:g")
		f.a.do(operator, "allocate programme:g 1000 EUR --period 2026 --start 2026-01-01 --end 2027-01-01 --reason test")
		f.a.do(operator, "allocate proposal:P-1 100 EUR --period 2026 --start 2026-11-01 --end 2027-01-01 --reason test")
		f.a.refusesWith(operator, "only one period", "allocate proposal:P-1 100 EUR --reason test")
	})
}

func TestPromise4ALimitIsNotShortenedWhileAnotherNeedsItsPeriod(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol proposal:P-1 --in programme:g")
		f.a.do(operator, "allocate programme:g 1000 EUR "+yearly)
		f.a.do(operator, "allocate proposal:P-1 100 EUR "+yearly)
		f.a.do(operator, "allocate proposal:P-1 100 EUR --reason test")
		const shorten = "allocate proposal:P-1 1 EUR --period 2026 --start %s --end 2026-12-01 --reason test"
		f.a.refusesWith(operator, "only one period", shorten, "2026-11-01")
		f.a.do(operator, shorten, "2026-01-01")
	})
}

func TestPromise4AUsageThatACorrectionAddsCountsInALimitThatItsSiteHadMissed(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		a, v := &accountant{federation: f, allocated: map[account]float64{{"proposal:P-1", darkTime}: 36000}}, plainVoucher()
		f.isolate(f.b)
		f.a.do(operator, "allocate proposal:P-1 10 h --resource dark-time --reason test")
		v.site = "b"
		a.observe(v, "promptly", 0)
		f.mendLinks()
		time.Sleep(time.Minute)
		for _, seconds := range []float64{7200, 3600} {
			a.correct(f.a, v, darkTime, seconds)
			a.audit(f.a)
		}
	}, accountantsTariff)
}

func TestPromise4ASeriesCountsInTheProgrammeThatItsProposalHasJoined(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate programme:h 1 EUR --reason test")
		id := f.submitEdited(alice, "--for 1m -- sim fit 20s", func(r map[string]any) {
			r["schedule"].(map[string]any)["timing"] = map[string]any{"kind": "urn:starling:timing:minimum-interval-1.0", "interval": "PT2M", "maximum": 3}
		})
		f.awaitStart("fit")
		f.a.do(operator, "enrol proposal:P-1 --in programme:h")
		time.Sleep(10 * time.Minute)
		assert.Len(t, f.starts("fit"), 1)
		f.a.do(operator, "allocate programme:h 1000 EUR --reason test")
		f.a.do(alice, "wait %s", id)
		f.settle()
		assert.Equal(t, "27", list[budget](f.b, operator, "/budgets?owner=programme:h&resource=monetary", "budgets")[0].Charged)
	}, accountantsTariff)
}

func TestPromise4AUsageThatTheTariffHasNoUnitForIsNotAddedInHours(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		v := openBooks(f).observe(plainVoucher(), "promptly", 0)
		f.a.refusesWith(operator, "has no unit", "correct %s dark-time=2h --reason test", v.ref)
	}, accountantsTariff)
}

func TestPromise4AnAllocationKeepsTheDateThatItDoesNotName(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 1 EUR --end 2026-09-01 --reason test")
		assert.Contains(t, f.a.do(operator, "allocate proposal:P-1 1 EUR --start 2026-03-01 --reason test -o json"), "2026-09-01")
	})
}

func TestPromise4AnOverrunStaysWithItsProgramme(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		overrun := func(owner string) string {
			return list[struct{ Overrun string }](f.a, operator, "/budgets?resource=monetary&owner="+owner, "budgets")[0].Overrun
		}
		openBooks(f).observe(plainVoucher(), "promptly", 1e7)
		f.settle()
		f.a.do(operator, "enrol proposal:P-1 --in programme:h")
		assert.Equal(t, []string{"125054", "125054", ""}, []string{overrun("proposal:P-1"), overrun("programme:g"), overrun("programme:h")})
	}, accountantsTariff)
}

func TestPromise4NoUsageIsChargedInTwoUnits(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		a := openBooks(f)
		f.a.refusesWith(operator, "the same unit", "allocate programme:g 6000 min --resource dark-time --reason test")
		f.a.do(operator, "allocate programme:g 100 h --resource dark-time --reason test")
		f.a.do(operator, "allocate programme:g 6000 min --resource dark-time --period 2026B --reason test")
		a.observe(plainVoucher(), "promptly", 7200)
		a.auditStatements(f.a)
	}, accountantsTariff)
}

func TestPromise4ALimitThatASiteHasMissedCountsInItsOwnUnit(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		a, v := &accountant{federation: f, allocated: map[account]float64{{"proposal:P-1", darkTime}: 36000}}, plainVoucher()
		f.isolate(f.b)
		f.a.do(operator, "allocate proposal:P-1 10 h --resource dark-time --reason test")
		v.site = "b"
		a.observe(v, "promptly", 7200)
		f.mendLinks()
		time.Sleep(time.Minute)
		a.audit(f.a)
		a.correct(f.a, v, darkTime, 3600)
		a.audit(f.a)
	}, accountantsTariff)
}

func TestPromise4ACorrectionIsRefusedIfItsPriceDependsOnAnErasedUser(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		a := openBooks(f)
		for _, u := range observers() {
			a.observe(&voucher{site: "a", user: u, cores: 4, ran: time.Second}, "promptly", 800)
			time.Sleep(11 * time.Minute) // the site returns what it has set aside of her limit
			f.a.erase(u)
		}
		f.a.refusesWith(operator, "starling refund", "correct %s dark-time=0s --reason test", a.vouchers[0].ref)
		a.correct(f.a, a.vouchers[1], darkTime, 0)
	}, accountantsTariff, func(c *config.Config) { c.Tariff.Discounts[0].Owner = "user:alice" })
}

func TestPromise4AnAllowanceReturnsTenMinutesAfterItsLastUse(t *testing.T) {
	use := func(s *site) { s.do(alice, "run --site %s -- sim fit 1s", s.name) }
	for name, events := range map[string]func(*site){
		"two uses": func(s *site) { use(s); time.Sleep(time.Minute); use(s) },
		"restart":  func(s *site) { use(s); s.kill(); s.start() },
		"restore":  func(s *site) { s.afterBackup(func() { use(s) }) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.do(operator, "allocate proposal:P-1 1000 EUR --reason test")
				events(f.b)
				time.Sleep(10*time.Minute + 5*time.Second)
				assert.Empty(t, f.a.tiedUp())
			})
		})
	}
}

// tiedUp lists the budgets of which a part is held, or entrusted to a node.
func (s *site) tiedUp() (budgets []string) {
	for _, b := range list[struct{ Owner, Held, Entrusted string }](s, operator, "/budgets", "budgets") {
		if b.Held != "0" || b.Entrusted != "0" && b.Entrusted != "" {
			budgets = append(budgets, fmt.Sprintf("%+v", b))
		}
	}
	return budgets
}

func TestPromise14ANodeThatJoinsNamesTheLimitsThatItCouldNotBring(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.a.do(operator, "grantors set a b")
		c := newSite(f, 2, nil)
		joining := c.config.Federation
		withoutFederation(&c.config)
		f.sites = append(f.sites, c)
		c.start()
		orders := []string{"allocate proposal:Q 10 EUR --reason test", "enrol proposal:Q --in programme:g", "rates set USD 0.9 EUR"}
		for _, order := range orders {
			c.do(operator, "%s", order)
		}
		c.kill()
		c.config.Federation = joining
		c.start()
		f.settle()
		assert.Contains(t, c.warnings(), "lacks 3 of the limits")
		for _, lost := range []string{"10 EUR for proposal:Q", "proposal:Q in programme:g", "1 USD = 0.9 EUR"} {
			assert.Contains(t, f.history.String(), lost)
		}
		for _, order := range orders {
			c.do(operator, "%s", order)
		}
		f.settle()
		assert.NotContains(t, c.warnings(), "joined")
	})
}
