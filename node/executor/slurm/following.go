//go:build linux

package slurm

import (
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/node/executor/batch"
)

// A job's name says little: its owner can change it, and anybody can choose it. So a job is followed by its number and its
// owner. Its name finds it only while the number is unknown, as after a lost answer.

// submissionFile has a submission, in the attempt's directory.
const submissionFile = "submission.json"

// A submission is what sbatch has answered, and when.
type submission struct {
	Name     string    `json:"name"`
	ID       string    `json:"id"` // "": unknown
	Asked    time.Time `json:"asked"`
	Answered time.Time `json:"answered"`
}

// mayHaveMade tells a submission's job from a later one with its number. A controller that has crashed gives numbers again.
func (s submission) mayHaveMade(j listed) bool {
	const skew = 2 * time.Second // Slurm tells whole seconds, by its own clock
	return j.submitted.After(s.Asked.Add(-skew)) && j.submitted.Before(s.Answered.Add(skew))
}

type followed struct {
	submission
	uid int
}

// following has the jobs that the backend waits for, by their names.
type following struct {
	mu     sync.Mutex
	jobs   map[string]followed
	others map[int]bool // the uids, beside this process's, that have had any
}

func (f *following) add(job followed) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.jobs == nil {
		f.jobs, f.others = map[string]followed{}, map[int]bool{}
	}
	f.jobs[job.Name] = job
	if job.uid != os.Getuid() {
		f.others[job.uid] = true
	}
}

func (f *following) remove(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.jobs, name)
}

func (f *following) otherUIDs() []int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.others))
}

// identify gives followed jobs their own names back, and leaves out another user's job that has the name of one.
func (f *following) identify(jobs []listed) (identified []listed) {
	f.mu.Lock()
	defer f.mu.Unlock()
	byID := map[string][]followed{}
	for _, job := range f.jobs {
		byID[job.ID] = append(byID[job.ID], job)
	}
	for _, j := range jobs {
		candidates := byID[j.id]
		isRenamed := func(job followed) bool { return job.uid == j.uid && job.mayHaveMade(j) }
		if at := slices.IndexFunc(candidates, isRenamed); at >= 0 && f.jobs[j.name].ID != j.id {
			j.name = candidates[at].Name
		}
		if named, isFollowed := f.jobs[j.name]; !isFollowed || named.uid == j.uid {
			identified = append(identified, j)
		}
	}
	return identified
}

// Follow implements batch.Follower.
func (s *System) Follow(job *batch.Job) (leave func()) {
	var made submission
	if job.Dir.Read(submissionFile, &made) != nil || made.Name != job.Name { // or it is that of an earlier step
		made = submission{Name: job.Name}
	}
	s.following.add(followed{submission: made, uid: os.Getuid()})
	return func() { s.following.remove(job.Name) }
}

// noteSubmission takes the answer of sbatch --parsable, which may end with the cluster's name.
func (s *System) noteSubmission(job *batch.Job, asked time.Time, answer string) {
	id, _, _ := strings.Cut(strings.TrimSpace(answer), ";")
	made := submission{Name: job.Name, ID: id, Asked: asked, Answered: time.Now()}
	s.following.add(followed{submission: made, uid: os.Getuid()})
	if err := job.Dir.Write(submissionFile, made); err != nil {
		s.Logger.Warn("a job's number can't be noted; after a restart it is found by its name", "job", job.Name, "error", err)
	}
}
