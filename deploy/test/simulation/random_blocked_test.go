package simulation

import (
	"strings"
	"time"

	"starling/node/config"
)

// Promises 13 and 26 in random runs: whatever fails meanwhile, a blocked job waits, and its user's script doesn't.

// longLapse outlasts every episode, so that no fault alone makes a job lapse.
const longLapse = 7 * time.Minute

func withLongLapse(c *config.Config) { c.Sessions.Lapse = longLapse }

// block submits a job or an array that follows another job, and takes its owner's allocation away, or stops it.
func (sc *scenario) block(d dice, canStop bool) *job {
	at, dave := pick(d, sc.sites...), user{User: "dave"}
	j := &job{askedAt: at.name, asked: time.Now(), spec: spec{owner: dave, tag: "blocked"}}
	first := at.submit(dave, "--for 1m -- sim blocker 30s")
	j.id = at.submit(dave, "--for 1m --after-any %s %s -- sim %s 1s", first, pick(d, "", "--array 1-2"), j.tag)
	j.answered = time.Now()
	sc.alias(j.id, "<"+j.tag+">")
	sc.stopped = canStop && d.chance(0.7)
	if sc.stopped {
		sc.a.do(operator, "allocate user:dave 10 core-hours --reason test")
		sc.a.do(operator, "allocate user:dave --stop --reason test")
	} else {
		sc.a.do(operator, "allocate user:dave 0.001 core-hours --reason test")
	}
	sc.settle()
	return j
}

// checkBlocked waits for that job, first without funds and then with them.
func (sc *scenario) checkBlocked(j *job) {
	if j == nil {
		return
	}
	at := pick(sc.dice, sc.up()...)
	o := at.try(j.owner, "wait %s", j.id)
	isTold := o.status != 0 && strings.Contains(oneLine(o.err), "able to start since")
	sc.judge(j, "blocked job not told", !isTold, sc.forgotten(j), "%s", o.err)
	sc.judge(j, "blocked too soon", isTold && time.Since(j.asked) < longLapse-2*maxSkew, "", "%s", o.err)
	sc.judge(j, "blocked job has run", len(sc.starts(j.tag)) > 0, "", "")

	if sc.stopped {
		sc.a.do(operator, "allocate user:dave --resume --reason test")
	} else {
		sc.a.do(operator, "allocate user:dave 10 core-hours --reason test")
	}
	o = at.try(j.owner, "wait %s", j.id)
	sc.judge(j, "blocked job given up", o.status != 0, sc.forgotten(j), "%s", o.err)
}
