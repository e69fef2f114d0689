package ledger

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"starling/accounting"
)

// Attempts keep the name under which they were charged. Queries show those of a renamed session under the new one.

// RenameRecord returns the audit record by which a site gives one of its sessions to a user of its own key.
func RenameRecord(site accounting.NodeName, session accounting.SessionID, user accounting.OwnerID, rule string) accounting.AuditRecord {
	id, _ := accounting.UUIDBytes(string(session))
	return accounting.AuditRecord{
		ID: accounting.AuditID(session), Time: mintedAt(id), Node: site, User: user,
		Action: accounting.ActionRename, Object: "session:" + string(session), Decision: accounting.Allowed, Rule: rule,
	}
}

func mintedAt(id [16]byte) accounting.Instant {
	return accounting.Instant(binary.BigEndian.Uint64(id[:]) >> 16)
}

// applyRename gives an entry the present name of its user. Only the word of the site that ran it counts.
func applyRename(view accounting.View, e *accounting.HistoryEntry) error {
	id, _ := accounting.UUIDBytes(string(e.Session))
	r, err := optionalRow[accounting.AuditRecord](view.Get(timedKey([]byte{tagTrail}, mintedAt(id), id)))
	if r == nil || r.Action != accounting.ActionRename || r.Node != e.Node {
		return err
	}
	if r.User == accounting.OwnerID(accounting.LocalPrefix(e.Node))+e.Owners.User.ID {
		e.Owners.User.ID = r.User
	}
	return nil
}

// readRenamed is readAttempt for a caller.
func readRenamed(view accounting.View, raw [16]byte) (*attemptHead, error) {
	h, err := readAttempt(view, raw)
	if h == nil {
		return nil, err
	}
	return h, applyRename(view, &h.HistoryEntry)
}

// withRenamed is a view in which the index of a user's attempts also has those that were given to her.
type withRenamed struct {
	accounting.View
	user accounting.OwnerID
}

// Scan merges a range of her index with the same range under her former name.
func (v withRenamed) Scan(span accounting.Range) iter.Seq2[[]byte, []byte] {
	_, plain, local := v.user.CutLocal()
	if !local || span.From[0] != tagByUser {
		return v.View.Scan(span)
	}
	return func(yield func(k, row []byte) bool) {
		next, stop := iter.Pull(v.former(plain, span))
		defer stop()
		old, more := next()
		for k, row := range v.View.Scan(span) {
			for ; more && (bytes.Compare(old, k) < 0) != span.Reverse; old, more = next() {
				if !yield(old, present) {
					return
				}
			}
			if !yield(k, row) {
				return
			}
		}
		for more && yield(old, present) {
			old, more = next()
		}
	}
}

// former yields the keys that her renamed attempts would have in a range of her index. A namesake's attempts are
// left out here, or a cursor could reveal them.
func (v withRenamed) former(plain accounting.OwnerID, span accounting.Range) iter.Seq[[]byte] {
	renamed := func(k []byte, from, to accounting.OwnerID) []byte {
		return slices.Concat(k[:1], []byte(to), k[1+len(from):])
	}
	span.From, span.To = renamed(span.From, v.user, plain), renamed(span.To, v.user, plain)
	return func(yield func([]byte) bool) {
		for k := range v.View.Scan(span) {
			_, ref := timedRef(k)
			h, err := readRenamed(v.View, ref) // the query reads it again, and reports an error
			if (err != nil || h != nil && h.Owners.User.ID == v.user) && !yield(renamed(k, plain, v.user)) {
				return
			}
		}
	}
}
