package ledger

import "starling/accounting"

// The record counts one run for each name in an array: the first that reaches the log. It closes any other.

func runKey(array accounting.SessionID, run string) []byte {
	return append(sessionKey(tagArrayRun, array), run...)
}

func earlyRunKey(array, run accounting.SessionID) []byte {
	raw, _ := accounting.UUIDBytes(string(run))
	return append(sessionKey(tagEarlyRun, array), raw[:]...)
}

// lastKnown returns a session's outcome, or else its custody with no phase; nil if it has neither.
func (s *state) lastKnown(id accounting.SessionID) (*accounting.Outcome, error) {
	if o, err := s.outcome(id); o != nil || err != nil {
		return o, err
	}
	c, err := s.custody(id)
	if c == nil || err != nil {
		return nil, err
	}
	return &accounting.Outcome{Custody: *c}, nil
}

// countRun enters a run into its array, or closes it if the array has no use for it.
func (s *state) countRun(run accounting.Outcome, at accounting.Instant) error {
	moved, err := s.relocation(run.RunOf)
	if err != nil {
		return err
	}
	array, err := s.lastKnown(run.RunOf)
	if err != nil {
		return err
	}
	// An array with an outcome still has its runs. If it completed without this one on record, it has counted this one.
	abandoned := moved != nil && moved.Phase != "" && (array == nil || array.Phase != completed)
	switch {
	case abandoned:
	case array == nil && s.keepsOutcomes(): // the two come through the outboxes of different nodes, in any order
		s.put(earlyRunKey(run.RunOf, run.Session), present)
		return nil
	case array == nil || !array.Array || array.Owners.User.ID != run.Owners.User.ID: // any user can name any array
		return nil
	case !s.has(runKey(run.RunOf, run.Run)):
		return s.putJSON(runKey(run.RunOf, run.Run), accounting.ArrayRun{Session: run.Session, Phase: run.Phase})
	}
	return s.close(accounting.CloseSession{Session: run.Session, Phase: cancelled, Reason: accounting.SurplusRun, Time: at})
}

// countEarlyRuns counts the runs that reached the log before their array.
func (s *state) countEarlyRuns(array accounting.SessionID, at accounting.Instant) error {
	for _, k := range s.keys(sessionKey(tagEarlyRun, array)) {
		s.delete(k)
		run, err := s.lastKnown(accounting.SessionID(accounting.FormatUUID(k[len(k)-16:])))
		if err == nil && run != nil {
			err = s.countRun(*run, at)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// overruleCompletion fails an array that its node reports as completed, if the record has cancelled one of its runs.
// That node was cut off then, and has counted a result which is superseded.
func (s *state) overruleCompletion(array *accounting.Custody, c accounting.EndSession) (bool, error) {
	if !array.Array || array.Closed != "" || c.Phase != completed || !s.keepsOutcomes() {
		return false, nil
	}
	prefix := sessionKey(tagArrayRun, array.Session)
	for _, k := range s.keys(prefix) {
		run, err := optionalRow[accounting.ArrayRun](s.get(k))
		if err != nil {
			return false, err
		}
		if run.Phase == cancelled {
			reason := "run " + string(k[len(prefix):]) + " was cancelled while its site couldn't be reached"
			return true, s.close(accounting.CloseSession{Session: array.Session, Phase: failed, Reason: reason, Time: c.Time})
		}
	}
	return false, nil
}

func (s *state) deleteRuns(array accounting.SessionID) {
	for _, k := range s.keys(sessionKey(tagArrayRun, array)) {
		s.delete(k)
	}
}

// FindRun returns an array's run of that name, or nil.
func FindRun(view accounting.View, array accounting.SessionID, run string) (*accounting.ArrayRun, error) {
	return optionalRow[accounting.ArrayRun](view.Get(runKey(array, run)))
}

// Runs returns an array's runs by their names.
func Runs(view accounting.View, array accounting.SessionID) (map[string]accounting.ArrayRun, error) {
	runs, prefix := map[string]accounting.ArrayRun{}, sessionKey(tagArrayRun, array)
	for k, row := range view.Scan(accounting.Prefix(prefix)) {
		var run accounting.ArrayRun
		if _, err := readRow(row, &run); err != nil {
			return nil, err
		}
		runs[string(k[len(prefix):])] = run
	}
	return runs, nil
}

// IsSurplus reports whether the log has closed a session because its array doesn't count it.
func IsSurplus(view accounting.View, id [16]byte) bool {
	o, err := FindOutcome(view, id)
	return err == nil && o != nil && o.Note == accounting.SurplusRun
}
