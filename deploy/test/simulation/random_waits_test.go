package simulation

import (
	"fmt"
	"slices"
	"time"

	"starling/accounting"
	"starling/node/config"
)

// Promises 10 and 29 in random runs: a job that pauses keeps no cores from others, and one that waits keeps its price.

// pauseForLong submits runs that fill machines, fail at once, and pause for longer than maxIdle. So checkWait finds a job
// that waits only behind them.
func (u *astronomer) pauseForLong() {
	if !u.sc.isPoor(u.user) && (u.User != bob.User || u.sc.quota == 0) { // they keep their holds, and count against quotas
		u.submitTight(0, fmt.Sprintf("--array 1-6 --cores %d --retries 5 --for 1m", machineCores), "1s fail")
	}
}

// unequalMemory is the size, in GiB, from which a job has another price at each site.
const unequalMemory = 5

func priceFactor(site string) float64 { return float64(site[0]-'a'+1) / 5 }

func withUnequalPrices(c *config.Config) {
	c.Tariff.Discounts = []config.Discount{{
		Name: "large", Amount: fmt.Sprintf("session.memory >= %d.0 ? %.1f * charge : 0.0", unequalMemory, 1-priceFactor(c.Name)),
	}}
}

// growAtItsPrice submits a job without a cost limit that needs a second attempt of twice the time.
func (u *astronomer) growAtItsPrice() {
	u.submitTight(0, fmt.Sprintf("--memory %d --retry-with-more 1 --for 20s", unequalMemory), "30s").keepsPrice = true
}

// checkAcceptedPrices checks that no attempt of such a job was priced higher than at the site whose offer was accepted.
func (sc *scenario) checkAcceptedPrices(j *tightJob, history []accounting.HistoryEntry) {
	most := 40 * priceFactor(sc.issuer(j.id))
	for _, entry := range history {
		i := slices.IndexFunc(entry.Estimate, func(q accounting.Quantity) bool { return q.Name == accounting.Monetary })
		if string(entry.Session) == j.id && i >= 0 {
			sc.judge(j.job, "dearer than accepted", entry.Estimate[i].Value() > most+1e-6, "", "%v at %s, not %g", entry.Estimate[i], entry.Node, most)
		}
	}
}

// checkWaits provokes both faults, and an overlap of two arrays, on the sites as the run has left them. Chance alone seldom fills every site with pausing
// jobs, or drains a site during the one attempt that matters.
func (sc *scenario) checkWaits() {
	sc.checkPause()
	sc.checkKeptPrice()
	sc.checkOnlyNew()
	sc.drain()
}

// checkPause asks for both machines of an idle site, while a job with a reserved start and a queued run pause there.
func (sc *scenario) checkPause() {
	const (
		pauses  = 5 // the last is longer than atOnce, and too short for the other job to fit into it
		atOnce  = 15 * time.Second
		request = "--site %s --cores %d --for 15m"
	)
	at, erin := pick(sc.dice, sc.up()...), user{User: "erin"}
	for _, kind := range []string{"", "--array 1"} {
		id := pick(sc.dice, sc.up()...).submit(erin, request+" %s --retries 9 -- sim pausing 1s fail", at.name, machineCores, kind)
		defer at.do(erin, "cancel %s", id)
	}
	sc.eventually("a long pause", func() bool {
		return len(sc.startsWhere(func(s start) bool { return s.tag == "pausing" && s.end == failed })) >= 2*pauses
	})
	j := &job{spec: spec{owner: user{User: "frank"}, tag: "behind-a-pause"}}
	j.id = pick(sc.dice, sc.up()...).submit(j.owner, request+" --machines 2 -- sim %s 1s", at.name, machineCores, j.tag)
	hasStarted := within(atOnce, func() bool { return len(sc.starts(j.tag)) > 0 })
	sc.judge(j, "waited behind a pause", !hasStarted, "", "at %s", at.name)
}

// checkKeptPrice drains the cheapest site while a job there runs out of time.
func (sc *scenario) checkKeptPrice() {
	j := &tightJob{job: &job{spec: spec{owner: user{User: "erin"}, tag: "keeps-its-price"}}}
	j.id = pick(sc.dice, sc.up()...).submit(j.owner, "--placement cheapest --memory %d --retry-with-more 1 --for 20s -- sim %s 30s", unequalMemory, j.tag)
	at := sc.site(sc.awaitStart(j.tag).site)
	at.do(operator, "drain --reason test")
	time.Sleep(time.Minute)
	at.do(operator, "resume")
	at.await(j.owner, j.id, "COMPLETED")
	sc.settle()
	sc.checkAcceptedPrices(j, sc.strongHistory())
}
