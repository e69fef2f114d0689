package store

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/node/verdict"
	"starling/scheduling"
)

// The templates of the message about an obstacle.
const (
	jobWaits = "the job can't start at present: {reason}"
	runsWait = "no run can start at present: {reason}"
	oneWaits = "run {run} can't start at present: {reason}"
)

// Obstruct has a job or an array wait for an obstacle, and tells its user of a new cause. run names the one run that the
// obstacle concerns, or is "". The session must be the caller's own copy.
func Obstruct(s *Session, o verdict.Obstacle, run string, now scheduling.Instant) {
	template, pairs := jobWaits, []string{"reason", o.Reason}
	if run != "" {
		template, pairs = oneWaits, append(pairs, "run", run)
	} else if s.Array != nil {
		template = runsWait
	}
	isTold := slices.ContainsFunc(s.Messages, func(m ivoa.Message) bool { return m.Template == template })
	if !isTold || s.Obstacle == nil || s.Obstacle.Cause != o.Cause {
		Retell(s, now, ivoa.LevelWarn, template, pairs...)
	}
	s.Obstacle = &o
}

// ClearObstacle ends the wait of the caller's own copy of a session. Its trail goes on saying why it has waited.
func ClearObstacle(s *Session) {
	if s.Obstacle == nil {
		return
	}
	s.Obstacle = nil
	for _, template := range []string{jobWaits, runsWait, oneWaits} {
		s.Messages = WithoutMessage(s.Messages, template)
	}
}

// ObstacleOf returns what a session waits for at present, or nil. A hold comes first.
func ObstacleOf(s *Session) *verdict.Obstacle {
	if !s.In(Waiting|Unplaced) || s.Held {
		return nil
	}
	return s.Obstacle
}

// Ran is what the attempts of a job have used that another was to follow.
type Ran struct {
	From  scheduling.Instant `json:"from"`
	Until scheduling.Instant `json:"until"`
	// CoreTime is their cores times their length.
	CoreTime scheduling.Span `json:"coreTime"`
	// Attempt is the number of the last one.
	Attempt int `json:"attempt"`
}

// AddAttempt has quotas count the last attempt of a job until a time, since another is to follow. It counts each once.
func AddAttempt(s *Session, until scheduling.Instant) {
	r, began := &s.Ran, s.Attempt.Running
	until = min(until, cmp.Or(s.Attempt.Vacated, until))
	if r.Attempt != s.Attempt.Number && began != 0 && until > began {
		r.From, r.Until = cmp.Or(r.From, began), until
		r.CoreTime += until.Sub(began) * scheduling.Span(s.Plan.Cores)
	}
	r.Attempt = s.Attempt.Number
}
