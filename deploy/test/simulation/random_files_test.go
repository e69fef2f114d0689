package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"starling/node/data/transfer"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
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
	if j == nil || !j.workdir || j.fromCrate || j.step != nil {
		return
	}
	flag := pick(u.dice, "", "", "--failed", "--dry-run")
	completed, before := u.look(j) == "COMPLETED", readTree(u.project())
	o := u.anySite().try(u.user, "sync %s %s", flag, j.id)
	after := readTree(u.project())
	maps.DeleteFunc(after, func(path, _ string) bool { return strings.HasPrefix(path, ".starling-sync/") })

	for path, content := range before {
		if !strings.HasPrefix(path, ".starling-sync/") { // no job changes another's file
			u.sc.judge(j, "sync lost a file", after[path] != content, "", "%s had %q, and has %q", path, content, after[path])
		}
	}
	switch {
	case o.status != 0 || flag == "--dry-run":
		u.sc.judge(j, "sync changed the directory", len(after) > len(before), "", "%v, then %v", before, after)
	case completed:
		u.sc.judge(j, "sync is incomplete", !(dependency{job: j}).leftIn(start{workdir: after}), "", "%v", after)
	case flag == "":
		phase := u.sc.site(o.site).phase(u.user, j.id)
		u.sc.judge(j, "sync of an unfinished job", phase != "COMPLETED", u.sc.fault(outage, o.typed, time.Now(), o.site), "%v", after)
	}
	if needsFailed := flag != "--failed" && strings.Contains(o.err, "--failed") && len(j.after) > 0; completed && !needsFailed {
		u.sc.judge(j, "sync fails", o.status != 0, u.sc.syncExcuse(j, o), "%s", o.err)
	}
}

func (sc *scenario) syncExcuse(j *job, o outcome) excuse {
	return cmp.Or(sc.jobCommandExcuse(j, o), sc.resultsLost(j), sc.directoryLost(j))
}

// copyLarge sends a file that moves in parts to one site, from there to another, and back.
func (u *astronomer) copyLarge() {
	size := 8<<20 + u.IntN(1<<20)
	if size%3 == 0 { // it is hashed while it moves
		size += transfer.MaxHashedFirst
	}
	began, content := time.Now(), make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(u.IntN(256))}).Read(content)
	dir, first, second := u.sc.path(u.User+"-large"), u.anySite().name, u.anySite().name
	defer os.RemoveAll(dir)
	j, sent := &job{spec: spec{tag: u.User + "-large"}}, u.sc.file(u.User+"-large/sent", string(content))
	for _, line := range []string{
		"cp " + sent + " home@" + first + ":large", "cp home@" + first + ":large home@" + second + ":copy", "cp home@" + second + ":copy " + dir + "/back",
		"rm home@" + first + ":large home@" + second + ":copy",
	} {
		o := u.anySite().try(u.user, "%s", line)
		why := cmp.Or(u.sc.commandExcuse(o), u.sc.fault(outage|dataLoss, began, time.Now(), o.site, first, second))
		if u.sc.judge(j, "large copy fails", o.status != 0, why, "%s: %s", line, o.err); o.status != 0 {
			return
		}
	}
	back, _ := os.ReadFile(dir + "/back")
	u.sc.judge(j, "large copy differs", string(back) != string(content)+"\n", "", "from %s by %s", first, second)
}

// copyKeeping copies an older, a newer and a further file onto a directory, from the user's machine or from a home.
func (u *astronomer) copyKeeping() {
	began, name := time.Now(), fmt.Sprintf("%s-keeping%d", u.User, u.Uint32())
	years := map[string]int{"target/older": 2, "target/newer": 2, "source/older": 1, "source/newer": 3, "source/further": 1}
	for path, year := range years {
		file := u.sc.file(name+"/"+path, filepath.Dir(path))
		assert.NoError(u.sc.t, os.Chtimes(file, time.Time{}, time.Unix(1e9, 0).AddDate(year, 0, 0)))
	}
	dir, first, second, flag := u.sc.path(name), u.anySite().name, u.anySite().name, pick(u.dice, "-n", "-u")
	defer os.RemoveAll(dir)
	j, source, target := &job{spec: spec{tag: name}}, "home@"+first+":"+name, "home@"+second+":"+name
	for _, line := range []string{
		"cp -r " + dir + "/source " + source + "/", "cp -r " + dir + "/target " + target + "/",
		"cp -r " + flag + " " + pick(u.dice, dir, source) + "/source/. " + target + "/target", "cp -r " + target + "/target " + dir + "/back",
	} {
		o := u.anySite().try(u.user, "%s", line)
		why := cmp.Or(u.sc.commandExcuse(o), u.sc.fault(outage|dataLoss, began, time.Now(), o.site, first, second))
		u.sc.judge(j, "copy fails", o.status != 0, why, "%s: %s", line, o.err)
		if o.status != 0 {
			return
		}
	}
	want := map[string]string{"older": "target", "newer": "target", "further": "source"}
	if flag == "-u" {
		want["newer"] = "source"
	}
	got := readTree(dir + "/back")
	u.sc.judge(j, "wrong files kept", !maps.Equal(got, want), u.sc.fault(dataLoss, began, time.Now(), second), "cp %s left %v", flag, got)
}

// A step is a job of a chain in which each changes one file, adds one and deletes one.
type step struct {
	dir           string
	finds, leaves map[string]string
	isLast        bool
}

// submitChain submits a chain of steps, each at any node.
func (u *astronomer) submitChain() {
	if slices.ContainsFunc(u.sc.sites, func(s *site) bool { return u.sc.awaitsFinalise(s.name, time.Now()) }) { // nothing is inherited then
		return
	}
	name, files := fmt.Sprintf("%s-chain%d/", u.User, len(u.jobs)), map[string]string{"vis": "raw", "cal": "raw", "old/a": "raw", "old/b": "raw"}
	for path, content := range files {
		u.sc.file(name+path, content)
	}
	var last *job
	for left := 2 + u.IntN(3); left > 0 && (last == nil || last.id != ""); left-- {
		last = u.submitWith(jobOption{0.3, false, (*astronomer).atSites}, jobOption{1, false, func(u *astronomer, s *submission) {
			s.workdir, s.step = true, &step{dir: u.sc.path(name), finds: files, isLast: left == 1}
			changed, deleted := pick(u.dice, "vis", "vis", "cal", "old/a", "new"), pick(u.dice, "cal", "old/a", "old", "new")
			files = maps.Clone(files)
			files[changed] = strings.TrimSpace(files[changed] + " " + s.tag)
			maps.DeleteFunc(files, func(path, _ string) bool { return path == deleted || strings.HasPrefix(path, deleted+"/") })
			s.step.leaves = files
			if s.flag("--workdir %s --env APPEND=%s --env DELETE=%s", s.step.dir, changed, deleted); last != nil {
				s.after = []dependency{{job: last}}
				s.flag("--after %s", last.id)
			}
		}})
	}
}

// checkChain checks that a sync of a chain's last step leaves the user's directory as that step left its own.
func (sc *scenario) checkChain(j *job) {
	if j.step == nil || !j.step.isLast || j.original != nil || j.final.Phase != "COMPLETED" {
		return
	}
	o := pick(sc.dice, sc.up()...).try(j.owner, "sync %s", j.id)
	if sc.judge(j, "sync fails", o.status != 0, sc.syncExcuse(j, o), "%s", o.err); o.status == 0 {
		got := readTree(j.step.dir)
		maps.DeleteFunc(got, func(path, _ string) bool { return strings.HasPrefix(path, ".starling-sync/") })
		sc.judge(j, "wrong directory", !maps.Equal(got, j.step.leaves), "", "it has %v after the sync, want %v", got, j.step.leaves)
	}
}

// rerunCrate downloads a job's crate with its uploads, and runs that.
func (u *astronomer) rerunCrate() {
	// Only the node that they were sent to can add the uploads of a job that came from a crate.
	standsAlone := func(j *job) bool {
		return j.rerun == nil && !j.workflow && !j.failedOnly && !j.fromCrate && !j.atSite && len(j.after) == 0
	}
	old := u.preferring(func(j *job) bool { return standsAlone(j) && (j.uploads != nil || j.workdir || j.each) })
	if old == nil || !standsAlone(old) || u.look(old) != "COMPLETED" || u.sc.mayStartAgain(old) {
		return
	}
	dir := u.sc.path("crates/" + old.id)
	o := u.anySite().try(u.user, "files %s --all --crate --with-uploads -d %s", old.id, dir)
	why := cmp.Or(u.sc.jobCommandExcuse(old, o), u.sc.resultsLost(old), u.sc.hit(dataLoss, old.first().asked, old.askedAt, old.first().askedAt))
	if u.sc.judge(old, "no crate", o.status != 0, why, "%s", o.err); o.status != 0 {
		return
	}
	copies := slices.Collect(maps.Values(readTree(dir + "/uploads")))
	for name, content := range old.uploads {
		u.sc.judge(old, "crate lacks an upload", !slices.Contains(copies, content), "", "%s is not among %v", name, copies)
	}
	j := &job{spec: old.spec, original: old, shared: new(false)}
	j.sites, j.fromCrate = nil, true
	time.Sleep(time.Second)
	old.rerun = j
	u.create(j, "rerun --detach "+dir)
}
