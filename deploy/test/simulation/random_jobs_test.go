package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
)

// submission is a command line in the making, with what it means.
type submission struct {
	*job
	flags, arguments []string
	// listsFiles says that the node lists its files. After another job, it would have no runs to hold or cancel yet.
	listsFiles bool
}

func (s *submission) flag(format string, args ...any) {
	s.flags = append(s.flags, fmt.Sprintf(format, args...))
}

// A jobOption is one feature of `starling run`.
type jobOption struct {
	probability float64
	workflows   bool // can have it too
	apply       func(*astronomer, *submission)
}

func jobOptions() []jobOption {
	return []jobOption{
		{0.08, true, func(_ *astronomer, s *submission) { s.workflow = true }},
		{0.35, false, (*astronomer).asArray},
		{0.3, false, (*astronomer).followingAnArray},
		{0.3, false, (*astronomer).withUpload},
		{0.6, false, (*astronomer).inWorkdir},
		{0.45, false, (*astronomer).afterAnother},
		{0.1, false, (*astronomer).afterAnother},
		{0.2, true, (*astronomer).atSites},
		{0.2, true, func(_ *astronomer, s *submission) { s.noRestart = true; s.flag("--no-restart") }},
		{0.3, true, func(_ *astronomer, s *submission) { s.priority = "low"; s.flag("--priority low") }},
		{0.4, false, func(_ *astronomer, s *submission) { s.cores = machineCores; s.flag("--cores %d", s.cores) }},
		{0.08, false, func(_ *astronomer, s *submission) {
			if s.priority == "" {
				s.machines = 2
				s.flag("--machines 2")
			}
		}},
		{0.3, false, func(_ *astronomer, s *submission) { s.arguments = append(s.arguments, "linger") }},
		{0.15, false, func(_ *astronomer, s *submission) {
			if s.grows = !s.noRestart && s.machines == 1; s.grows {
				s.arguments = append(s.arguments, "needs=2")
				s.flag("--retry-with-more 1")
			}
		}},
		{0.3, false, (*astronomer).releasingSlowly},
		{0.2, false, func(_ *astronomer, s *submission) {
			if !s.noRestart && s.machines == 1 {
				s.arguments = append(s.arguments, "yields")
				s.flag("--requeue")
			}
		}},
		{0.15, false, func(u *astronomer, s *submission) {
			s.failing = []string{pick(u.dice, s.indices...)}
			s.arguments = append(s.arguments, "fail="+s.failing[0])
		}},
		{0.08, false, func(u *astronomer, s *submission) {
			s.failing = s.indices
			s.arguments = append(s.arguments, pick(u.dice, "bad-setup", "dead-url"))
		}},
		{0.5, false, func(_ *astronomer, s *submission) {
			s.retries = len(s.failing) > 0 && !s.noRestart
			if s.retries {
				s.flag("--retries 1")
			}
		}},
		{0.4, false, func(u *astronomer, s *submission) {
			if s.isArray() {
				s.maxFailures = 1 + u.IntN(2)
				s.flag("--max-failures %d", s.maxFailures)
			}
		}},
		{0.2, true, func(u *astronomer, s *submission) {
			if u.Proposal != "" {
				s.shared = new(true)
				s.flag("--share")
			}
		}},
		{0.7, false, (*astronomer).inSiteDirectory},
		{0.15, false, func(u *astronomer, s *submission) {
			if s.machines == 1 {
				s.flag("--requirements %s", u.sc.file(s.tag+".requirements", pick(u.dice, "astropy", s.tag, branch)))
			}
		}},
	}
}

func (u *astronomer) asArray(s *submission) {
	s.indices, s.each = nil, u.chance(0.3)
	size := 2 + u.IntN(5)
	if u.chance(0.08) {
		size = largeArray + u.IntN(20)
	}
	for i := range size {
		s.indices = append(s.indices, strconv.Itoa(i+1))
	}
	if s.each {
		var files []string
		for _, index := range s.indices {
			files = append(files, u.sc.file(s.tag+"/"+partName(index), s.tag+"."+index))
		}
		if s.named = true; u.chance(0.4) && !s.isLarge() && u.storeParts(s) {
			s.flag("--env NAME={name} --each %s", pick(u.dice, "home@*:"+s.tag+"-*/part*", "home@*:"+s.tag+"-1 --each home@*:"+s.tag+"-*/**"))
			return
		}
		dir := u.sc.path(s.tag)
		if u.chance(0.25) { // the model knows one file for each run
			s.named = false
			s.flag("--files-per-run 1 --each %s/part*", dir)
			return
		}
		list := u.sc.file(s.tag+"/list", strings.Join(files, "\n"))
		s.flag("--env NAME={name} --each %s", pick(u.dice, dir+"/part*", dir+"/**/part*", dir+"/*01 --each "+dir+"/part*", "@"+list))
		return
	}
	if s.atOnce = u.IntN(3) * (1 + size/10); s.atOnce > 0 {
		s.flag("--array 1-%d%%%d", len(s.indices), s.atOnce)
		return
	}
	s.flag(pick(u.dice, "--array 1-%d", "--values 1..%d"), len(s.indices))
}

// storeParts copies the files of an array to any sites, and reports whether that has worked.
func (u *astronomer) storeParts(s *submission) bool {
	began, sites := time.Now(), []string(nil)
	for _, index := range s.indices {
		at, dir := u.anySite(), s.tag+"-"+index
		o := at.try(u.user, "cp %s home:%s/", u.sc.path(s.tag+"/"+partName(index)), dir)
		if there := "home@" + o.site + ":"; o.status == 0 && index == s.indices[0] { // the run must find the same file after these
			for _, line := range []string{"cp -r " + there + dir + " " + there + "copy-" + dir, "mv " + there + "copy-" + dir + "/* " + there + dir} {
				o.status = max(o.status, at.try(u.user, "%s", line).status)
			}
		}
		if sites = append(sites, o.site); o.status != 0 || u.sc.since(outage|dataLoss, began) {
			return false
		}
	}
	s.storedAt, s.listsFiles = sites, true
	return true
}

// followingAnArray makes an array with a run for each run of another.
func (u *astronomer) followingAnArray(s *submission) {
	d := dependency{job: u.preferring((*job).isArray), runByRun: true, reads: true}
	if d.job == nil || !d.isArray() || s.isArray() {
		return
	}
	s.indices, s.named = d.indices, d.named
	switch name := u.refer(d.job); u.IntN(4) {
	case 0:
		d.reads = false
		s.flag("--after-each %s", name)
	case 1:
		s.flag("--after-each %s --data session:%[1]s:/input/%s", name, d.tag)
	default:
		pattern := "output"
		if d.seen == "COMPLETED" && u.chance(0.5) { // before that, it would have no runs to hold or cancel
			pattern, s.named, s.listsFiles = "out*", false, true
		}
		s.flag("--each session:%s/%s:/input/%s", name, pattern, d.tag)
	}
	s.after = append(s.after, d)
	s.flag("--env NAME={name}")
}

// withUpload sends a file of the job's own, or one that other jobs have too.
func (u *astronomer) withUpload(s *submission) {
	content := pick(u.dice, s.tag, "common")
	s.uploads = map[string]string{"table": content}
	s.flag("--data %s%s", u.sc.file(s.tag+"/table", content), pick(u.dice, "", "", ":rw", ":rw,keep"))
}

func (u *astronomer) inWorkdir(s *submission) {
	s.workdir = true
	s.flag("--workdir %s --env APPEND=%s.", u.project(), s.tag)
}

// localFile lies in the directory in which the users type.
const localFile = "doc.go"

// inSiteDirectory mostly takes the directory of the job before.
func (u *astronomer) inSiteDirectory(s *submission) {
	if s.workdir {
		return
	}
	site := u.anySite().name
	if len(s.sites) > 0 {
		site = s.sites[0]
	} else if len(s.after) > 0 && s.after[0].atSite {
		site = s.after[0].sites[0]
	}
	s.atSite, s.sites, s.storedAt = true, []string{site}, append(s.storedAt, site)
	s.noRestart = !s.grows && !s.retries && !slices.Contains(s.arguments, "yields")
	s.flag("--workdir home@%s:project --env APPEND=%s.", site, s.tag)
	if u.chance(0.4) {
		s.arguments, s.localFile = append(s.arguments, localFile), ivoa.LocalFilesDir+localFile
		if u.chance(0.5) {
			s.localFile = localFile
			s.flag("--script-only")
		}
	}
}

func (u *astronomer) afterAnother(s *submission) {
	d := dependency{job: u.recent()}
	if d.job == nil || d.step != nil || s.listsFiles || slices.ContainsFunc(s.after, func(other dependency) bool { return other.tag == d.tag }) {
		return
	}
	switch {
	case d.isArray() && !d.failedOnly && u.chance(0.3):
		d.index = pick(u.dice, d.indices...)
		s.flag("--after %s", u.refer(d.job)+d.suffix())
	case u.chance(0.5) && !d.workflow:
		d.reads = true
		s.flag("--data session:%s:/input/%s", u.refer(d.job), d.tag)
	case u.chance(0.25):
		d.anyEnd = true
		s.flag("--after-any %s", u.refer(d.job))
	default:
		s.flag("--after %s", u.refer(d.job))
	}
	s.after = append(s.after, d)
}

func (u *astronomer) atSites(s *submission) {
	s.sites = slices.Compact([]string{u.anySite().name, u.anySite().name}[:1+u.IntN(2)])
	s.flag("--site %s", strings.Join(s.sites, ","))
}

func (*astronomer) releasingSlowly(s *submission) { s.arguments = append(s.arguments, "slow-release") }

func (u *astronomer) submit() { u.submitWith(u.options...) }

func (u *astronomer) newJob() *job {
	return &job{shared: new(false), spec: spec{
		owner: u.user, name: pick(u.dice, "fit", "image", "merge"), tag: fmt.Sprintf("%s%d", u.User, len(u.jobs)+1),
		indices: []string{""}, cores: 1, machines: 1,
	}}
}

// submitHeld submits a job or an array as `sbatch --hold` does.
func (u *astronomer) submitHeld() {
	j, timing := u.newJob(), fmt.Sprintf(`"kind": %q`, ivoa.KindHeldTiming)
	if u.chance(0.5) {
		j.indices, timing = []string{"1", "2", "3"}, timing+`, "indices": "1-3"`
	}
	if before := u.recent(); before != nil && before.step == nil && u.chance(0.5) {
		j.after, timing = []dependency{{job: before}}, timing+fmt.Sprintf(`, "after": [%q]`, before.id)
	}
	request := timedRequest(j.name, j.tag, `"requested": {"duration": "PT4M"}, "timing": {`+timing+`}`)
	if u.create(j, "run --detach -f "+u.sc.file(j.tag+"/request.json", request)); j.id != "" {
		j.holds = []hold{{order: order{typed: j.asked, answered: j.asked.Add(-u.sc.orderTime()), site: j.askedAt, ok: true}}} // it binds at once
	}
}

func (u *astronomer) submitWith(options ...jobOption) *job {
	s := &submission{job: u.newJob()}
	s.timeLimit = pick(u.dice, 4*time.Minute, 10*time.Minute)
	for _, option := range options {
		if u.chance(option.probability) && (option.workflows || !s.workflow) {
			option.apply(u, s)
		}
	}
	durations := []string{"1s", "5s", "15s", "30s", "50s"}
	if s.isLarge() {
		durations = durations[:2]
	}
	command := append([]string{"sim", s.tag, pick(u.dice, durations...)}, s.arguments...)
	if s.workflow {
		defer u.anySite().uploadSlowly(u.user, stepInput)() // as another of her workflows would
		s.flag("-f %s", u.sc.file(s.tag+"/request.json", workflowRequest(s.name, command)))
	} else {
		s.flag("--name %s --for %s --output /output --env TAG=%s -- %s", s.name, s.timeLimit, s.tag, strings.Join(command, " "))
	}
	u.create(s.job, "run --detach "+strings.Join(s.flags, " "))
	return s.job
}

// create types a command that makes a job.
func (u *astronomer) create(j *job, line string) {
	u.jobs, j.asked = append(u.jobs, j), time.Now()
	o := u.anySite().try(u.user, "%s", line)
	j.answered, j.askedAt, j.beforeFinalise = time.Now(), o.site, u.sc.awaitsFinalise(o.site, j.asked)
	j.stays = u.sc.exchanges()
	if o.status == 0 || !u.mustBeRefused(j, o) {
		u.sc.judge(j, "refused", o.status != 0, u.refusalExcuse(j, o), "%s", o.err)
	}
	if o.status == 0 {
		u.sc.judge(j, "name in doubt", warnsOfName(o), u.sc.commandExcuse(o), "%s", o.err)
	}
	if o.status == 0 && !warnsOfName(o) { // or the model can't tell what the job was meant to follow
		j.id = o.out
		u.sc.alias(j.id, "<"+j.String()+">")
	}
}

func warnsOfName(o outcome) bool { return strings.Contains(o.err, "may have a newer job") }

// mustBeRefused reports whether the user has asked for something that she can't have.
func (u *astronomer) mustBeRefused(j *job, o outcome) bool {
	if u.sc.isAtLimit(u.user, o.err) || strings.Contains(o.err, "nodes finalise") && j.beforeFinalise {
		return true
	}
	return slices.ContainsFunc(j.after, func(d dependency) bool {
		phase := u.sc.site(o.site).phase(u.user, d.id+d.suffix())
		if phase == "" && len(d.cancels) > 0 && strings.Contains(o.err, d.id+") is CANCELLED") { // its site has just gone
			return !d.anyEnd
		}
		return !d.anyEnd && (phase == "FAILED" || phase == "CANCELLED")
	})
}

func (u *astronomer) refusalExcuse(j *job, o outcome) excuse {
	// Another site's fault is no reason for a NO to a job that needs nothing of that site.
	hasSite := slices.ContainsFunc(u.sc.sites, func(s *site) bool {
		return j.mayRunAt(s.name) && u.sc.fault(outage|drained|sick|denying, j.asked, j.answered, s.name, o.site) == "" && u.sc.hit(removed, time.Time{}, s.name) == ""
	})
	if hasSite && len(j.after) == 0 && j.original == nil && j.storedAt == nil && strings.Contains(o.err, "NO: ") {
		return ""
	}
	why := cmp.Or(u.sc.commandExcuse(o), u.sc.hopeless(j), anyExcuse(j.after, func(d dependency) excuse {
		return cmp.Or(u.sc.unknown(d.job), u.sc.resultsLost(d.job).onlyIf(d.index != ""))
	}))
	if j.fromCrate && strings.Contains(o.err, "hides values") { // which only the original's site has
		why = cmp.Or(why, u.sc.fault(outage, j.asked, j.answered, append(u.sc.whereabouts(j.original), o.site)...))
	}
	if j.original != nil && len(j.original.sites) == 1 && strings.Contains(o.err, "was lost with its site") { // it never moves, and so has no copy
		why = cmp.Or(why, u.sc.hit(dataLoss, j.original.asked, j.original.sites...))
	}
	if j.original != nil {
		return cmp.Or(why, u.sc.unknown(j.original))
	}
	return why
}

// mayStartAgain reports whether a job that has ended could still start somewhere, so that witnesses couldn't tell it from
// its rerun: during a fault, or from a backup if it is an array whose end the record lacks (docs/operate/upgrade.md).
func (sc *scenario) mayStartAgain(j *job) bool {
	isUnrecorded := j.beforeFinalise && (j.isArray() || j.isArrayOfOne())
	return sc.since(outage, time.Now()) || isUnrecorded && sc.since(backedUp, j.asked)
}

func (u *astronomer) rerun() {
	old := u.preferring(func(j *job) bool { return j.rerun == nil && j.followsFailure() })
	if old == nil || old.rerun != nil || old.workflow || !ended(u.look(old)) || u.sc.mayStartAgain(old) {
		return
	}
	if u.hasSynced(old) { // it would add to its own results
		return
	}
	j := &job{spec: old.spec, original: old, shared: old.shared, sharing: old.sharing}
	j.failedOnly = old.isArray() && old.seen == "FAILED" && u.chance(0.7)
	line := "rerun --detach " + old.id
	// If a site fails just now, a name means an older job, with a warning. The model couldn't follow that.
	if !slices.ContainsFunc(u.jobs, func(other *job) bool { return other != old && other.name == old.name }) {
		line = "rerun --detach " + u.refer(old)
	}
	if j.failedOnly {
		line += " --failed"
	}
	time.Sleep(time.Second)
	old.rerun = j
	u.create(j, line)
}
