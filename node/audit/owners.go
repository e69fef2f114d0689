package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/despatch"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Owners says who is charged for what a caller asks.
func Owners(caller identity.Caller) accounting.Owners {
	o := accounting.Owners{User: accounting.Party{ID: accounting.OwnerID(caller.User), Name: caller.Subject.FullName}}
	if caller.Proposal != "" {
		o.Proposal = accounting.Party{ID: accounting.OwnerID(caller.Proposal)}
	}
	return o
}

// Lineage completes owners with what the record knows of them: their names, and
// the programme and the TAG that a proposal belongs to. What can't be read is
// left out: it is no reason to refuse anything.
func Lineage(ctx context.Context, node *site.Node, o accounting.Owners) accounting.Owners {
	o.CountsMember = o.Proposal.ID != "" && node.Enabled(feature.MemberLimits)
	_ = node.Record.View(ctx, func(view accounting.View) error {
		user, _ := ledger.FindOwner(view, accounting.User(o.User.ID))
		o.User.Name = cmp.Or(user.Name, o.User.Name) // a name that an accountant has given stays
		if o.Proposal.ID == "" {
			return nil
		}
		known, _ := ledger.FindOwner(view, accounting.Proposal(o.Proposal.ID))
		o.Proposal.Name = known.Name
		for range 2 {
			parent := known.Parent
			if parent.IsZero() {
				break
			}
			known, _ = ledger.FindOwner(view, parent)
			party := accounting.Party{ID: parent.ID, Name: known.Name}
			switch parent.Kind {
			case accounting.KindProgramme:
				o.Programme = party
			case accounting.KindTAG:
				o.TAG = party
			}
		}
		return nil
	})
	return o
}

// maxGroupName bounds the name of a group in the record, in bytes.
const maxGroupName = 250

// OwnersOf is who an attempt at a session is done for. What an executor knows as
// the group is the request that the session comes from: its id is that of the
// offer set, its name the session's.
func OwnersOf(s *store.Session) accounting.Owners {
	o := s.Owners
	o.Group = accounting.Party{ID: accounting.OwnerID(s.OfferSet.String()), Name: text.Line(s.Name, maxGroupName)}
	return o
}

// Identification names all of them to an executor.
func Identification(o accounting.Owners) despatch.Identification {
	name := func(p accounting.Party) despatch.Name { return despatch.Name{ID: string(p.ID), Name: p.Name} }
	return despatch.Identification{
		TAG: name(o.TAG), Programme: name(o.Programme), Proposal: name(o.Proposal), User: name(o.User), Group: name(o.Group),
	}
}

// CheckIDs refuses a completion that bears the ids of something else: it was
// meant for another attempt.
func CheckIDs(ids map[string]string, s *store.Session) error {
	o := OwnersOf(s)
	own := map[string]string{
		"tag": string(o.TAG.ID), "programme": string(o.Programme.ID), "proposal": string(o.Proposal.ID),
		"user": string(o.User.ID), "group": string(o.Group.ID), "session": s.ID.String(),
	}
	_, _, renamed := o.User.ID.CutLocal() // perhaps after the despatch
	for _, kind := range slices.Sorted(maps.Keys(ids)) {
		wanted, known := own[kind]
		_, plain, _ := accounting.OwnerID(wanted).CutLocal()
		field := "/ids/" + kind
		switch {
		case !known:
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf("%.40q is no owner of an attempt: those are tag, programme, proposal, user, group and session", kind)}
		case renamed && (ids[kind] == string(plain) || kind == "tag" || kind == "programme"):
		case ids[kind] != wanted && wanted == "":
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf("the attempt has no %s", kind)}
		case ids[kind] != wanted:
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf("the attempt's %s is %q, and not %.80q: is the report that of another?", kind, wanted, ids[kind])}
		}
	}
	return nil
}
