//go:build linux

package slurm

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/node/executor/batch"
	"starling/node/executor/slurm/asuser"
)

// A job's name says little: its owner can change it, and anybody can choose it. So a job is followed by its number and its
// owner. Its name finds it only while the number is unknown, as after a lost answer.

// submissionFile has a submission, in the attempt's directory.
const submissionFile = "submission.json"

// A submission is whose job it is, what sbatch has answered, and when.
type submission struct {
	Name string `json:"name"`
	// Login is "" for this process's own user.
	Login    string    `json:"login,omitempty"`
	UID      int       `json:"uid,omitzero"` // of the login
	ID       string    `json:"id"`           // "": unknown
	Asked    time.Time `json:"asked"`
	Answered time.Time `json:"answered"`
	// Copy is that of a login, to which InputBytes were put.
	Copy       copyState `json:"copy,omitzero"`
	InputBytes int64     `json:"inputBytes,omitzero"`
}

type copyState string

const (
	copyNone     copyState = ""
	copyMade     copyState = "made"
	copyReturned copyState = "returned"
)

// mayOwn leaves this process's own jobs to squeue --me: a site's wrappers of Slurm's commands may run them as another uid.
func (s submission) mayOwn(j listed) bool { return s.Login == "" || s.UID == j.uid }

// mayHaveMade tells a submission's job from a later one with its number. A controller that has crashed gives numbers again.
func (s submission) mayHaveMade(j listed) bool {
	const skew = 2 * time.Second // Slurm tells whole seconds, by its own clock
	return j.submitted.After(s.Asked.Add(-skew)) && j.submitted.Before(s.Answered.Add(skew))
}

// following has the jobs that the backend waits for, by their names.
type following struct {
	mu     sync.Mutex
	jobs   map[string]submission
	logins map[int]string // that have had any, by their uids
	seen   map[string]history
}

// A history is what listings have shown of a followed job. Its owner can queue it again, or give its name to another.
type history struct {
	id        string
	submitted time.Time
	// longest is the length of its longest run, and start is when that run began.
	longest time.Duration
	start   time.Time
	// isMixed says that it hasn't always been one and the same submission.
	isMixed bool
}

func (h history) with(j listed, notedID string) history {
	if h.id == "" {
		h.id, h.submitted = cmp.Or(notedID, j.id), j.submitted
	}
	if j.elapsed > h.longest {
		h.longest, h.start = j.elapsed, j.start
	}
	h.isMixed = h.isMixed || j.id != h.id || !j.submitted.Equal(h.submitted)
	return h
}

func (f *following) add(job submission) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.jobs == nil {
		f.jobs, f.logins, f.seen = map[string]submission{}, map[int]string{}, map[string]history{}
	}
	f.jobs[job.Name] = job
	if job.Copy != copyNone {
		f.logins[job.UID] = job.Login
	}
}

func (f *following) get(name string) submission {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.jobs[name]
}

func (f *following) remove(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.jobs, name)
	delete(f.seen, name)
}

func (f *following) historyOf(name string) history {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.seen[name]
}

// identify gives followed jobs their own names back, and leaves out another user's job that has the name of one. Of the
// jobs of all users, it keeps those of the logins that have had any.
func (f *following) identify(jobs []listed, ofAllUsers bool) (identified []listed) {
	f.mu.Lock()
	defer f.mu.Unlock()
	byID := map[string][]submission{}
	for _, job := range f.jobs {
		byID[job.ID] = append(byID[job.ID], job)
	}
	for _, j := range jobs {
		candidates := byID[j.id]
		isRenamed := func(job submission) bool { return job.mayOwn(j) && job.mayHaveMade(j) }
		if at := slices.IndexFunc(candidates, isRenamed); at >= 0 && f.jobs[j.name].ID != j.id {
			j.name = candidates[at].Name
		}
		j.login = f.logins[j.uid]
		if ofAllUsers && j.login == "" {
			continue
		}
		named, isFollowed := f.jobs[j.name]
		if isFollowed && !named.mayOwn(j) {
			continue
		}
		identified = append(identified, j)
		if isFollowed {
			f.seen[j.name] = f.seen[j.name].with(j, named.ID)
		}
	}
	return identified
}

// Follow implements batch.Follower.
func (s *System) Follow(job *batch.Job) (leave func()) {
	var noted submission
	if job.Dir.Read(submissionFile, &noted) != nil || noted.Name != job.Name { // or it is that of an earlier step
		noted = submission{Name: job.Name, Login: job.Despatch.Queue.Login}
	}
	s.following.add(noted)
	return func() { s.following.remove(job.Name) }
}

// note keeps a submission for the executor's next life too.
func (s *System) note(job *batch.Job, noted submission) error {
	if err := job.Dir.WriteDurably(submissionFile, noted); err != nil {
		return err
	}
	s.following.add(noted)
	return nil
}

// noteAnswer takes that of sbatch --parsable, which may end with the cluster's name.
func (s *System) noteAnswer(job *batch.Job, asked time.Time, answer string) {
	id, _, _ := strings.Cut(strings.TrimSpace(answer), ";")
	noted := s.following.get(job.Name)
	if !asuser.JobID.MatchString(id) || noted.Name == "" {
		return
	}
	noted.ID, noted.Asked, noted.Answered = id, asked, time.Now()
	if err := s.note(job, noted); err != nil {
		s.Logger.Warn("a job's number can't be noted, so it is found by its name", "job", job.Name, "error", err)
	}
}
