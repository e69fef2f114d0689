package simulation

import (
	"fmt"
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
	timeLimit       time.Duration
	maxCost         float64 // of each run; 0: none
	sites           []string
	priority        string
	noRestart       bool
	grows           bool // it needs 2 GiB, and is tried again for that
	retries         bool // a program that fails is run once more
	workflow        bool
	uploads         map[string]string // for all runs
	each            bool              // each run gets a file that contains its tag and index
	workdir         bool              // it has its owner's directory, and writes a file there that is named by its tag and index
	atSite          bool              // it has its owner's directory at its one site instead, and writes such a file there
	localFile       string            // the path that its command then has for a local file
	storedAt        []string          // the sites in whose homes those files lie
	named           bool              // $NAME is the name of such a file, its own or inherited
	fromCrate       bool              // its directory is a copy, which no job inherits
	after           []dependency
	step            *step // of a chain with a directory of its own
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
	askedAt         string // the site
	asked, answered time.Time
	original, rerun *job
	failedOnly      bool
	beforeFinalise  bool
	stays           bool // at the site that has accepted it, since tokens are exchanged
	cancels         []order
	runCancels      []order
	resized         order // to 2 GiB
	extensions      int   // that were tried
	holds           []hold
	releaseFailed   bool
	shared          *bool      // nil: unknown
	sharing         order      // its last change
	seen            string     // a terminal phase that a node has shown while all was well
	sightings       []sighting // of its phase, since the first that was terminal
	final           document   // at the end of the run
}

// order is a command that changes a job.
type order struct {
	typed, answered time.Time
	site            string // at which it was typed
	ok              bool
	index           string // of the one run that it is for; "": the whole job
}

func (o order) covers(s start) bool { return o.index == "" || o.index == s.index }

type sighting struct {
	phase, site string
	at          time.Time
}

type hold struct {
	order
	until    time.Time // the first try to release it
	released time.Time // a release that is sure to have worked
}

// partName is the name of the file that a run of --each gets.
func partName(index string) string { return fmt.Sprintf("part%02s", index) }

func (j *job) isArray() bool { return j.indices[0] != "" }

// isArrayOfOne reports whether nodes keep a job that waits for others as an array, as they do before finalise, and if
// it can't move.
func (j *job) isArrayOfOne() bool { return (j.beforeFinalise || j.stays) && len(j.after) > 0 }

// largeArray is the least size of an array that has many more runs than are under way at a time.
const largeArray = 50

func (j *job) isLarge() bool { return len(j.indices) >= largeArray }

func (j *job) String() string {
	if j.original != nil {
		return j.original.String() + "'"
	}
	return j.tag
}

func (j *job) readsOthers() bool {
	return j.workdir || slices.ContainsFunc(j.after, func(d dependency) bool { return d.reads })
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
