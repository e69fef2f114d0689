package ledger

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"starling/accounting"
)

// maxErasedLines bounds the attempts and holds of a user, which one transaction rewrites.
const maxErasedLines = 100_000

func userKey(tag byte, user accounting.OwnerID) []byte { return ownerKey(tag, accounting.User(user)) }

func erasureKey(at accounting.Instant) []byte {
	return binary.BigEndian.AppendUint64([]byte{tagErasure}, uint64(at))
}

// knows reports whether the record has rows of a user.
func (s *state) knows(user accounting.OwnerID) bool {
	return slices.ContainsFunc([][]byte{userKey(tagOwner, user), userKey(tagBudget, user), nameKey(tagTrailByUser, string(user))}, func(prefix []byte) bool {
		return len(s.firstKeys(accounting.Prefix(prefix), 1)) > 0
	}) || len(s.membershipsOf(user)) > 0
}

// erased reports whether the record has nothing of a user, or only an erasure that sites are carrying out.
func (s *state) erased(user accounting.OwnerID) (bool, error) {
	isUnderWay, err := s.isBeingErased(user)
	return isUnderWay || !s.knows(user), err
}

// isBeingErased is false for a user who has come back since, as she may while a site that has left is awaited.
func (s *state) isBeingErased(user accounting.OwnerID) (bool, error) {
	erasures, err := s.erasures()
	isBack := s.isAtLeast(accounting.AbsenceSince) && s.has(userKey(tagOwner, user))
	return !isBack && slices.ContainsFunc(erasures, func(e accounting.Erasure) bool { return e.User == user }), err
}

func (s *state) erasures() (list []accounting.Erasure, err error) {
	for _, k := range s.keys([]byte{tagErasure}) {
		var e accounting.Erasure
		if _, err := readRow(s.get(k), &e); err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	return list, nil
}

// Erasures lists those that some site hasn't confirmed, the oldest first.
func Erasures(view accounting.View) ([]accounting.Erasure, error) {
	return (&state{under: view}).erasures()
}

// CheckErasure says why a user can't be erased now. One who is being erased is no error.
func CheckErasure(view accounting.View, origin Origin, user accounting.OwnerID) error {
	s := &state{under: view, origin: origin}
	isUnderWay, err := s.isBeingErased(user)
	if isUnderWay && err == nil {
		isUnderWay, err = s.awaitsPresentSite(user)
	}
	switch {
	case err != nil || isUnderWay:
		return err
	case !s.knows(user):
		return &accounting.Refusal{Subject: "user " + accounting.Clip(string(user)), Kind: accounting.ErrNotFound,
			Reason: "the record has nothing under this id: it is misspelt, or was erased. starling report --by user lists the ids. " +
				"If a site still has files or jobs of hers, as after a restore, first run: starling enrol user:ID"}
	}
	_, err = s.erasable(user)
	return err
}

// awaitsPresentSite is false for an erasure that waits only for sites that have left. The others have finished, and
// delete nothing more for it.
func (s *state) awaitsPresentSite(user accounting.OwnerID) (bool, error) {
	erasures, err := s.erasures()
	sites, unknown := s.sites()
	isPresent := func(site accounting.NodeName) bool { return sites == nil || slices.Contains(sites, site) }
	awaits := func(e accounting.Erasure) bool { return e.User == user && slices.ContainsFunc(e.Waiting, isPresent) }
	return slices.ContainsFunc(erasures, awaits), cmp.Or(err, unknown)
}

// belongings are the attempts and holds of a user.
type belongings struct {
	attempts []*attemptHead
	holds    []accounting.Hold
}

// erasable reads what is a user's, unless a node could still send commands about any of it.
func (s *state) erasable(user accounting.OwnerID) (b belongings, err error) {
	refuse := func(format string, values ...any) (belongings, error) {
		return belongings{}, accounting.Conflict("erasure", format, values...)
	}
	const unfinished = "session %s at %s hasn't ended: wait for it, or cancel it (starling cancel --user)"
	if before := s.get(countedKey()); before != nil && !allCounted(before) {
		return refuse("the totals of statements are being counted; try again in some minutes")
	}
	lines := s.firstKeys(accounting.Prefix(userKey(tagLine, user)), maxErasedLines+1)
	if len(lines) > maxErasedLines {
		return refuse("the user has more than %d attempts and holds on record: close their periods first (starling close)", maxErasedLines)
	}
	for _, k := range lines {
		id := [16]byte(k[len(k)-16:])
		if id == [16]byte{} {
			id = [16]byte(k[len(k)-32:])
		}
		h, found, err := readHold(k, s.get(key(tagHold, id)))
		switch {
		case err != nil:
			return b, err
		case !found || h.Owners.User.ID != user:
		case h.State == accounting.Pending:
			return refuse(unfinished, h.Session, h.Node)
		default:
			b.holds = append(b.holds, h)
		}
	}
	for _, k := range s.keys(nameKey(tagByUser, string(user))) {
		_, ref := timedRef(k)
		h, err := s.attempt(accounting.Ref(accounting.FormatUUID(ref[:])))
		if err == nil {
			err = s.mayChange(h)
		}
		if err != nil {
			return b, err
		}
		isLost := h.Phase == accounting.Stalled && s.isAtLeast(accounting.AbsenceSince)
		if !h.Phase.Terminal() && !h.Superseded && !isLost {
			return refuse(unfinished, h.Session, h.Node)
		}
		b.attempts = append(b.attempts, h)
	}
	kept, err := s.custodiesOf(user)
	for _, c := range kept {
		if c.Closed == "" {
			return refuse(unfinished, c.Session, c.Node)
		}
	}
	for _, owner := range append(s.membershipsOf(user), accounting.User(user)) {
		for _, k := range s.keys(ownerKey(tagBudget, owner)) {
			if budget, err := budgetAt(k, s.get(k)); err == nil && !budget.Entrusted.IsZero() {
				return refuse("a site may still spend a part of the user's limit. It gives that back ten minutes after its last use; try again then")
			}
		}
	}
	return b, err
}

func (s *state) custodiesOf(user accounting.OwnerID) (list []*accounting.Custody, err error) {
	for _, k := range s.keysMentioning(tagCustody, user) {
		c, err := optionalRow[accounting.Custody](s.get(k))
		if err != nil {
			return nil, err
		}
		if c.Owners.User.ID == user {
			list = append(list, c)
		}
	}
	return list, nil
}

// inJSON is an id as it stands in rows, without its quotes.
func inJSON(id accounting.OwnerID) []byte {
	quoted, _ := accounting.EncodeJSON(id) // ids are valid text
	return quoted[1 : len(quoted)-1]
}

// keysMentioning lists the rows of a kind that contain an id anywhere. It decodes none.
func (s *state) keysMentioning(tag byte, user accounting.OwnerID) [][]byte {
	id := inJSON(user)
	return s.keysWhere([]byte{tag}, func(row []byte) bool { return bytes.Contains(row, id) })
}

// keysWhere is keys for rows that match, which may be few among millions.
func (s *state) keysWhere(prefix []byte, match func(row []byte) bool) (keys [][]byte) {
	for k, row := range s.under.Scan(accounting.Prefix(prefix)) {
		if match(row) {
			keys = append(keys, bytes.Clone(k))
		}
	}
	for _, newer := range []map[string][]byte{s.committed, s.staged} {
		for k, row := range newer {
			if len(k) >= len(prefix) && k[:len(prefix)] == string(prefix) && row != nil && match(row) {
				keys = append(keys, []byte(k))
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.DeleteFunc(slices.CompactFunc(keys, bytes.Equal), func(k []byte) bool {
		row := s.get(k)
		return row == nil || !match(row)
	})
}

// erase carries out an erasure that has passed.
func (s *state) erase(c accounting.Approve) error {
	if s.knows(c.Pseudonym) {
		return accounting.Conflict("erasure", "the pseudonym is in use")
	}
	b, err := s.erasable(c.Motion.Erase)
	if err != nil {
		return err
	}
	r := renamer{s, c.Motion.Erase, c.Pseudonym}
	if err = r.all(b); err == nil && c.FreeText {
		err = r.freeText()
	}
	if err != nil {
		return err
	}
	e := accounting.Erasure{User: c.Motion.Erase, Time: c.Time, Waiting: []accounting.NodeName{c.Node}}
	if s.origin.Sender != "" {
		e.Waiting, err = s.sites()
		if err != nil {
			return err
		}
		if s.isAtLeast(accounting.AbsenceSince) {
			e.Waiting = s.dataHolders(e.Waiting)
		}
	}
	for s.has(erasureKey(e.Time)) {
		e.Time++
	}
	return s.putJSON(erasureKey(e.Time), e)
}

func applyConfirmErasure(c accounting.ConfirmErasure, s *state) (accounting.Result, error) {
	k := erasureKey(c.Time)
	e, err := optionalRow[accounting.Erasure](s.get(k))
	if e == nil || err != nil || !slices.Contains(e.Waiting, c.Node) {
		return accounting.Result{Duplicate: true}, err
	}
	if e.Waiting = slices.DeleteFunc(e.Waiting, func(node accounting.NodeName) bool { return node == c.Node }); len(e.Waiting) == 0 {
		s.delete(k)
		return accounting.Result{}, nil
	}
	return accounting.Result{}, s.putJSON(k, e)
}
