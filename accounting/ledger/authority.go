package ledger

import (
	"cmp"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
)

// This file has the checks that the table in rules.go names. Those of orders are in judges.go.

// Origin is where commands come from, as the log vouches for it.
type Origin struct {
	// Sender is empty at a node by itself, and in a log from before accounting.SendersSince. Nothing is checked then.
	Sender accounting.NodeName
	// Members returns the log's nodes as of the entry. Few commands need them.
	Members func() ([]accounting.NodeName, error)
	// Version is that of the log's commands before the entry.
	Version int
}

// strict reports whether the rules of accounting.WitnessesSince apply. Until then every node must accept what older
// programs do.
func (s *state) strict() bool {
	return s.origin.Sender != "" && s.origin.Version >= accounting.WitnessesSince
}

// isAtLeast reports whether the rules of a version apply. A node by itself has no older program to agree with.
func (s *state) isAtLeast(version int) bool {
	return s.origin.Members == nil || s.origin.Version >= version
}

func anySite[C accounting.Command](C, *state) error { return nil }

func mayOpenAttempt(c accounting.OpenAttempt, s *state) error {
	return cmp.Or(s.sentBy(c.Node, c), s.ofOwnSession(c.Session, c), s.ofOwnSession(accounting.SessionID(c.Ref), c))
}

func mayPlaceHold(c accounting.PlaceHold, s *state) error {
	return cmp.Or(s.sentBy(c.Node, c), s.ofOwnSession(c.Session, c), s.ofOwnSession(accounting.SessionID(c.Hold), c))
}

// mayKeepSession also checks the hold, since moving or closing the session voids it.
func mayKeepSession(c accounting.KeepSession, s *state) error {
	if err := cmp.Or(s.sentBy(c.Node, c), s.ofOwnSession(c.Session, c)); err != nil || c.Hold == "" {
		return err
	}
	return s.ofOwnSession(accounting.SessionID(c.Hold), c)
}

func mayCompleteAttempt(c accounting.CompleteAttempt, s *state) error {
	if err := s.ofHold(c.Hold, c, s.sentBy); err != nil {
		return err
	}
	return s.ofAttempt(c.Ref, c, s.sentBy)
}

// mayReturnAllowance lets others return a removed site's allowance, but not falsify the counts that it needs if it comes back.
func mayReturnAllowance(c accounting.ReturnAllowance, s *state) error {
	if err := s.sentByOrFor(c.Node, c); err != nil || !s.strict() {
		return err
	}
	a, _, err := s.allowanceFor(c.Node, accounting.BudgetOf(c.Owner, c.Period, c.Credited))
	if err != nil || c.Number <= a.Number+1 && c.Credited.Amount == a.Granted {
		return err
	}
	return s.sentBy(c.Node, c)
}

// mayCloseSession also lets a site pass on a cancel that it took before it knew that the session had left.
func mayCloseSession(c accounting.CloseSession, s *state) error {
	if s.strict() && c.Reason == accounting.SurplusRun { // such runs aren't paid
		return accounting.Forbidden(accounting.TypeOf(c), "only the log finds a run surplus")
	}
	kept, err := s.custody(c.Session)
	if err != nil || kept == nil || c.Phase == cancelled && s.has(nodeKey(tagNotice, s.origin.Sender, c.Session)) {
		return err
	}
	return s.ofCustody(c.Session, kept.Epoch, c)
}

func mayRecordAudit(c accounting.RecordAudit, s *state) error {
	for _, r := range c.Records {
		id, _ := accounting.UUIDBytes(string(r.ID))
		known, err := optionalRow[accounting.AuditRecord](s.get(timedKey([]byte{tagTrail}, r.Time, id)))
		if err == nil && known != nil && s.strict() {
			err = s.sentBy(known.Node, c)
		}
		if err := cmp.Or(err, s.sentBy(r.Node, c)); err != nil {
			return err
		}
	}
	return nil
}

func mayApprove(c accounting.Approve, s *state) error {
	if err := s.sentBy(c.Node, c); err != nil || !c.Alone {
		return err
	}
	return s.sentAlone(c)
}

// ofOwnSession refuses the id of a session, a hold or an attempt that is another site's, and was never given to the sender.
func (s *state) ofOwnSession(id accounting.SessionID, c accounting.Command) error {
	raw, _ := accounting.UUIDBytes(string(id))
	minted := func(site accounting.NodeName) bool {
		return identity.NodeName(site).Tag() == identity.UUID(raw).Owner()
	}
	if !s.strict() || minted(s.origin.Sender) {
		return nil
	}
	moved, err := s.relocation(id)
	if err != nil || moved != nil && slices.ContainsFunc(moved.Moves, func(m accounting.Move) bool { return m.To == s.origin.Sender || m.From == s.origin.Sender }) {
		return err
	}
	known, err := s.lastKnown(id)
	if err != nil {
		return err
	}
	if known != nil {
		return s.sentBy(known.Node, c)
	}
	members, err := s.sites()
	if i := slices.IndexFunc(members, minted); i >= 0 {
		return s.sentBy(members[i], c)
	}
	return err
}

// ofCustody refuses a command about a session whose site can speak for itself. One that has lost a race passes, and does nothing.
func (s *state) ofCustody(id accounting.SessionID, epoch int, c accounting.Command) error {
	kept, err := s.custody(id)
	if err != nil || kept == nil || kept.Epoch != epoch || kept.Closed != "" {
		return err
	}
	if may, err := s.mayActFor(kept.Custodian()); may || err != nil {
		return err
	}
	return accounting.Forbidden(accounting.TypeOf(c), "%s has sent it, the job is at %s, and no second site has found that silent", s.origin.Sender, kept.Custodian())
}

// A senderCheck refuses a command about a site's affairs.
type senderCheck func(site accounting.NodeName, c accounting.Command) error

func (s *state) ofAttempt(ref accounting.Ref, c accounting.Command, check senderCheck) error {
	site, err := s.siteOf(ref)
	if err != nil {
		return err
	}
	return check(site, c)
}

func (s *state) ofHold(id accounting.HoldID, c accounting.Command, check senderCheck) error {
	h, _, err := s.hold(id)
	if err != nil || h.State != accounting.Pending { // nothing changes one that is settled
		return err
	}
	return check(h.Node, c)
}

func (s *state) sentBy(site accounting.NodeName, c accounting.Command) error {
	if site == s.origin.Sender {
		return nil
	}
	return accounting.Forbidden(accounting.TypeOf(c), "%s has sent it, and only %s may", s.origin.Sender, site)
}

// sentByOrFor also lets any node clean up after a site that was removed.
func (s *state) sentByOrFor(site accounting.NodeName, c accounting.Command) error {
	if site == s.origin.Sender {
		return nil
	}
	members, err := s.sites()
	if err != nil || !slices.Contains(members, site) {
		return err
	}
	return s.sentBy(site, c)
}

// mayRecordRemoval lets any node remove a site that isn't in the log.
func mayRecordRemoval(c accounting.RecordRemoval, s *state) error {
	members, err := s.origin.Members()
	if err != nil || !slices.Contains(members, c.Site) {
		return err
	}
	return s.sentBy(c.Site, c)
}

func (s *state) sentAlone(c accounting.Command) error {
	members, err := s.sites()
	if err != nil || !slices.ContainsFunc(members, func(m accounting.NodeName) bool { return m != s.origin.Sender }) {
		return err
	}
	return accounting.Forbidden(accounting.TypeOf(c), "%s has sent it alone, and it takes two sites", s.origin.Sender)
}
