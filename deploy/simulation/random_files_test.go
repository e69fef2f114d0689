package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// project is the directory that the user's jobs get with --workdir.
func (u *astronomer) project() string { return u.sc.path(u.User + "-project") }

// hasSynced reports whether a file that the job writes is in the user's directory.
func (u *astronomer) hasSynced(j *job) bool {
	here := readTree(u.project())
	return slices.ContainsFunc(j.indices, func(index string) bool { return here[j.tag+"."+index] != "" })
}

// sync brings a job's directory home, whether or not the job has ended.
func (u *astronomer) sync() {
	j := u.preferring(func(j *job) bool { return j.workdir && len(u.sc.startsWhere(j.yields)) > 0 })
	if j == nil || !j.workdir || j.fromCrate {
		return
	}
	flag, typed := pick(u.dice, "", "", "--failed", "--dry-run"), time.Now()
	completed, before := u.look(j) == "COMPLETED", readTree(u.project())
	o := u.anySite().try(u.user, "sync %s %s", flag, j.id)
	after := readTree(u.project())
	maps.DeleteFunc(after, func(path, _ string) bool { return strings.HasPrefix(path, ".starling-sync/") })

	for path, content := range before {
		if after[path] != content && !strings.HasPrefix(path, ".starling-sync/") { // no job changes another's file
			u.sc.violation("sync lost a file", "%s: %s had %q, and has %q", j, path, content, after[path])
		}
	}
	switch {
	case o.status != 0 || flag == "--dry-run":
		if len(after) > len(before) {
			u.sc.violation("sync changed the directory", "%s: %v, then %v", j, before, after)
		}
	case flag == "" && !completed && u.look(j) != "COMPLETED" && !u.sc.since(outage, typed):
		u.sc.violation("sync of an unfinished job", "%s: %v", j, after)
	case completed && !(dependency{job: j}).leftIn(start{workdir: after}):
		u.sc.violation("sync is incomplete", "%s: %v", j, after)
	}
	needsFailed := flag != "--failed" && strings.Contains(o.err, "--failed") && len(j.after) > 0
	if o.status != 0 && completed && !needsFailed && !u.sc.since(outage, typed) && !u.sc.resultsLost(j) && !u.sc.directoryLost(j) {
		u.sc.violation("sync fails", "%s: %s", j, o.err)
	}
}

// rerunCrate downloads a job's crate with its uploads, and runs that.
func (u *astronomer) rerunCrate() {
	// Only the node that they were sent to can add the uploads of a job that came from a crate.
	standsAlone := func(j *job) bool {
		return j.rerun == nil && !j.workflow && !j.failedOnly && !j.fromCrate && len(j.after) == 0
	}
	old := u.preferring(func(j *job) bool { return standsAlone(j) && (j.uploads != nil || j.workdir || j.each) })
	if old == nil || !standsAlone(old) || u.look(old) != "COMPLETED" || u.sc.since(outage, time.Now()) {
		return
	}
	dir, typed := u.sc.path("crates/"+old.id), time.Now()
	if o := u.anySite().try(u.user, "files %s --all --crate --with-uploads -d %s", old.id, dir); o.status != 0 {
		if !u.sc.since(outage, typed) && !u.sc.since(dataLoss, old.asked) {
			u.sc.violation("no crate", "%s: %s", old, o.err)
		}
		return
	}
	copies := slices.Collect(maps.Values(readTree(dir + "/uploads")))
	for name, content := range old.uploads {
		if !slices.Contains(copies, content) {
			u.sc.violation("crate lacks an upload", "%s: %s is not among %v", old, name, copies)
		}
	}
	j := &job{spec: old.spec, original: old, shared: new(false)}
	j.sites, j.fromCrate = nil, true
	time.Sleep(time.Second)
	old.rerun = j
	u.create(j, "rerun --detach "+dir)
}
