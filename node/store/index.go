package store

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/consensus/journal"
	"starling/federation/identity"
)

// The index of users' sessions says enough of each to find those that are wanted among a
// hundred thousand, without reading the others.

// Listed is what the index says of a session.
type Listed struct {
	ID    identity.UUID
	Phase ivoa.SessionPhase
	Part  bool // it is part of another session
	// Told says that what follows is known. It isn't of sessions that an older release has
	// written last.
	Told       bool
	Kind, Name string
	ExitCode   *int
	labels     []byte
	// Row says that the rest is known, too, and that it is all that a list says of the session.
	Row       bool
	Summary   string // what it runs
	User      string
	Simulated bool
}

// Summary is what lists say that a session runs: a line has no room for more. A container that is
// given no command runs what its image says.
func Summary(executable ivoa.Executable) string {
	const most = 100 // bytes
	whole := ivoa.Summary(executable)
	if c, is := executable.(*ivoa.DockerContainer); is && whole == "" && c.Image != nil && len(c.Image.Locations) > 0 {
		whole = c.Image.Locations[0]
	}
	return strings.ToValidUTF8(whole[:min(most, len(whole))], "")
}

// rowMark begins the entry's texts that are there for rows.
const rowMark = 0

// partMark stands behind the phase of a session that is part of another one.
const partMark = "/part"

// indexed is what the index has of a session: its phase, and behind a NUL texts, each with its
// length before it: kind, name, exit status, and the names and values of labels. Of sessions for
// whose rows that is enough, a second NUL comes first, and what they run and are.
func indexed(s *Session) []byte {
	entry := []byte(s.Phase)
	if !s.Part.Of.IsZero() {
		entry = append(entry, partMark...)
	}
	code := ""
	if s.ExitCode != nil {
		code = strconv.Itoa(*s.ExitCode)
	}
	entry = append(entry, 0)
	if s.Summary != "" && DeferredOf(s) == nil && s.Remote == nil && !Repeats(s) {
		simulated := ""
		if s.Plan.Simulated {
			simulated = "simulated"
		}
		entry = appendTexts(append(entry, rowMark), s.Summary, simulated)
	}
	entry = appendTexts(entry, s.Kind, s.Name, code)
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		entry = appendTexts(entry, name, s.Labels[name])
	}
	return entry
}

func appendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

// cutText reads the first of some texts.
func cutText(b []byte) (text, rest []byte, ok bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) {
		return nil, nil, false
	}
	return b[size : size+int(n)], b[size+int(n):], true
}

// List is what the index says of a session that has been read.
func List(s *Session) Listed {
	l := listed(s.ID, indexed(s), Listed{})
	l.User = string(s.Owners.User.ID)
	return l
}

// textOf is a text of the index, or the same one that was read before: thousands of entries in
// a row have the same phase and kind.
func textOf(b []byte, before string) string {
	if string(b) == before {
		return before
	}
	return string(b)
}

// listed reads an entry of the index. Before is the one that was read last.
func listed(id identity.UUID, entry []byte, before Listed) Listed {
	phase, rest, told := bytes.Cut(entry, []byte{0})
	phase, part := bytes.CutSuffix(phase, []byte(partMark))
	l := Listed{ID: id, Phase: ivoa.SessionPhase(textOf(phase, string(before.Phase))), Part: part}
	if !told {
		return l
	}
	if len(rest) > 0 && rest[0] == rowMark { // a kind is never empty
		summary, after, _ := cutText(rest[1:])
		simulated, after, ok := cutText(after)
		l.Row, l.Summary, l.Simulated, rest = ok, textOf(summary, before.Summary), len(simulated) > 0, after
	}
	kind, rest, _ := cutText(rest)
	name, rest, _ := cutText(rest)
	code, rest, ok := cutText(rest)
	if n, err := strconv.Atoi(string(code)); err == nil {
		l.ExitCode = &n
	}
	l.Told, l.Kind, l.Name, l.labels = ok, textOf(kind, before.Kind), textOf(name, before.Name), rest
	return l
}

// HasLabels reports whether a session has labels of some names and values; "" is any value.
func (l Listed) HasLabels(wanted map[string]string) bool {
	found := 0
	for rest := l.labels; len(rest) > 0 && found < len(wanted); {
		name, after, _ := cutText(rest)
		value, more, ok := cutText(after)
		if !ok {
			return false
		}
		if want, is := wanted[string(name)]; is {
			if want != "" && want != string(value) {
				return false
			}
			found++
		}
		rest = more
	}
	return found == len(wanted)
}

// SessionsOf calls visit with a user's sessions, newest first, from before the id given
// (zero: from the newest), until visit returns false. The user "" stands for everybody.
func (tx sessionRows) SessionsOf(user string, before identity.UUID, visit func(Listed) (more bool, err error)) error {
	if user == "" {
		return tx.allSessions(before, visit)
	}
	var l Listed
	for own := tx.ownedBy(append([]byte(user), 0), before); own.key != nil; own.next() {
		l = listed(own.id(), own.entry, l)
		l.User = user
		if more, err := visit(l); err != nil || !more {
			return err
		}
	}
	return nil
}

// allSessions merges the lists of all users.
func (tx sessionRows) allSessions(before identity.UUID, visit func(Listed) (more bool, err error)) error {
	var lists []*owned // the one with the newest session is the last
	add := func(own *owned) {
		if own.key == nil {
			return
		}
		id := own.id()
		at, _ := slices.BinarySearchFunc(lists, id, func(o *owned, id identity.UUID) int { return bytes.Compare(o.key[len(o.user):], id[:]) })
		lists = slices.Insert(lists, at, own)
	}
	users := tx.Bucket(bucketOwners).Cursor()
	for key, _ := users.Last(); key != nil; {
		user := key[:len(key)-len(identity.UUID{})]
		add(tx.ownedBy(user, before))
		key, _ = last(users, user)
	}
	var l Listed
	for len(lists) > 0 {
		newest := lists[len(lists)-1]
		l = listed(newest.id(), newest.entry, l)
		l.User = textOf(newest.user[:len(newest.user)-1], l.User)
		if more, err := visit(l); err != nil || !more {
			return err
		}
		lists = lists[:len(lists)-1]
		newest.next()
		add(newest)
	}
	return nil
}

// owned is a place in the list of a user's sessions; the key is nil at its end.
type owned struct {
	cursor     journal.Cursor
	user       []byte // with the NUL behind it
	key, entry []byte
}

// ownedBy is the newest session of a user before the one given; zero: the newest of all.
func (tx sessionRows) ownedBy(user []byte, before identity.UUID) *owned {
	bound := append(bytes.Clone(user), before[:]...)
	if before.IsZero() {
		bound = append(bytes.Clone(user[:len(user)-1]), 1)
	}
	o := &owned{cursor: tx.Bucket(bucketOwners).Cursor(), user: user}
	o.stand(last(o.cursor, bound))
	return o
}

func (o *owned) next() { o.stand(o.cursor.Prev()) }

func (o *owned) stand(key, entry []byte) {
	if !bytes.HasPrefix(key, o.user) {
		key = nil
	}
	o.key, o.entry = key, entry
}

func (o *owned) id() identity.UUID { return identity.UUID(o.key[len(o.user):]) }
