package dispatch

import (
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/store"
	"starling/scheduling"
)

// maxWarnings keeps an executor's warnings from pushing a job's other messages out.
const maxWarnings = 5

func passWarningsOn(s *store.Session, warnings []string, now scheduling.Instant) {
	for _, warning := range warnings[:min(len(warnings), maxWarnings)] {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessageAttempt, "{warning}", "warning", text.Line(warning, 1000)))
	}
}
