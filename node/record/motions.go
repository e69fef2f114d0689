package record

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
)

// A Proposal is a motion as a client sends it.
type Proposal struct {
	accounting.Motion
	Reason string `json:"reason,omitempty"`
}

// Decision is where a motion stands.
type Decision struct {
	accounting.Motion
	// InEffect is false while the motion waits for a second site.
	InEffect bool     `json:"inEffect"`
	Messages []string `json:"messages,omitempty"`
}

// Approve records this site's approval of a motion.
func (svc *Service) Approve(ctx context.Context, caller identity.Caller, p Proposal) (Decision, error) {
	motion, invalid := svc.canonical(p.Motion)
	did, err := svc.mayApprove(caller, motion)
	if err != nil {
		return Decision{}, err
	}
	if invalid != nil {
		return Decision{}, &problem.Problem{Code: problem.CodeInvalid, Detail: invalid.Error()}
	}
	if err := svc.Require(feature.Approvals, "an approval by two sites"); err != nil {
		return Decision{}, err
	}
	if motion.RequireGrants != nil {
		if err := svc.Require(feature.RequiredGrants, "requiring grants"); err != nil {
			return Decision{}, err
		}
	}
	decision, err := svc.Decision(ctx, motion)
	if err == nil && motion.Erase != "" {
		origin := svc.AsSender()
		err = svc.onRecord(ctx, func(view accounting.View) error { return ledger.CheckErasure(view, origin, motion.Erase) })
	}
	if err != nil || decision.InEffect {
		return decision, err
	}
	self := accounting.NodeName(svc.Name)
	approval := accounting.Approve{
		Motion: motion, Node: self, Alone: slices.Equal(svc.Record.Sites(), []accounting.NodeName{self}),
		Reason: p.Reason, By: accounting.OwnerID(caller.User), Time: accounting.Instant(svc.Now()),
	}
	if motion.Erase != "" {
		approval.Pseudonym, approval.FreeText = newPseudonym(), svc.Enabled(feature.FreeTextErasure)
	}
	if err := svc.record(ctx, did, approval, "give it again to learn what came of it"); err != nil {
		return Decision{}, err
	}
	return svc.Decision(ctx, motion)
}

// newPseudonym is random: one that followed from the name could be found by trying names.
func newPseudonym() accounting.OwnerID {
	var random [8]byte
	rand.Read(random[:])
	return accounting.OwnerID(accounting.PseudonymPrefix + hex.EncodeToString(random[:]))
}

// Decision says whether a motion is in effect.
func (svc *Service) Decision(ctx context.Context, motion accounting.Motion) (Decision, error) {
	svc.refresh(ctx)
	decision := Decision{Motion: motion}
	err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		decision.InEffect, err = ledger.InEffect(view, motion)
		return err
	})
	return decision, err
}

// canonical spells a motion as every site does, and checks it.
func (svc *Service) canonical(m accounting.Motion) (_ accounting.Motion, err error) {
	if m.Order != "" {
		return m, accounting.Invalid("order", "to approve it, give the order itself at this site")
	}
	if m.Rate != nil {
		upper := func(u accounting.Unit) accounting.Unit { return accounting.Unit(strings.ToUpper(string(u))) }
		m.Rate = &accounting.ExchangeRate{Base: upper(m.Rate.Base), Quote: upper(m.Rate.Quote), Price: m.Rate.Price}
		if m.Rate.Price != "" {
			if m.Rate.Price, err = accounting.CanonicalPrice(string(m.Rate.Price)); err != nil {
				return m, err
			}
		}
	}
	if m.Grantors != nil {
		m.Grantors = &accounting.Grantors{Sites: slices.Compact(slices.Sorted(slices.Values(m.Grantors.Sites)))}
		members := svc.Record.Sites()
		for _, site := range m.Grantors.Sites {
			if !slices.Contains(members, site) {
				return m, accounting.Invalid("grantors", "%.80q is no site of the federation; there are %s", site, accounting.JoinNames(members))
			}
		}
	}
	return m, m.Validate()
}

// mayApprove: certificates are for operators, money also for accountants.
func (svc *Service) mayApprove(caller identity.Caller, m accounting.Motion) (audit.Event, error) {
	action, object := Audited(m)
	if action == audit.ActionApprove {
		return svc.mayOrder(caller, action, object)
	}
	return svc.mayOperate(caller, action, object)
}

// Audited returns what the audit trail calls the approval of a motion.
func Audited(m accounting.Motion) (_ audit.Action, object string) {
	switch {
	case m.Revoke != nil:
		return audit.ActionRevoke, m.Subject()
	case m.Reinstate != "":
		return audit.ActionReinstate, m.Subject()
	case m.Erase != "":
		return audit.ActionErase, "user:erased" // the audit record must not name her
	}
	return audit.ActionApprove, m.Subject()
}

// Rules returns what the sites have agreed on. Only those who see everything see what waits for a second site.
func (svc *Service) Rules(ctx context.Context, caller identity.Caller, how *Look) (rules accounting.Rules, err error) {
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		rules, err = ledger.Rules(view, accounting.Instant(svc.Now()))
		return err
	})
	if !audit.Asker(caller).All {
		rules.Pending, rules.Erasures = nil, nil
	}
	return rules, err
}

// TakesApprovals is false until the upgrade from an older release is finalised. One operator revokes a certificate then.
func (svc *Service) TakesApprovals() bool { return svc.Enabled(feature.Approvals) }
