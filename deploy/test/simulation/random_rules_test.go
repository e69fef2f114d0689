package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/node/config"
)

// Promise 26 in random runs: rules and quotas bind every start, and fail no job.

// denyAll restarts a node with a rule that denies every job, and later without the rule.
func (sc *scenario) denyAll(s *site, meanwhile func()) {
	var end func()
	sc.killNode(s, func() {
		end, s.config.Policy.Rules = sc.open(denying, s), []config.PolicyRule{{Name: "mistake", When: "true", Then: "deny"}}
	})
	time.Sleep(sc.recovery) // after which the restart excuses nothing
	meanwhile()
	sc.killNode(s, func() { end(); s.config.Policy.Rules = nil })
}

// isAtLimit reports whether a message names a hard limit or a quota that the user may have reached.
func (sc *scenario) isAtLimit(u user, message string) bool {
	return sc.isPoor(u) && strings.Contains(message, "core-hours") ||
		sc.hasQuota(u) && strings.Contains(oneLine(message), fmt.Sprintf("may have %d sessions", sc.quota))
}

func (sc *scenario) hasQuota(u user) bool { return u.User == bob.User && sc.quota > 0 }

// quotaHeld returns the hold that may have filled a quota at an idle site between two times.
func (sc *scenario) quotaHeld(j *job, from, to time.Time) excuse {
	owner := sc.users[slices.IndexFunc(sc.users, func(u *astronomer) bool { return u.User == j.owner.User })]
	return anyExcuse(owner.jobs, func(other *job) excuse {
		isHeld := slices.ContainsFunc(other.holds, func(h hold) bool { return h.typed.Before(to) && h.released.After(from) })
		return excuse(other.String() + " was held").onlyIf(isHeld && sc.hasQuota(j.owner))
	})
}

// checkRules checks each start against its site's quota, and against a rule that denies all jobs.
func (sc *scenario) checkRules() {
	for _, s := range sc.startsWhere(func(s start) bool { return s.rank == 0 }) {
		j := &job{spec: spec{tag: s.tag}}
		if sc.hasQuota(user{User: s.user}) {
			beside := sc.startsWhere(func(o start) bool { return o.user == s.user && o.site == s.site && o.rank == 0 && o.runsAt(s.began) })
			sc.judge(j, "quota passed", len(beside) > sc.quota, sc.fault(paused, s.began, s.began, s.site), "%v", beside)
		}
		id, _ := identity.ParseUUID(s.id)
		stored, _ := sc.received.Load(s.attempt)
		received := stored.(time.Time)
		for _, rule := range sc.find(denying, received, received) {
			wasBooked := s.attemptNumber == 1 && time.UnixMilli(id.Milliseconds()).Before(rule.from.Add(maxSkew))
			if rule.site == s.site && received.Before(rule.to) && !wasBooked {
				sc.violation("rule ignored", "%s", s)
			}
		}
	}
}

// A series is a job that repeats.
type series struct {
	*job
	executions int
}

const seriesInterval = 20 * time.Second

func (u *astronomer) submitSeries() {
	s := series{u.newJob(), 2 + u.IntN(3)}
	s.name, s.tag = "watch", fmt.Sprintf("%s-series%d", u.User, len(u.series)+1)
	timing := fmt.Sprintf(`"kind": "urn:starling:timing:minimum-interval-1.0", "interval": "PT%.0fS", "maximum": %d`, seriesInterval.Seconds(), s.executions)
	request := timedRequest(s.name, s.tag, `"requested": {"duration": "PT4M"}, "timing": {`+timing+`}`)
	u.create(s.job, "run --detach -f "+u.sc.file(s.tag+"/request.json", request))
	u.jobs, u.series = u.jobs[:len(u.jobs)-1], append(u.series, s) // the checks of other jobs expect one execution
}

// checkSeries checks that a series has had all its executions, whatever was in their way.
func (sc *scenario) checkSeries(s series) {
	if s.id == "" {
		return
	}
	sc.readEnd(s.job)
	starts := sc.startsWhere(s.owns)
	done := slices.DeleteFunc(slices.Clone(starts), func(p start) bool { return p.end != succeeded })
	at := sc.issuer(s.id)
	lostAttempt := anyExcuse(starts, func(p start) excuse {
		return cmp.Or(sc.interruption(s.job, p), excuse(p.String()+" had no mount").onlyIf(p.unmounted))
	})
	why := cmp.Or(lostAttempt, sc.fault(dataLoss|sick|powerCut, s.asked, s.final.end(), at))
	sc.judge(s.job, "series cut short", len(done) < s.executions || s.final.Phase != "COMPLETED", why, "%s after %v", s.final.Phase, starts)
	why = cmp.Or(lostAttempt, sc.hit(dataLoss, s.asked, at))
	sc.judge(s.job, "series too long", len(done) > s.executions, why, "%v", starts)
	for i := 1; i < len(done); i++ {
		early := done[i].began.Sub(done[i-1].ended) < seriesInterval-time.Millisecond // in which nodes count
		sc.judge(s.job, "series too quick", early, cmp.Or(why, sc.hit(wrongClock, s.asked, at)), "%s after %s", done[i], done[i-1])
	}
}
