package simulation

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// readerDelay is how long the job of deleteNeeded waits: longer than its commands take, also between far sites.
const readerDelay = 90 * time.Second

// A deprivation is a forced deletion of something that a waiting job needs.
type deprivation struct {
	job   *job
	began time.Time // when its data were made
}

// deleteNeeded tries to delete or move the data of a job that waits, and sometimes forces that. These jobs are no
// predecessors of others.
func (u *astronomer) deleteNeeded() {
	u.deletions++
	began, j := time.Now(), &job{spec: spec{owner: u.user, tag: fmt.Sprintf("%s-reader%d", u.User, u.deletions)}}
	flags, command := u.makeNeededData(j.tag)
	if flags == "" {
		return
	}
	submitted := u.anySite().try(u.user, "run --detach --start now+%s %s -- sim %s 1s", readerDelay, flags, j.tag)
	if submitted.status != 0 {
		return
	}
	j.id = submitted.out
	time.Sleep(u.sc.recordTime())
	isInTime := func() bool { return time.Since(submitted.typed) < readerDelay/2 }
	excuseFor := func(o outcome) excuse {
		return cmp.Or(u.sc.commandExcuse(o), u.sc.anyFault(dataLoss, began))
	}

	o := u.anySite().try(u.user, "%s", command)
	if !isInTime() {
		return
	}
	unheard := cmp.Or(
		u.sc.noRecord(submitted.typed, time.Now(), u.sc.siteNames()...),
		u.sc.anyFault(dataLoss|unfinalised, began),
	)
	u.sc.judge(j, "needed data deleted", o.status == 0, unheard, "%s", command)
	if o.status == 0 {
		return
	}
	isNamed := strings.Contains(oneLine(o.err), j.id+" needs")
	u.sc.judge(j, "refusal names no job", !isNamed, excuseFor(o), "%s", o.err)
	if !isNamed || u.chance(0.5) {
		return
	}
	o = u.anySite().try(u.user, "%s --even-if-needed", command)
	u.sc.judge(j, "forced deletion fails", o.status != 0, excuseFor(o), "%s", o.err)
	if o.status == 0 && isInTime() {
		u.deprived = append(u.deprived, deprivation{j, began})
	}
}

// makeNeededData returns the flags of a job that needs new data, and a command that takes them away; "" after a
// failure.
func (u *astronomer) makeNeededData(tag string) (flags, command string) {
	at, site := u.anySite(), u.anySite().name
	if u.chance(0.3) {
		o := at.try(u.user, "run --detach --output /output -- sim %s-input 1s", tag)
		if o.status != 0 || !within(30*time.Second, func() bool { return at.phase(u.user, o.out) == "COMPLETED" }) {
			return "", ""
		}
		return "--data session:" + o.out, "rm -r session:" + o.out
	}
	dir := "home@" + site + ":" + tag
	if at.try(u.user, "cp %s %s/", u.sc.file(tag+"/vis", "raw"), dir).status != 0 {
		return "", ""
	}
	return pick(u.dice, "--workdir "+dir, "--data "+dir+"/vis", "--array 1-2 --workdir "+dir),
		pick(u.dice, "rm -rf "+dir, "mv "+dir+" "+dir+"-moved")
}

func (sc *scenario) siteNames() (names []string) {
	for _, s := range sc.sites {
		names = append(names, s.name)
	}
	return names
}

func (sc *scenario) anyFault(e effect, since time.Time) excuse {
	return sc.fault(e, since, time.Now(), sc.siteNames()...)
}

// checkDeprived checks promise 25: a job whose data were taken away by force fails, and its program never starts.
func (sc *scenario) checkDeprived(d deprivation) {
	starts := sc.startsWhere(d.job.owns)
	sc.judge(d.job, "ran without its data", len(starts) > 0, sc.anyFault(dataLoss, d.began), "%v", starts)
}
