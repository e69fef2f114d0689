package ledger

import (
	"cmp"
	"slices"

	"starling/accounting"
)

// This file says which site decides an order.

func mayAllocate(c accounting.Allocate, s *state) error {
	raw, _ := accounting.UUIDBytes(string(c.ID))
	if err := s.sentBy(c.Node, c); err != nil || s.has(key(tagAdjustment, raw)) { // a repetition changes nothing
		return err
	}
	return mayOrder(c, s)
}

func mayAllocateTable(c accounting.AllocateTable, s *state) error {
	if err := s.sentBy(c.Node, c); err != nil {
		return err
	}
	return mayOrder(c, s)
}

func mayOrder[C accounting.Command](c C, s *state) error {
	members, err := s.sites()
	if err != nil {
		return err
	}
	judges, removed, err := s.judges(members, c)
	switch {
	case err != nil:
		return err
	case removed != "":
		return s.useApproval(c, removed, members)
	case len(judges) == 0 || slices.Contains(judges, s.origin.Sender):
		return nil
	}
	return accounting.Forbidden(accounting.TypeOf(c), "%s has sent it, and only %s may", s.origin.Sender, accounting.JoinNames(judges))
}

// Judges returns the sites that may give an order, the preferred one first. None means that any site may, though it
// may need a second one (Unapproved).
func Judges(view accounting.View, origin Origin, order accounting.Command) ([]accounting.NodeName, error) {
	s := &state{under: view, origin: origin}
	members, err := s.sites()
	if err != nil {
		return nil, err
	}
	judges, _, err := s.judges(members, order)
	return judges, err
}

// judges returns the members that may give an order, or else the removed site in whose place two must.
func (s *state) judges(members []accounting.NodeName, order accounting.Command) (judges []accounting.NodeName, removed accounting.NodeName, err error) {
	grantors, err := s.grantors()
	if err != nil {
		return nil, "", err
	}
	mayGrant := func(site accounting.NodeName) bool {
		return grantors.Include(site) && (s.strict() || slices.Contains(members, site))
	}
	var site accounting.NodeName
	switch c := order.(type) {
	case accounting.Allocate:
		site, err = s.grantorFor(c, mayGrant)
	case accounting.AllocateTable:
		site, err = s.grantorOfTable(c, members, mayGrant)
	case accounting.EnrolOwner:
		site, err = s.grantorAround(c, mayGrant)
	case accounting.Correct:
		site, err = s.siteOf(c.Ref)
	case accounting.Credit:
		site, err = s.siteOf(c.Ref)
	case accounting.AnswerDispute:
		site, err = s.disputedSite(c.Ref)
	default:
		return nil, "", nil
	}
	present := slices.DeleteFunc(slices.Clone(grantors.Sites), func(site accounting.NodeName) bool { return !slices.Contains(members, site) })
	switch {
	case slices.Contains(members, site):
		return []accounting.NodeName{site}, "", err
	case s.strict() && site != "":
		return nil, site, err
	case s.strict() && len(present) == 0 && len(grantors.Sites) > 0: // removing the grantors makes nobody else one
		return nil, grantors.Sites[0], err
	}
	return present, "", err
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
	if whole := c.Budget().Allocation(); whole != c.Budget() { // the site that has granted it knows who manages it
		return s.grantorOf(whole.Owner, mayGrant, func(a accounting.Allocate) bool { return a.Budget() == whole })
	}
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

// grantorOfTable returns the site that decides a table: no site can take all rows or none if some are another's.
func (s *state) grantorOfTable(c accounting.AllocateTable, members []accounting.NodeName, mayGrant func(accounting.NodeName) bool) (accounting.NodeName, error) {
	var judge accounting.NodeName
	var first accounting.Owner
	for _, order := range c.Orders() {
		site, err := s.grantorFor(order, mayGrant)
		switch {
		case err != nil:
			return "", err
		case site == "" || site == judge:
		case !slices.Contains(members, site):
			return "", accounting.Conflict(order.Budget().String(), "it is from %s, which has left; change it by itself, not in a table", site)
		case judge != "":
			return "", accounting.Conflict("table", "%s has its allocation from %s, and %s from %s; make a table for each site", first, judge, order.Owner, site)
		default:
			judge, first = site, order.Owner
		}
	}
	return judge, nil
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
		return "", accounting.Conflict(c.Owner.String(), "%s has its allocation from %s, and %s from %s: first enrol it with neither a name nor a parent, then in the new one",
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
