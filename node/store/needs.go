package store

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/tree"
)

// Needs are the references from a job to the data that it needs until it ends. They are taken from its request when it
// is submitted, and are part of its description in the record.
type Needs struct {
	// Reads are the jobs whose results it reads. An array stands for all its runs, and a workflow for its steps.
	Reads []identity.UUID `json:"reads,omitempty"`
	// Places are its working directories and inputs in homes and stores.
	Places []Place `json:"places,omitempty"`
}

// IsZero reports whether there are no references.
func (n Needs) IsZero() bool { return len(n.Reads)+len(n.Places) == 0 }

// Equal reports whether both have the same references.
func (n Needs) Equal(other Needs) bool {
	return slices.Equal(n.Reads, other.Reads) && slices.Equal(n.Places, other.Places)
}

// WithReads returns a copy that also reads some jobs. Listing an array's files replaces a job in its request by some of
// its results, so the earlier references are kept.
func (n Needs) WithReads(jobs []identity.UUID) Needs {
	n.Reads = SortedUUIDs(slices.Concat(n.Reads, jobs))
	return n
}

// Place is a file or a directory that a job needs.
type Place struct {
	// Location is as ivoa.Stored writes it. Locations can so be compared as paths, and hold any bytes in JSON.
	Location string `json:"at"`
	// Prefix says that the place stands for all whose locations begin so.
	Prefix bool `json:"prefix,omitzero"`
	// Mounted says that the job works in the directory. Nobody knows which of the files there it needs.
	Mounted bool `json:"mounted,omitzero"`
	// Existed says that a mounted directory was there at the submission, and so must not be made anew.
	Existed bool `json:"existed,omitzero"`
}

// RunPlace is a place that an array needs for one of its runs, or for all.
type RunPlace struct {
	Place
	Index int // of the run, or EveryRun
}

// EveryRun is the index of a RunPlace that all runs share.
const EveryRun = -1

// IsLostWith reports whether the job would miss something without the file or directory at a location.
func (p Place) IsLostWith(location string) bool {
	own, removed := strings.TrimSuffix(p.Location, "/"), strings.TrimSuffix(location, "/")
	switch {
	case tree.Within(own, removed):
		return true
	case p.Prefix:
		return strings.HasPrefix(removed, p.Location)
	}
	return !p.Mounted && tree.Within(removed, own)
}

// At parses the location. For a prefix it returns the directory that has all matches.
func (p Place) At() ivoa.Stored {
	location := p.Location
	if p.Prefix {
		location = location[:strings.LastIndexByte(location, '/')+1]
	}
	at, _ := ivoa.ParseLocation(location).Stored() // the node has written it
	return at
}

// Existed reports whether some places say that of a directory.
func Existed(places []Place, dir ivoa.Stored) bool {
	return slices.ContainsFunc(places, func(p Place) bool { return p.Existed && p.Location == dir.Location().Unredacted() })
}

// ReadsOf lists all jobs whose results a session needs: those that it reads, the arrays whose runs it keeps as a rerun,
// and itself if it is a workflow.
func ReadsOf(s *Session) []identity.UUID {
	jobs := slices.Clone(s.Reads)
	if s.Array != nil {
		jobs = append(jobs, s.Array.Earlier...)
	}
	if s.Kind == ivoa.KindWorkflow {
		jobs = append(jobs, s.ID)
	}
	return SortedUUIDs(jobs)
}

// AwaitedBy lists the jobs after which a session starts.
func AwaitedBy(s *Session) (jobs []identity.UUID) {
	for _, p := range s.Predecessors {
		jobs = append(jobs, p.ID.Session)
	}
	if s.Array != nil {
		for _, id := range s.Array.After {
			jobs = append(jobs, id.Session)
		}
		jobs = append(jobs, s.Array.AfterEach...)
	}
	return SortedUUIDs(jobs)
}

// SortedUUIDs sorts ids in place, oldest first, and drops duplicates.
func SortedUUIDs(ids []identity.UUID) []identity.UUID {
	slices.SortFunc(ids, CompareUUIDs)
	return slices.Compact(ids)
}

// maxPortableReads is as many jobs as one can wait for. More might not fit into accounting.MaxStateBytes.
const maxPortableReads = 200

// MayLackNeeds reports whether a release that recorded no places may have stored an active session.
func MayLackNeeds(s *Session) bool {
	if !s.In(Active|StageOffered) || len(s.Places) > 0 {
		return false
	}
	inStore := func(data Staging) bool { return data.Location.Kind() == ivoa.InStore }
	return DeferredOf(s) != nil ||
		len(s.Reads) == 0 && (s.Kind == ivoa.KindWorkflow || slices.ContainsFunc(s.Staging, inStore))
}

// Reruns calls visit with every stored array that keeps runs of earlier ones. It reads the index of all sessions.
func (tx sessionRows) Reruns(visit func(*Session)) error {
	return tx.allSessions(identity.UUID{}, func(l Listed) (bool, error) {
		if l.Part || l.Row { // no array is either
			return true, nil
		}
		s, _ := tx.Session(l.ID) // a damaged one keeps nothing
		if s != nil && s.Array != nil && len(s.Array.Earlier) > 0 {
			visit(s)
		}
		return true, nil
	})
}
