package ledger

import (
	"cmp"
	"slices"

	"starling/accounting"
)

// This file says which site may give which command (promise 17).

// Origin is where commands come from, as the log vouches for it.
type Origin struct {
	// Sender is empty at a node by itself, and while a node of an older release is a member. Nothing is checked then.
	Sender accounting.NodeName
	// Members returns the log's nodes as of the entry. Few commands need them.
	Members func() ([]accounting.NodeName, error)
}

// Judges returns the sites that may give an order, the preferred one first. None means that any site may.
func Judges(view accounting.View, members []accounting.NodeName, order accounting.Command) ([]accounting.NodeName, error) {
	return (&state{under: view}).judges(members, order)
}

func (s *state) judges(members []accounting.NodeName, order accounting.Command) ([]accounting.NodeName, error) {
	grantors, err := s.grantors()
	if err != nil {
		return nil, err
	}
	mayGrant := func(site accounting.NodeName) bool { return slices.Contains(members, site) && grantors.Include(site) }
	var site accounting.NodeName
	switch c := order.(type) {
	case accounting.Allocate:
		site, err = s.grantorFor(c, mayGrant)
	case accounting.EnrolOwner:
		site, err = s.grantorAround(c, mayGrant)
	case accounting.Correct:
		site, err = s.siteOf(c.Ref)
	case accounting.Credit:
		site, err = s.siteOf(c.Ref)
	case accounting.AnswerDispute:
		site, err = s.disputedSite(c.Ref)
	default:
		return nil, nil
	}
	if slices.Contains(members, site) {
		return []accounting.NodeName{site}, err
	}
	// What is new, or belongs to a site that has left, is for the grantors.
	return slices.DeleteFunc(grantors.Sites, func(site accounting.NodeName) bool { return !mayGrant(site) }), err
}

func (s *state) siteOf(ref accounting.Ref) (accounting.NodeName, error) {
	h, err := s.attempt(ref)
	if err != nil {
		return "", err
	}
	s.loaded = h
	return h.Node, nil
}

// grantorFor returns the site that has granted a budget. A new one is for the site that limits the same resource at the
// same time, if there is one: a grant in another currency, or under another period's name, would lift its limit.
func (s *state) grantorFor(c accounting.Allocate, mayGrant func(accounting.NodeName) bool) (accounting.NodeName, error) {
	budget, err := s.budget(c.Budget())
	if err != nil {
		return "", err
	}
	own, err := s.grantorOf(c.Owner, mayGrant, func(a accounting.Allocate) bool { return a.Budget() == c.Budget() })
	if err != nil || own != "" && (c.End == 0 || budget.Start <= c.Start && c.End <= budget.End) {
		return own, err
	}
	if start, end, known := c.Period.Semester(); known && c.End == 0 { // as the node will fill them in
		c.Start, c.End = accounting.At(start), accounting.At(end)
	}
	other, err := s.grantorOf(c.Owner, mayGrant, func(a accounting.Allocate) bool {
		return a.Node != own && a.Budget() != c.Budget() && a.Amount.Name == c.Amount.Name && a.Start < c.End && c.Start < a.End
	})
	if own != "" && other != "" {
		return "", accounting.Conflict(c.Budget().String(), "with these dates it would overlap what %s has granted", other)
	}
	return cmp.Or(own, other), err
}

// grantorOf returns the site of an owner's first allocation that matches, of those sites that still may grant.
func (s *state) grantorOf(owner accounting.Owner, mayGrant func(accounting.NodeName) bool, matches func(accounting.Allocate) bool) (accounting.NodeName, error) {
	for _, k := range s.keys(allocationsOf(owner)) {
		var a accounting.Allocate
		if _, err := readRow(s.get(k), &a); err != nil {
			return "", err
		}
		if matches(a) && mayGrant(a.Node) {
			return a.Node, nil
		}
	}
	return "", nil
}

// grantorAround returns the site whose current allocation an owner would leave, or begin to spend, by a move in the tree.
func (s *state) grantorAround(c accounting.EnrolOwner, mayGrant func(accounting.NodeName) bool) (accounting.NodeName, error) {
	known, err := s.owner(c.Owner)
	if err != nil || known.Parent == c.Parent {
		return "", err
	}
	var sites []accounting.NodeName
	for _, above := range []accounting.Owner{known.Parent, c.Parent} {
		site, err := s.grantorAbove(above, mayGrant, c.Time)
		if err != nil {
			return "", err
		}
		if site != "" {
			sites = append(sites, site)
		}
	}
	switch {
	case len(sites) == 0:
		return "", nil
	case sites[0] != sites[len(sites)-1]:
		return "", accounting.Conflict(c.Owner.String(), "%s has its allocation from %s, and %s from %s: first enrol it without a parent, then in the new one",
			known.Parent, sites[0], c.Parent, sites[1])
	}
	return sites[0], nil
}

// grantorAbove returns the site that has granted to an owner, or else to the nearest one above it.
func (s *state) grantorAbove(owner accounting.Owner, mayGrant func(accounting.NodeName) bool, now accounting.Instant) (accounting.NodeName, error) {
	for !owner.IsZero() {
		site, err := s.grantorOf(owner, mayGrant, func(a accounting.Allocate) bool { return now < a.End })
		if site != "" || err != nil {
			return site, err
		}
		known, err := s.owner(owner)
		if err != nil {
			return "", err
		}
		owner = known.Parent
	}
	return "", nil
}

// authorize refuses a command about what is another site's.
func (s *state) authorize(command accounting.Command) error {
	if s.origin.Sender == "" {
		return nil
	}
	switch c := command.(type) {
	case accounting.OpenAttempt:
		return s.sentBy(c.Node, c)
	case accounting.RecordUpdates:
		return s.ofAttempt(c.Ref, c, s.sentBy)
	case accounting.CompleteAttempt:
		if err := s.ofHold(c.Hold, c, s.sentBy); err != nil {
			return err
		}
		return s.ofAttempt(c.Ref, c, s.sentBy)
	case accounting.StallAttempt:
		return s.ofAttempt(c.Ref, c, s.sentByOrFor)
	case accounting.AddNote:
		return s.ofAttempt(c.Ref, c, s.sentByOrFor)
	case accounting.PlaceHold:
		return s.sentBy(c.Node, c)
	case accounting.VoidHold:
		return s.ofHold(c.Hold, c, s.sentByOrFor)
	case accounting.GrantAllowance:
		return s.sentBy(c.Node, c)
	case accounting.ReturnAllowance:
		return s.sentByOrFor(c.Node, c)
	case accounting.RecordTariff:
		return s.sentBy(c.Node, c)
	case accounting.FinaliseUpgrade:
		return s.sentBy(c.Node, c)
	case accounting.ConfirmErasure:
		return s.sentByOrFor(c.Node, c)
	case accounting.Pledge:
		return s.sentBy(c.Node, c)
	case accounting.KeepSession:
		return s.sentBy(c.Node, c)
	case accounting.EndSession:
		return s.sentBy(c.Node, c)
	case accounting.TakeRequests:
		return s.sentBy(c.Node, c)
	case accounting.ExpireOutcomes:
		return s.sentBy(c.Node, c)
	case accounting.ClearNotice:
		return s.sentBy(c.Node, c)
	case accounting.BeginClosing:
		return s.sentBy(c.Node, c)
	case accounting.SignClosing:
		return s.sentBy(c.Signature.Node, c)
	case accounting.ExpireAudit:
		return s.sentBy(c.Node, c)
	case accounting.RecordAudit:
		for _, r := range c.Records {
			if err := s.sentBy(r.Node, c); err != nil {
				return err
			}
		}
	case accounting.Allocate:
		raw, _ := accounting.UUIDBytes(string(c.ID))
		if err := s.sentBy(c.Node, c); err != nil || s.has(key(tagAdjustment, raw)) { // a repetition changes nothing
			return err
		}
		return s.sentByJudge(c)
	case accounting.EnrolOwner, accounting.Correct, accounting.Credit, accounting.AnswerDispute:
		return s.sentByJudge(c)
	case accounting.Approve:
		if err := s.sentBy(c.Node, c); err != nil || !c.Alone {
			return err
		}
		return s.sentAlone(c)
	case accounting.RevokeCertificate:
		return s.sentAlone(c)
	}
	return nil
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
	members, err := s.origin.Members()
	if err != nil || !slices.Contains(members, site) {
		return err
	}
	return s.sentBy(site, c)
}

func (s *state) sentByJudge(c accounting.Command) error {
	members, err := s.origin.Members()
	if err != nil {
		return err
	}
	judges, err := s.judges(members, c)
	if err != nil || len(judges) == 0 || slices.Contains(judges, s.origin.Sender) {
		return err
	}
	return accounting.Forbidden(accounting.TypeOf(c), "%s has sent it, and only %s may", s.origin.Sender, accounting.JoinNames(judges))
}

func (s *state) sentAlone(c accounting.Command) error {
	members, err := s.origin.Members()
	if err != nil || !slices.ContainsFunc(members, func(m accounting.NodeName) bool { return m != s.origin.Sender }) {
		return err
	}
	return accounting.Forbidden(accounting.TypeOf(c), "%s has sent it alone, and it takes two sites", s.origin.Sender)
}
