package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// An episode is a fault or an operator's action at a site. It calls meanwhile, and then undoes what can be undone.
type episode func(sc *scenario, s *site, meanwhile func())

func episodes() []episode {
	return []episode{
		(*scenario).killNode, (*scenario).cutPower, (*scenario).cutPower, (*scenario).pauseNode, (*scenario).partition, (*scenario).cutOneWay,
		(*scenario).slowLinks, (*scenario).delayOutbox, (*scenario).runOutOfSpace, (*scenario).skewClock, (*scenario).sicken,
		(*scenario).loseMount, (*scenario).runLowOnSpace, (*scenario).replaceDisk, (*scenario).replaceDisk, (*scenario).removeSite,
		(*scenario).drainSite, (*scenario).fillBatchSystem, (*scenario).runUrgentJob, (*scenario).closePeriod, (*scenario).setFreshLimit,
		(*scenario).announceExpiry, (*scenario).denyAll, (*scenario).loseSharedDirectory, (*scenario).leaveAndReturn,
		(*scenario).meetBug, (*scenario).meetBug,
	}
}

// playEpisode plays one, which ends before or after the takeover. Sometimes a second one happens during it.
func (sc *scenario) playEpisode(from []episode) {
	wait := func() {
		time.Sleep(pick(sc.dice, sc.between(0, 20*time.Second), sc.between(takeover, 2*takeover)))
	}
	first := sc.victim()
	pick(sc.dice, from...)(sc, first, func() {
		if second := pick(sc.dice, sc.up()...); second != first && sc.chance(0.25) {
			time.Sleep(sc.between(0, takeover))
			pick(sc.dice, from...)(sc, second, wait)
		}
		wait()
	})
}

// victim picks the site of a fault. The more programs it runs, the likelier it is.
func (sc *scenario) victim() *site {
	var lots []*site
	for _, s := range sc.up() {
		running := sc.startsWhere(func(p start) bool { return p.site == s.name && p.end == "" })
		lots = append(lots, slices.Repeat([]*site{s}, 1+len(running))...)
	}
	return pick(sc.dice, lots...)
}

// lastMoments sometimes keeps what a site does before a fault out of the record. The returned function ends that.
func (sc *scenario) lastMoments(s *site) (end func()) {
	if sc.chance(0.6) {
		return func() {}
	}
	over := sc.open(unrecorded, s)
	s.holdOutbox(true)
	time.Sleep(sc.between(time.Second, 20*time.Second))
	return func() { s.holdOutbox(false); over() }
}

// goDown stops a site in some way, and returns the function that ends its outage in the timeline.
func (sc *scenario) goDown(s *site, also effect, how func()) (end func()) {
	defer sc.lastMoments(s)()
	end = sc.open(down|also, s)
	how()
	return end
}

func (sc *scenario) killNode(s *site, meanwhile func()) {
	defer sc.goDown(s, 0, s.kill)()
	meanwhile()
	s.start()
}

func (sc *scenario) cutPower(s *site, meanwhile func()) {
	defer sc.goDown(s, powerCut, s.powerOff)()
	meanwhile()
	s.start()
}

func (sc *scenario) pauseNode(s *site, meanwhile func()) {
	defer sc.goDown(s, paused, s.pause)()
	meanwhile()
	s.resume()
}

// partition cuts one site off, or all from each other, so that there is no majority.
func (sc *scenario) partition(s *site, meanwhile func()) {
	defer sc.open(unrecorded, s)()
	sc.isolate(s)
	if sc.chance(0.3) {
		sc.splitAll(sc.between(10*time.Second, takeover))
		sc.isolate(s)
	}
	meanwhile()
	sc.mendLinks()
}

func (sc *scenario) splitAll(d time.Duration) {
	for _, s := range sc.sites {
		defer sc.open(unrecorded, s)()
		sc.isolate(s)
	}
	time.Sleep(d)
	sc.mendLinks()
}

func (sc *scenario) cutOneWay(s *site, meanwhile func()) {
	defer sc.open(unrecorded, s)()
	outbound, mayLead := sc.chance(0.5), s.mayLead()
	for _, other := range some(sc.dice, 0.7, sc.others(s)) {
		if mayLead {
			defer sc.open(unrecorded, other)()
		}
		if outbound {
			sc.cut(s, other)
		} else {
			sc.cut(other, s)
		}
	}
	meanwhile()
	sc.mendLinks()
}

func (s *site) mayLead() bool {
	var log struct{ Leader string }
	return s.get(operator, "/federation/log", &log) != nil || log.Leader == s.name || log.Leader == ""
}

func (sc *scenario) slowLinks(s *site, meanwhile func()) {
	defer sc.open(unrecorded, s)()
	if s.mayLead() {
		defer sc.open(slowLeader, s)()
	}
	sc.delay(s, pick(sc.dice, 300*time.Millisecond, 1500*time.Millisecond))
	meanwhile()
	sc.delay(s, sc.latency)
}

func (sc *scenario) delayOutbox(s *site, meanwhile func()) {
	defer sc.open(unrecorded, s)()
	s.holdOutbox(true)
	meanwhile()
	s.holdOutbox(false)
}

func (sc *scenario) runOutOfSpace(s *site, meanwhile func()) {
	defer sc.open(noSpace, s)()
	s.fillDisk(true)
	meanwhile()
	s.fillDisk(false)
}

func (sc *scenario) runLowOnSpace(s *site, meanwhile func()) {
	defer sc.open(noSpace, s)()
	sc.note("FAULT the disk of %s is nearly full", s.name)
	s.diskLow.Store(true)
	meanwhile()
	sc.note("FAULT the disk of %s has room again", s.name)
	s.diskLow.Store(false)
}

// maxSkew keeps two clocks within the 30 s beyond which nodes refuse each other.
const maxSkew = 10 * time.Second

// skewClock restarts a node with a wrong clock, which it keeps.
func (sc *scenario) skewClock(s *site, meanwhile func()) {
	sc.open(wrongClock, s)
	sc.killNode(s, func() { s.setClock(sc.between(-maxSkew, maxSkew).Round(time.Second)) })
	meanwhile()
}

// announceExpiry makes all files in a site's homes overdue for a while. Their notice outlasts the run, so the model still
// expects each of them.
func (sc *scenario) announceExpiry(s *site, meanwhile func()) {
	usual := s.config.UserFiles.HomeRetention
	sc.killNode(s, func() { s.config.UserFiles.HomeRetention = alwaysOverdue })
	meanwhile()
	s.config.UserFiles.HomeRetention = usual // from its next start
}

func (sc *scenario) sicken(s *site, meanwhile func()) {
	defer sc.open(sick, s)()
	s.breakExecutors(pick(sc.dice, []string{builtIn}, []string{worker}, []string{builtIn, worker})...)
	meanwhile()
	s.breakExecutors()
}

func (sc *scenario) loseSharedDirectory(s *site, meanwhile func()) {
	if s.config.Shared.Directory == "" {
		return
	}
	defer sc.open(noSpace|sick, s)() // as on a full disk, files can be neither stored nor saved
	if sc.chance(0.5) {
		defer s.stallShared()()
	} else {
		defer sc.open(sharedUnmounted, s)()
		defer s.unmountShared()()
	}
	meanwhile()
}

func (sc *scenario) fillBatchSystem(s *site, meanwhile func()) {
	defer sc.open(drained|batchFull, s)()
	s.fillBatch(true)
	meanwhile()
	s.fillBatch(false)
}

// loseMount needs no entry in the timeline: each start that it fails says so.
func (sc *scenario) loseMount(s *site, meanwhile func()) {
	s.unmount(pick(sc.dice, []string{builtIn}, []string{worker}, []string{builtIn, worker})...)
	meanwhile()
	s.unmount()
}

// maySpare reports whether the federation can do without a site's copy of the log, and waits until that is safe.
// Where tokens are exchanged, no site takes over another's jobs.
func (sc *scenario) maySpare() bool {
	if sc.exchanges() || sc.active(outage) || len(sc.up()) < 3 {
		return false
	}
	sc.settle()
	return true
}

// replaceDisk loses a site's data, and starts it from a backup or from nothing.
func (sc *scenario) replaceDisk(s *site, meanwhile func()) {
	if !sc.maySpare() {
		return
	}
	if sc.chance(0.7) {
		sc.backups[s] = s.backup()
		sc.open(backedUp, s)()
		time.Sleep(sc.between(5*time.Second, 2*time.Minute))
	}
	defer sc.goDown(s, powerCut, func() { sc.open(dataLoss, s)(); s.loseDisk() })()
	meanwhile()
	if backup := sc.backups[s]; backup != "" {
		s.restore(backup)
	}
	s.start()
	sc.settle()
}

// removeSite loses a site for good. The first stays, since it decides about Carol's allocation.
func (sc *scenario) removeSite(s *site, meanwhile func()) {
	if s == sc.a || sc.active(sick|drained) || !sc.maySpare() {
		return
	}
	defer sc.goDown(s, powerCut, func() { sc.open(dataLoss|removed, s)(); s.loseDisk() })()
	meanwhile()
	sc.eventually(s.name+" to be removed", func() bool {
		time.Sleep(5 * time.Second)
		return pick(sc.dice, sc.up()...).try(operator, "nodes remove %s", s.name).status == 0
	})
}

// leaveAndReturn checks promise 16: a node that leaves takes no copy of another site's uploads along.
func (sc *scenario) leaveAndReturn(s *site, meanwhile func()) {
	if !sc.maySpare() {
		return
	}
	j := &job{asked: time.Now(), spec: spec{tag: fmt.Sprint("handed-over", len(sc.find(down, time.Time{}, time.Now())))}}
	var others []string
	for _, other := range sc.others(s) {
		others = append(others, other.name)
	}
	sent := s.try(operator, "run --detach --site %s --for 1m --data %s -- sim %s 40s", strings.Join(others, ","), sc.file(j.tag+"/table", j.tag), j.tag)
	defer sc.open(down|departed, s)()
	s.try(operator, "leave --force")
	s.stop()
	if sent.status == 0 {
		copies := sc.copiesOf(operator, j.tag)
		hasEnded := slices.ContainsFunc(sc.starts(j.tag), func(p start) bool { return p.end != "" })
		sc.judge(j, "upload not handed over", copies < 2 && !hasEnded, sc.fault(outage, j.asked, time.Now(), others...), "%d copies", copies)
	}
	meanwhile()
	s.start()
	sc.settle()
}

func (sc *scenario) drainSite(s *site, meanwhile func()) {
	defer sc.open(drained, s)()
	executor := pick(sc.dice, "", "", "--executor "+builtIn)
	if s.try(operator, "drain %s %s --reason test", executor, pick(sc.dice, "", "--stop")).status == 0 {
		meanwhile()
		s.do(operator, "resume %s", executor)
	}
}

func (sc *scenario) runUrgentJob(s *site, meanwhile func()) {
	s.try(operator, "run --detach --priority urgent --cores %d --for 2m -- sim urgent 15s", machineCores)
	meanwhile()
}

// closePeriod archives the attempts that have ended. As the manual says, older backups are no good after that.
func (sc *scenario) closePeriod(*site, func()) {
	if sc.since(outage, time.Now()) {
		return
	}
	for i, s := range sc.up() {
		if s.try(operator, "close 2026A --early").status != 0 {
			return
		}
		if i == 0 { // nothing is deleted before a second site has signed
			sc.archived = append(sc.archived, s.attempts()...)
			sc.open(closed, s)()
			clear(sc.backups)
		}
		var list struct{ Archives []struct{ Awaited []string } }
		if s.get(operator, "/archives", &list) != nil || i > 0 && len(list.Archives[len(list.Archives)-1].Awaited) == 0 {
			return
		}
	}
}
