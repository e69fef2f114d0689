package simulation

import (
	"slices"
	"strings"
	"time"
)

// spec is what a user has asked for. A rerun has the same.
type spec struct {
	owner           user
	name, tag       string   // many jobs have the same name; only reruns have the same tag
	indices         []string // of an array; otherwise one that is empty
	failing         []string // the indices whose programs fail
	cores, machines int
	atOnce          int
	maxFailures     int
	sites           []string
	priority        string
	noRestart       bool
	grows           bool // it needs 2 GiB, and is tried again for that
	workflow        bool
	uploads         map[string]string // for all runs
	each            bool              // each run gets a file that contains its tag and index
	workdir         bool              // it has its owner's directory, and writes a file there that is named by its tag and index
	stored          bool              // those files lie in homes
	named           bool              // $NAME is the name of such a file, its own or inherited
	fromCrate       bool              // its directory is a copy, which no job inherits
	after           []dependency
}

type dependency struct {
	*job
	anyEnd   bool   // --after-any
	reads    bool   // session:
	runByRun bool   // each run waits for the one with its index
	index    string // of the one run that it waits for; "": the whole job
}

// of returns what the dependency means for one start.
func (d dependency) of(s start) dependency {
	if d.runByRun {
		d.index = s.index
	}
	return d
}

// suffix turns the predecessor's id or name into what the user types.
func (d dependency) suffix() string { return strings.TrimSuffix("_"+d.index, "_") }

// job is what the model knows of a submission. Only its owner's goroutine changes it.
type job struct {
	spec
	id              string // "": the command failed, and the job may or may not exist
	asked, answered time.Time
	original, rerun *job
	failedOnly      bool
	cancels         []order
	runCancels      []order
	resized         order // to 2 GiB
	holds           []hold
	shared          *bool     // nil: unknown
	sharedAt        time.Time // its last change
	seen            string    // a terminal phase that a node has shown while all was well
	seenAt          time.Time // when it first did
	final           document  // at the end of the run
}

// order is a command that changes a job.
type order struct {
	typed, answered time.Time
	ok              bool
	index           string // of the one run that it is for; "": the whole job
}

func (o order) covers(s start) bool { return o.index == "" || o.index == s.index }

type hold struct {
	order
	until    time.Time // the first try to release it
	released time.Time // a release that is sure to have worked
}

func (j *job) isArray() bool { return j.indices[0] != "" }

func (j *job) String() string {
	if j.original != nil {
		return j.original.String() + "'"
	}
	return j.tag
}

// followsFailure reports whether a predecessor fails, or was cancelled.
func (j *job) followsFailure() bool {
	return slices.ContainsFunc(j.after, func(d dependency) bool { return len(d.failing)+len(d.cancels) > 0 })
}

// owns reports whether a start belongs to the job, and not to its original or its rerun.
func (j *job) owns(s start) bool {
	return s.tag == j.tag && s.rank == 0 && !s.began.Before(j.asked) && (j.rerun == nil || s.began.Before(j.rerun.asked))
}

// yields reports whether the result of a start can be one of the job's.
func (j *job) yields(s start) bool {
	return j.owns(s) && s.end == succeeded || j.failedOnly && j.original.yields(s)
}

// first returns the job that a rerun goes back to.
func (j *job) first() *job {
	for j.original != nil {
		j = j.original
	}
	return j
}

// withReruns returns the job and its reruns.
func (j *job) withReruns() (all []*job) {
	for ; j != nil; j = j.rerun {
		all = append(all, j)
	}
	return all
}

// meant returns the jobs that a dependency can stand for: a rerun follows the reruns of its predecessor.
func (j *job) meant(d dependency) []*job {
	if j.original == nil {
		return []*job{d.job}
	}
	return d.withReruns()
}

func (sc *scenario) startsOf(j *job, index string) []start {
	return sc.startsWhere(func(s start) bool { return j.owns(s) && s.index == index })
}

// unmountedStarts returns the job's starts that a lost mount has failed, on any of their machines.
func (sc *scenario) unmountedStarts(j *job) []start {
	return sc.startsWhere(func(s start) bool { s.rank = 0; return s.unmounted && j.owns(s) })
}

// mayBeForgotten reports whether the job's site may have been lost before the record knew of the job.
func (sc *scenario) mayBeForgotten(j *job) bool {
	return sc.forgettable(j.asked) || sc.forgettable(j.answered)
}

// resultsLost reports whether a site has lost its disk after it ran the job.
func (sc *scenario) resultsLost(j *job) bool {
	return j.failedOnly && sc.resultsLost(j.original) ||
		slices.ContainsFunc(sc.startsWhere(j.owns), func(s start) bool { return sc.hit(dataLoss, s.site, s.began) })
}

// hopeless reports whether something that the job needs may be gone for good. Such a job fails, or waits and says why.
func (sc *scenario) hopeless(j *job) bool {
	for _, d := range j.after {
		if slices.ContainsFunc(j.meant(d), func(p *job) bool { return sc.mayBeForgotten(p) || d.reads && sc.resultsLost(p) }) {
			return true
		}
	}
	if len(j.sites) > 0 && !slices.ContainsFunc(j.sites, func(site string) bool { return !sc.hit(removed, site, time.Time{}) }) {
		return true
	}
	if j.stored && sc.since(dataLoss, j.first().asked) {
		return true
	}
	return (j.uploads != nil || j.each || j.workdir) && sc.uploadsLost(j) || j.workdir && sc.directoryLost(j)
}

// directoryLost reports whether the changes of any job before this one may be gone.
func (sc *scenario) directoryLost(j *job) bool {
	return slices.ContainsFunc(j.after, func(d dependency) bool {
		return slices.ContainsFunc(j.meant(d), func(p *job) bool {
			return p.workdir && (sc.mayBeForgotten(p) || sc.resultsLost(p)) || sc.directoryLost(p)
		})
	})
}

// uploadsLost reports whether both copies of the job's uploads may be gone, or the first before the second was made.
func (sc *scenario) uploadsLost(j *job) bool {
	losses := sc.find(dataLoss, j.asked, time.Now())
	return len(losses) > 1 || len(losses) == 1 && sc.during(outage, j.asked, j.answered.Add(5*time.Second))
}

// mayFail reports whether the manual gives a reason for the job to end as FAILED.
func (sc *scenario) mayFail(j *job) bool {
	for _, d := range j.after {
		if !d.anyEnd && slices.ContainsFunc(j.meant(d), func(p *job) bool { return p.final.Phase != "COMPLETED" }) {
			return true
		}
	}
	end := j.final.end()
	for _, index := range j.indices {
		const maxAttempts = 3
		if starts := sc.startsOf(j, index); slices.ContainsFunc(starts, func(s start) bool { return s.end == yielded }) &&
			len(starts) >= maxAttempts && sc.during(noSpace, starts[0].began, end) { // for its checkpoints
			return true
		}
		if starts := sc.startsOf(j, index); len(starts) > 0 && len(sc.find(outage, starts[0].began, end)) >= maxAttempts {
			return true
		}
	}
	wasPreempted := slices.ContainsFunc(sc.startsWhere(j.owns), func(s start) bool { return s.end == preempted })
	return len(j.failing)+len(j.runCancels)+len(sc.unmountedStarts(j)) > 0 || sc.hopeless(j) ||
		j.grows && j.owner.User == carol.User || // her hard limit may refuse the larger attempt
		j.noRestart && (wasPreempted || sc.during(outage|drained|sick, j.asked, end)) ||
		len(j.sites) == 1 && sc.since(dataLoss, j.asked)
}
