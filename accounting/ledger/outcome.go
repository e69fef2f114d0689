package ledger

import "starling/accounting"

// keepsOutcomes reports whether the log has had a command of accounting.OutcomesSince. Until then older programs may
// apply it, and all nodes must write the rows that those do.
func (s *state) keepsOutcomes() bool { return s.has([]byte{tagOutcomesKept}) }

func (s *state) outcome(id accounting.SessionID) (*accounting.Outcome, error) {
	return optionalRow[accounting.Outcome](s.get(sessionKey(tagOutcome, id)))
}

// addOutcome records how a session has ended. The first outcome stands.
func (s *state) addOutcome(o accounting.Outcome) error {
	if s.has(sessionKey(tagOutcome, o.Session)) {
		return nil
	}
	if o.Hold, o.To, o.OfferSet = "", "", ""; o.Closed == "" {
		o.Note = ""
	}
	s.put(nodeKey(tagEndedAt, o.Node, o.Session), present)
	return s.putJSON(sessionKey(tagOutcome, o.Session), o)
}

// updateOutcome replaces the description of a session that has ended, since its owner can still change who may see it.
func (s *state) updateOutcome(c accounting.EndSession) (accounting.Result, error) {
	o, err := s.outcome(c.Session)
	if err != nil || o == nil || c.State == nil || o.Node != c.Node || o.Epoch != c.Epoch {
		return late, err
	}
	o.State = c.State
	return accounting.Result{}, s.putJSON(sessionKey(tagOutcome, c.Session), o)
}

// deleteOutcome deletes an outcome, and all rows that last as long.
func (s *state) deleteOutcome(o *accounting.Outcome) {
	s.delete(sessionKey(tagOutcome, o.Session))
	s.delete(nodeKey(tagEndedAt, o.Node, o.Session))
	s.deleteRequest(o.Session)
	if o.RunOf != "" {
		s.deleteIfThere(earlyRunKey(o.RunOf, o.Session))
	}
	if o.Array {
		s.deleteRuns(o.Session)
	}
}

// deleteOutcomeIf deletes the outcome under a key if there is one and it matches.
func (s *state) deleteOutcomeIf(k []byte, matches func(*accounting.Outcome) bool) error {
	o, err := optionalRow[accounting.Outcome](s.get(k))
	if err == nil && o != nil && matches(o) {
		s.deleteOutcome(o)
	}
	return err
}

func applyExpireOutcomes(c accounting.ExpireOutcomes, s *state) (accounting.Result, error) {
	for _, id := range c.Sessions {
		if err := s.deleteOutcomeIf(sessionKey(tagOutcome, id), func(o *accounting.Outcome) bool { return o.Node == c.Node }); err != nil {
			return accounting.Result{}, err
		}
	}
	return accounting.Result{}, nil
}

// removeOutcome deletes an outcome if the closing includes it. A session from before the upgrade has no period, and
// counts in the semester of its end.
func (s *state) removeOutcome(k []byte, c *closingRow) error {
	return s.deleteOutcomeIf(k, func(o *accounting.Outcome) bool {
		return o.Time <= c.Began && (o.Period == c.Period || o.Period == "" && (o.Time == 0 || accounting.PeriodAt(o.Time.Time()) == c.Period))
	})
}

// outcomes deletes the user's outcomes. They hold no amounts, so nothing needs them under the pseudonym.
func (r renamer) outcomes() error {
	for _, k := range r.keysMentioning(tagOutcome, r.user) {
		if err := r.deleteOutcomeIf(k, func(o *accounting.Outcome) bool { return o.Owners.User.ID == r.user }); err != nil {
			return err
		}
	}
	return nil
}

// FindOutcome returns how a session has ended, or nil if it hasn't or the record doesn't know. It checks no access.
func FindOutcome(view accounting.View, id [16]byte) (*accounting.Outcome, error) {
	return optionalRow[accounting.Outcome](view.Get(key(tagOutcome, id)))
}

// EndedAt lists the sessions whose outcomes name a node.
func EndedAt(view accounting.View, node accounting.NodeName, p Page) [][16]byte {
	return p.of(view, nameKey(tagEndedAt, string(node)))
}
