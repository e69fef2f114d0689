package ledger

import "starling/accounting"

// The request of a session that has ended stays in the record only until one node has taken a copy. A node that polled
// the live sessions instead would miss the short ones.

// releaseRequest offers the request of a session that has ended to its keeper, or deletes it if there is no outcome.
func (s *state) releaseRequest(id accounting.SessionID) {
	if s.keepsOutcomes() && s.has(sessionKey(tagOrigin, id)) {
		s.put(sessionKey(tagUntaken, id), present)
		return
	}
	s.delete(sessionKey(tagOrigin, id))
}

func (s *state) deleteRequest(id accounting.SessionID) {
	s.deleteIfThere(sessionKey(tagOrigin, id))
	s.deleteIfThere(sessionKey(tagUntaken, id))
}

func applyTakeRequests(c accounting.TakeRequests, s *state) (accounting.Result, error) {
	for _, id := range c.Sessions {
		o, err := s.outcome(id)
		if err == nil && o != nil && s.has(sessionKey(tagUntaken, id)) {
			s.deleteRequest(id)
			o.RequestAt = c.Node
			err = s.putJSON(sessionKey(tagOutcome, id), o)
		}
		if err != nil {
			return accounting.Result{}, err
		}
	}
	return accounting.Result{}, nil
}

// UntakenRequests lists the sessions that have ended, and whose requests are still in the record.
func UntakenRequests(view accounting.View, p Page) [][16]byte { return p.of(view, []byte{tagUntaken}) }
