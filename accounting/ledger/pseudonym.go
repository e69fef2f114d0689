package ledger

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"

	"starling/accounting"
)

// A renamer puts a pseudonym in a user's place in every row, and deletes the texts that came from the user's
// sessions. It changes no amount. A new kind of row that names users needs a step here.
type renamer struct {
	*state
	user, pseudonym accounting.OwnerID
}

// erasedText takes the place of a text that must not be empty.
const erasedText = "erased"

func (r renamer) all(b belongings) error {
	for _, h := range b.attempts {
		if err := r.attempt(h); err != nil {
			return err
		}
	}
	for _, h := range b.holds {
		r.payersLine(holdLine(h))
		h.Owners = r.owners(h.Owners)
		if err := r.putHold(h); err != nil {
			return err
		}
	}
	for _, tag := range []byte{tagLine, tagTotals, tagOverdraft} {
		for _, k := range r.keys(userKey(tag, r.user)) {
			to := r.moveRow(k, userKey(tag, r.user), userKey(tag, r.pseudonym))
			if tag == tagLine {
				r.put(to, r.renamed(r.get(to)))
				r.noteLine(to)
			}
		}
	}
	for _, k := range r.keys(nameKey(tagUsage, string(accounting.KindUser))) {
		total, err := readUsageKey(k)
		if err != nil {
			return err
		}
		r.moveIfHers(k, nameKey(tagUsage, string(total.kind), string(total.month)))
	}
	for _, step := range []func() error{r.accounts, r.limits, r.archived, r.custodies, r.outcomes, r.jointOrders, r.trail, r.mentions, r.investigators} {
		if err := step(); err != nil {
			return err
		}
	}
	r.delete(ownerRowKey(accounting.User(r.user)))
	return r.remember(accounting.OwnerRecord{Owner: accounting.User(r.pseudonym)})
}

// investigators clears the labels that are the user's id or name.
func (r renamer) investigators() error {
	user, err := r.owner(accounting.User(r.user))
	if err != nil {
		return err
	}
	for _, k := range r.keys(nameKey(tagOwner, string(accounting.KindProposal))) {
		proposal, err := optionalRow[accounting.OwnerRecord](r.get(k))
		if err != nil {
			return err
		}
		label := proposal.Investigator
		if label == "" || !strings.EqualFold(label, user.Name) && !strings.EqualFold(label, string(r.user)) {
			continue
		}
		proposal.Investigator = ""
		if err := r.putJSON(k, proposal); err != nil {
			return err
		}
	}
	return nil
}

// moveRow gives a row another prefix, and returns its new key.
func (r renamer) moveRow(k, from, to []byte) []byte {
	moved := slices.Concat(to, k[len(from):])
	r.put(moved, append([]byte{}, r.get(k)...))
	r.delete(k)
	return moved
}

// moveIfHers moves a row whose key goes on with the user's id after a prefix.
func (r renamer) moveIfHers(k, prefix []byte) {
	if hers := slices.Concat(prefix, []byte(r.user), []byte{nul}); bytes.HasPrefix(k, hers) {
		r.moveRow(k, hers, slices.Concat(prefix, []byte(r.pseudonym), []byte{nul}))
	}
}

// renamed is a JSON row with the pseudonym in all fields that name the user. Quotes within texts are escaped, so
// only fields match.
func (r renamer) renamed(row []byte) []byte {
	for _, field := range []string{`"user":"`, `"by":"`, `"payer":"user:`} {
		row = bytes.ReplaceAll(row, slices.Concat([]byte(field), inJSON(r.user), []byte(`"`)), []byte(field+string(r.pseudonym)+`"`))
	}
	return row
}

// owners drops the group, too: it is a request's, and named by its user.
func (r renamer) owners(o accounting.Owners) accounting.Owners {
	o.User, o.Group = accounting.Party{ID: r.pseudonym}, accounting.Party{}
	return o
}

// payersLine renames the user in the statement of a proposal.
func (r renamer) payersLine(l line) {
	if k := l.key(l.owners.Payer()); r.has(k) {
		r.put(k, r.renamed(r.get(k)))
	}
}

func (r renamer) attempt(h *attemptHead) error {
	ref, _ := accounting.UUIDBytes(string(h.HistoryRef))
	r.payersLine(h.line())
	r.delete(timedKey(nameKey(tagByUser, string(r.user)), h.Opened, ref))
	r.put(timedKey(nameKey(tagByUser, string(r.pseudonym)), h.Opened, ref), present)
	for tag, count := range map[byte]uint64{tagUpdate: h.Rows, tagNote: uint64(h.NoteRows)} {
		for n := range count {
			r.delete(numberedKey(tag, ref, n+1))
		}
	}
	r.deleteUpdateKeys(ref)
	for n := range h.AdjustmentRows {
		if err := editRow(r.state, numberedKey(tagAdjusted, ref, n+1), func(a *accounting.Adjustment) { a.Reason = erasedText }); err != nil {
			return err
		}
	}
	h.Owners, h.Name, h.Trace, h.Progress, h.Quality = r.owners(h.Owners), "", "", nil, nil
	h.Rows, h.NoteRows, h.Kept = 0, 0, nil
	if h.Failure != nil {
		h.Failure.Message = ""
	}
	if h.Corrected != nil {
		h.Corrected.Reason = erasedText
	}
	return r.putAttempt(h)
}

// editRow changes a JSON row, if there is one.
func editRow[T any](s *state, k []byte, edit func(*T)) error {
	row, err := optionalRow[T](s.get(k))
	if row == nil || err != nil {
		return err
	}
	edit(row)
	return s.putJSON(k, row)
}

// accounts gives the user's accounts new ids, also in the entries of their counterparts: an id is a hash of the name.
func (r renamer) accounts() error {
	ids, counterparts := map[accounting.AccountID]accounting.AccountID{}, map[accounting.AccountID]bool{}
	for _, index := range r.keys(userKey(tagAccountIndex, r.user)) {
		head, err := accountAt(index)
		if err != nil {
			return err
		}
		old := head.id()
		head.Owner = accounting.User(r.pseudonym)
		id := head.id()
		ids[old] = id
		for _, k := range r.keysWhere(key(tagEntry, old), func([]byte) bool { return true }) {
			row, err := readEntryRow(r.get(k))
			if err != nil {
				return err
			}
			counterparts[row.Counter] = true
			r.moveRow(k, key(tagEntry, old), key(tagEntry, id))
		}
		for _, tag := range []byte{tagBalance, tagCarried} {
			if k := key(tag, old); r.has(k) {
				r.moveRow(k, k, key(tag, id))
			}
		}
		r.delete(index)
		r.delete(key(tagAccount, old))
		r.put(head.indexKey(), id[:])
		if err := r.putJSON(key(tagAccount, id), head); err != nil {
			return err
		}
	}
	const counterAt = entryBytes - len(accounting.AccountID{})
	renamed := func(row []byte) (id accounting.AccountID, hers bool) {
		if len(row) >= entryBytes {
			id, hers = ids[accounting.AccountID(row[counterAt:])]
		}
		return id, hers
	}
	for counterpart := range counterparts {
		for _, k := range r.keysWhere(key(tagEntry, counterpart), func(row []byte) bool { _, hers := renamed(row); return hers }) {
			row := bytes.Clone(r.get(k))
			id, _ := renamed(row)
			copy(row[counterAt:], id[:])
			r.put(k, row)
		}
	}
	return nil
}

// limits renames the user's own limits, and those that she has within proposals.
func (r renamer) limits() error {
	for _, member := range r.membershipsOf(r.user) {
		proposal, _, _ := member.SplitMember()
		renamed := accounting.Member(proposal, r.pseudonym)
		if err := cmp.Or(r.moveLimits(member, renamed), r.ordersAbout(member, renamed)); err != nil {
			return err
		}
	}
	return r.moveLimits(accounting.User(r.user), accounting.User(r.pseudonym))
}

func (r renamer) moveLimits(from, to accounting.Owner) error {
	for _, k := range r.keys(ownerKey(tagBudget, from)) {
		r.moveRow(k, ownerKey(tagBudget, from), ownerKey(tagBudget, to))
	}
	for _, k := range r.keys([]byte{tagAllowance}) {
		node, _, _ := bytes.Cut(k[1:], []byte{nul})
		prefixOf := func(o accounting.Owner) []byte {
			return nameKey(tagAllowance, string(node), string(o.Kind), string(o.ID))
		}
		if bytes.HasPrefix(k, prefixOf(from)) {
			r.moveRow(k, prefixOf(from), prefixOf(to))
		}
	}
	for _, k := range r.keys(allocationsOf(from)) {
		moved := r.moveRow(k, allocationsOf(from), allocationsOf(to))
		if err := editRow(r.state, moved, func(a *accounting.Allocate) { a.Owner, a.Reason = to, erasedText }); err != nil {
			return err
		}
	}
	return nil
}

// ordersAbout renames a member in the audit records of those who have set her limit.
func (r renamer) ordersAbout(member, renamed accounting.Owner) error {
	for _, k := range r.keysMentioning(tagTrail, member.ID) {
		if err := editRow(r.state, k, func(a *accounting.AuditRecord) {
			a.Object = strings.Replace(a.Object, member.String()+",", renamed.String()+",", 1)
		}); err != nil {
			return err
		}
	}
	return nil
}

func (r renamer) archived() error {
	from, to := nameKey(tagArchived, string(r.user)), nameKey(tagArchived, string(r.pseudonym))
	for _, k := range r.keys(from) {
		if err := editRow(r.state, r.moveRow(k, from, to), func(a *archivedRow) { a.Owners.User.ID = r.pseudonym }); err != nil {
			return err
		}
	}
	return nil
}

// custodies are left only of sessions that were closed while their node was away.
func (r renamer) custodies() error {
	kept, err := r.custodiesOf(r.user)
	for _, c := range kept {
		c.Owners, c.State, c.Note = r.owners(c.Owners), []byte("{}"), ""
		if err := r.putJSON(sessionKey(tagCustody, c.Session), c); err != nil {
			return err
		}
	}
	return err
}

// trail renames the user in her own audit records, of which it keeps no free text, and where others' are about her.
func (r renamer) trail() error {
	from, to := nameKey(tagTrailByUser, string(r.user)), nameKey(tagTrailByUser, string(r.pseudonym))
	for _, k := range r.keys(from) {
		at, id := timedRef(r.moveRow(k, from, to))
		if err := editRow(r.state, timedKey([]byte{tagTrail}, at, id), func(a *accounting.AuditRecord) {
			a.User, a.Issuer, a.Reason, a.Trace = r.pseudonym, "", "", ""
			if kind, name, _ := strings.Cut(a.Object, ":"); !isUUID(name) {
				a.Object = kind + ":" + erasedText
			}
		}); err != nil {
			return err
		}
	}
	named := regexp.MustCompile(`\b(user[: ])` + regexp.QuoteMeta(string(r.user)) + `($|[\s,;)"]|[.:](?:\s|$))`)
	for _, k := range r.keysMentioning(tagTrail, r.user) {
		if err := editRow(r.state, k, func(a *accounting.AuditRecord) {
			for _, text := range []*string{&a.Object, &a.Reason} {
				*text = named.ReplaceAllString(*text, "${1}"+string(r.pseudonym)+"${2}")
			}
		}); err != nil {
			return err
		}
	}
	return nil
}

// freeText clears the user out of others' audit records, however these word it. A reason goes whole: with the pseudonym
// in its place, an id that is also a common word could be read from the sentence.
func (r renamer) freeText() error {
	word := regexp.MustCompile(`(^|[^A-Za-z0-9])` + regexp.QuoteMeta(string(r.user)) + `($|[^A-Za-z0-9])`)
	for _, k := range r.keysMentioning(tagTrail, r.user) {
		if err := editRow(r.state, k, func(a *accounting.AuditRecord) {
			if word.MatchString(a.Reason) {
				a.Reason = erasedText
			}
			if kind, name, _ := strings.Cut(a.Object, ":"); name == string(r.user) {
				a.Object = kind + ":" + erasedText
			}
		}); err != nil {
			return err
		}
	}
	return nil
}

func isUUID(text string) bool {
	_, is := accounting.UUIDBytes(text)
	return is
}

// mentions renames the user in disputes, and as the author of orders.
func (r renamer) mentions() error {
	for _, tag := range []byte{tagDispute, tagAdjusted, tagAllocation, tagRevocation, tagApproval} {
		for _, k := range r.keysMentioning(tag, r.user) {
			r.put(k, r.renamed(r.get(k)))
			var err error
			switch tag {
			case tagDispute:
				err = editRow(r.state, k, r.dispute)
			case tagAdjusted: // the head repeats the newest correction
				if head := key(tagAttempt, [16]byte(k[1:])); r.has(head) {
					r.put(head, r.renamed(r.get(head)))
				}
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (r renamer) dispute(d *accounting.Dispute) {
	for _, remark := range []*accounting.Remark{&d.Opened, d.Answer} {
		if remark != nil && (d.User == r.pseudonym || remark.By == r.pseudonym) {
			remark.Reason = erasedText
		}
	}
}
