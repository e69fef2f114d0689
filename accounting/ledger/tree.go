package ledger

import (
	"slices"
	"strings"

	"starling/accounting"
)

// meet remembers the owners that a command names. It fills in only what is unknown, since a job has the names and the
// place of when it was accepted. Older programs let the last command win.
func (s *state) meet(o accounting.Owners) error {
	var parent accounting.Owner
	branch := []struct {
		kind  accounting.OwnerKind
		party accounting.Party
	}{{accounting.KindTAG, o.TAG}, {accounting.KindProgramme, o.Programme}, {accounting.KindProposal, o.Proposal}}
	for _, level := range branch {
		if level.party.ID == "" {
			continue
		}
		owner := accounting.Owner{Kind: level.kind, ID: level.party.ID}
		if err := s.remember(accounting.OwnerRecord{Owner: owner, Name: level.party.Name, Parent: parent}); err != nil {
			return err
		}
		parent = owner
	}
	return s.remember(accounting.OwnerRecord{Owner: accounting.User(o.User.ID), Name: o.User.Name})
}

func (s *state) remember(r accounting.OwnerRecord) error {
	known, err := s.owner(r.Owner)
	if err != nil {
		return err
	}
	isKept := s.isAtLeast(accounting.BasisSince) && !known.Owner.IsZero()
	if r.Name == "" || isKept && known.Name != "" {
		r.Name = known.Name
	}
	if r.Parent.IsZero() || isKept || s.origin.Sender != "" { // in a federation, only EnrolOwner moves an owner
		r.Parent = known.Parent
	}
	r.Investigator = known.Investigator
	if known == r {
		return nil
	}
	return s.putJSON(ownerRowKey(r.Owner), r)
}

func (s *state) owner(o accounting.Owner) (known accounting.OwnerRecord, err error) {
	_, err = readRow(s.get(ownerRowKey(o)), &known)
	return known, err
}

func ownerRowKey(o accounting.Owner) []byte { return nameKey(tagOwner, string(o.Kind), string(o.ID)) }

// FindOwner is what is known of an owner.
func FindOwner(view accounting.View, owner accounting.Owner) (accounting.OwnerRecord, error) {
	var r accounting.OwnerRecord
	found, err := readRow(view.Get(ownerRowKey(owner)), &r)
	if err == nil && !found {
		err = accounting.NotFound("owner " + owner.String())
	}
	return r, err
}

// FirstOwner returns the first owner for which a condition holds; zero if there is none.
func FirstOwner(view accounting.View, holds func(accounting.Owner) bool) accounting.Owner {
	for _, row := range view.Scan(accounting.Prefix([]byte{tagOwner})) {
		var r accounting.OwnerRecord
		if _, err := readRow(row, &r); err == nil && holds(r.Owner) {
			return r.Owner
		}
	}
	return accounting.Owner{}
}

// OwnerNamed finds an owner of a kind by its id, its name or a word of that, in any case.
func OwnerNamed(view accounting.View, kind accounting.OwnerKind, name string) (accounting.OwnerRecord, bool) {
	for _, row := range view.Scan(accounting.Prefix(nameKey(tagOwner, string(kind)))) {
		var r accounting.OwnerRecord
		_, err := readRow(row, &r)
		spellings := append(strings.Fields(r.Name), r.Name, string(r.Owner.ID))
		if err == nil && slices.ContainsFunc(spellings, func(s string) bool { return strings.EqualFold(s, name) }) {
			return r, true
		}
	}
	return accounting.OwnerRecord{}, false
}

// withAncestors lists an owner and those above it.
func withAncestors(view accounting.View, owner accounting.Owner) (owners []accounting.Owner, err error) {
	for !owner.IsZero() && err == nil {
		var known accounting.OwnerRecord
		known, err = (&state{under: view}).owner(owner)
		owners, owner = append(owners, owner), known.Parent
	}
	return owners, err
}

// withDescendants lists an owner, and the programmes and proposals below it.
func withDescendants(view accounting.View, owner accounting.Owner) ([]accounting.Owner, error) {
	owners, isWithin := []accounting.Owner{owner}, map[accounting.Owner]bool{owner: true}
	if owner.Kind != accounting.KindProgramme && owner.Kind != accounting.KindTAG {
		return owners, nil
	}
	for _, kind := range []accounting.OwnerKind{accounting.KindProgramme, accounting.KindProposal} {
		for _, row := range view.Scan(accounting.Prefix(nameKey(tagOwner, string(kind)))) {
			r, err := optionalRow[accounting.OwnerRecord](row)
			if err != nil {
				return nil, err
			}
			if isWithin[r.Parent] {
				owners, isWithin[r.Owner] = append(owners, r.Owner), true
			}
		}
	}
	return owners, nil
}

// ProposalsBySpelling returns the proposals that have budgets, by their ids in lower case.
func ProposalsBySpelling(view accounting.View) (map[string][]accounting.OwnerID, error) {
	spellings := map[string][]accounting.OwnerID{}
	for k, row := range view.Scan(accounting.Prefix(nameKey(tagBudget, string(accounting.KindProposal)))) {
		b, err := budgetAt(k, row)
		if err != nil {
			return nil, err
		}
		if lower := strings.ToLower(string(b.Owner.ID)); !slices.Contains(spellings[lower], b.Owner.ID) {
			spellings[lower] = append(spellings[lower], b.Owner.ID)
		}
	}
	return spellings, nil
}
