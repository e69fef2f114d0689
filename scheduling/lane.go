package scheduling

import (
	"cmp"
	"slices"

	"github.com/google/btree"
)

// lane is one owner's queued jobs of one tier, in the order of their identifiers, which is that of submission.
//
// They stand in chunks with subtotals, so that finding the work ahead of a job stays cheap among a million.
type lane struct {
	chunks  []*chunk
	classes map[string]*btree.BTreeG[*Job] // the same jobs, the shortest first

	// The start that was first expected for the lane's first job. See maxSlip.
	first    EntryID
	expected Instant
}

type chunk struct {
	jobs []*Job // never empty
	work Usage
}

const maxChunk = 1024

func byID(j *Job, id EntryID) int { return compareIDs(j.ID, id) }

func shorter(a, b *Job) bool { return cmp.Or(cmp.Compare(a.Duration, b.Duration), byID(a, b.ID)) < 0 }

// find returns the chunk and the index at which a job is or belongs. The lane must not be empty.
func (l *lane) find(id EntryID) (c, i int) {
	c, _ = slices.BinarySearchFunc(l.chunks, id, func(c *chunk, id EntryID) int { return byID(c.jobs[len(c.jobs)-1], id) })
	c = min(c, len(l.chunks)-1)
	i, _ = slices.BinarySearchFunc(l.chunks[c].jobs, id, byID)
	return c, i
}

func (l *lane) insert(j *Job) {
	if l.classes[j.Class] == nil {
		l.classes[j.Class] = btree.NewG(32, shorter)
	}
	l.classes[j.Class].ReplaceOrInsert(j)
	if len(l.chunks) == 0 {
		l.chunks = []*chunk{newChunk([]*Job{j})}
		return
	}
	c, i := l.find(j.ID)
	into := l.chunks[c]
	into.jobs, into.work = slices.Insert(into.jobs, i, j), into.work.Add(j.work())
	if len(into.jobs) > maxChunk {
		l.chunks = slices.Replace(l.chunks, c, c+1, newChunk(into.jobs[:maxChunk/2]), newChunk(into.jobs[maxChunk/2:]))
	}
}

func newChunk(jobs []*Job) *chunk { return &chunk{slices.Clone(jobs), workOf(jobs)} }

func workOf(jobs []*Job) (work Usage) {
	for _, j := range jobs {
		work = work.Add(j.work())
	}
	return work
}

func (l *lane) remove(j *Job) {
	if l.classes[j.Class].Delete(j); l.classes[j.Class].Len() == 0 {
		delete(l.classes, j.Class)
	}
	c, i := l.find(j.ID)
	from := l.chunks[c]
	from.jobs, from.work = slices.Delete(from.jobs, i, i+1), from.work.sub(j.work())
	if len(from.jobs) == 0 {
		l.chunks = slices.Delete(l.chunks, c, c+1)
	}
}

// shortest returns the shortest job of a class, or nil.
func (l *lane) shortest(class string) (j *Job) {
	if jobs := l.classes[class]; jobs != nil {
		j, _ = jobs.Min()
	}
	return j
}

// at returns the job at an index, which must exist.
func (l *lane) at(i int) *Job {
	for _, c := range l.chunks {
		if i < len(c.jobs) {
			return c.jobs[i]
		}
		i -= len(c.jobs)
	}
	return nil
}

// before returns the jobs that are ahead of an identifier. The lane may be nil.
func (l *lane) before(id EntryID) (ahead backlog) {
	if l == nil || len(l.chunks) == 0 {
		return ahead
	}
	c, i := l.find(id)
	for _, whole := range l.chunks[:c] {
		ahead = ahead.plus(backlog{len(whole.jobs), whole.work})
	}
	return ahead.plus(backlog{i, workOf(l.chunks[c].jobs[:i])})
}
