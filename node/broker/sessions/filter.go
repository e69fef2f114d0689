package sessions

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/store"
	"starling/scheduling"
)

// SessionFilter says which sessions are wanted. Empty fields want any.
type SessionFilter struct {
	Phases []ivoa.SessionPhase
	Owner  string // a user; only those who see all may name another, or members with Proposal
	// Proposal wants those that it pays for; its members also get what others have shared, and its managers all.
	Proposal     string
	Name         string
	NamePrefix   string
	Kind         string            // of the executable, in full or short
	Labels       map[string]string // that tasks must have; "" is any value
	Since, Until time.Time         // when the session was offered
	// PartOf wants the parts of one session, and Part that of a name; Parts wants those of
	// all, beside what is none: they are left out otherwise.
	PartOf identity.UUID
	Part   string
	Parts  bool
	// Key wants only the job that the caller has submitted at this node with an Idempotency-Key.
	Key string
	// Here leaves out what other nodes have.
	Here bool
	// Brief wants no more of each than what tells it from others, and how far it has come.
	Brief bool
	// Rows wants what a table shows of each.
	Rows bool

	ownRuns bool // leaves out the runs that an array has kept of earlier ones
}

// end is the UUID before which all wanted sessions are; zero: any may be.
func (f *SessionFilter) end() identity.UUID {
	if f.Until.IsZero() {
		return identity.UUID{}
	}
	return store.FirstID(max(1, scheduling.InstantOf(f.Until.Add(time.Millisecond-1))))
}

// startOf returns the UUID before which a page begins, given its cursor; zero: with the newest.
func (f *SessionFilter) startOf(cursor identity.UUID) identity.UUID {
	if end := f.end(); !end.IsZero() && (cursor.IsZero() || bytes.Compare(end[:], cursor[:]) < 0) {
		return end
	}
	return cursor
}

// tooOld reports whether neither a session nor any older one is wanted.
func (f *SessionFilter) tooOld(id identity.UUID) bool {
	return !f.Since.IsZero() && store.MadeAt(id) < scheduling.InstantOf(f.Since)
}

// mayWant reports whether a session may be wanted by what the index says of it.
func (f *SessionFilter) mayWant(l store.Listed) bool {
	at := store.MadeAt(l.ID).Time()
	switch {
	case !f.Since.IsZero() && at.Before(f.Since), !f.Until.IsZero() && !at.Before(f.Until):
		return false
	case l.Part != !f.PartOf.IsZero() && !f.Parts:
		return false
	case len(f.Phases) > 0 && !slices.Contains(f.Phases, l.Phase):
		return false
	}
	return !l.Told || f.wantsWhat(l)
}

// wantsWhat reports whether a session is wanted by what never changes of it.
func (f *SessionFilter) wantsWhat(l store.Listed) bool {
	return (f.Name == "" || l.Name == f.Name) && strings.HasPrefix(l.Name, f.NamePrefix) &&
		(f.Kind == "" || isKind(l.Kind, f.Kind)) && (len(f.Labels) == 0 || l.HasLabels(f.Labels))
}

// wants reports whether a session is wanted that has been read.
func (f *SessionFilter) wants(s *store.Session, caller identity.Caller) bool {
	namesStep := strings.Trim(f.Part, "0123456789") != "" // which its owner has written, unlike a run's index
	if (!store.Accepted(s) || namesStep) && documents.IsOnlyManaged(s, caller) {
		return false
	}
	if f.Proposal != "" && (string(s.Owners.Proposal.ID) != f.Proposal || f.Owner != "" && string(s.Owners.User.ID) != f.Owner) {
		return false
	}
	return (f.PartOf.IsZero() || s.Part.Of == f.PartOf) && (f.Part == "" || s.Part.Name == f.Part) &&
		(len(f.Phases) == 0 || slices.Contains(f.Phases, s.Phase)) && f.wantsWhat(documents.ListedFor(s, caller))
}

// isKind reports whether a kind is the one that is wanted, in full or in short.
func isKind(kind, wanted string) bool { return kind == wanted || ivoa.ShortKind(kind) == wanted }

// query is a filter as GET /sessions has it.
func (f *SessionFilter) query() url.Values {
	q := url.Values{}
	for _, phase := range f.Phases {
		q.Add("phase", string(phase))
	}
	for name, text := range map[string]string{"owner": f.Owner, "proposal": f.Proposal, "name": f.Name, "namePrefix": f.NamePrefix, "kind": f.Kind, "part": f.Part} {
		if text != "" {
			q.Set(name, text)
		}
	}
	for name, value := range f.Labels {
		q.Add("label", url.QueryEscape(name)+"="+url.QueryEscape(value))
	}
	if !f.PartOf.IsZero() {
		q.Set("partOf", f.PartOf.String())
	}
	for name, flag := range map[string]bool{"parts": f.Parts, "brief": f.Brief, "rows": f.Rows} {
		if flag {
			q.Set(name, "true")
		}
	}
	for name, at := range map[string]time.Time{"since": f.Since, "until": f.Until} {
		if !at.IsZero() {
			q.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	return q
}
