package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"starling/accounting"
	"starling/node/config"
)

// Promise 29 in random runs: whatever happens to a job, it costs no more than its limit and its extensions.

// withCorePrice has a core cost 1 EUR a second.
func withCorePrice(c *config.Config) {
	c.Tariff = config.Tariff{Currency: "EUR", Rates: map[string]config.Rate{"core-seconds": {Price: "1", Energy: "0.00001"}}}
}

// withDearMinutes is withCorePrice, but jobs of dearMemory cost ten times as much in each odd minute of the busy time.
func withDearMinutes(c *config.Config) {
	withCorePrice(c)
	model := config.Model{Name: "cores", Cost: `usage["core-seconds"]`}
	for minute := 1; minute < int(busyTime.Minutes()); minute += 2 {
		model.Bands = append(model.Bands, config.Band{
			From: config.Clock(fmt.Sprintf("00:%02d", minute)), To: config.Clock(fmt.Sprintf("00:%02d", minute+1)),
			Cost: fmt.Sprintf(`usage["core-seconds"] * (session.memory == %d.0 ? 10.0 : 1.0)`, dearMemory),
		})
	}
	c.Tariff.Models = []config.Model{model}
}

const dearMemory = 3 // GiB

func (sc *scenario) isDear(at time.Time) bool {
	sinceMidnight := at.Sub(at.Truncate(24 * time.Hour))
	return len(sc.a.config.Tariff.Models) > 0 && sinceMidnight < busyTime && int(sinceMidnight.Minutes())%2 == 1
}

func (j *job) price(length time.Duration) float64 {
	return float64(j.cores*j.machines) * length.Seconds()
}

// withCostLimit leaves no room for a second attempt, or for exactly one.
func (u *astronomer) withCostLimit(s *submission) {
	s.maxCost = s.price(s.timeLimit) * pick(u.dice, 1.0, 1, 2)
	s.flag("--max-cost %g", s.maxCost)
}

// mayHaveMetLimit reports whether a job needed an attempt for which its cost limit need not have had room.
func (sc *scenario) mayHaveMetLimit(j *job) bool {
	return j.maxCost > 0 && slices.ContainsFunc(sc.startsWhere(j.owns), func(s start) bool {
		return s.end == preempted || s.end == yielded || (j.grows || j.retries) && s.end == failed
	})
}

const extension = time.Minute

// extend may be refused, and one that has failed may have worked.
func (u *astronomer) extend(j *job) {
	j.extensions++
	u.anySite().try(u.user, "extend %s %s", j.id, extension)
}

// shorten may be refused. It must change nothing that the model checks.
func (u *astronomer) shorten(j *job) {
	if !j.workflow {
		u.anySite().try(u.user, "change %s --for 3m", j.id)
	}
}

// A tightJob uses up its time limit or its cost limit, as the model's other jobs never do.
type tightJob struct {
	*job
	mustComplete, awaitsPrice, keepsPrice bool
}

func (u *astronomer) submitTight(maxCost float64, flags, program string) *tightJob {
	j := &tightJob{job: u.newJob()}
	j.name, j.tag, j.maxCost = "tight", fmt.Sprintf("%s-tight%d", u.User, len(u.tight)+1), maxCost
	if maxCost > 0 {
		flags += fmt.Sprintf(" --max-cost %g", maxCost)
	}
	u.create(j.job, fmt.Sprintf("run --detach --name %s %s -- sim %s %s", j.name, flags, j.tag, program))
	u.jobs, u.tight = u.jobs[:len(u.jobs)-1], append(u.tight, j)
	return j
}

func (u *astronomer) requeueUntilTheLimit() {
	u.submitTight(70, pick(u.dice, "", "--array 1-4 ")+"--requeue --for 20s", "1h saves")
}

func (u *astronomer) failAtTheLimit() {
	u.submitTight(20, "--for 20s", "18s flaky").mustComplete = true
}

func (u *astronomer) outlastTheLimit() {
	if u.sc.isPoor(u.user) { // the grace may pass a hard limit
		return
	}
	j := u.submitTight(20, "--for 20s", "1h linger")
	if j.id != "" && u.chance(0.5) && within(20*time.Second, func() bool { return len(u.sc.startsWhere(j.owns)) > 0 }) {
		u.extend(j.job)
	}
}

// delayIntoDearMinute holds a job until its price has risen.
func (u *astronomer) delayIntoDearMinute() {
	if !u.sc.isDear(time.Now().Add(time.Minute)) {
		return
	}
	j := u.submitTight(10, fmt.Sprintf("--start now+5s/PT1H --memory %d --for 10s", dearMemory), "5s")
	if j.mustComplete, j.awaitsPrice = true, true; j.id != "" {
		u.anySite().try(u.user, "hold %s", j.id)
		within(time.Minute, func() bool { return u.sc.isDear(time.Now()) })
		u.anySite().try(u.user, "release %s", j.id)
	}
}

// releaseTight repeats the releases that a fault has failed.
func (u *astronomer) releaseTight() {
	for _, j := range u.tight {
		if j.awaitsPrice && j.id != "" {
			u.sc.a.quietly(u.user, "release "+j.id)
		}
		if j.keepsPrice && j.id != "" && u.sc.hit(removed, time.Time{}, u.sc.siteNames()...) != "" { // the other sites may be dearer
			u.sc.a.quietly(u.user, "cancel "+j.id)
		}
	}
}

func (sc *scenario) checkTight(j *tightJob) {
	if j.id == "" {
		return
	}
	sc.readEnd(j.job)
	if j.mustComplete && j.final.Phase != "" && !slices.ContainsFunc(sc.startsWhere(j.owns), func(s start) bool { return s.end == preempted }) {
		why := cmp.Or(sc.failureExcuse(j.job), sc.hit(dataLoss, j.asked, sc.routes(j.job)...).onlyIf(j.final.Phase == "CANCELLED"))
		sc.judge(j.job, "failed at its cost limit", j.final.Phase != "COMPLETED", why, "it is %s", j.final.Phase)
	}
	for _, s := range sc.startsWhere(func(s start) bool { return j.awaitsPrice && j.owns(s) }) {
		isTooDear := sc.isDear(s.despatched.Add(-time.Second)) && sc.isDear(s.despatched.Add(time.Second))
		sc.judge(j.job, "started too dear", isTooDear, sc.fault(wrongClock|paused, s.despatched, s.despatched, s.site), "%s", s)
	}
}

func (sc *scenario) strongHistory() []accounting.HistoryEntry {
	return list[accounting.HistoryEntry](sc.a, operator, "/history?limit=1000&consistency=strong", "history")
}

// checkCostLimits checks the bill of each job or run that has a limit.
func (sc *scenario) checkCostLimits() {
	billed := map[string]float64{}
	history := sc.strongHistory()
	for _, entry := range history {
		for _, q := range entry.Billed() {
			if q.Name == accounting.Monetary {
				billed[string(entry.Session)] += q.Value()
			}
		}
	}
	for _, u := range sc.users {
		jobs := u.accepted()
		for _, j := range u.tight {
			sc.checkTight(j)
			if j.keepsPrice && j.id != "" {
				sc.checkAcceptedPrices(j, history)
			}
			jobs = append(jobs, j.job)
		}
		for _, j := range jobs {
			limit, seen := j.maxCost+float64(j.extensions)*j.price(extension), map[string]bool{}
			for _, s := range sc.startsWhere(j.owns) {
				if j.maxCost > 0 && !seen[s.id] {
					sc.judge(j, "cost limit passed", billed[s.id] > limit+1e-6, "", "%s has cost %g of %g", s.id, billed[s.id], limit)
				}
				seen[s.id] = true
			}
		}
	}
}

// checkOverrun checks that Carol's attempts have used no more than her hard limit, unless a fault has hit one. A retry after
// a failure holds only the rest of the estimate, so it may pass the limit by what the failure has used.
func (sc *scenario) checkOverrun(b budget) {
	var why excuse
	var permitted time.Duration
	for _, s := range sc.startsWhere(func(s start) bool { return s.user == carol.User }) {
		why = cmp.Or(why, sc.fault(outage, s.began, cmp.Or(s.ended, time.Now()), s.site))
		if s.end == failed && slices.Contains(s.command, "flaky") {
			permitted += s.ended.Sub(s.despatched)
		}
		if s.end == stopped { // some microseconds after its time limit
			permitted += time.Millisecond
		}
	}
	overrun, _ := sc.number(cmp.Or(b.Overrun, "0")).Float64()
	sc.judge(&job{spec: spec{tag: carol.User}}, "hard limit overrun", overrun > permitted.Seconds(), why, "%+v", b)
}
