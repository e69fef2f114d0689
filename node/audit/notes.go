package audit

import (
	"strings"
	"sync"

	"starling/accounting"
	"starling/node/worker"
	"starling/scheduling"
)

const (
	// noteFor is for how long the same is one record.
	noteFor = scheduling.Minute
	// MaxNotes is how many different ones there may be at a time: more are only counted.
	MaxNotes = 4096
	// MaxNamed is how many notes of one user name their objects at a time. Further ones of a kind share a record.
	MaxNamed = 256
)

// notes are what is gathered for the audit trail.
type notes struct {
	writer *worker.Worker[struct{}]

	mu      sync.Mutex
	open    map[noteKey]*noted
	perUser map[string]int // how many of them
}

// noteKey is what makes two notes the same.
type noteKey struct {
	user, issuer, object, route, rule string
	action                            Action
	decision                          accounting.Verdict
}

// noted becomes one record: on the first occasion, and again, with how many there
// were, when its time is over.
type noted struct {
	accounting.AuditRecord
	count, written int
	until          scheduling.Instant
}

// add notes something, and reports whether there was room for it.
func (n *notes) add(key noteKey, now scheduling.Instant, first func(object string) accounting.AuditRecord) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.open[key] == nil && n.isCrowded(key.user) {
		kind, _, _ := strings.Cut(key.object, ":")
		key.object = kind + ":others"
	}
	if same := n.open[key]; same != nil {
		same.count++
		same.Count, same.Until = same.count, accounting.Instant(now)
		return true
	}
	if len(n.open) >= MaxNotes {
		return false
	}
	n.open[key] = &noted{AuditRecord: first(key.object), count: 1, until: now.Add(noteFor)}
	n.perUser[key.user]++
	n.writer.Add(struct{}{})
	return true
}

// isCrowded reports whether a user may name no more objects. Half of the room is kept for users who have no note yet.
func (n *notes) isCrowded(user string) bool {
	return n.perUser[user] >= MaxNamed || n.perUser[user] > 0 && len(n.open) >= MaxNotes/2
}

// due is what is to be written now, or all that isn't written.
func (n *notes) due(now scheduling.Instant, all bool) (list []accounting.AuditRecord) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, same := range n.open {
		if same.count > same.written && (same.written == 0 || now >= same.until || all) {
			list = append(list, same.AuditRecord)
		}
	}
	return list
}

// settle remembers what was written, forgets the notes whose time is over, and asks for a call when the next one's is.
func (n *notes) settle(list []accounting.AuditRecord, now scheduling.Instant) {
	written := make(map[accounting.AuditID]int, len(list))
	for _, r := range list {
		written[r.ID] = max(1, r.Count)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for key, same := range n.open {
		same.written = max(same.written, written[same.ID])
		if now >= same.until && same.count == same.written {
			delete(n.open, key)
			if n.perUser[key.user]--; n.perUser[key.user] == 0 {
				delete(n.perUser, key.user)
			}
		} else {
			n.writer.AddAfter(struct{}{}, same.until.Sub(now).Duration())
		}
	}
}
