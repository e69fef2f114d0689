package ledger

import (
	"cmp"

	"starling/accounting"
)

func approvalsOf(m accounting.Motion) []byte { return nameKey(tagApproval, m.Subject()) }

// approvalKey gives each site one approval on a subject: a later one replaces it.
func approvalKey(c accounting.Approve) []byte {
	return nameKey(tagApproval, c.Motion.Subject(), string(c.Node))
}

func rateKey(a, b accounting.Unit) []byte {
	return nameKey(tagRate, string(min(a, b)), string(max(a, b)))
}

var grantorsKey = []byte{tagGrantors}

func applyApprove(c accounting.Approve, s *state) (accounting.Result, error) {
	if c.Motion.Order != "" { // it passes when a second site sends the order itself
		return accounting.Result{}, s.putJSON(approvalKey(c), c)
	}
	if done, err := s.inEffect(c.Motion); done || err != nil {
		return accounting.Result{Duplicate: done}, err
	}
	var first *accounting.Approve
	pending := s.keys(approvalsOf(c.Motion))
	for _, k := range pending {
		other, err := optionalRow[accounting.Approve](s.get(k))
		if err != nil {
			return accounting.Result{}, err
		}
		if other.Node != c.Node && other.Motion.String() == c.Motion.String() && c.Time-other.Time <= accounting.ApprovalLifetime {
			first = other
		}
	}
	if first == nil && !c.Alone {
		return accounting.Result{}, s.putJSON(approvalKey(c), c)
	}
	for _, k := range pending {
		s.delete(k)
	}
	sites := []accounting.NodeName{c.Node}
	if first != nil {
		sites, c.By, c.Reason = []accounting.NodeName{first.Node, c.Node}, first.By, cmp.Or(first.Reason, c.Reason)
	}
	return accounting.Result{}, s.enact(c, sites)
}

// enact carries out a motion that has passed.
func (s *state) enact(c accounting.Approve, sites []accounting.NodeName) error {
	switch m := c.Motion; {
	case m.Rate != nil && m.Rate.Price == "":
		s.delete(rateKey(m.Rate.Base, m.Rate.Quote))
		return nil
	case m.Rate != nil:
		return s.putJSON(rateKey(m.Rate.Base, m.Rate.Quote), accounting.RecordedRate{ExchangeRate: *m.Rate, Time: c.Time, Sites: sites})
	case m.Erase != "":
		return s.erase(c)
	case m.Grantors != nil:
		return s.putJSON(grantorsKey, m.Grantors)
	case m.RequireGrants != nil && *m.RequireGrants:
		s.put([]byte{tagGrantsRequired}, present)
		return nil
	case m.RequireGrants != nil:
		s.delete([]byte{tagGrantsRequired})
		return nil
	case m.Revoke != nil:
		return s.putJSON(revocationKey(m.Revoke.Fingerprint), accounting.RevokeCertificate{
			Fingerprint: m.Revoke.Fingerprint, Node: m.Revoke.Node, Reason: c.Reason, By: c.By, Time: c.Time,
		})
	}
	revoked, err := s.revocationsOf(c.Motion.Reinstate)
	for _, k := range revoked {
		s.delete(k)
	}
	return err
}

// inEffect reports whether a motion would change nothing.
func (s *state) inEffect(m accounting.Motion) (bool, error) {
	switch {
	case m.Rate != nil:
		rate, err := optionalRow[accounting.RecordedRate](s.get(rateKey(m.Rate.Base, m.Rate.Quote)))
		return rate == nil && m.Rate.Price == "" || rate != nil && rate.ExchangeRate == *m.Rate, err
	case m.Grantors != nil:
		grantors, err := s.grantors()
		return grantors.String() == m.Grantors.String(), err
	case m.RequireGrants != nil:
		return s.has([]byte{tagGrantsRequired}) == *m.RequireGrants, nil
	case m.Erase != "":
		return s.erased(m.Erase)
	case m.Revoke != nil:
		return s.has(revocationKey(m.Revoke.Fingerprint)), nil
	}
	revoked, err := s.revocationsOf(m.Reinstate)
	return len(revoked) == 0, err
}

// revocationsOf returns the keys of a node's revoked certificates.
func (s *state) revocationsOf(node accounting.NodeName) (keys [][]byte, err error) {
	for _, k := range s.keys([]byte{tagRevocation}) {
		var r accounting.RevokeCertificate
		if _, err := readRow(s.get(k), &r); err != nil {
			return nil, err
		}
		if r.Node == node {
			keys = append(keys, k)
		}
	}
	return keys, nil
}

func (s *state) grantors() (g accounting.Grantors, err error) {
	_, err = readRow(s.get(grantorsKey), &g)
	return g, err
}

// InEffect reports whether what a motion asks for is so.
func InEffect(view accounting.View, m accounting.Motion) (bool, error) {
	return (&state{under: view}).inEffect(m)
}

// GrantsRequired reports whether the sites have agreed on Motion.RequireGrants.
func GrantsRequired(view accounting.View) bool {
	return (&state{under: view}).has([]byte{tagGrantsRequired})
}

// FindRate returns the exchange rate between two currencies, or nil.
func FindRate(view accounting.View, a, b accounting.Unit) (*accounting.RecordedRate, error) {
	return optionalRow[accounting.RecordedRate](view.Get(rateKey(a, b)))
}

// Rates returns all exchange rates.
func Rates(view accounting.View) (rates []accounting.RecordedRate, err error) {
	for _, row := range view.Scan(accounting.Prefix([]byte{tagRate})) {
		var rate accounting.RecordedRate
		if _, err := readRow(row, &rate); err != nil {
			return nil, err
		}
		rates = append(rates, rate)
	}
	return rates, nil
}

// Rules returns what the sites have agreed on, and the approvals that haven't lapsed.
func Rules(view accounting.View, now accounting.Instant) (accounting.Rules, error) {
	grantors, err := (&state{under: view}).grantors()
	rules := accounting.Rules{Grantors: grantors.Sites, RequireGrants: GrantsRequired(view)}
	if err != nil {
		return rules, err
	}
	rules.Rates, err = Rates(view)
	if err != nil {
		return rules, err
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagApproval})) {
		var approval accounting.Approve
		if _, err := readRow(row, &approval); err != nil {
			return rules, err
		}
		if now-approval.Time <= accounting.ApprovalLifetime {
			rules.Pending = append(rules.Pending, approval)
		}
	}
	rules.Erasures, err = Erasures(view)
	return rules, err
}
