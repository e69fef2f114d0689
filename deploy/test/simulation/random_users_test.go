package simulation

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

// astronomer is a user who types one random command after the other, each at a random node.
type astronomer struct {
	user
	dice
	sc      *scenario
	options []jobOption
	actions []userAction
	pace    time.Duration // the longest time between two commands
	jobs    []*job

	deletions int // calls of deleteNeeded
	deprived  []deprivation
	reserved  []reservation
	series    []series
	tight     []*tightJob
}

type userAction func(*astronomer)

func userActions() []userAction {
	return []userAction{
		(*astronomer).rerun, (*astronomer).rerun, onRecent((*astronomer).cancel), onRecent((*astronomer).hold), (*astronomer).releaseAll,
		onRecent((*astronomer).share), onRecent((*astronomer).readLogs), onRecent((*astronomer).explain), (*astronomer).cancelAtTheEnd,
		onRun((*astronomer).cancelRun), onRun((*astronomer).holdOneRun), (*astronomer).extendWaiting, onRecent((*astronomer).resize),
		(*astronomer).submitHeld, (*astronomer).sync, (*astronomer).sync, (*astronomer).rerunCrate,
		(*astronomer).submitChain, (*astronomer).makeMistake, (*astronomer).meddle, (*astronomer).holdMany, (*astronomer).copyLarge,
		(*astronomer).deleteNeeded, (*astronomer).copyKeeping, (*astronomer).submitSeries,
		onRecent((*astronomer).extend), onRecent((*astronomer).shorten), (*astronomer).requeueUntilTheLimit, (*astronomer).failAtTheLimit,
		(*astronomer).outlastTheLimit, (*astronomer).delayIntoDearMinute, (*astronomer).pauseForLong, (*astronomer).growAtItsPrice,
	}
}

func onRecent(do func(*astronomer, *job)) userAction {
	return func(u *astronomer) {
		if j := u.recent(); j != nil {
			do(u, j)
		}
	}
}

func (u *astronomer) work(until time.Time) {
	for time.Now().Before(until) {
		time.Sleep(u.between(100*time.Millisecond, pick(u.dice, 2*time.Second, u.pace)))
		u.explainStranded()
		pick(u.dice, u.actions...)(u)
	}
}

// anySite returns a site that hasn't been removed. Users soon learn to avoid one that is down.
func (u *astronomer) anySite() *site {
	for {
		s := pick(u.dice, u.sc.sites...)
		isDown := u.sc.lasting(down, time.Now(), time.Now(), s.name) != ""
		if u.sc.hit(removed, time.Time{}, s.name) == "" && (!isDown || u.chance(0.05)) {
			return s
		}
	}
}

func (u *astronomer) accepted() []*job {
	return slices.DeleteFunc(slices.Clone(u.jobs), func(j *job) bool { return j.id == "" })
}

// recent returns one of the last jobs, or nil.
func (u *astronomer) recent() *job {
	jobs := u.accepted()
	if len(jobs) == 0 {
		return nil
	}
	return pick(u.dice, jobs[max(0, len(jobs)-pick(u.dice, 2, 8)):]...)
}

// preferring mostly returns a job of some kind, if there is one: chance alone seldom finds the hard cases.
func (u *astronomer) preferring(wanted func(*job) bool) *job {
	jobs := slices.DeleteFunc(u.accepted(), func(j *job) bool { return !wanted(j) })
	if len(jobs) == 0 || u.chance(0.2) {
		return u.recent()
	}
	return pick(u.dice, jobs...)
}

// refer returns the job's id, or its name if that surely means it.
func (u *astronomer) refer(j *job) string {
	for _, other := range u.jobs {
		margin := time.Duration(0)
		if u.sc.since(wrongClock, time.Time{}) {
			margin = 2 * maxSkew
		}
		if other.id == "" && len(u.sc.find(outage, other.asked, other.answered)) > 0 { // a paused node may have accepted it later
			margin = busyTime
		}
		if other != j && other.name == j.name && other.answered.Add(margin).After(j.asked) {
			return j.id
		}
	}
	if u.sc.unknown(j) != "" {
		return j.id
	}
	return pick(u.dice, j.id, j.name)
}

// look returns a job's phase at some node.
func (u *astronomer) look(j *job) string { return u.lookAt(u.anySite(), j) }

func (u *astronomer) lookAt(at *site, j *job) string {
	asked := time.Now()
	phase := at.phase(u.user, j.id)
	if ended(phase) || phase != "" && len(j.sightings) > 0 && asked.Sub(j.sightings[0].at) > u.sc.recordTime() {
		j.sightings = append(j.sightings, sighting{phase, at.name, time.Now()})
	}
	if ended(phase) && !u.sc.since(outage, asked) {
		j.seen = phase
	}
	return phase
}

// change types a command that changes a job. While all is well, it may fail only in some phases.
func (u *astronomer) change(command string, j *job, refusedIn ...string) order {
	o := u.anySite().try(u.typist(command, j), "%s %s", command, j.id)
	starting := command != "cancel" && strings.Contains(o.err, "is with its executor") // its phase follows with the first report
	homeless := u.sc.hopeless(j).onlyIf(command != "cancel")                           // no site may take it
	tooLate := slices.ContainsFunc(refusedIn, func(phase string) bool { return strings.Contains(o.err, "is "+phase) })
	if o.status != 0 && !tooLate { // this node may hear of it a moment after the job's own
		tooLate = within(u.sc.recordTime(), func() bool { return slices.Contains(refusedIn, u.lookAt(u.sc.site(o.site), j)) })
	}
	unpaid := command != "cancel" && u.sc.isPoor(u.user) && strings.Contains(o.err, "it is moving from") // it has given its hold back
	if !starting && !tooLate && !unpaid {
		// lookAt confirms that answer, and needs both the node that was asked and the node that finds a run by its index.
		unconfirmed := u.sc.fault(down|unrecorded, o.typed, time.Now(), o.site, u.sc.issuer(j.id)).
			onlyIf(strings.Contains(o.err, "the job has ended"))
		u.sc.judge(j, "order refused", o.status != 0, cmp.Or(u.sc.jobCommandExcuse(j, o), homeless, unconfirmed), "%s: %s", command, o.err)
	}
	return o.order()
}

func (o outcome) order() order {
	return order{typed: o.typed, answered: o.typed.Add(o.took), site: o.site, ok: o.status == 0}
}

func (u *astronomer) cancel(j *job) {
	j.cancels = append(j.cancels, u.change("cancel", j, "COMPLETED", "FAILED", "CANCELLED"))
}

// cancelAtTheEnd submits a chain of two jobs, and cancels the first just after its program has ended.
func (u *astronomer) cancelAtTheEnd() {
	first := u.submitWith(jobOption{1, false, (*astronomer).releasingSlowly})
	if first.id == "" {
		return
	}
	u.submitWith(jobOption{1, false, func(_ *astronomer, s *submission) {
		s.after = []dependency{{job: first}}
		s.flag("--after %s", first.id)
	}})
	within(35*time.Second, func() bool {
		return slices.ContainsFunc(u.sc.startsWhere(first.owns), func(s start) bool { return s.end != "" })
	})
	u.cancel(first)
}

// startedPhases are those in which a job can't be held or released.
func startedPhases(j *job) []string {
	if j.isArray() {
		return []string{"COMPLETED", "FAILED", "CANCELLED"}
	}
	return []string{"PREPARING", "AVAILABLE", "RUNNING", "RELEASING", "COMPLETED", "FAILED", "CANCELLED"}
}

func (u *astronomer) hold(j *job) {
	if !u.sc.since(sick, time.Now()) { // or its phase may have changed again by the time that it is checked
		j.holds = append(j.holds, hold{order: u.change("hold", j, startedPhases(j)...)})
	}
}

// onRun picks any run of the newest array, whether or not its turn has come.
func onRun(do func(u *astronomer, array, run *job, index string)) userAction {
	return func(u *astronomer) {
		for _, j := range slices.Backward(u.accepted()) {
			if j.isArray() {
				u.withRun(j, pick(u.dice, j.indices...), do)
				return
			}
		}
	}
}

func (u *astronomer) withRun(j *job, index string, do func(u *astronomer, array, run *job, index string)) {
	if j.failedOnly || u.sc.since(dataLoss, j.asked) || j.beforeFinalise { // runs have no ids before their turn then
		return
	}
	run := &job{spec: j.spec, id: j.id + "_" + index, askedAt: j.askedAt, asked: j.asked, answered: j.answered}
	run.indices = []string{""}
	do(u, j, run, index)
}

func (u *astronomer) cancelRun(array, run *job, index string) {
	u.cancel(run)
	run.cancels[0].index = index
	array.runCancels = append(array.runCancels, run.cancels[0])
}

func (u *astronomer) holdOneRun(array, run *job, index string) {
	u.holdRun(array, run, index, len(array.holds) == 0 && u.chance(0.5))
}

// holdRun can release the run itself. Otherwise releaseAll does, with its array.
func (u *astronomer) holdRun(array, run *job, index string, release bool) {
	u.hold(run)
	for _, h := range run.holds {
		if h.index = index; release {
			time.Sleep(u.between(time.Second, 20*time.Second))
			h.until = u.change("release", run, startedPhases(run)...).typed
		}
		array.holds = append(array.holds, h)
	}
}

// holdMany holds the next runs of an array, more than it keeps in the queues.
func (u *astronomer) holdMany() {
	if j := u.preferring((*job).isLarge); j != nil && j.isLarge() {
		next := j.indices[min(len(u.sc.startsWhere(j.owns)), len(j.indices)):]
		for _, index := range next[:min(len(next), 12)] {
			u.withRun(j, index, func(u *astronomer, array, run *job, index string) { u.holdRun(array, run, index, false) })
		}
	}
}

func (u *astronomer) extendWaiting() {
	if j := u.recent(); j != nil && len(j.after) > 0 && len(u.sc.startsWhere(j.after[0].owns)) == 0 {
		u.extend(j)
	}
}

// resize may be refused. If it isn't, all later starts must have the memory.
func (u *astronomer) resize(j *job) {
	if o := u.anySite().try(u.user, "change %s --memory 2", j.id); !j.resized.ok {
		j.resized = o.order()
	}
}

func (u *astronomer) releaseAll() {
	for _, j := range u.jobs {
		if !slices.ContainsFunc(j.holds, func(h hold) bool {
			return h.released.IsZero() || len(u.sc.find(outage, h.released, h.released.Add(time.Second))) > 0
		}) {
			continue
		}
		u.releaseHolds(j)
	}
}

func (u *astronomer) releaseHolds(j *job) {
	o := u.change("release", j, startedPhases(j)...)
	j.releaseFailed = !o.ok
	for i := range j.holds {
		h := &j.holds[i]
		if h.released = o.answered; h.until.IsZero() {
			h.until = o.typed
		}
	}
}

// repeatReleases tries again for the live jobs whose release has failed, as at a lost site before they were taken over.
func (u *astronomer) repeatReleases(live map[string]*site) {
	for _, j := range u.jobs {
		switch {
		case !j.releaseFailed:
		case live[j.id] != nil:
			u.releaseHolds(j)
		case j.isArray() && u.sc.forgotten(j) != "":
			u.releaseRuns(j)
		}
	}
}

// releaseRuns releases the runs of a lost array by their own ids, as `explain` advises.
func (u *astronomer) releaseRuns(array *job) {
	for _, d := range u.sc.a.documents(u.user, "parts=true&phase=ACCEPTED&phase=WAITING") {
		if d.PartOf == array.id {
			u.sc.a.try(u.user, "release %s", d.Meta.UUID)
		}
	}
}

// cancelHopeless gives up the jobs that have waited long for something that is lost.
func (u *astronomer) cancelHopeless() {
	if losses := u.sc.find(dataLoss, time.Time{}, time.Now()); len(losses) == 0 || time.Since(losses[len(losses)-1].from) < busyTime {
		return
	}
	for _, d := range u.sc.a.documents(u.user, "phase=WAITING&phase=RUNNING") {
		isSeries := slices.ContainsFunc(u.series, func(s series) bool { return s.id == d.Meta.UUID })
		if d.PartOf == "" && !isSeries && !slices.ContainsFunc(u.jobs, func(j *job) bool { return j.id == d.Meta.UUID }) { // nothing is known of its needs
			u.sc.a.try(u.user, "cancel %s", d.Meta.UUID)
			for _, j := range u.tight {
				j.mustComplete = j.mustComplete && j.id != d.Meta.UUID
			}
		}
	}
	for _, j := range u.accepted() {
		if j.seen == "" && u.sc.hopeless(j) != "" {
			if phase := u.look(j); phase != "" && !ended(phase) {
				u.cancel(j)
			}
		}
	}
}

func (u *astronomer) share(j *job) {
	if u.Proposal == "" || u.sc.since(dataLoss, j.asked) {
		return
	}
	command := pick(u.dice, "share", "unshare")
	if j.shared, j.sharing = nil, u.change(command, j); j.sharing.ok {
		j.shared = new(command == "share")
	}
}

func (u *astronomer) readLogs(j *job) {
	o := u.anySite().try(u.user, "logs %s", u.refer(j))
	for line := range strings.Lines(o.out) {
		isOwn := regexp.MustCompile(j.tag + `\b`).MatchString(line)
		u.sc.judge(j, "another job's output", !isOwn, u.sc.commandExcuse(o).onlyIf(warnsOfName(o)), "%q", line)
	}
}

// explainStranded asks about every job that has gone silent with its site.
func (u *astronomer) explainStranded() {
	for _, j := range u.accepted() {
		if u.sc.silentSiteOf(j, time.Now()) != "" {
			u.explain(j)
		}
	}
}

func (u *astronomer) explain(j *job) {
	u.sc.checkExplanation(j, u.anySite().try(u.user, "explain %s", j.id))
}
